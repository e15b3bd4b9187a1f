package main

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestTablesShowMediansOfWholeRuns(t *testing.T) {
	file := filepath.Join(t.TempDir(), "samples.json")
	for _, run := range [][2]float64{{1000, 9000}, {1100, 2500}, {800, 3000}} {
		s, err := loadSamples(file)
		if err != nil {
			t.Fatal(err)
		}
		s.add("rocketmq-sync", map[row]float64{send64: run[0]})
		s.add("lockstep-sync", map[row]float64{send64: run[1]})
		if err := s.save(file); err != nil {
			t.Fatal(err)
		}
	}
	s, err := loadSamples(file)
	const want = "| 64 producers | 1,000 ±20% | – | 3,000 ±200% | 3.0 | – |\n"
	if got := s.tables(); err != nil || !strings.HasSuffix(got, want+"\n") {
		t.Errorf("got %v and\n%swant the last row\n%s", err, got, want)
	}
}
