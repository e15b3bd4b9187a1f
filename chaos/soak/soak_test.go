package soak

import (
	"errors"
	"io"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"lockstep/chaos"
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

func TestLeftoversVerdict(t *testing.T) {
	for name, c := range map[string]struct {
		files, bytes int
		fails        bool
	}{
		"within the margin": {6, 1000, false},
		"many files":        {7, 0, true},
		"a large file":      {1, 5 * mib, true},
	} {
		r := run{Options: Options{Data: t.TempDir()}, brokers: []chaos.Process{{Name: "survivor"}, {Name: "killed"}}}
		r.survivors = r.brokers[:1]
		err := errors.Join(os.Mkdir(filepath.Join(r.Data, "survivor"), 0o700), os.Mkdir(filepath.Join(r.Data, "killed"), 0o700))
		for i := range c.files {
			err = errors.Join(err, os.WriteFile(filepath.Join(r.Data, "killed", strconv.Itoa(i)), make([]byte, c.bytes), 0o600))
		}
		if err != nil {
			t.Fatal(err)
		}
		if err := r.leftovers(); (err != nil) != c.fails {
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
