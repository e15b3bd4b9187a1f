package worlds

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/controller"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
	"lockstep/storage"
	"lockstep/storage/vfs"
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

// repairJudge compares each repair with what the disk knows of the damage.
type repairJudge struct {
	sim.Deaf
	run        *harness.Run
	mending    map[string][]stored // by node, the damaged records that its repair covers, as they were written
	confirmed  ha.LogOffset
	controller string // one whose store is damaged, until it says so
	forked     string // the node that was given another record
	forkedAt   ha.LogOffset
	stopped    []string // the nodes that have reported that fork
	lostTables []string // the nodes that have started without tablesFile after a fault
}

// beginRepair starts the judges of a repair world.
func beginRepair(r *harness.Run) {
	j := harness.State[repairJudge](r)
	j.run, j.mending = r, map[string][]stored{}
	r.World.Observe(j)
	if r.Setup.Strict { // the others end with awaitRepairs
		r.AwaitScrubs(twoScrubs)
	}
	r.Each(event.RecordRepaired, nil, func(event.Event) { r.Mark(repairedMark) })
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

// damagedRecords lists a node's damaged records that begin in [from, to), as they were written.
func damagedRecords(r *harness.Run, node string, from, to ha.LogOffset) (all []stored) {
	logs, group, id := judge.Written(r.Truth), harness.GroupOf(node), r.IDOf(node)
	logs.Scan(group, id, from, func(rec *checker.Record) {
		if rec.Log < to && harmed(r, node, rec.Log, rec.Log+ha.LogOffset(rec.Size)) {
			all = append(all, stored{node, rec.Log, bytes.Clone(logs.Cached(group, id, rec.Log, rec.Size))})
		}
	})
	return slices.DeleteFunc(all, func(x stored) bool { return !x.valid(r) }) // a torn write, or one without a checksum
}

// OnIssue notes what a repair has to bring back.
func (j *repairJudge) OnIssue(node string, op *storage.Op) {
	if op.Kind == storage.OpRepair && harness.IsBroker(node) {
		j.mending[node] = damagedRecords(j.run, node, op.Off, op.Off+ha.LogOffset(len(op.Blob)))
	}
}

// OnDisk demands that a repair brings back the very records that were damaged (R1), durably (R2).
func (j *repairJudge) OnDisk(node string, res *storage.Result) {
	if res.Op.Kind != storage.OpRepair || res.Err != nil || res.Offset == 0 {
		return
	}
	r, disk := j.run, j.run.Disk(node)
	for _, was := range j.mending[node] {
		file, offset := place(r, was.at)
		cached, _ := disk.CachedAt(file, offset, len(was.bytes))
		written, _ := disk.WrittenAt(file, offset, len(was.bytes))
		scar, scarred := disk.ScarAt(file, offset, len(was.bytes))
		now := stored{node, was.at, cached}
		switch rec := now.record(); {
		case now.valid(r) && rec.Skipped():
		case !bytes.Equal(written, was.bytes):
			r.Fail("repair", "other-record", "%s replaced its damaged record at %d by another one", node, was.at)
		case scarred && scar.Mended && !disk.Lied(), was.at == res.Op.Off && !now.valid(r):
			r.Fail("repair", "not-durable", "%s reports the repair of the record at %d, which is still damaged on its disk", node, was.at)
		}
	}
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

// spareLacksItsVote reports that a quorum counts the spare controller, which cannot vote.
func spareLacksItsVote(r *harness.Run) bool {
	if r.Setup.Spares() == 0 {
		return false
	}
	if spare, up := r.World.Node(harness.ControllerNode(r.Setup.Controllers)).Machine().(*controller.Controller); up && spare.Votes() {
		return false
	}
	return slices.ContainsFunc(r.Resolve(controllers), func(n string) bool {
		c, up := r.World.Node(n).Machine().(*controller.Controller)
		if !up {
			return false
		}
		state, _ := c.State()
		return len(state.Voters) > r.Setup.Controllers
	})
}

// notWhole says what is still damaged or down, or is "".
func (j *repairJudge) notWhole(r *harness.Run) string {
	for _, n := range steps.Others(r.Resolve(brokers), r.Gone...) {
		if b := r.BrokerAt(n); b == nil {
			return n + " is down"
		} else if b.Status().Role == event.RoleNone && slices.ContainsFunc(b.Conditions(), func(c node.Condition) bool { return c.Name == "store" && !c.OK }) {
			return fmt.Sprintf("%s has no role: %v", n, b.Conditions())
		}
		for _, s := range judge.Written(r.Truth).Scars(n) {
			if !s.Mended {
				return fmt.Sprintf("the log of %s is still damaged at %d, by %s", n, judge.OffsetOf(s), s.Cause)
			}
		}
	}
	return cmp.Or(j.unnoticed(r), notVoting(r))
}

// unnoticed names a controller that has not found the damage of its store, or is "".
func (j *repairJudge) unnoticed(r *harness.Run) string {
	// A power loss may take the watermark, without which the last write looks torn.
	if j.controller != "" && !judge.Faults(r.Truth).Suffered(j.controller, faultmodel.DropsCache, 0) {
		return j.controller + " goes on with a damaged store"
	}
	return ""
}

// await runs the world while why says what is missing, and fails when the cluster counts as stuck.
// A wait that has failed is not repeated.
func await(r *harness.Run, name string, why func() string) (ok bool) {
	if slices.ContainsFunc(r.Findings, func(f checker.Finding) bool { return f.Name == name }) {
		return false
	}
	bound := time.Duration(r.Setup.StuckAfter())
	for limit := r.World.Now() + int64(bound); why() != ""; {
		if r.World.Now() >= limit {
			r.Overdue("liveness", name, "stuck %v after the last fault: %s", bound, why())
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
			skipExpired(r)
			rebuildPassedMaster(r, harness.GroupName(0))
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
	if !r.World.Run(max(r.World.Now(), c.until)) || !awaitRepairs(r) || r.Setup.MayExpire() || !r.AwaitSends(10) {
		return x, false
	}
	if !r.World.Run(r.World.Now()+int64(3*time.Second)) || r.BrokerAt(r.One(master)) == nil {
		return x, false
	}
	messages := messagesOf(r, r.One(master))
	if len(messages) < 10 {
		return x, false
	}
	x = harness.Pick(prng.New(uint64(s.arg)), messages[:len(messages)/2]...)
	lacks := func(n string) bool {
		b, lead := r.BrokerAt(n), r.BrokerAt(x.node)
		if b == nil || lead == nil {
			return true
		}
		return b.Status().Epoch != lead.Status().Epoch || b.Status().Confirm < x.end() || !bytes.Equal(platter(r, n, x.at, len(x.bytes)), x.bytes)
	}
	if slices.ContainsFunc(holders(r), lacks) || !await(r, "log-stands-still", func() string { return pageStillOpen(r, x.end()) }) {
		return x, false
	}
	return x, !slices.ContainsFunc(holders(r), lacks)
}

// pageStillOpen names a replica that will write to the page in which a record ends, or returns "". That write
// stores the whole page from the cache, and so undoes damage to the record, or a part of it.
func pageStillOpen(r *harness.Run, end ha.LogOffset) string {
	pageEnd := (end + vfs.PageSize - 1) / vfs.PageSize * vfs.PageSize
	for _, n := range holders(r) {
		if b := r.BrokerAt(n); b != nil && b.Status().Durable < pageEnd {
			return fmt.Sprintf("%s has not synced its log up to %d", n, pageEnd)
		}
	}
	return ""
}

// checkCause demands a fault behind each repair of derived files. Otherwise the repair hides a bug.
func checkCause(r *harness.Run, e event.Event) {
	if e.Count > 0 && !judge.Harmed(r.Truth, e.Node) && !r.Judge.Emptied(e.Node) {
		r.Fail("repair", "no-cause", "%s repairs what no fault has damaged: %s", e.Node, e.Text)
	}
}
