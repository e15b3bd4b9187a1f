package steps

import (
	"slices"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

// JudgeRewinds demands that no broker sends a watcher or a member of the workload "group" back. It needs a run in
// which nothing that was read is lost. A replaced master cannot know better, so its move under Q6 is a counted
// exemption. So is a watcher's move at a restarted master that cannot trust what it has served (Q4). Whether a move skips
// a message is for the workload's own judge, which knows no such exemption.
func JudgeRewinds(r *harness.Run) { r.World.Observe(newRewindJudge(rewindRun{r})) }

// rewindWorld is what a rewindJudge needs of a run.
type rewindWorld interface {
	Fail(judge, name, format string, args ...any)
	exempt(judge.Exemption)
	// judged counts an answer that no exemption has covered.
	judged()
	// replaced reports a broker that answers as master although a later epoch of its group has served.
	replaced(broker string) bool
	// doubtsOwnAnswers reports a master that cannot trust a position just because it has served that far (Q4).
	doubtsOwnAnswers(broker string) bool
	// fearsRevert reports the first master after a restart of its group. It cannot trust a position from its successor either.
	fearsRevert(broker string) bool
	// stored is the broker's offset of the members for a queue, or -1.
	stored(broker string, queue int32) int64
}

// withoutProof are the elections whose winner may lack a tail of the log.
var withoutProof = []string{event.ElectedUnclean, event.ElectedAllBack, event.ElectedRebuilt}

type rewindRun struct{ *harness.Run }

func (r rewindRun) exempt(e judge.Exemption) { judge.Exempt(r.Judge, e) }

func (r rewindRun) doubtsOwnAnswers(name string) bool {
	ofGroup := func(e event.Event) bool { return setup.GroupOf(e.Node) == setup.GroupOf(name) }
	slavesServe := r.Judge.Count(event.Started, func(e event.Event) bool {
		return ofGroup(e) && setup.IsBroker(e.Node) && r.Setup.View().Broker(e.Node).SlaveReadEnable
	})
	signsOfLoss := r.Judge.Count(event.ClaimBroken, func(e event.Event) bool { return e.Node == name }) +
		r.Judge.Count(event.Serving, func(e event.Event) bool { return ofGroup(e) && e.Node != name })
	_, unclean := r.Judge.First(event.Elected, func(e event.Event) bool {
		return e.Group == setup.GroupOf(name) && e.Epoch == r.Judge.Answering(name) && slices.Contains(withoutProof, e.Text)
	})
	return unclean || r.fearsRevert(name) && (slavesServe > 0 || r.Setup.Mode == broker.ModeClassic && signsOfLoss > 0)
}

func (r rewindRun) fearsRevert(name string) bool { return judge.FearsRevert(r.Judge, name) }

func (r rewindRun) judged() { r.Judge.Checks.Made(checker.MoveBack) }

func (r rewindRun) replaced(broker string) bool {
	own := r.Judge.Answering(broker)
	_, later := r.Judge.First(event.Serving, func(e event.Event) bool {
		return setup.GroupOf(e.Node) == setup.GroupOf(broker) && e.Epoch > own
	})
	return own > 0 && later
}

func (r rewindRun) stored(broker string, queue int32) int64 {
	if b := r.BrokerAt(broker); b != nil {
		return b.NewestCommit(setup.RebalancingGroup, setup.Topic, queue)
	}
	return -1
}

type pullID struct {
	broker  string
	session node.SessionID
	opaque  int32
}

// judgedPull is a pull that has no answer yet.
type judgedPull struct {
	queue  int32
	offset int64
	// push says that a member has sent it. Only then does it have the other fields.
	push            bool
	progress        int64
	storedAtArrival int64
}

// relayedMove is a move that a forwarding broker has got from another. It was judged when it left that one.
type relayedMove struct {
	broker string
	code   int32
	target int64
}

type rewindJudge struct {
	sim.Deaf
	world   rewindWorld
	asked   map[pullID]judgedPull
	relayed map[relayedMove]int
	// watchersReset says that an operator has asked for a reset of the watchers. Package model judges where that takes them.
	watchersReset bool
}

func newRewindJudge(w rewindWorld) *rewindJudge {
	return &rewindJudge{world: w, asked: map[pullID]judgedPull{}, relayed: map[relayedMove]int{}}
}

// OnDeliver implements sim.Observer.
func (j *rewindJudge) OnDeliver(to string, s node.SessionID, f *wire.Frame) {
	if f.Link != wire.Remoting || !setup.IsBroker(to) {
		return
	}
	if f.Head.Response() {
		j.noteRelayed(to, f)
		return
	}
	id := pullID{to, s, f.Head.Opaque}
	delete(j.asked, id) // a restarted broker reuses session ids
	if group, _ := f.Head.Ext.Get("group"); f.Head.Code == wire.ReqResetOffset && group == setup.WatchGroup {
		j.watchersReset = true
	}
	if f.Head.Code != wire.ReqPull {
		return
	}
	switch h, err := f.PullRequest(); {
	case err != nil:
	case h.ConsumerGroup == setup.WatchGroup:
		j.asked[id] = judgedPull{queue: h.QueueID, offset: h.QueueOffset}
	case h.ConsumerGroup == setup.RebalancingGroup:
		stored := j.world.stored(to, h.QueueID)
		j.asked[id] = judgedPull{queue: h.QueueID, offset: h.QueueOffset, push: true, progress: h.CommitOffset, storedAtArrival: stored}
	}
}

func (j *rewindJudge) noteRelayed(to string, f *wire.Frame) {
	if f.Head.Code != wire.CodePullOffsetMoved && f.Head.Code != wire.CodePullRetryImmediately {
		return
	}
	if h, err := f.PullResponse(); err == nil {
		j.relayed[relayedMove{to, f.Head.Code, h.NextBeginOffset}]++
	}
}

var answersWithOffset = []int32{wire.CodeSuccess, wire.CodePullNotFound, wire.CodePullRetryImmediately, wire.CodePullOffsetMoved}

// OnSend implements sim.Observer.
func (j *rewindJudge) OnSend(from string, s node.SessionID, f *wire.Frame) {
	if f.Link != wire.Remoting || !f.Head.Response() {
		return
	}
	id := pullID{from, s, f.Head.Opaque}
	pull, isPull := j.asked[id]
	delete(j.asked, id)
	if !isPull || !slices.Contains(answersWithOffset, f.Head.Code) {
		return
	}
	h, err := f.PullResponse()
	if err != nil || h.NextBeginOffset >= pull.offset {
		j.world.judged()
		return
	}
	moved, move := f.Head.Code == wire.CodePullOffsetMoved, relayedMove{from, f.Head.Code, h.NextBeginOffset}
	switch {
	case j.relayed[move] > 0:
		j.relayed[move]--
	case moved && (pull.push || j.watchersReset) && f.Head.Remark == wire.RemarkOffsetReset: // Q4 also moves members if nothing was lost
	case moved && j.world.replaced(from) && j.followsRule(from, pull, h.MaxOffset, h.NextBeginOffset):
		j.world.exempt(judge.ReplacedMaster)
	case f.Head.Code == wire.CodePullRetryImmediately && !pull.push &&
		(j.world.doubtsOwnAnswers(from) || j.world.fearsRevert(from) && j.world.replaced(from)):
		j.world.exempt(judge.RestartedMaster)
	default:
		j.world.Fail("offsets", "moved-back", "%s sends a consumer from offset %d back to %d: %s", from, pull.offset, h.NextBeginOffset, f.Head.Remark)
	}
}

// followsRule reports a move from beyond the visible end to that end, or to one of the lower targets of Q6.
func (j *rewindJudge) followsRule(broker string, pull judgedPull, end, target int64) bool {
	targets := []int64{end}
	if pull.push {
		if pull.progress > 0 && target > pull.progress {
			return false
		}
		// A commit can come between the pull and its answer.
		targets = append(targets, pull.progress, max(pull.storedAtArrival, 0), max(j.world.stored(broker, pull.queue), 0))
	}
	return pull.offset > end && target <= end && slices.Contains(targets, target)
}
