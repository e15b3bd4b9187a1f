package userconf

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"lockstep/internal/sample"
	"lockstep/scenarios/internal/drills/worlds"
	"lockstep/scenarios/internal/harness"
)

var mode = flag.String("mode", "controller", "the replication mode of TestEveryKey: controller, classic or dledger")

// failedBefore are the values that have raised a false alarm or hung a run.
var failedBefore = []string{
	"fileReservedTime=48", "messageDelayLevel=10m 30m 1h", "deduplicationWindowMillis=60000", "messageIndexEnable=false",
	"enabledAppendPropCRC=false", "maxOffsetRows=1", "maxClients=1", "forwardAfterStopMillis=6m0s", "cleanFileForciblyEnable=true",
	"controllerHeartBeatTimeoutMills=150ms",
}

// TestEveryKey runs ten worlds with each value.
func TestEveryKey(t *testing.T) {
	sample.LeaveToCI(t)
	file, lines := defaults[*mode], slices.Clone(failedBefore)
	if file == "" {
		t.Fatalf("-mode %s: write controller, classic or dledger", *mode)
	}
	if sample.DepthOf(t) == sample.Nightly {
		for _, k := range allKeys(t) {
			lines = append(lines, k.lines(file)...)
		}
	}
	slices.Sort(lines)
	lines = slices.Compact(lines)
	seeds := variedWorlds(t, mustConfigure(t, file))
	t.Logf("%d values, with the seeds %v", len(lines), seeds)
	for _, line := range lines {
		t.Run(line, func(t *testing.T) { tryValue(t, file, line, seeds) })
	}
}

func tryValue(t *testing.T, file, line string, seeds []uint64) {
	d, settings := find(t, "R"), mustConfigure(t, file, line)
	refused := func(seed uint64) bool {
		err := harness.TakesSends(d, seed, settings)
		if name, _, _ := strings.Cut(line, "="); err != nil && !strings.Contains(err.Error(), name) {
			t.Errorf("the refusal does not name the key: %v", err)
		}
		return err != nil
	}
	if refused(seeds[0]) {
		return
	}
	for _, seed := range seeds {
		r, rep, err := harness.Execute(d, seed, harness.RunOptions{Settings: settings})
		if err != nil {
			t.Fatal(err)
		}
		slow := string(r.Setup.SlowRecovery())
		tooSlowToRecover := slow != "" && strings.Contains(rep.Reason, slow) && rep.Lost == rep.LossAllowed
		// A limit may admit the sends of a small world, and none of a larger one.
		if rep.Verdict != harness.Pass && !tooSlowToRecover && !refused(seed) {
			t.Errorf("R:%d: %s", seed, rep.Reason)
		}
		// A stuck world waits three times: beside a lasting fault, for its healing, and for a write. Its faults take less than a fourth.
		if most := 4 * time.Duration(r.Setup.StuckAfter()); rep.SimulatedSeconds > most.Seconds() {
			t.Errorf("R:%d lasts %.0fs, and may last %v", seed, rep.SimulatedSeconds, most)
		}
		if t.Failed() {
			return
		}
	}
}

// variedWorlds chooses ten worlds by their plans, so that each trait that the mode can have occurs twice.
func variedWorlds(t *testing.T, settings []harness.Option) (seeds []uint64) {
	t.Helper()
	traits, missing := make([][]worlds.Verb, 200), map[worlds.Verb]int{}
	for i := range traits {
		traits[i] = traitsOf(t, uint64(i+1), settings)
		for _, trait := range traits[i] {
			missing[trait] = 2
		}
	}
	gain := func(i int) (n int) {
		for _, trait := range traits[i] {
			n += missing[trait]
		}
		return n
	}
	for range 10 {
		best := slices.IndexFunc(traits, func(list []worlds.Verb) bool { return list != nil })
		for i := range traits {
			if gain(i) > gain(best) {
				best = i
			}
		}
		for _, trait := range traits[best] {
			missing[trait] = max(0, missing[trait]-1)
		}
		seeds, traits[best] = append(seeds, uint64(best+1)), nil
	}
	for trait, n := range missing {
		if n > 0 {
			t.Errorf("fewer than two of the worlds %v have %s", seeds, trait)
		}
	}
	return seeds
}

// traitsOf is nil for a long world, which costs as much as ten dense ones.
func traitsOf(t *testing.T, seed uint64, settings []harness.Option) []worlds.Verb {
	t.Helper()
	s, faults, err := harness.Draft(find(t, "R"), seed, settings)
	if err != nil {
		t.Fatal(err)
	}
	if !s.Dense {
		return nil
	}
	has := worlds.VerbsOf(s, faults)
	traits := slices.DeleteFunc(append(worlds.WorkloadVerbs(), "rot-record", "stop", "disk-full"), func(v worlds.Verb) bool { return !slices.Contains(has, v) })
	return append(traits, worlds.Verb(fmt.Sprint("strict=", s.Strict)), worlds.Verb(fmt.Sprint("proxies=", s.Proxies > 0)))
}
