package steps

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
	"lockstep/storage"
)

// Stamps of a master's disk fault.
const (
	DiskBroken   = "disk broken"
	DiskRepaired = "disk repaired"
)

// DiskFaults are the kinds that MasterDiskFault takes.
var DiskFaults = []sim.FaultKind{sim.DiskEIO, sim.DiskReadOnly, sim.DiskSyncDrop, sim.DiskRot, sim.DiskFull, sim.DiskSlow}

// MasterDiskFault is the plan entry that breaks the disk of group a's master, in any mode.
// If the broker exits, an operator starts it after the fault: on a new disk if replace is set.
func MasterDiskFault(kind sim.FaultKind, when sim.Trigger, lasts time.Duration, replace bool) *sim.Fault {
	f := harness.Stage(string(kind), when, lasts, 0)
	if replace {
		f.Arg = 1
	}
	return f
}

// FillSegments pins a load that rolls a segment every few seconds, so that a full disk is felt.
func FillSegments(s *harness.Setup) {
	s.SegmentBytes, s.Rate, s.BodyBytes, s.Queues = 64<<10, 20, 2048, 2
	s.SetKey("sendQueueTimeoutMillis", "500") // before the client hangs up
}

// SmallTail is a Drill.Broker hook that makes brokers read old records from disk.
func SmallTail(_ *harness.Run, _ sim.Life, o *broker.Options) { o.MaxTailBytes = 64 << 10 }

// AddLateReader adds a consumer of all queues that stays down until a stage starts it.
func AddLateReader(r *harness.Run) {
	r.Add(sim.NodeSpec{Name: LateNode, Late: true, Boot: r.BootClient(LateNode), App: func(sim.Life, node.Machine) sim.App {
		return r.Load.NewWatcher(LateWatcher, true)
	}})
}

// StageDiskFaults registers the stages of MasterDiskFault. They need FillSegments and SmallTail.
func StageDiskFaults(r *harness.Run) {
	RecordResponses(r)
	AddLateReader(r)
	for _, kind := range DiskFaults {
		r.Stage(string(kind), func(f *sim.Fault) { breakDisk(r, kind, time.Duration(f.For), f.Arg == 1) })
	}
}

func breakDisk(r *harness.Run, kind sim.FaultKind, lasts time.Duration, replace bool) {
	master := r.Aim(r.One("@master/a"))
	r.Note(DiskBroken)
	r.Mark(DiskBroken)
	fault := &sim.Fault{Kind: kind, Nodes: []string{master}, For: int64(lasts)}
	switch kind {
	case sim.DiskRot:
		if r.Setup.Mode == broker.ModeDLedger { // a leader that is repaired at once has no reason to hand over
			RotUnrepairable(r, lasts, lasts/3, master)
		} else {
			RotFirstMessage(r, lasts, master)
		}
	case sim.DiskSlow:
		r.Inject(harness.WithArg(fault, 5000))
	case sim.DiskEIO, sim.DiskSyncDrop:
		fault.Text = "commitlog"
		r.Inject(fault)
	default:
		r.Inject(fault)
	}
	r.After(lasts+time.Millisecond, func() {
		r.Note(DiskRepaired)
		switch {
		case r.BrokerAt(master) != nil:
		case replace:
			r.ReplaceDisk(master)
		default:
			r.Operator("repairs the disk of " + master)
			r.Strike(sim.Start, 0, master)
		}
	})
}

// DiskFaultIs reports whether the plan has a MasterDiskFault of one of the kinds.
func DiskFaultIs(r *harness.Run, kinds ...sim.FaultKind) bool {
	return slices.ContainsFunc(kinds, func(k sim.FaultKind) bool { return Planned(r, string(k)) })
}

// VictimEvent is the first event of a kind at the drill's victim from an instant on.
func VictimEvent(r *harness.Run, kind event.Kind, from int64) (event.Event, bool) {
	return r.Judge.First(kind, func(e event.Event) bool { return e.Node == r.VictimNode && e.At >= from })
}

// DiskFaultAssertions hold for MasterDiskFault in every mode.
var DiskFaultAssertions = []harness.Assertion{
	{Name: "a failed disk stops the broker", Text: "after an I/O error, a read-only mount or a failed sync the broker exits within 2 s, with the code that forbids an automatic restart", Check: failedDiskStops},
	{Name: "corruption is found, not served", Text: "the broker reports the damaged record and repairs it, and no other replica has a damaged copy", Check: corruptionFound},
	{Name: "a full disk refuses and resumes", Text: "the broker reports the full disk, refuses sends with SERVICE_NOT_AVAILABLE or forwards them to its successor, and resumes without a restart", Check: fullDiskResumes},
	{Name: "a slow disk refuses in time", Text: "sends are refused as busy within sendQueueTimeoutMillis", Check: slowDiskRefuses},
}

func failedDiskStops(r *harness.Run) string {
	if !DiskFaultIs(r, sim.DiskEIO, sim.DiskReadOnly, sim.DiskSyncDrop) {
		return harness.Moot
	}
	for i, l := range r.Judge.Lives {
		if l.Node == r.VictimNode && l.Phase == sim.Down && l.Code == node.ExitSuspect && r.Judge.LivesAt[i] <= r.Stamp(DiskBroken)+r.Within(2*time.Second) {
			return ""
		}
	}
	return r.VictimNode + " did not exit with code 70 in time"
}

func corruptionFound(r *harness.Run) string {
	if !DiskFaultIs(r, sim.DiskRot) {
		return harness.Moot
	}
	if _, ok := VictimEvent(r, event.DamageFound, 0); !ok {
		return r.VictimNode + " reported no damage"
	}
	if _, ok := VictimEvent(r, event.RecordRepaired, 0); !ok && r.Setup.Replicas > 1 {
		return r.VictimNode + " did not repair the record"
	}
	if e, ok := r.Judge.First(event.DamageFound, func(e event.Event) bool { return e.Node != r.VictimNode }); ok {
		return e.Node + " has it too: " + e.Text
	}
	return ""
}

func fullDiskResumes(r *harness.Run) string {
	if !DiskFaultIs(r, sim.DiskFull) {
		return harness.Moot
	}
	full, ok := VictimEvent(r, event.DiskFull, 0)
	if !ok && MadeRoom(r) { // before it needed the next segment
		return harness.Moot
	}
	if !ok {
		return "the full disk was not reported"
	}
	_, restarted := VictimEvent(r, event.Started, full.At)
	room, ok := VictimEvent(r, event.DiskRoom, full.At)
	if !ok || restarted {
		return "the broker did not resume by itself"
	}
	refused, asked := r.Judge.Marks[harness.Forwarded] > 0, !MadeRoom(r) // forced cleaning can make room between two sends
	for _, x := range Responses(r) {
		if x.Node != r.VictimNode || x.Pull {
			continue
		}
		arrived := x.At - int64(x.Took)
		asked = asked || (arrived >= full.At && arrived < room.At)
		refused = refused || (x.At >= full.At && x.Code == wire.CodeServiceNotAvailable)
	}
	return Unless(refused || !asked, "no send was refused with SERVICE_NOT_AVAILABLE")
}

func slowDiskRefuses(r *harness.Run) string {
	if !DiskFaultIs(r, sim.DiskSlow) {
		return harness.Moot
	}
	o := r.Setup.View().Broker(r.VictimNode)
	limit := r.Within(max(o.SendQueueTimeout, o.WaitTimeMillsInSendQueue) + 50*time.Millisecond)
	verdict := "no send was refused as busy"
	if r.Setup.Flush == broker.AsyncFlush || o.SendQueueTimeout >= r.Setup.Profile.Options().SendMsgMaxTimeoutPerRequest {
		verdict = harness.Moot // sends may not wait for the disk, or their client hangs up first
	}
	for _, x := range Responses(r) {
		if x.Pull || !strings.Contains(x.Remark, wire.RemarkBrokerBusy) {
			continue
		}
		if int64(x.Took) > limit {
			return fmt.Sprintf("%s refused a send only after %v", x.Node, x.Took)
		}
		verdict = ""
	}
	return verdict
}

// RotFirstMessage flips a bit of the oldest message on the nodes until they repair it, or for a time, and starts
// a consumer that reads from the beginning.
func RotFirstMessage(r *harness.Run, lasts time.Duration, nodes ...string) {
	name := r.Truth.Segment(0)
	log, _ := r.Disk(nodes[0]).DurableAt(name, 0, int(r.Setup.SegmentBytes))
	check := storage.Check{MaxRecord: len(log), Segment: r.Setup.SegmentBytes}
	f := storage.Next(log, 0, check)
	for f.Kind == storage.FoundRecord && string(f.Record.Topic) != harness.Topic {
		f = storage.Next(log[f.Record.End():], f.Record.End(), check)
	}
	if f.Kind != storage.FoundRecord {
		r.Fail("plan", "stale", "no message in the first segment of %s", nodes[0])
		return
	}
	place := fmt.Sprintf("%s@%d", name, int(f.Record.Physical)+f.Size/2)
	whole := bytes.Clone(f.Record.Raw)
	flip := func(nodes ...string) { r.Inject(&sim.Fault{Kind: sim.DiskRot, Nodes: nodes, Text: place}) }
	flip(nodes...)
	r.Inject(&sim.Fault{Kind: sim.Start, Nodes: []string{LateNode}})
	r.After(lasts, func() {
		for _, n := range nodes {
			if now, _ := r.Disk(n).DurableAt(name, int64(f.Record.Physical), f.Size); !bytes.Equal(now, whole) {
				r.Operator("restores " + name + " of " + n)
				flip(n)
			}
		}
	})
}

// RotUnrepairable is RotFirstMessage while the nodes cannot connect to the other brokers, for
// a time. Their open connections go on.
func RotUnrepairable(r *harness.Run, lasts, unreachable time.Duration, nodes ...string) {
	r.Inject(&sim.Fault{Kind: sim.Refuse, Shape: sim.Away, Sides: [][]string{nodes, Others(r.Resolve("@brokers/a"), nodes...)}, For: int64(unreachable)})
	RotFirstMessage(r, lasts, nodes...)
}
