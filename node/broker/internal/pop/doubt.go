package pop

import (
	"maps"
	"slices"
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/inflight"
	"lockstep/node/wire"
)

// No proxy sees an answer die between a gateway and a push consumer. But the consumer asks again as
// soon as it has an answer, and the gateway cancels its other calls when their connection breaks.
// These calls reach any proxy, so only the master can put the two facts together.

const (
	// transitTime outlasts the deadline of a receive, after which its consumer asks again anyway.
	transitTime = 30 * time.Second
	// maxUnconfirmed bounds the answers that are remembered for one consumer.
	maxUnconfirmed = 256
)

// answers are the pops of push consumers that have not asked for the same queue since. They are not logged.
type answers struct {
	byClient map[inflight.OwnerID][]unconfirmed // oldest first
	transit  transit                            // only an audit keeps it
	pruneAt  node.Time
}

type unconfirmed struct {
	topic  string
	queue  int32 // that the client named
	holder inflight.OwnerID
	token  wire.PopToken
	until  node.Time
}

// expect remembers the answer to a pop.
func (a *answers) expect(p *poll, topic string, token wire.PopToken, now node.Time) {
	if p.client == 0 || p.owner == 0 {
		return
	}
	if a.byClient == nil {
		a.byClient = map[inflight.OwnerID][]unconfirmed{}
	}
	if now >= a.pruneAt {
		a.pruneAt = now.Add(transitTime)
		maps.DeleteFunc(a.byClient, func(_ inflight.OwnerID, all []unconfirmed) bool { return len(all) == 0 || all[len(all)-1].until <= now })
	}
	all := a.byClient[p.client]
	if len(all) == maxUnconfirmed {
		all = slices.Delete(all, 0, 1)
	}
	a.byClient[p.client] = append(all, unconfirmed{topic, p.named, p.owner, token, now.Add(transitTime)})
}

// confirm takes a pop as proof that its client has the previous answer for the queue.
func (a *answers) confirm(p *poll, topic string) {
	if all := a.byClient[p.client]; len(all) > 0 {
		a.byClient[p.client] = slices.DeleteFunc(all, func(u unconfirmed) bool { return u.topic == topic && u.queue == p.named })
	}
}

// take removes a client's answers, and returns those that may still have been in transit.
func (a *answers) take(client inflight.OwnerID, now node.Time) []unconfirmed {
	all := a.byClient[client]
	delete(a.byClient, client)
	return slices.DeleteFunc(all, func(u unconfirmed) bool { return u.until <= now })
}

// inDoubt owns the messages that a client may not have. No request renews it, and the client's release covers it.
func inDoubt(client inflight.OwnerID) inflight.OwnerID { return client &^ 1 }

// doubt ends the renewal of a client's unconfirmed answers. It may have the messages, so they stay
// invisible for the rest of their time. The caller admitted.
func (sv *Service) doubt(group string, client inflight.OwnerID) {
	sv.followRole()
	if sv.env.Audit != nil {
		sv.answers.auditDoubt(client)
	}
	doubted := sv.answers.take(client, sv.env.Now.Mono)
	if len(doubted) == 0 {
		return
	}
	sv.metadata.FlushCommits(sv.env.Now) // they may end messages
	updates := sv.table().SelectOf(group, func(m inflight.Message) bool {
		return slices.ContainsFunc(doubted, func(u unconfirmed) bool { return m.Token == u.token && (m.Owner == client || m.Owner == u.holder) })
	})
	for _, u := range updates {
		for i := range u.Put {
			u.Put[i].Owner = inDoubt(client)
		}
	}
	sv.write(updates...)
}

// ServeDoubt answers code 19176.
func (sv *Service) ServeDoubt(_ node.Now, s node.SessionID, f *wire.Frame) {
	var h wire.OwnerRequest
	if !sv.env.Header(s, f, &h) {
		return
	}
	c := callerOf(s, f)
	if why := sv.admit(); why != nil {
		sv.refuse(c, why)
		return
	}
	sv.doubt(h.ConsumerGroup, ownerOf(h.ConsumerGroup, h.Owner))
	sv.await(c, nil, nil)
	sv.env.Changed() // what is proven already is answered in this Settle
}
