package workload

import (
	"slices"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/scenarios/internal/harness/stockclient"
	"lockstep/storage"
)

// The judges of the workload "group" look at what its members do: no skip, no rewind, no needless repeat and no spin.
// Package promise judges the offsets that brokers tell them.

// placedMessage is a message at its place in a queue.
type placedMessage struct {
	key    string
	queue  int32
	offset int64
	log    ha.LogOffset
}

func placeOf(rec *checker.Record) placedMessage {
	return placedMessage{key: rec.Key(), queue: rec.Queue, offset: rec.QueueOffset, log: rec.Log}
}

// delivery is a message that a member has fetched.
type delivery struct {
	placedMessage
	at int64
}

// mastership is a master that has begun to serve.
type mastership struct {
	at    int64
	start ha.LogOffset // of its own records
	node  string
	// restartedAt is when its broker next started, and so forgot its doubts; 0 if it has not.
	restartedAt int64
	// lacksStart says that it has no offset of the group for some queue, although one was acknowledged.
	lacksStart bool
	// second says that on its disk, its clean epoch continues an unclean one that holds only its barrier.
	second bool
	// mayLackTail says that members may have read messages which it does not have (Q4).
	mayLackTail bool
}

// deliveryHistory is what the members have fetched and consumed, and under which masters.
type deliveryHistory struct {
	deliveries []delivery
	consumed   []string // keys
	masters    []mastership
	drainBegan int64
	drainEnds  []int64 // by queue; nil before the drain
}

// steadyFor is the time since a master last began to serve.
func (h *deliveryHistory) steadyFor(now int64) time.Duration {
	if len(h.masters) == 0 {
		return 0
	}
	return time.Duration(now - h.masters[len(h.masters)-1].at)
}

// logEnd describes the barriers with which a log ends.
type logEnd struct {
	unclean   bool // one of them is
	lastClean bool
}

func (l *logEnd) see(rec *checker.Record) {
	if string(rec.Topic) == storage.BarrierTopic {
		if barrier, err := storage.DecodeBarrier(rec.Body); err == nil {
			*l = logEnd{unclean: l.unclean || !barrier.Clean, lastClean: barrier.Clean}
			return
		}
	}
	*l = logEnd{}
}

func (l *logEnd) continuesUnclean() bool { return l.unclean && l.lastClean }

// logEndAt reads a broker's disk up to an offset.
func (g *consumerGroup) logEndAt(name string, end ha.LogOffset) *logEnd {
	group, id, l := setup.GroupName(0), g.IDOf(name), &logEnd{}
	judge.Written(g.Truth).Scan(group, id, g.Truth.MinOffset(group, id), func(rec *checker.Record) {
		if rec.Log < end {
			l.see(rec)
		}
	})
	return l
}

func (g *consumerGroup) noteMaster(e event.Event) {
	m, b := mastership{at: e.At, start: e.Off, node: e.Node}, g.BrokerAt(e.Node)
	end := g.logEndAt(e.Node, e.Off)
	first, _ := g.Judge.First(event.Serving, func(other event.Event) bool { return setup.GroupOf(other.Node) == setup.GroupOf(e.Node) })
	m.second, m.mayLackTail = end.continuesUnclean(), end.unclean || g.Setup.Mode == broker.ModeClassic && e.At > first.At
	for queue, started := range g.started {
		if started && b != nil {
			_, _, known := b.ConsumerOffset(setup.RebalancingGroup, setup.Topic, int32(queue))
			m.lacksStart = m.lacksStart || !known
		}
	}
	g.history.masters = append(g.history.masters, m)
}

func (h *deliveryHistory) noteStart(e event.Event) {
	for i := range h.masters {
		if m := &h.masters[i]; m.node == e.Node && m.restartedAt == 0 {
			m.restartedAt = e.At
		}
	}
}

// checkNoSkip demands that the members have consumed every acknowledged message in the last master's log, up to the
// end of the drain. It compares keys, because a log that has lost its tail uses offsets again.
func (g *consumerGroup) checkNoSkip() {
	master, group, h := g.One("@master/a"), setup.GroupName(0), &g.history
	if !g.Quiet || h.drainEnds == nil || g.NeedsOperator(0) || !g.canReadLog(master) {
		return
	}
	owed := map[string]bool{}
	for i := range g.Load.Ops {
		if op := &g.Load.Ops[i]; op.Kind == checker.Send && op.Status == checker.Done {
			owed[op.Key] = true
		}
	}
	for _, key := range h.consumed {
		delete(owed, key)
	}
	var missed []placedMessage
	surviving, expired := map[placedMessage]bool{}, g.Truth.Expired(group)
	g.ScanLog(group, g.IDOf(master), g.Truth.MinOffset(group, g.IDOf(master)), func(rec *checker.Record) {
		m := placeOf(rec)
		surviving[m] = true
		drained := int(m.queue) < len(h.drainEnds) && m.offset < h.drainEnds[m.queue]
		if owed[m.key] && drained && !rec.Skipped && m.log >= expired {
			missed = append(missed, m)
		}
	})
	startLost := g.Judge.Ledger.ExcusedLoss(group) && slices.ContainsFunc(h.masters, func(m mastership) bool { return m.lacksStart })
	for _, m := range missed {
		switch {
		case startLost:
			g.Judge.Ledger.Excused.Use(checker.StartLost, setup.RebalancingGroup)
		case h.beyondRule(m, surviving):
			g.Judge.Ledger.Excused.Use(checker.OffsetReused, m.key)
		default:
			g.Fail(positionJudge, "skip", "%s is at offset %d of queue %d, and no member of %s consumed it", m.key, m.offset, m.queue, setup.RebalancingGroup)
			return
		}
	}
	g.Mark(GroupJudged)
}

// beyondRule reports a message that the group has passed with a position from a lost tail, in a way that Q4 does
// not cover. Q4 covers a group that goes from the lost tail to the next master, and that master's own messages.
func (h *deliveryHistory) beyondRule(m placedMessage, surviving map[placedMessage]bool) bool {
	var lostAt, resumedAt int64
	for _, d := range h.deliveries {
		switch {
		case d.queue != m.queue || d.offset < m.offset:
		case !surviving[d.placedMessage]:
			lostAt, resumedAt = d.at, 0
		case resumedAt == 0:
			resumedAt = d.at
		}
	}
	if lostAt == 0 {
		return false
	}
	between := slices.DeleteFunc(slices.Clone(h.masters), func(x mastership) bool {
		return x.at <= lostAt || (resumedAt > 0 && x.at > resumedAt)
	})
	if len(between) != 1 {
		return true
	}
	next := between[0]
	restartedBefore := next.restartedAt != 0 && next.restartedAt < resumedAt // it serves pulls before it leads again
	return restartedBefore || next.second || m.log < next.start
}

// checkFreshStart judges a member that takes an error for "the group has no offset". It goes back to 0, or skips to the end.
// A broker can prevent that by silence, unless the client takes a time-out for the same. checkNoSkip judges such a member.
func (m *member) checkFreshStart(q *stockclient.Queue, refusal *wire.Head) {
	g := m.group
	if owed := g.Promises.OwedOffset(setup.RebalancingGroup, q.ID); owed >= 0 && !m.Client.TakesQueryTimeoutForNoOffset {
		g.Fail(positionJudge, "rewind", "a %s member starts queue %d afresh after %s (%s); a commit of %d was answered before",
			m.Client.Name, q.ID, wire.ResponseName(refusal.Code), refusal.Remark, owed)
	}
}

// needless reports a move back that only repeats messages: the member has skipped none, and its position is in this log.
func (h *deliveryHistory) needless(q *stockclient.Queue, move *wire.PullResponse) bool {
	inDoubt := slices.ContainsFunc(h.masters, func(m mastership) bool { return m.mayLackTail || m.lacksStart })
	return q.Told && !inDoubt && move.NextBeginOffset < q.Position && q.Position <= move.MaxOffset
}

// mayHaveLostRetry reports a member that Q11 may move back, because its master may see it on a new connection.
// troubled says that a fault may have broken a relay's connection since it took the queue.
// elected says that a master is elected and does not serve yet. Its slaves may follow it already.
func (h *deliveryHistory) mayHaveLostRetry(client *wire.Client, q *stockclient.Queue, troubled, elected bool) bool {
	newMaster := elected
	if !elected && len(h.masters) > 0 {
		// A member with an old route asks a slave, which may lack a lower commit that the new master has just taken.
		m := h.masters[len(h.masters)-1]
		host, _, _ := strings.Cut(q.AskedAt, ":")
		newMaster = m.at >= q.TakenAt || setup.IsBroker(host) && host != m.node && m.at >= faultmodel.Lately(q.TakenAt)
	}
	return client.CommitsAfterFailedSendBack && (q.Reconnected || newMaster || troubled)
}

// awaitsElectedMaster reports an epoch that the controllers or a DLedger follower know, and whose master does not serve yet.
func (m *member) awaitsElectedMaster() bool {
	group := setup.GroupName(0)
	led := m.group.Judge.Led[group]
	recorded, _ := m.group.Truth.Newest(group)
	_, followed := m.group.Judge.First(event.Following, func(e event.Event) bool { return setup.GroupOf(e.Node) == group && e.Epoch > led })
	return recorded > led || followed
}

// mayComeFrom reports whether an answer from an address may be a broker's. Proxies and slaves pass answers on, and masters do not.
func mayComeFrom(addr, broker string, leads func(node string) bool) bool {
	host, _, _ := strings.Cut(addr, ":")
	return broker != "" && (host == broker || !setup.IsBroker(host) || !leads(host))
}

// checkNoRepeat takes an answer with code 21.
func (m *member) checkNoRepeat(q *stockclient.Queue, a *stockclient.Answer) {
	g, move := m.group, &a.PullResponse
	if !g.history.needless(q, move) || g.Promises.WasReset(setup.RebalancingGroup, setup.Topic) { // package model then judges the move
		return
	}
	troubled := slices.ContainsFunc(g.Resolve("@brokers/a"), func(name string) bool { return g.Truth.Troubled(name, q.TakenAt) })
	slavesServe := slices.ContainsFunc(g.Resolve("@brokers/a"), func(name string) bool { return g.Setup.View().Broker(name).SlaveReadEnable })
	masters := g.history.masters
	leads := func(node string) bool { return g.Judge.Answering(node) != 0 }
	switch {
	case g.history.mayHaveLostRetry(m.Client, q, troubled, m.awaitsElectedMaster()):
		judge.Exempt(g.Judge, judge.LostRetry)
	case slavesServe && mayComeFrom(a.From, formerMaster(g.Cluster), leads): // It has read at a slave that follows the successor.
		judge.Exempt(g.Judge, judge.ReplacedMaster)
	case slavesServe && len(masters) > 0 && judge.FearsRevert(g.Judge, masters[len(masters)-1].node):
		judge.Exempt(g.Judge, judge.RestartedMaster)
	default:
		g.Fail(positionJudge, "repeat", "a %s member goes back from offset %d to %d of queue %d, although it has begun at the group's offset",
			m.Client.Name, q.Position, move.NextBeginOffset, q.ID)
	}
}

// A member spins if so many long polls in a row end within spinTime, and leave its position as it is.
const (
	spinPolls = 10
	spinTime  = 50 * time.Millisecond
)

// fewHeldPulls is a maxHeldPulls that the consumers of a world can use up.
const fewHeldPulls = 100

func cannotHoldPulls(o *broker.Options) bool {
	return o.MaxHeldPulls < fewHeldPulls || (!o.LongPollingEnable && o.ShortPollingTime <= spinTime)
}

// checkNoSpin takes the answer to a pull, and reports whether the member spins.
func (m *member) checkNoSpin(q *stockclient.Queue, a *stockclient.Answer) bool {
	g := m.group
	if a.NextBeginOffset != q.Position || g.World.Now()-a.Asked > int64(spinTime) {
		g.Judge.Checks.Made(checker.PullSpin)
		m.spins[q.ID] = 0
		return false
	}
	if g.cannotHoldPulls {
		judge.Exempt(g.Judge, judge.PullNotHeld)
		return true
	}
	g.Judge.Checks.Made(checker.PullSpin)
	m.spins[q.ID]++
	if m.spins[q.ID] == spinPolls {
		g.Fail(positionJudge, "spin", "%d long polls at offset %d of queue %d end at once, the last with %s (%s)",
			spinPolls, q.Position, q.ID, wire.ResponseName(a.Head.Code), a.Head.Remark)
	}
	return m.spins[q.ID] >= spinPolls
}
