package checker

import (
	"strings"

	"lockstep/internal/ha"
)

// Served notes a message that a broker gives to a consumer, at the instant it
// leaves the broker: what has been visible stays, whether or not its producer was
// promised anything. raw is the record as served.
func (l *Ledger) Served(group string, master ha.BrokerID, epoch ha.MasterEpoch, raw []byte, at int64) {
	r, err := ParseRecord(raw)
	if err != nil {
		l.fail("served-garbage", at, "broker %d serves what is no message: %v", master, err)
		return
	}
	raw = raw[:r.Size]
	if string(r.key()) == "" && l.stored[storedRecord{group, r.Log, hashOf(raw)}] != nil {
		return // it is followed already
	}
	known := l.newest[string(r.key())]
	for _, m := range [2]*message{known.find(group, r.Log, toProducer), known.find(group, r.Log, toConsumer)} {
		if m != nil && m.allowed && epoch == 0 && hashOf(raw) == m.hash && !l.holds(&m.account.promoted, m) {
			return // A slave has yet to cut its log. That is no second loss.
		}
		if m == nil || m.lost { // another copy may have come to a place whose message is lost
			continue
		}
		if hashOf(raw) != m.hash {
			l.fail("served-changed", at, "broker %d serves other bytes of %s (log %d) than were acknowledged or served before", master, r.Key(), r.Log)
		}
		return
	}
	m := l.enter(Ack{Key: r.Key(), Group: group, Master: master, Epoch: epoch, Log: r.Log, QueueOffset: r.QueueOffset, At: at})
	m.kind, m.size, m.raw, m.hash = toConsumer, r.Size, raw, hashOf(raw)
	l.gather(m)
	l.gatherPast(m)
	m.raw = nil
	m.account.reads = append(m.account.reads, m)
	l.Counts.Seen++
	if m.class(master) == ha.ClassUnknown {
		l.fail("served-unstored", at, "broker %d serves %s (log %d), and its disk does not hold it", master, m.ack.Key, r.Log)
	}
	l.confirmed(m)
	if epoch > 0 || !m.account.policy.Majority { // followers can commit an entry before their leader has written it
		l.overtaken(m)
	}
}

// confirmed demands that every member of the set in force holds what a consumer is given,
// as well as its acknowledgements say: the confirm offset is the least of their ends. A
// member that a fault robbed since it was proposed may lack it, and what a deposed master
// shows is compared with the log of its successor.
func (l *Ledger) confirmed(m *message) {
	a := &m.ack
	if p := &m.account.policy; p.Majority {
		l.Checks.Made(DeliveryHolders)
		l.committed(m, p)
		return
	}
	epoch, set := l.truth.Newest(a.Group)
	if l.Checks.Skips(DeliveryHolders, epoch != a.Epoch) {
		return
	}
	if p := &m.account.policy; p.LocalReads {
		if m.class(a.Master) < p.own() {
			l.fail("served-unconfirmed", a.At, "broker %d serves %s (log %d), and holds it %v", a.Master, a.Key, a.Log, m.class(a.Master))
		}
		return
	}
	for _, b := range set {
		if b != a.Master && m.class(b) < m.account.policy.Class && !l.robbed(m, b) {
			l.fail("served-unconfirmed", a.At, "broker %d serves %s (log %d), and member %d of set %v holds it %v", a.Master, a.Key, a.Log, b, set, m.class(b))
		}
	}
}

// committed demands that a majority holds, or held until a fault, what any member shows.
func (l *Ledger) committed(m *message, p *Policy) {
	a, copies := &m.ack, 0
	for _, b := range l.truth.Brokers(a.Group) {
		if m.class(b) >= p.Class || l.robbed(m, b) {
			copies++
		}
	}
	if copies < p.Count {
		l.fail("served-uncommitted", a.At, "broker %d serves %s (log %d) with %d copies, a majority is %d", a.Master, a.Key, a.Log, copies, p.Count)
	}
}

// Heard checks that no client was told of a success, or of a place, that the ledger never
// saw leave a broker: what the ledger is blind to it cannot judge.
func (l *Ledger) Heard(ops []Op) {
	for i := range ops {
		if op := &ops[i]; op.Kind == Send && op.Status == Done && !l.newest[op.Key].said(op) {
			l.fail("unheard", op.Return, "the client was told that %s is stored at %s offset %d, and no SEND_OK that says so was seen", op.Key, op.Queue, op.Offset)
			return
		}
	}
}

// said reports whether a SEND_OK for one of the messages of a key said what a client heard.
func (m *message) said(op *Op) bool {
	group, _, _ := strings.Cut(op.Queue, "/")
	for ; m != nil; m = m.older {
		if m.kind != toConsumer && m.ack.QueueOffset == op.Offset && m.ack.Group == group {
			return true
		}
	}
	return false
}
