package pop

import (
	"cmp"
	"slices"

	"lockstep/node"
	"lockstep/node/broker/internal/budget"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
)

// touch has the polls of a subscription tried again. sub may be nil.
func (sv *Service) touch(sub *subscription) {
	if sub == nil {
		return
	}
	sub.dirty = true
	if !sub.queued {
		sub.queued, sv.dirty = true, append(sv.dirty, sub)
	}
}

// touchAll is touch for a set, which may be nil.
func (sv *Service) touchAll(set *watchers) {
	if set == nil {
		return
	}
	for _, w := range set.list {
		sv.touch(w.sub)
	}
}

// TablesChanged has the polls of a topic or group tried again.
func (sv *Service) TablesChanged(c metadata.Change) {
	if len(sv.all) > 0 {
		sv.changes = append(sv.changes, c)
	}
}

// wakeChanged touches the subscriptions that the changes of the tables concern, and reports whether those are all.
func (sv *Service) wakeChanged() (everything bool) {
	for _, c := range sv.changes {
		everything = everything || c == metadata.Change{}
		if t := sv.byTopic[c.Topic]; t != nil {
			sv.touchAll(&t.all)
		}
		sv.wakeForRetries(c.Topic)
		sv.touchAll(sv.byGroup[c.Group])
	}
	sv.changes = nil
	return everything
}

// LookAgain asks for another turn if a later part of the step has changed what polls depend on.
func (sv *Service) LookAgain() {
	if len(sv.all) > 0 && (len(sv.dirty) > 0 || len(sv.changes) > 0 || sv.log.Generation() != sv.generation) {
		sv.env.AnotherTurn()
	}
}

// settlePolls tries the polls for which something may have changed.
func (sv *Service) settlePolls() {
	now, otherLog := sv.env.Now.Mono, sv.log.Generation() != sv.generation
	if otherLog {
		sv.generation = sv.log.Generation()
		for _, sub := range sv.all {
			sub.forgetGaps()
		}
	}
	for _, q := range sv.log.Grown() {
		if t := sv.byTopic[q.Topic()]; t != nil {
			sv.wakeGrown(t, q)
		}
		sv.wakeForRetries(q.Topic())
	}
	if everything := sv.wakeChanged() || otherLog || !sv.log.Leads(now); everything || now >= sv.wake {
		sv.wake = node.Never
		for _, sub := range sv.all {
			if everything || now >= sub.wake {
				sv.touch(sub)
			} else {
				sv.wake = min(sv.wake, sub.wake)
			}
		}
	}
	for i := 0; i < len(sv.dirty); i++ { // a poll that moves adds to the list
		sub := sv.dirty[i]
		if len(sub.polls) == 0 || sv.env.Budget.Open() {
			sv.serve(sub)
		} else {
			sv.serveLater(sub, sub.polls[0])
		}
	}
	clear(sv.dirty)
	sv.dirty = sv.dirty[:0]
}

// serveLater goes on with a subscription at the turn of one poll's connection.
func (sv *Service) serveLater(sub *subscription, next *poll) {
	sv.env.Budget.Later(next.session, 0, func() { sv.serve(sub) })
}

func isDue(p *poll) bool { return p.due }

// serve tries each poll of a subscription, oldest first. A pass that the step's budget interrupts ends
// before the next begins, so that the last poll gets its turn too.
func (sv *Service) serve(sub *subscription) {
	if !slices.ContainsFunc(sub.polls, isDue) {
		sub.dirty, sub.wake, sub.held = false, node.Never, 0
		for _, p := range sub.polls {
			p.due = true
		}
	}
	sv.tryPolls(sub, isDue)
	switch next := slices.IndexFunc(sub.polls, isDue); {
	case next >= 0:
		sv.serveLater(sub, sub.polls[next])
	case sub.dirty && len(sub.polls) > 0:
		sv.serveLater(sub, sub.polls[0])
	default:
		sub.queued = false
		sv.rest(sub)
	}
}

// rest sets the timer of a subscription that has been served, or closes it.
func (sv *Service) rest(sub *subscription) {
	switch {
	case sub.queued:
	case len(sub.polls)+len(sub.reading) == 0:
		sv.close(sub)
	default:
		sv.wake = min(sv.wake, sub.wake)
	}
}

// tryPolls tries some polls of a subscription, while the step has work left.
func (sv *Service) tryPolls(sub *subscription, which func(*poll) bool) {
	group, topic, why := sv.checkSubscription(sub.key)
	if unwritable := sv.admit(); unwritable != nil {
		why = unwritable
	}
	r := round{Service: sv, sub: sub}
	if why == nil {
		sv.metadata.FlushCommitsOf(sv.env.Now, sub.key)
		r.now, r.queues, r.maxAttempts = sv.now(), topic.ReadQueueNums, group.MaxAttempts()
		r.fifo = group.ConsumeMessageOrderly || topic.IsFIFO()
		r.inUse = max(r.queues, sv.table().Queues(sub.key))
		r.loadFilters()
	}
	sv.removePolls(sub, func(p *poll) bool {
		if !which(p) || !sv.env.Budget.Left() {
			return false
		}
		if why := cmp.Or(why, sv.revoked(sub, p)); why != nil {
			sv.refuse(p.caller, why)
			sv.env.Budget.Spend(budget.Answer)
			return true
		}
		pl := plan{round: &r, poll: p}
		ended := pl.try()
		p.due = false
		sv.env.Budget.Spend(pl.work(ended) + r.unspent)
		r.unspent = 0
		return ended
	})
}

// revoked returns the refusal for a poll whose user has lost the right to it since it arrived, or nil.
func (sv *Service) revoked(sub *subscription, p *poll) *replog.Refusal {
	if remark := sv.rights.Revoked(p.session, p.user, sub.key.Group, p.home); remark != "" {
		return &replog.Refusal{Code: wire.CodeNoPermission, Remark: remark}
	}
	return nil
}

// work is what trying a poll has cost.
func (pl *plan) work(answered bool) int {
	work := budget.Visit*(1+pl.visits) + pl.cost + pl.bytes
	if answered || len(pl.missing) > 0 {
		work += budget.Answer
	}
	return work
}
