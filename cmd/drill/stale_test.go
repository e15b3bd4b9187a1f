package main

import (
	"os"
	"strings"
	"testing"
)

func TestEarlierReportsAreDiscarded(t *testing.T) {
	t.Chdir(t.TempDir())
	files := map[string]string{"r.xml": "<?xml", "r.json": "{}", "r.html": "<!doctype", "b.conf": "a=b", "d.yaml": "{faults: []}"}
	for line, gone := range map[string]string{
		"run --nonsense --junit r.xml --json=r.json": "r.xml r.json",
		"rehearse -c b.conf --html r.html":           "r.html",
		"merge ./r.json --json r.json":               "",
		"run --json d.yaml":                          "",
		"rehearse --json b.conf":                     "",
		"run --junit r.xml --help":                   "",
		"run --junit":                                "",
	} {
		for name, text := range files {
			if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if err := discardReports(strings.Fields(line)); err != nil {
			t.Fatal(err)
		}
		for name := range files {
			if _, err := os.Stat(name); (err != nil) != strings.Contains(gone, name) {
				t.Errorf("drill %s: %s: %v", line, name, err)
			}
		}
	}
}
