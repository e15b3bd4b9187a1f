package soak

import (
	"errors"
	"io"
	"log"
	"testing"
)

func TestGrowthVerdict(t *testing.T) {
	for name, c := range map[string]struct {
		value func(sample int) int
		fails bool
	}{
		"flat":      {func(int) int { return 50 }, false},
		"warm-up":   {func(i int) int { return 10 * min(i, samples/4) }, false},
		"sawtooth":  {func(i int) int { return 50 + i%5*20 }, false},
		"one spike": {func(i int) int { return 50 + i/(samples-1)*1000 }, false},
		"slow leak": {func(i int) int { return 50 + i/3 }, true},
		"late leak": {func(i int) int { return 50 + max(0, i-samples*2/3) }, true},
	} {
		r := run{Options: Options{Log: log.New(io.Discard, "", 0)}}
		if r.judgeGrowth() == nil {
			t.Fatal("a run without samples passed")
		}
		for i := range samples {
			r.note("steady", storedFiles, 50)
			r.note("subject", storedFiles, float64(c.value(i)))
		}
		if err := r.judgeGrowth(); (err != nil) != c.fails {
			t.Errorf("%s: verdict %v, want failure %v", name, err, c.fails)
		}
	}
}

func TestLedgerVerdict(t *testing.T) {
	for name, c := range map[string]struct {
		history []progress
		fails   bool
	}{
		"consumed":             {[]progress{tailing, acknowledged, lagging}, false},
		"answer lost":          {[]progress{tailing, lagging}, false},
		"never delivered":      {[]progress{acknowledged}, true},
		"lost in a failover":   {[]progress{acknowledged, tailing}, true},
		"read, then truncated": {[]progress{tailing}, true},
		"delivered twice":      {[]progress{acknowledged, tailing, lagging, tailing}, true},
	} {
		var l ledger
		var err error
		for _, p := range c.history {
			err = errors.Join(err, l.record(7, p))
		}
		if err = errors.Join(err, l.unconsumed()); (err != nil) != c.fails {
			t.Errorf("%s: verdict %v, want failure %v", name, err, c.fails)
		}
	}
}
