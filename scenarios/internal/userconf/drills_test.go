package userconf

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"lockstep/internal/sample"
	"lockstep/scenarios/internal/harness"
)

func shipped(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("../../../deploy/conf/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// tally is what the lettered drills have done under one file.
type tally struct {
	drills   map[string]bool
	variants map[string]bool // such as "A9 master-zone"
	tested   map[string]bool // of each assertion, whether a run has put it to the test
}

// runLettered runs each lettered drill that fits a file with seed 1: once, or in every variant that fits.
func runLettered(t *testing.T, file string, everyVariant bool) tally {
	t.Helper()
	sum, settings := tally{map[string]bool{}, map[string]bool{}, map[string]bool{}}, mustConfigure(t, file)
	for _, d := range harness.Drills() {
		switch {
		case d.Arranged():
		case everyVariant && len(d.Variants) > 0:
			for _, v := range d.Variants {
				sum.run(t, d.ID+" "+string(v), d, append(slices.Clip(settings), v.Option()))
			}
		default:
			sum.run(t, d.ID, d, settings)
		}
	}
	t.Logf("%d drills, %d variants, %d of %d assertions put to the test", len(sum.drills), len(sum.variants), len(sum.tested)-sum.moot(), len(sum.tested))
	return sum
}

func (sum tally) run(t *testing.T, name string, d *harness.Drill, settings []harness.Option) {
	t.Helper()
	if errors.As(harness.Check(d, 1, settings), new(*harness.UnfitError)) {
		return
	}
	sum.drills[d.ID], sum.variants[name] = true, true
	if d.Pure != nil { // it reads no setting
		return
	}
	t.Run(name, func(t *testing.T) {
		_, rep := mustPass(t, d, 1, settings)
		for _, a := range rep.Assertions {
			sum.tested[d.ID+a.Name] = sum.tested[d.ID+a.Name] || !a.Moot
		}
	})
}

func (sum tally) moot() (n int) {
	for _, tested := range sum.tested {
		if !tested {
			n++
		}
	}
	return n
}

func TestDrillsWithTheRecommendedFile(t *testing.T) {
	sample.LeaveToCI(t)
	if sum := runLettered(t, shipped(t, "orders.conf"), false); len(sum.drills) < 54 {
		t.Errorf("only %d drills fit orders.conf", len(sum.drills))
	}
}

// exercises are the drills of the seven exercises in docs/test/drills.md.
var exercises = []string{
	"A1", "A3", "A7", "A8", "A14", "A20 master-cut-from-slaves", "A20 slow-master-disk", "A20 slow-slave-disk",
	"A10", "A11 disk-slow", "A11 disk-full", "A9 master-zone",
}

func TestDrillsWithTheDefaults(t *testing.T) {
	sample.LeaveToCI(t)
	sum := runLettered(t, defaults["controller"], true)
	if len(sum.variants) < 142 || sum.moot() > len(sum.tested)/8 {
		t.Errorf("%d variants fit, and %d of %d assertions are moot", len(sum.variants), sum.moot(), len(sum.tested))
	}
	for _, name := range exercises {
		if !sum.variants[name] && !sum.drills[name] {
			t.Errorf("the exercise %s is left out", name)
		}
	}
}

func TestFullDiskWithTheDefaults(t *testing.T) {
	mustPassWith(t, "A10", "disk-full", defaults["controller"])
}

func TestNarrowLinkInAPair(t *testing.T) {
	for _, refuses := range []string{"true", "false"} {
		mustPassWith(t, "A12", "bandwidth", defaults["controller"]+"totalReplicas=2\nrefuseOverload="+refuses)
	}
}

// mustPassWith runs the first seed for which a drill draws that fault.
func mustPassWith(t *testing.T, id, fault, file string) {
	t.Helper()
	d, settings := find(t, id), mustConfigure(t, file)
	for seed := range uint64(100) {
		_, faults, err := harness.Draft(d, seed, settings)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(faults[0].Text, fault) {
			mustPass(t, d, seed, settings)
			return
		}
	}
	t.Errorf("no seed of %s draws %s", id, fault)
}

func TestDrillsWithOtherFiles(t *testing.T) {
	if sample.DepthOf(t) < sample.Nightly {
		t.Skip("it runs at DEPTH=3")
	}
	for _, c := range []struct {
		name, file string
		variants   int
	}{
		{"replayable", shipped(t, "replayable.conf"), 95},
		{"pair", defaults["controller"] + "totalReplicas=2\n", 60},
		{"classic", defaults["classic"] + "brokerRole=SYNC_MASTER\n", 20},
		{"dledger", defaults["dledger"], 20},
	} {
		t.Run(c.name, func(t *testing.T) {
			if sum := runLettered(t, c.file, true); len(sum.variants) < c.variants {
				t.Errorf("only %d variants fit", len(sum.variants))
			}
		})
	}
}

func TestReasonIsThatOfTheNearestVariant(t *testing.T) {
	settings := mustConfigure(t, defaults["controller"]+"totalReplicas=2")
	for seed := range uint64(6) {
		if err := harness.Check(find(t, "D3"), seed+1, settings); err == nil || err.Error() != "D3 needs replicas=3" {
			t.Errorf("seed %d: %v", seed+1, err)
		}
	}
}

// With the default haTransferBatchSize, a narrow link still holds 20 s of frames when its fault ends.
func TestLaggingSlaveWithTheDefaults(t *testing.T) {
	sample.LeaveToCI(t)
	mustPassWith(t, "F1", "lag bandwidth", defaults["classic"]+"brokerRole=ASYNC_MASTER\nfileReservedTime=48")
}
