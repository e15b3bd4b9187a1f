package rehearse

import (
	"slices"
	"testing"
	"time"

	"lockstep/scenarios"
)

// worstOfFirstSeed is the RTO of a fault in a rehearsal of one seed.
func worstOfFirstSeed(t *testing.T, lines string, id scenarios.Variant, seed uint64) time.Duration {
	t.Helper()
	r := review(t, lines, "3")
	f := r.Faults[slices.IndexFunc(r.Faults, func(f *Fault) bool { return f.ID == id })]
	f.firstSeed = seed
	f.settings = append(f.settings, scenarios.Option{Name: "clientProfile", Value: "java"})
	for _, job := range f.Jobs(seed) {
		_, rep, err := scenarios.Execute(job.Drill, job.Seed, scenarios.RunOptions{Settings: job.Settings})
		if err != nil {
			t.Fatal(err)
		}
		r.Add(rep)
	}
	if rep := Summarize("", Requirement{}, r); !rep.Passed || f.RTO == nil {
		t.Fatalf("%s, seed %d: no RTO; breaches: %v", id, seed, rep.Breaches)
	}
	return f.RTO.Worst.Duration()
}

func TestNoFirstSeedIsLuckyWithTheRoutePoll(t *testing.T) {
	for seed := uint64(1); seed <= 3; seed++ {
		if got := worstOfFirstSeed(t, controlled, masterPowerLoss, seed); got < 34*time.Second || got > 38*time.Second {
			t.Errorf("seed %d: the RTO is %v, want the election, a whole poll interval of 30s and a send's time-out", seed, got)
		}
	}
}

func TestNoFirstSeedIsLuckyWithTheCheckOfTheSet(t *testing.T) {
	const timers = "haSuspectSlaveMillis=0 haMaxTimeSlaveNotCatchup=5000 checkSyncStateSetPeriod=2000"
	for seed := uint64(1); seed <= 2; seed++ {
		if got := worstOfFirstSeed(t, controlled+timers, slaveCrash, seed); got < 6200*time.Millisecond {
			t.Errorf("seed %d: the RTO is %v, want nearly the time-out and a whole period, 7s", seed, got)
		}
	}
}
