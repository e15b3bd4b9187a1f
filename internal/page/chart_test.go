package page

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestSpansFitTheAxis(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := Span{To: time.Duration(rapid.Int64Range(0, int64(1000*time.Hour)).Draw(t, "end"))}
		c := Chart{Lanes: []Lane{{Spans: []Span{s}}}}
		if c.Width(s) > axisWidth || (c.Width(s) > 0) != (s.To > 0) || len(c.Ticks()) > maxTicks+2 {
			t.Fatalf("width %d with ticks %v", c.Width(s), c.Ticks())
		}
	})
}
