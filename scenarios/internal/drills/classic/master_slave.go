package classic

import (
	"fmt"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/workload"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, masterSlave)

// Stamps and marks of F1.
const (
	slaveDown  = "slave down"
	slaveBack  = "slave back"
	masterDown = "master down"
	masterBack = "master back"
	promoted   = "slave promoted"
)

// slaveGroup consumes at a slave while the master is down.
const slaveGroup = "reads-the-slave"

var crashes = []sim.FaultKind{sim.CrashExit, sim.CrashSilent, sim.PowerLoss}

// outage is what F1 saw while the master was down.
type outage struct {
	read         int64          // queue offset of slaveGroup at the slave
	oldLog       []ha.LogOffset // where the lost master's messages begin
	acknowledged int            // how many of them it acknowledged
	promotedEnd  ha.LogOffset
}

var masterSlave = &harness.Drill{
	ID: "F1", Name: "classic", Brief: "A group with fixed roles loses a broker",
	Economy: harness.Frugal,
	Story:   "A group with configured roles loses a slave, its master or the master's disk, or a slave lags. Nothing fails over by itself, and consumers can read from a slave. When an operator promotes a slave, exactly the unreplicated tail is lost, and the old master's longer log is recognised and kept.",
	Needs:   steps.Replicas2,
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		s.Mode, s.Groups, s.Replicas, s.All = broker.ModeClassic, 1, harness.Pick(rnd, 2, 3), false
		s.Min, s.Throttle, s.NotCatchup, s.CheckSet, s.BatchBytes = s.Count, 0, 3*time.Second, time.Second, 4<<10
		steps.FillSegments(s)
		s.Workloads = []string{workload.GroupWorkload}
		if rnd.Chance(1, 12) {
			s.Replicas, s.Reserved = 3, 6*time.Second
		}
		if rnd.Chance(2, 3) {
			s.SetKey("slaveReadEnable", "true")
		}
	},
	Broker: func(r *harness.Run, l sim.Life, o *broker.Options) {
		steps.SmallTail(r, l, o)
		steps.PromptRetention(r, l, o)
	},
	Begin: func(r *harness.Run) {
		r.Post = r.AddPostman()
		steps.StageDiskFaults(r)
		steps.StageLag(r)
		steps.RebuildDiverged(r)
		r.Stage("slave-crash", func(f *sim.Fault) { crash(r, f, "@slave/a/0", slaveDown, slaveBack) })
		r.Stage("master-crash", func(f *sim.Fault) {
			r.Strike(sim.DiskStall, 400*time.Millisecond, r.One("@master/a")) // it dies with unwritten records
			r.After(300*time.Millisecond, func() { crash(r, f, "@master/a", masterDown, masterBack) })
			r.After(2*time.Second, func() { consumeAtSlave(r, r.One("@slave/a/0")) })
		})
		r.Stage("master-loss", func(f *sim.Fault) { loseMaster(r, f) })
		r.On(event.StoreSuspect, nil, func(event.Event) { r.After(5*time.Second, func() { failOver(r) }) })
	},
	Faults: classicFaults,
	Chaos:  int64(34 * time.Second),
	Waits:  steps.LagDrains,
	Least:  checker.Activity{Before: 20, After: 20},
	Rare:   []string{promoted, steps.Diverged, steps.LagPassed},
	Assertions: slices.Concat([]harness.Assertion{
		{Name: "no automatic failover", Text: "no slave becomes master before an operator promotes it", Check: func(r *harness.Run) string {
			e, ok := r.Judge.First(event.PromotionBegun, func(e event.Event) bool { return e.Node != harness.BrokerNode(0, 0) })
			return steps.Unless(!ok || r.Stamp(promoted) > 0 && e.At > r.Stamp(promoted), e.Node+" promoted itself")
		}},
		{Name: "SYNC_MASTER waits for a slave", Text: "while a slave is down, sends succeed exactly if enough replicas remain", Check: waitsForSlave},
		{Name: "consumers read from a slave", Text: "while the master is down a slave serves pulls exactly if slaveReadEnable is set", Check: func(r *harness.Run) string {
			if !steps.Planned(r, "master-crash") {
				return harness.Moot
			}
			read := harness.State[outage](r).read
			return steps.Unless(read > 0 == r.Setup.View().Broker("a2").SlaveReadEnable, fmt.Sprintf("%d messages were read", read))
		}},
		{Name: "progress survives the master's return", Text: "an offset committed at the slave reaches the master's log, also if that slave is promoted", Check: progressSurvives},
		{Name: "exactly the tail is lost", Text: "a promotion loses the acknowledged messages beyond the slave's end, and none under SYNC_MASTER", Check: tailLost},
		{Name: "a longer log is recognised", Text: "an old master with an unreplicated tail stops instead of following; no slave stops unless its master lost records", Check: longerLog},
		neverTruncates,
	}, steps.DiskFaultAssertions, ifLagged(steps.LagAssertions)),
}

func classicFaults(c *harness.Cast) []*sim.Fault {
	when, lasts := c.Between(time.Second, 2*time.Second), c.Drawn(20*time.Second, 22*time.Second)
	switch kind := c.Rnd.Intn(8); {
	case (kind == 0 || c.Setup.ExpiresSoon()) && c.Setup.Copies() < c.Setup.Replicas && !c.Setup.All:
		return []*sim.Fault{steps.SlaveLag(c.Rnd, when, lasts)}
	case kind < 3:
		return []*sim.Fault{steps.MasterDiskFault(harness.Pick(c.Rnd, steps.DiskFaults...), when, lasts, true)}
	}
	stage := harness.Pick(c.Rnd, "slave-crash", "master-crash", "master-crash", "master-loss", "master-loss")
	return []*sim.Fault{harness.Stage(stage, when, lasts, int64(c.Rnd.Intn(len(crashes))))}
}

// ifLagged makes assertions moot in runs without a lagging slave.
func ifLagged(list []harness.Assertion) (out []harness.Assertion) {
	for _, a := range list {
		out = append(out, harness.Assertion{Name: a.Name, Text: a.Text, Check: func(r *harness.Run) string {
			if r.Stamp(steps.LagBegan) == 0 {
				return harness.Moot
			}
			return a.Check(r)
		}})
	}
	return out
}

func crashKind(f *sim.Fault) sim.FaultKind { return crashes[uint64(f.Arg)%uint64(len(crashes))] }

func crash(r *harness.Run, f *sim.Fault, role, down, back string) {
	r.Note(down)
	r.Strike(crashKind(f), time.Duration(f.For), r.Aim(r.One(role)))
	r.After(time.Duration(f.For), func() { r.Note(back) })
}

// loseMaster lets the master write without its slaves and then die. The operator waits
// longer than a heartbeat time-out.
func loseMaster(r *harness.Run, f *sim.Fault) {
	r.Sever(sim.Cut, 4*time.Second, r.Resolve("@master/a"), r.Resolve("@slaves/a"))
	r.After(2*time.Second, func() {
		r.Sever(sim.Reset, 0, r.Resolve("@master/a"), r.Resolve("@slaves/a")) // drops what is in transit
		seen := harness.State[outage](r)
		r.ScanLog(harness.GroupName(0), r.IDOf(r.One("@master/a")), 0, func(rec *checker.Record) { seen.oldLog = append(seen.oldLog, rec.Log) })
		seen.acknowledged = len(r.Judge.AckLog)
		crash(r, f, "@master/a", masterDown, masterBack)
		r.After(9*time.Second, func() {
			successor, _ := steps.LongestSlave(r)
			consumeAtSlave(r, successor)
		})
		r.After(11*time.Second, func() { failOver(r) }) // the new master asks for a longer log for 5 s more
	})
}

func consumeAtSlave(r *harness.Run, slave string) {
	seen, addr := harness.State[outage](r), harness.Addr(slave, harness.BrokerPort)
	pull := wire.PullRequest{ConsumerGroup: slaveGroup, Topic: harness.Topic, MaxMsgNums: 8, SysFlag: wire.PullSubscription, Subscription: "*"}
	r.Post.Post(addr, wire.NewRequest(wire.ReqPull, 0, pull, nil), func(f *wire.Frame) {
		h, err := f.PullResponse()
		if err != nil || f.Head.Code != wire.CodeSuccess {
			return
		}
		seen.read = h.NextBeginOffset
		commit := wire.UpdateOffsetRequest{ConsumerGroup: slaveGroup, Topic: harness.Topic, CommitOffset: seen.read}
		r.After(time.Millisecond, func() { r.Post.Post(addr, wire.NewRequest(wire.ReqUpdateConsumerOffset, 0, commit, nil), nil) })
	})
}

func waitsForSlave(r *harness.Run) string {
	from, to := r.Stamp(slaveDown)+int64(r.Setup.NotCatchup+r.Setup.CheckSet), r.Stamp(slaveBack)
	if to-from < int64(time.Second) {
		return harness.Moot
	}
	acks := steps.AcksBetween(r, harness.GroupName(0), from, to)
	return steps.Unless(acks > 0 == (r.Setup.Copies() < r.Setup.Replicas), fmt.Sprintf("%d sends were acknowledged", acks))
}

func progressSurvives(r *harness.Run) string {
	read, master := harness.State[outage](r).read, r.BrokerAt(r.One("@master/a"))
	slaveWiped := r.Judge.Marks[steps.Diverged] > 0 && r.Stamp(promoted) == 0
	if read == 0 || master == nil || slaveWiped {
		return harness.Moot
	}
	offset, _, _ := master.ConsumerOffset(slaveGroup, harness.Topic, 0)
	return steps.Unless(offset == read, fmt.Sprintf("the slave was told %d, the master has %d", read, offset))
}

// tailLost compares the ledger with the old master's disk. An ASYNC_MASTER acknowledges
// its messages in log order.
func tailLost(r *harness.Run) string {
	seen, lost := harness.State[outage](r), r.Judge.Ledger.Counts.Lost
	if !steps.Planned(r, "master-loss") || r.Setup.All && r.Setup.Min < 2 {
		return harness.Moot
	}
	if r.Setup.All || r.Setup.Count > 1 {
		return steps.Unless(lost == 0, fmt.Sprintf("%d messages are lost", lost))
	}
	kept, _ := slices.BinarySearch(seen.oldLog, seen.promotedEnd)
	want := seen.acknowledged - kept
	return steps.Unless(lost == want && lost > 0, fmt.Sprintf("%d messages are lost, the tail held %d", lost, want))
}

func longerLog(r *harness.Run) string {
	stopped := r.Judge.Marks[steps.Diverged]
	switch f := r.FirstFault(); {
	case steps.Planned(r, "master-loss"):
		e, _ := steps.VictimEvent(r, event.RebuildNeeded, 0)
		return steps.Unless(stopped == 1 && steps.IsDivergence(e), fmt.Sprintf("%d slaves stopped; the old master said %q", stopped, e.Text))
	case steps.Planned(r, "master-crash") && crashKind(&f) == sim.PowerLoss && r.Setup.Flush == broker.AsyncFlush:
		return harness.Moot
	}
	return steps.Unless(stopped == 0, "a slave stopped although its master lost nothing")
}
