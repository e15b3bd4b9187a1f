package remoting

import (
	"strings"
	"testing"
	"time"
)

func TestWaitSpeaksOfLongWaitsAndNewReasons(t *testing.T) {
	var out strings.Builder
	var second int64
	w := NewWait(&out, func() time.Time { return time.Unix(second, 0) })
	for ; second < 25; second++ {
		w.For([]string{"a", "b", "b", "b", "b"}[second/5])
	}
	if want := "waiting (2s): a\nwaiting (5s): b\nwaiting (20s): b\n"; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}
