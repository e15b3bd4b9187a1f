package pop

import (
	"maps"

	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/broker/internal/inflight"
	"lockstep/node/wire"
)

// owners says when a master last heard of those who hold auto-renewed messages. Renewals are
// not logged: the start of the mastership counts as one (C6).
type owners struct {
	since   inflight.Millis
	longest inflight.Millis // from a delivery to the end of its renewal
	heard   map[inflight.OwnerID]inflight.Millis
}

// ownerOf is odd, or 0 for no owner. The even ids are those of inDoubt.
func ownerOf(group, owner string) inflight.OwnerID {
	if owner == "" {
		return 0
	}
	return inflight.OwnerID(prng.Hash(prng.HashString(group), prng.HashString(owner)) | 1)
}

// renewable reports whether a request can name an owner. If not, no earlier master has renewed it either.
func renewable(id inflight.OwnerID) bool { return id&1 != 0 }

// deadline is when a message becomes visible, unless its owner is heard of again.
func (o *owners) deadline(m inflight.Message) inflight.Millis {
	if !renewable(m.Owner) {
		return m.Until
	}
	period := inflight.Millis(m.Period)
	return max(m.Until, min(max(o.since, o.heard[m.Owner])+period+1, m.Until-period+o.longest))
}

// hear renews an owner's messages.
func (sv *Service) hear(id inflight.OwnerID) {
	t := sv.table()
	if !t.Owns(id) {
		return
	}
	sv.followRole()
	o := &sv.owners
	if o.heard == nil {
		o.heard = map[inflight.OwnerID]inflight.Millis{}
	}
	o.heard[id] = sv.now()
	if len(o.heard) > 2*t.Owners()+64 {
		maps.DeleteFunc(o.heard, func(id inflight.OwnerID, _ inflight.Millis) bool { return !t.Owns(id) })
	}
}

// ServeRenew answers code 19170. It writes nothing, so owners keep their messages while the log
// is not writable.
func (sv *Service) ServeRenew(now node.Now, s node.SessionID, f *wire.Frame) {
	var h wire.OwnerRequest
	switch {
	case !sv.env.Header(s, f, &h):
	case !sv.log.Leads(now.Mono):
		sv.env.Reject(s, f, wire.CodeServiceNotAvailable, "service not available: this broker is no master, or is fenced")
	default:
		sv.hear(ownerOf(h.ConsumerGroup, h.Owner))
		sv.env.ReplyOK(s, f, nil)
	}
}

// ServeHandOver answers code 19175. It skips messages that have ended, or whose token or owner has changed.
func (sv *Service) ServeHandOver(_ node.Now, s node.SessionID, f *wire.Frame) {
	var h wire.HandOverRequest
	if !sv.env.Header(s, f, &h) {
		return
	}
	c, why := callerOf(s, f), sv.admit()
	places, err := wire.ParsePopPlaces(h.Places)
	if err != nil {
		why = refusal(wire.CodeInvalidParameter, "%v", err)
	}
	if why != nil {
		sv.refuse(c, why)
		return
	}
	k, from, to := inflight.Key{Group: h.ConsumerGroup, Topic: h.Topic}, ownerOf(h.ConsumerGroup, h.From), ownerOf(h.ConsumerGroup, h.To)
	sv.metadata.FlushCommitsOf(sv.env.Now, k) // they may end messages
	b := batch{Service: sv, index: map[queueKey]int{}}
	for _, at := range places {
		if m, held := sv.table().Queue(k, at.QueueID).Find(at.Offset); held && m.Token == h.Token && m.Owner == from && from != 0 {
			m.Owner = to
			u := b.update(handle{Key: k, position: position{at.QueueID, at.Offset}})
			u.Put = append(u.Put, m)
		}
	}
	sv.write(b.updates...)
	sv.hear(to)
	sv.await(c, nil, nil)
	sv.env.Changed() // what is proven already is answered in this Settle
}

// ServeRelease answers code 19171. The owner has not failed its messages, so they spend no attempt.
func (sv *Service) ServeRelease(_ node.Now, s node.SessionID, f *wire.Frame) {
	var h wire.OwnerRequest
	if !sv.env.Header(s, f, &h) {
		return
	}
	c, id, why := callerOf(s, f), ownerOf(h.ConsumerGroup, h.Owner), sv.admit()
	if why == nil {
		why = checkInvisible(h.InvisibleTime, 0)
	}
	if why != nil {
		sv.refuse(c, why)
		return
	}
	for _, sub := range sv.all {
		if id != 0 && sub.key.Group == h.ConsumerGroup {
			sv.dismiss(sub, func(p *poll) bool { return p.owner == id || p.client == id })
			sv.touch(sub)
		}
	}
	sv.doubt(h.ConsumerGroup, id) // a hand-over may still be on its way
	if sv.table().Owns(id) || sv.table().Owns(inDoubt(id)) {
		sv.metadata.FlushCommits(sv.env.Now) // they may end messages
		updates := sv.table().SelectOf(h.ConsumerGroup, func(m inflight.Message) bool { return m.Owner == id || m.Owner == inDoubt(id) })
		for _, u := range updates {
			for i := range u.Put {
				u.Put[i].Until, u.Put[i].Owner, u.Put[i].Period = sv.after(h.InvisibleTime), 0, 0
				u.Put[i].Spare()
			}
		}
		sv.write(updates...)
	}
	sv.await(c, nil, nil)
}
