package sql92

import (
	"strings"
	"testing"
)

func TestCostCountsWhatTakesLong(t *testing.T) {
	plain, slow := []byte("n\x011.5\x02"), []byte("n\x014.9e-324\x02")
	for _, c := range []struct {
		expression  string
		properties  []byte
		least, most int
	}{
		{"n > 1.0", plain, 1, 100},
		{"n > 1", slow, 1, 100}, // read as an integer
		{"n > 1.0", slow, 30_000, 40_000},
		{"n BETWEEN 1.0 AND 2.0", slow, 60_000, 80_000},
		{"'0." + strings.Repeat("1", 16000) + "'=1.0", plain, 16_000, 17_000},
		{"n = '" + strings.Repeat("x", 16000) + "'", plain, 16_000, 17_000},
	} {
		s, err := Compile(c.expression)
		if err != nil {
			t.Fatal(err)
		}
		if cost := s.Cost(c.properties); cost < c.least || cost > c.most {
			t.Errorf("%.30s on %q costs %d, want %d to %d", c.expression, c.properties, cost, c.least, c.most)
		}
	}
}
