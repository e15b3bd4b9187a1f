package worlds

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/controller"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
	"lockstep/storage"
)

// Rare states of repair worlds.
const (
	damagedMark      = "record damaged"
	repairedMark     = "record repaired"
	controllerMark   = "controller store damaged"
	skippedMark      = "damaged record skipped"
	goodCopyAwayMark = "record skipped while a good copy is away"
	forkedMark       = "fork found"
)

// repairJudge knows what a repair world has damaged.
type repairJudge struct {
	damaged    []stored // as they were; each has a good copy
	replaced   []stored // the same of records that a newer epoch has replaced
	confirmed  ha.LogOffset
	struckAt   int64            // when damage was last injected
	foundAt    map[string]int64 // by node, when it last found damage
	restarted  map[string]bool  // by node, whether it has restarted after it found damage
	robbed     []string         // the nodes that have lost a queue file
	controller string           // one whose store is damaged, until it says so
	forked     string           // the node that was given another record
	forkedAt   ha.LogOffset
	stopped    []string // the nodes that have reported that fork
}

// beginRepair starts the judges of a repair world.
func beginRepair(r *harness.Run) {
	j := harness.State[repairJudge](r)
	j.foundAt, j.restarted = map[string]int64{}, map[string]bool{}
	r.Each(event.DamageFound, nil, func(e event.Event) { j.foundAt[e.Node] = e.At })
	isBroker := func(e event.Event) bool { return harness.IsBroker(e.Node) }
	r.Each(event.RecordRepaired, nil, func(e event.Event) { j.checkRepair(r, e) })
	r.Each(event.Truncated, nil, func(e event.Event) { j.forget(e.Node, e.Off) })
	r.Each(event.Started, isBroker, func(e event.Event) {
		j.restarted[e.Node] = j.foundAt[e.Node] > 0
		j.forget(e.Node, e.Off)
	})
	r.Each(event.DamageFound, func(e event.Event) bool { return e.Node == j.controller }, func(event.Event) { j.controller = "" })
	r.Each(event.LogForked, nil, func(e event.Event) { j.checkFork(r, e) })
}

func (j *repairJudge) noteConfirmed(r *harness.Run) {
	for _, n := range r.Resolve(brokers) {
		if b := r.BrokerAt(n); b != nil {
			j.confirmed = max(j.confirmed, b.Status().Confirm)
		}
	}
}

// unrepaired reports whether a damaged record is still in its node's log.
func unrepaired(r *harness.Run, x stored) bool {
	group, id := harness.GroupOf(x.node), r.IDOf(x.node)
	if b := r.BrokerAt(x.node); x.at < r.Truth.MinOffset(group, id) || b != nil && b.Status().Role != "none" && x.at >= b.Status().End {
		return false
	}
	now := platter(r, x.node, x.at, len(x.bytes))
	differing := 0
	for i := range now {
		if now[i] != x.bytes[i] {
			differing++
		}
	}
	const flips = 4 // more is a record of a later epoch
	return now == nil || differing > 0 && differing <= flips
}

// harmed reports whether a node has damage in [from, to).
func (j *repairJudge) harmed(r *harness.Run, node string, from, to ha.LogOffset) bool {
	return slices.ContainsFunc(j.damaged, func(x stored) bool { return x.node == node && x.at < to && from < x.end() && unrepaired(r, x) })
}

// checkRepair demands that a repair brings back the very record that was damaged (R1), durably (R2).
func (j *repairJudge) checkRepair(r *harness.Run, e event.Event) {
	r.Mark(repairedMark)
	for _, x := range slices.Backward(slices.Concat(j.damaged, j.replaced)) {
		if x.node != e.Node || x.at != e.Off {
			continue
		}
		if now := platter(r, x.node, x.at, len(x.bytes)); now != nil && !bytes.Equal(now, x.bytes) && !unrepaired(r, x) {
			r.Fail("repair", "other-record", "%s replaced its damaged record at %d by another one, from %s", e.Node, e.Off, e.Text)
		} else if unrepaired(r, x) && j.struckAt <= j.foundAt[e.Node] {
			r.Fail("repair", "not-durable", "%s reports the repair of the record at %d, which is still damaged on its disk", e.Node, e.Off)
		}
		return
	}
}

// forget drops the damage that a cut of a node's log has removed.
func (j *repairJudge) forget(node string, end ha.LogOffset) {
	cut := func(x stored) bool { return x.node == node && x.at >= end }
	j.damaged, j.replaced = slices.DeleteFunc(j.damaged, cut), slices.DeleteFunc(j.replaced, cut)
}

// pullAt asks x's node for that message, and demands that no answer passes it by (R6). If gone is
// given, the message was skipped, and gone is called with an answer that passes it.
func pullAt(r *harness.Run, x stored, tag string, gone func()) {
	rec := x.record()
	if string(rec.Topic) != harness.Topic {
		return
	}
	h := wire.PullRequest{ConsumerGroup: "drill-watch", Topic: harness.Topic, QueueID: rec.QueueID, QueueOffset: rec.QueueOffset, MaxMsgNums: 1,
		SysFlag: wire.PullSubscription, Subscription: tag, ExpressionType: wire.ExpressionTag}
	r.Post.Post(harness.Addr(x.node, harness.BrokerPort), wire.NewRequest(wire.ReqPull, 0, &h, nil), func(f *wire.Frame) {
		answer, err := f.PullResponse()
		if code := f.Head.Code; err != nil || code != wire.CodeSuccess && code != wire.CodePullRetryImmediately || answer.NextBeginOffset <= rec.QueueOffset {
			return
		}
		got, reason := storage.DecodeRecord(f.Body)
		switch delivered := reason == "" && got.QueueOffset == rec.QueueOffset; {
		case delivered && got.Skipped():
			r.Fail("repair", "placeholder-delivered", "%s delivers the skipped message %d of queue %d", x.node, rec.QueueOffset, rec.QueueID)
		case gone != nil:
			gone()
		case !delivered && harness.State[repairJudge](r).forked == "":
			r.Fail("repair", "message-hidden", "%s passes message %d of queue %d by, which its log holds at %d", x.node, rec.QueueOffset, rec.QueueID, x.at)
		}
	})
}

// notVoting names a controller that is no voter in touch with a leader, or is "".
func notVoting(r *harness.Run) string {
	for _, n := range r.Resolve(controllers) {
		if c, up := r.World.Node(n).Machine().(*controller.Controller); !up || !c.Votes() {
			return n + " does not vote"
		}
	}
	return ""
}

// notWhole says what is still damaged or down, or is "".
func (j *repairJudge) notWhole(r *harness.Run) string {
	for _, n := range r.Resolve(brokers) {
		if b := r.BrokerAt(n); b == nil {
			return n + " is down"
		} else if b.Status().Role == "none" && slices.ContainsFunc(b.Conditions(), func(c node.Condition) bool { return c.Name == "store" && !c.OK }) {
			return fmt.Sprintf("%s has no role: %v", n, b.Conditions())
		}
	}
	for _, x := range j.damaged {
		if file, _ := place(r, x.at); unrepaired(r, x) && j.restarted[x.node] {
			syncFile(r.Disk(x.node), file) // as a kernel would, with a repair that a crash left in the cache
		}
		if unrepaired(r, x) {
			return fmt.Sprintf("the record at %d of %s is still damaged", x.at, x.node)
		}
	}
	return cmp.Or(j.unnoticed(r), notVoting(r))
}

// unnoticed names a controller that has not found the damage of its store, or is "".
func (j *repairJudge) unnoticed(r *harness.Run) string {
	// A power loss may take the watermark, without which the last write looks torn.
	if j.controller != "" && !slices.ContainsFunc(r.Judge.Struck, func(x harness.Struck) bool {
		return x.Fault.Kind == sim.PowerLoss && slices.Contains(x.Fault.Nodes, j.controller)
	}) {
		return j.controller + " goes on with a damaged store"
	}
	return ""
}

// await runs the world while why says what is missing, and fails when the cluster counts as stuck.
func await(r *harness.Run, name string, why func() string) (ok bool) {
	bound := time.Duration(r.Setup.StuckAfter())
	for limit := r.World.Now() + int64(bound); why() != ""; {
		if r.World.Now() >= limit {
			r.Fail("liveness", name, "stuck %v after the last fault: %s", bound, why())
			return false
		}
		if !r.World.Run(r.World.Now() + int64(100*time.Millisecond)) {
			return false
		}
	}
	return true
}

// awaitRepairs replaces the operator at the end of a repair world (R3, R8).
func awaitRepairs(r *harness.Run) bool {
	j, due := harness.State[repairJudge](r), r.World.Now()+int64(operatorPatience)
	return await(r, "unrepaired", func() string {
		if r.World.Now() >= due {
			j.skipExpired(r)
		}
		return j.notWhole(r)
	})
}

// holders are the first group's replicas and learners.
func holders(r *harness.Run) (nodes []string) {
	for i := range r.Setup.Brokers() {
		nodes = append(nodes, harness.BrokerNode(0, i))
	}
	return nodes
}

// calm ends the faults so far, and returns an old message once all replicas hold it and follow one master.
func (c *chain) calm(s step) (x stored, ok bool) {
	r := c.run
	if !r.World.Run(max(r.World.Now(), c.until)) || !awaitRepairs(r) || r.Setup.Reserved > 0 || !r.AwaitSends(10) {
		return x, false
	}
	if !r.World.Run(r.World.Now()+int64(3*time.Second)) || r.BrokerAt(r.One(master)) == nil {
		return x, false
	}
	harness.State[repairJudge](r).damaged = nil
	messages := messagesOf(r, r.One(master))
	if len(messages) < 10 {
		return x, false
	}
	x = harness.Pick(prng.New(uint64(s.arg)), messages[:len(messages)/2]...)
	return x, !slices.ContainsFunc(holders(r), func(n string) bool {
		b := r.BrokerAt(n)
		return b == nil || b.Status().Epoch != r.BrokerAt(x.node).Status().Epoch || b.Status().Confirm < x.end() || !bytes.Equal(platter(r, n, x.at, len(x.bytes)), x.bytes)
	})
}

// checkCause demands a fault behind each repair of derived files. Otherwise the repair hides a bug.
func checkCause(r *harness.Run, e event.Event) {
	lied := slices.ContainsFunc(r.Judge.Struck, func(x harness.Struck) bool { return x.Fault.Kind == sim.DiskLies })
	robbed := slices.Contains(harness.State[repairJudge](r).robbed, e.Node)
	if e.Count > 0 && !lied && !robbed && !r.Judge.Damaged(e.Node) && !r.Judge.Scarred(e.Node) && !r.Judge.Emptied(e.Node) {
		r.Fail("repair", "no-cause", "%s repairs what no fault has damaged: %s", e.Node, e.Text)
	}
}
