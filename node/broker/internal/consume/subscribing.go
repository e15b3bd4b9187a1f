package consume

import (
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/members"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/position"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
)

// One step logs subscriptions for at most maxLoggedQueues queues, and counts rowQueues for each topic. A promotion looks at
// no more than maxPromotedRows subscriptions. The members' next heartbeats do the rest.
const (
	maxLoggedQueues = 1 << 15
	rowQueues       = 4
	maxPromotedRows = 1 << 15
)

// subscribing makes the subscriptions of one heartbeat, or of a promotion, count in the log (Q7, Q8).
type subscribing struct {
	queues   int                  // of maxLoggedQueues
	unstored bool                 // a subscription is only in memory
	end      ha.LogOffset         // of the newest record that has stored one
	open     []metadata.OffsetKey // starts
}

// BeginHeartbeat implements members.Pulls.
func (cs *Service) BeginHeartbeat() { cs.heartbeat = subscribing{} }

// Entered implements members.Pulls.
func (cs *Service) Entered(group string, m *members.Member, first bool) {
	if first && !m.Broadcasts && cs.log.IsMaster() {
		cs.positions.Joined(m.Session, group, m.FromLast)
	}
	if first && m.Broadcasts {
		cs.positions.BroadcasterJoined(m.Session, m.BroadcasterID(nil))
	}
	cs.heartbeat.note(cs, group, m)
	for i := range m.Subs { // A group with a member has a lag, also before its first pull.
		cs.metadata.SearchStart(metadata.OffsetKey{Group: group, Topic: m.Subs[i].Topic}, nil)
	}
}

func (w *subscribing) note(cs *Service, group string, m *members.Member) {
	if m.Broadcasts || !cs.log.IsMaster() {
		return
	}
	for i := 0; i < len(m.Subs) && w.queues < maxLoggedQueues; i++ {
		row := &m.Subs[i]
		k := metadata.OffsetKey{Group: group, Topic: row.Topic}
		v := cs.positions.Subscribe(k, new(subscriber(m, row)))
		if v.Open {
			w.open = append(w.open, k)
		}
		if v.Sole {
			row.SetSince(position.SoleFilter)
		}
		if v.AddsFilter {
			w.queues += rowQueues
		}
		w.queues += v.FixedQueues
		w.unstored = w.unstored || v.Unstored
		w.end = max(w.end, v.End)
	}
}

// AnswerHeartbeat answers once a failover cannot undo the subscriptions, because the application may then have their
// messages sent. A master that cannot write does not wait for that, so that its consumers go on.
func (cs *Service) AnswerHeartbeat(s node.SessionID, f *wire.Frame, answer *wire.ClientHeartbeatResponse) {
	w, now := &cs.heartbeat, cs.env.Now
	if w.unstored && cs.metadata.StoreSubscriptions(now) {
		w.end = cs.log.End()
	}
	if len(w.open) > 0 && !f.Head.Oneway() {
		cs.awaitStarts(s, f, w.open, func(held *wire.Frame) { cs.answerWhenConfirmed(s, held, answer, cs.log.End()) })
		return
	}
	cs.answerWhenConfirmed(s, f, answer, w.end)
}

func (cs *Service) answerWhenConfirmed(s node.SessionID, f *wire.Frame, answer *wire.ClientHeartbeatResponse, end ha.LogOffset) {
	if end <= cs.log.Confirm() || f.Head.Oneway() || cs.log.Admit(cs.env.Now) != nil {
		cs.env.ReplyOK(s, f, answer)
		return
	}
	cs.log.Await(replog.Waiter{End: cs.log.End(), Session: s, Opaque: f.Head.Opaque, Kind: replog.WaitRepeatable,
		Epoch: cs.log.CurrentEpoch(), Sealed: f.Head.Sealed, Result: &replog.Result{Header: wire.EncodeExt(answer)}})
}

// inheritSubscriptions lets a new master take those of its members, which its predecessor may have been unable to store.
func (cs *Service) inheritSubscriptions(now node.Now) {
	var w subscribing
	rows := 0
	for group, m := range cs.members.AllConsumers() {
		if rows >= maxPromotedRows {
			break
		}
		w.note(cs, group, m)
		rows += 1 + len(m.Subs)
	}
	cs.metadata.StoreSubscriptions(now)
}
