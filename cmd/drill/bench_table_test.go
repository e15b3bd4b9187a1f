package main

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"lockstep/chaos/bench"
)

func TestFiguresSpareOnlyTimings(t *testing.T) {
	for _, c := range []struct {
		figures, timing bool
		want            error
		verdict         string
	}{
		{figures: true, timing: true, verdict: "figure"},
		{figures: true, want: errFailed, verdict: "FAILED"},
		{timing: true, want: errFailed, verdict: "FAILED"},
	} {
		var out bytes.Buffer
		table := newBenchTable(&out)
		table.figures = c.figures
		table.add(&bench.Row{Name: "slow", Timing: c.timing, Measured: 30, Aim: 100})
		if err := table.finish(); !errors.Is(err, c.want) || !strings.Contains(out.String(), c.verdict) {
			t.Errorf("%+v: %v\n%s", c, err, out.String())
		}
	}
}
