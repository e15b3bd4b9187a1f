package starts

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"lockstep/internal/sample"
)

// fixes are faults that random worlds have found. Each is put back by one edit of a file in storage/.
// disks and damage narrow the enumeration to where it finds the fault, which keeps the test short.
var fixes = []struct {
	name, file, old, new string
	disks, damage        string
	broken               rule
}{
	{
		"a vote's floor excuses an emptied log", "internal/verdict/claim.go", "s.emptied() && !s.voteBoundsLoss()", "s.emptied()",
		"interrupted_discard", "[]", needlessDoubt,
	},
	{
		"a blank segment is no data", "internal/survey/disk.go", "len(segments) == 0 || isBlank(", "len(segments) == 0 || false && isBlank(",
		"blank_segment", "lockstep missing + brokerIdentity", refused,
	},
	{
		"the metadata queue shows our run", "internal/survey/survey.go", "= barriers || metadata", "= barriers",
		"copied_after_retention", "lockstep missing + brokerIdentity", refused,
	},
	{
		"the epoch file repeats received-acks", "internal/verdict/lastrun.go", "s.Epoch.Value.ReceivedBoot >= s.ids.LastBoot", "false",
		"few_records", "[lockstep/received-acks missing]", falseClaim,
	},
	{
		"a metadata record names its epoch", "store.go", "if r.trustsNamedEpochs() {", "if false {",
		"barriers_expired", "[epochFileCheckpoint of the last run]", wrongEpoch,
	},
	{
		"no bad sector is passed in the floor's page", "hole.go", "if r.blocksWrites(end) {", "if false {",
		"(few_records|next_segment|barriers_expired|log_cut|DLedger)", "[commitlog with a bad sector in the page of its durable offset]", noWrite,
	},
	{
		"zeros are no missing checksum", "internal/commitlog/cutoff.go", "r.followsChecksum(at) {", "false {",
		"few_records", "lockstep/store missing + commitlog with the end", wrongRecord,
	},
	{
		"a prepared segment is not the log", "internal/verdict/extent.go", "syncedAreGone && l.segments.FirstIsBlank", "syncedAreGone && false",
		"next_segment_prepared", "[commitlog without any written segment]", takenAsExpired,
	},
	{
		"the floor enters each segment", "do.go", "err != nil || !op.RaiseFloor {", "err != nil || true {",
		"segment_begun_since", "[commitlog with its last written segment zeroed]", falseClaim,
	},
	{
		"a file that ends inside a record is no torn write", "internal/commitlog/short.go", " || t.Last > t.End:", ":",
		"few_records", "[commitlog with its file ending in its last acknowledged record]", falseClaim,
	},
	{
		"a file that ends with a record is cut short", "internal/commitlog/short.go", "t.End+record.BlankHeader)", "t.End)",
		"few_records", "[commitlog with its file ending in front of its last acknowledged record]", falseClaim,
	},
}

// TestEachRevertedFixFails shows that the enumeration can fail. Below the nightly's depth, it only checks that the edits fit.
func TestEachRevertedFixFails(t *testing.T) {
	compiles := sample.DepthOf(t) == sample.Nightly
	for _, fix := range fixes {
		t.Run(fix.name, func(t *testing.T) {
			file, err := filepath.Abs(filepath.Join("../..", fix.file))
			text, unread := os.ReadFile(file)
			if n := strings.Count(string(text), fix.old); n != 1 {
				t.Fatalf("%s has %q %d times: bring the edit up to date (%v)", fix.file, fix.old, n, errors.Join(err, unread))
			}
			if !compiles {
				return
			}
			overlay := writeOverlay(t, file, strings.Replace(string(text), fix.old, fix.new, 1))
			out, err := exec.Command("go", "test", "-vet=off", "-overlay", overlay, ".", "-run", "TestEveryStart/"+fix.disks, "-damage", fix.damage).CombinedOutput()
			if err == nil || !strings.Contains(string(out), string(fix.broken)+" with [") {
				t.Errorf("want a finding %q, got %v:\n%s", fix.broken, err, out)
			}
		})
	}
}

// writeOverlay returns a file for "go test -overlay" that gives a source file another text.
func writeOverlay(t *testing.T, file, text string) string {
	edited, overlay := filepath.Join(t.TempDir(), "edited.go"), filepath.Join(t.TempDir(), "overlay.json")
	replace, err := json.Marshal(map[string]map[string]string{"Replace": {file: edited}})
	if err := errors.Join(err, os.WriteFile(edited, []byte(text), 0o644), os.WriteFile(overlay, replace, 0o644)); err != nil {
		t.Fatal(err)
	}
	return overlay
}
