package replication

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, copySpeed)

const (
	// A DLedger chunk has up to 32 batches, so all modes have this window.
	copyWindow = 32 * copyBatch
	copyBatch  = 16 << 10
	// copyAway is how long the replica is down. The backlog is written in the second half, when the group does without it.
	copyAway     = 10 * time.Second
	copyMessages = 256
	copyBody     = 32 << 10
	// copySlack is how many times as long as the window and the round trip allow the copy may take.
	copySlack = 4

	copyStage   = "long-way-back"
	backlogMark = "backlog of megabytes"
)

var copyModes = map[harness.Variant]broker.Mode{"controller": broker.ModeController, "classic": broker.ModeClassic, "dledger": broker.ModeDLedger}

// copySpeed finds a transfer that is correct, but waits where it could send.
var copySpeed = &harness.Drill{
	ID: "M-copy-speed", Name: "copy-speed", Brief: "A replica copies megabytes over a long link",
	Economy:  harness.Frugal,
	Story:    "A replica returns with a backlog of 8 MB, over a link with a round trip of 40 to 100 ms. It must copy at a quarter of the speed that its window and the round trip allow, or faster.",
	Variants: []harness.Variant{"controller", "classic", "dledger"},
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 3)
		s.Mode, s.All, s.Count = copyModes[s.Variant], false, 2
		s.BatchBytes, s.SegmentBytes = copyBatch, 1<<20
		s.Rate, s.BodyBytes, s.FixedBodies = 4, copyBody, true
		s.NotCatchup, s.CheckSet = 3*time.Second, time.Second
		s.SetKey("haTransferWindowBytes", fmt.Sprint(copyWindow))
	},
	Needs: func(s *harness.Setup) string {
		return steps.Unless(s.Replicas == 3 && s.Copies() < 3 && s.Throttle == 0, "three replicas that can do without one, and maxHaTransferByteInSecond=0")
	},
	Begin: func(r *harness.Run) {
		r.Stage(copyStage, func(f *sim.Fault) { returnOverLongLink(r, time.Duration(f.Arg)) })
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage(copyStage, harness.At(time.Second), 0, int64(c.Drawn(20*time.Millisecond, 50*time.Millisecond)))}
	},
	Chaos: int64(22 * time.Second),
	Least: checker.Activity{Before: 1, After: 4, Marks: []string{backlogMark}},
	Assertions: []harness.Assertion{
		{Name: "copies at speed", Text: "the replica has the backlog within four times what the window and the round trip allow", Check: checkCopySpeed},
		steps.NoLoss,
	},
}

// timedCopy is one replica's way from its own end to the end that the master had when it began.
type timedCopy struct {
	backlog      ha.LogOffset
	began, ended int64
	bound        time.Duration
}

func returnOverLongLink(r *harness.Run, delay time.Duration) {
	slave := r.Aim(r.One("@slave/a/0"))
	if slave == "" {
		return
	}
	r.Strike(sim.CrashExit, copyAway, slave)
	r.After(copyAway/2, func() { r.StartLoader(4, copyMessages, copyAway/2) })
	r.Inject(&sim.Fault{Kind: sim.Delay, Shape: sim.Split, Arg: int64(delay), For: int64(2 * copyAway),
		Sides: [][]string{{slave}, steps.Others(r.Resolve("@brokers/a"), slave)}})
	r.On(event.Following, func(e event.Event) bool { return e.Node == slave }, func(event.Event) { timeCopy(r, slave, delay) })
}

func timeCopy(r *harness.Run, slave string, delay time.Duration) {
	from, to := r.BrokerAt(r.One("@master/a")), r.BrokerAt(slave)
	if from == nil || to == nil {
		return
	}
	goal, o, hw := from.Status().End, r.Setup.View().Broker(slave), &r.Hardware
	window := o.HATransferWindow
	if r.Setup.Mode == broker.ModeDLedger {
		window = copyWindow / copyBatch * int64(o.HATransferBatchSize)
	}
	// Each window is read, travels, is written and synced, and is acknowledged.
	disks := hw.DiskRead.Hi + hw.DiskSync.Hi + 2*hw.DiskNanosPerKiB*window>>10
	roundTrip := 2*(delay+time.Duration(max(hw.Net.Delay.Hi, hw.Net.ZoneDelay.Hi))) + time.Duration(disks)
	c := harness.State[timedCopy](r)
	c.backlog, c.began = goal-to.Status().End, r.World.Now()
	c.bound = copySlack * time.Duration(int64(c.backlog)/window+1) * roundTrip
	if c.backlog > copyMessages*copyBody/2 {
		r.Mark(backlogMark)
	}
	var look func()
	look = func() {
		if b := r.BrokerAt(slave); b != nil && b.Status().Written >= goal {
			c.ended = r.World.Now()
			return
		}
		r.After(delay, look)
	}
	look()
}

func checkCopySpeed(r *harness.Run) string {
	c := harness.State[timedCopy](r)
	switch took := time.Duration(c.ended - c.began); {
	case c.began == 0:
		return harness.Moot
	case c.ended == 0:
		return fmt.Sprintf("%s has not copied %d bytes by the end of the faults; it had %v", r.VictimNode, c.backlog, c.bound)
	case took > c.bound:
		return fmt.Sprintf("%s has copied %d bytes in %v; it had %v", r.VictimNode, c.backlog, took, c.bound)
	default:
		r.Figure("copyPercentOfBound", int64(100*took/c.bound))
		return ""
	}
}
