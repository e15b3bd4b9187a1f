package worlds

import (
	"slices"
	"testing"
	"time"

	"lockstep/scenarios/internal/harness"
)

func TestBenchmarkWorldsKeepTheirSize(t *testing.T) {
	for _, d := range []*harness.Drill{standardWorld(), Hours(time.Hour)} {
		options, err := harness.Drawn(d, 1, nil)
		if err != nil || !slices.Contains(options, harness.Option{Name: "groups", Value: "2"}) {
			t.Errorf("%s: %v, %v", d.ID, options, err)
		}
	}
}
