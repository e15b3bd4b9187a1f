package userconf

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"lockstep/internal/prng"
	"lockstep/internal/properties"
	"lockstep/internal/sample"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

func TestNoFaultWaitsForRetention(t *testing.T) {
	d, settings := find(t, "R"), mustConfigure(t, defaults["controller"]+"fileReservedTime=48")
	for seed := range sample.By[uint64](t, 30, 1000, 1000) {
		_, faults, err := harness.Draft(d, seed, settings)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range faults {
			if f.For > int64(10*time.Minute) {
				t.Errorf("R:%d: %s lasts %v", seed, f.Text, time.Duration(f.For))
			}
		}
	}
}

// The ledger allows a second for drift, and once took what was left of this time for "nothing expires".
func TestRetentionOfOneSecondIsNoLoss(t *testing.T) {
	sample.LeaveToCI(t)
	r, _ := mustPass(t, find(t, "R"), 4, mustConfigure(t, defaults["controller"], "fileReservedTime=1s"))
	if r.Judge.Ledger.Counts.Expired == 0 {
		t.Error("no message has expired")
	}
}

func timersOf(s *harness.Setup) [5]time.Duration {
	o := s.View().Broker("a1")
	return [...]time.Duration{o.BrokerHeartbeatInterval, o.ControllerHeartBeatTimeout, o.HASuspectSlave, o.LeaseDuration, o.HAMaxTimeSlaveNotCatchup}
}

func TestWorldsDrawTheShippedTimers(t *testing.T) {
	sample.LeaveToCI(t)
	d := find(t, "R")
	users, err := harness.SetupOf(d, 1, mustConfigure(t, defaults["controller"]))
	if err != nil {
		t.Fatal(err)
	}
	const worlds = 3000
	want, alike := timersOf(users), 0
	for seed := range uint64(worlds) {
		s, _, err := harness.Draft(d, seed+1, nil)
		if err != nil {
			t.Fatal(err)
		}
		if s.Mode == broker.ModeController && timersOf(s) == want {
			alike++
		}
		if len(s.LeftOut()) > 0 {
			t.Errorf("R:%d leaves out %v without any setting", seed+1, s.LeftOut())
		}
	}
	t.Logf("%d of %d worlds have the timers %v", alike, worlds, want)
	if alike < worlds/10 {
		t.Error("that is less than a tenth")
	}
}

func TestDrawnSettingsWaiveNoCheck(t *testing.T) {
	for _, d := range harness.Drills() {
		seeds := uint64(len(d.Variants) + 1)
		if d.Dense != nil {
			seeds = 50
		}
		for seed := range seeds {
			s, err := harness.SetupOf(d, seed+1, nil)
			if err != nil {
				t.Fatal(err)
			}
			if waiver := cmp.Or(s.SlowRecovery(), s.View().SlowStart(), s.View().SmallTables()); waiver != "" {
				t.Errorf("%s:%d has %s", d.ID, seed+1, waiver)
			}
		}
	}
}

func TestNoTimerExcusesAStuckCluster(t *testing.T) {
	for line, wait := range map[string]time.Duration{
		"forwardAfterStopMillis=120000": 5 * time.Minute, "forwardAfterStopMillis=360000": 17 * time.Minute, "forwardAfterStopMillis=3600000": time.Hour,
	} {
		d := &harness.Drill{ID: "stuck", Chaos: 1, Begin: func(r *harness.Run) { r.Direct(func() { r.Stuck("not-quiet", "stuck") }) }}
		r, rep, err := harness.Execute(d, 1, harness.RunOptions{Settings: mustConfigure(t, defaults["controller"], line)})
		if err != nil {
			t.Fatal(err)
		}
		if got := time.Duration(r.Setup.StuckAfter()); got != wait {
			t.Errorf("%s: a run waits %v, want %v", line, got, wait)
		}
		if !strings.Contains(rep.Reason, "liveness/") || strings.Contains(rep.Reason, line) != (wait == time.Hour) {
			t.Errorf("%s: the reason is %q", line, rep.Reason)
		}
	}
}

// shortened are the keys that a random world may change in a user's file. docs/test/drills.md lists them.
var shortened = []string{
	"mappedFileSizeCommitLog", "mappedFileSizeConsumeQueue", "fileReservedTime", "cleanResourceInterval", "retentionWaitMillis",
	"scrubIntervalMillis", "tailIdleMillis", "transactionTimeOut", "transactionCheckInterval", "transactionCheckMax",
	"rebalanceLockMaxLiveTime", "maxInFlightPerGroup", "youngTopicBytes", "controllerStore",
}

func TestEveryChangeIsReported(t *testing.T) {
	sample.LeaveToCI(t)
	settings := mustConfigure(t, defaults["controller"])
	written, err := harness.SetupOf(&harness.Drill{ID: "plain"}, 1, settings)
	if err != nil {
		t.Fatal(err)
	}
	file := properties.Format(written.View().Broker("a1"))
	for _, seed := range variedWorlds(t, settings)[:5] {
		world := find(t, "R")
		d, started := *world, []string(nil)
		d.Broker = func(r *harness.Run, l sim.Life, o *broker.Options) {
			world.Broker(r, l, o)
			if l.Node == "a1" {
				started = properties.FormatSome(o, func(key string) bool { return key != "controllerAddr" })
			}
		}
		_, rep := mustPass(t, &d, seed, settings)
		known := slices.Clone(file)
		for _, c := range rep.Changed {
			known = append(known, c.Key+"="+c.To)
			if !slices.Contains(shortened, c.Key) {
				t.Errorf("R:%d changes the user's policy: %v", seed, c)
			}
		}
		for _, line := range started {
			if !slices.Contains(known, line) {
				t.Errorf("R:%d does not report %s", seed, line)
			}
		}
		if len(rep.LeftOut) > 0 {
			t.Errorf("R:%d leaves out %v with the defaults", seed, rep.LeftOut)
		}
	}
}

func TestLoadsFollowTheFile(t *testing.T) {
	d := &harness.Drill{ID: "loads", Chaos: 1, Pin: func(_ *prng.Source, s *harness.Setup) {
		s.Groups, s.Rate, s.Workloads = 1, 8, []string{"batches", "late-commit"}
		s.UsePending(4)
	}}
	r, rep := mustPass(t, d, 1, mustConfigure(t, defaults["controller"], "autoCreateTopicEnable=false\nrejectTransactionMessage=true"))
	if len(r.Pending.Delivered()) == 0 || rep.Marks["batch read back"] == 0 {
		t.Errorf("a load has stored nothing: %v", rep.Marks)
	}
	const want = "[{transactions rejectTransactionMessage=true} {the workload late-commit rejectTransactionMessage=true}]"
	if got := fmt.Sprint(rep.LeftOut); got != want {
		t.Errorf("left out %s, want %s", got, want)
	}
}
