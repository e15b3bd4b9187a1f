package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lockstep/scenarios"
)

func TestConfigChoosesTheDrillOrIsAUsageError(t *testing.T) {
	masterCrash, err := scenarios.Find("A3")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"controllerAddr=a:1":              "A3",
		"brokerRole=ASYNC_MASTER":         "F1",
		"controllerAddr=a:1\nmaxTopics=1": "even without faults",
	} {
		f := settingFlags{files: []string{filepath.Join(t.TempDir(), "broker.conf")}}
		if err := os.WriteFile(f.files[0], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		settings, err := f.read(io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		fit, err := f.fitting([]*scenarios.Drill{masterCrash}, true, 1, 1, settings, io.Discard)
		if err == nil && fit[0].ID != want || err != nil && (len(want) == 2 || !strings.Contains(err.Error(), want)) {
			t.Errorf("%q: %v, %v; want %s", text, fit, err, want)
		}
	}
}
