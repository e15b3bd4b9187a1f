package pop

import (
	"maps"
	"slices"

	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/inflight"
	"lockstep/node/wire"
	"lockstep/storage"
)

// Check counts the waiting polls again, and asserts that a new message finds each subscription.
func (sv *Service) Check() {
	waiting, ofSession, ofGroup := 0, map[node.SessionID]int{}, map[string]int{}
	for i, sub := range sv.all {
		invariant.That(sub.index == i && sv.subscriptions[sub.key] == sub, "%v is not where its index says", sub.key)
		invariant.That(sv.byTopic[sub.key.Topic] == sub.topic && sub.inAll.in == &sub.topic.all, "%v does not watch its topic", sub.key)
		invariant.That(sub.inGroup.in != nil && sv.byGroup[sub.key.Group] == sub.inGroup.in, "%v does not watch its group", sub.key)
		for _, p := range sub.polls {
			invariant.That(!p.ended && p.held >= 0, "a poll of %v that has ended still waits", sub.key)
			invariant.That(sub.anyTag.in != nil || len(sub.tags) > 0, "no message wakes the polls of %v", sub.key)
			sv.checkPassedOver(sub, p)
			waiting++
			ofSession[p.session]++
			ofGroup[sub.key.Group]++
		}
	}
	invariant.That(len(sv.all) == len(sv.subscriptions), "%d subscriptions are listed, and %d can be looked up", len(sv.all), len(sv.subscriptions))
	invariant.That(waiting == sv.waiting && maps.Equal(ofSession, sv.polls) && maps.Equal(ofGroup, sv.pollsOfGroup),
		"%d polls wait, by group %v; counted are %d and %v", waiting, ofGroup, sv.waiting, sv.pollsOfGroup)
}

// checkPassedOver asserts that a waiting poll has passed over no message that it wants. Its time-out would hide that.
func (sv *Service) checkPassedOver(sub *subscription, p *poll) {
	if p.selection().all() {
		return
	}
	topic, _ := sv.metadata.Topic(sub.key.Topic)
	for id := range topic.ReadQueueNums {
		q := sv.log.QueueOf(sub.key.Topic, id)
		if q == nil || (p.queue >= 0 && p.queue != id) {
			continue
		}
		first, _ := sv.bounds(sub.key.Topic, id) // a deleted topic's messages lie in front of it
		from := max(sv.metadata.State().Cursor(sub.key, id), first)
		passed := from
		if s := p.skipped[id]; s.from <= from {
			passed = max(from, s.to)
		}
		for at := from; at < min(sub.nextWanted(id, passed), q.Confirmed()); at++ {
			invariant.That(!sv.wantsHot(p, q, at), "a poll of %v sleeps beside offset %d of queue %d, which it wants", sub.key, at, id)
		}
	}
}

// wantsHot reports a message that is in memory and passes the poll's filter.
func (sv *Service) wantsHot(p *poll, q *commitlog.Queue, offset int64) bool {
	e, hot := q.Entry(offset)
	if !hot {
		return false
	}
	r, damage := storage.DecodeRecord(sv.log.Hot(e.Log, e.Size))
	if damage != "" || r.Skipped() {
		return false
	}
	wanted, _ := p.selection().matches(&r)
	return wanted
}

// AuditStep asserts that what a master knows of owners and answers is of its own epoch (C6).
func (sv *Service) AuditStep() {
	invariant.That(!sv.log.IsMaster() || sv.epoch == sv.log.CurrentEpoch(), "the owners are those of epoch %d in epoch %d", sv.epoch, sv.log.CurrentEpoch())
}

// KeptBytes adds up the memory of the waiting polls.
func (sv *Service) KeptBytes() (bytes int64) {
	for _, sub := range sv.all {
		for _, p := range sub.polls {
			bytes += int64(p.filter.bytes())
		}
	}
	return bytes
}

// receiver is one loop of a push consumer. It asks for its queue again only when it has the previous answer.
type receiver struct {
	client inflight.OwnerID
	topic  string
	queue  int32
}

// transit is a second record of the answers that may not have arrived: the newest of each receiver.
type transit map[receiver]transitAnswer

type transitAnswer struct {
	token wire.PopToken
	at    node.Time
}

// auditAnswer notes that a receiver is answered.
func (a *answers) auditAnswer(p *poll, token wire.PopToken, now node.Time) {
	if p.client == 0 || p.owner == 0 {
		return // no push consumer
	}
	if a.transit == nil {
		a.transit = transit{}
	}
	a.transit[receiver{p.client, p.home, p.named}] = transitAnswer{token, now}
}

// auditPoll asserts that a poll has vouched for the answer of its own receiver, and for no other.
func (a *answers) auditPoll(p *poll, topic string, now node.Time) {
	own, all := receiver{p.client, topic, p.named}, a.byClient[p.client]
	delete(a.transit, own)
	for _, u := range all {
		invariant.That(receiver{p.client, u.topic, u.queue} != own, "a consumer has asked for queue %d of %s again, and its answer is still in doubt", u.queue, topic)
	}
	for r, answer := range a.transit { // tidy:unordered each is judged alone
		if r.client != p.client || now >= answer.at.Add(transitTime) || len(all) >= maxUnconfirmed-1 {
			continue
		}
		inDoubt := slices.ContainsFunc(all, func(u unconfirmed) bool { return u.token == answer.token })
		invariant.That(inDoubt, "the answer for queue %d of %s counts as received, and its consumer has not asked for that queue since", r.queue, r.topic)
	}
}

// auditDoubt notes that the answers of a client are settled by other means.
func (a *answers) auditDoubt(client inflight.OwnerID) {
	maps.DeleteFunc(a.transit, func(r receiver, _ transitAnswer) bool { return r.client == client })
}
