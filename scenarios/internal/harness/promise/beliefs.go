package promise

import (
	"bytes"
	"cmp"
	"slices"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness/setup"
)

// markProperty is on each record that deduplication must remember.
const markProperty = "__SEND"

// CheckBeliefs compares what a broker remembers of its log, and of its leader's, with the disks.
func (w *Watch) CheckBeliefs(name string) {
	if b, _ := w.world.Machine(name).(*broker.Broker); b != nil {
		beliefs, status := b.Beliefs(), b.Status()
		w.checkMarks(name, beliefs.Marked, status)
		w.checkMatched(name, beliefs.Term, min(beliefs.Matched, status.Written))
		w.checkRole(name, b)
	}
}

// checkRole compares a broker in controller mode with the committed record. A master knows every
// member that may be in its set (P3). A slave has confirmed nothing of the epoch that its master has not.
func (w *Watch) checkRole(name string, b *broker.Broker) {
	group, own := setup.GroupOf(name), b.Status()
	rec := w.truth.Refresh(group)
	master, _ := w.world.Machine(cmp.Or(w.truth.Node(group, rec.Master), name)).(*broker.Broker)
	if w.truth.Mode() != broker.ModeController || master == nil {
		return
	}
	if !master.Status().Serving || master.Status().Epoch != rec.Epoch || own.Epoch != rec.Epoch {
		return
	}
	i := slices.IndexFunc(rec.Set, func(id ha.BrokerID) bool { return !master.Awaits(id) })
	if b == master && i >= 0 {
		w.fail("member-forgotten", "%s does not count on broker %d, which is in its committed set %v", name, rec.Set[i], rec.Set)
	}
	limit := max(master.Status().Confirm, w.judge.BeginOf(group, rec.Epoch))
	if own.Confirm > limit && !w.judge.Unclean(group) {
		w.fail("confirmed-alone", "%s has confirmed its log up to %d, and its master up to %d", name, own.Confirm, limit)
	}
}

// checkMarks compares the sends that a broker remembers for deduplication with its log. From the first of them
// on, they must be exactly the records that carry markProperty.
func (w *Watch) checkMarks(name string, marked []ha.LogOffset, status broker.Status) {
	group, id := setup.GroupOf(name), w.truth.ID(name)
	if n := len(marked); n > 0 && marked[n-1] >= status.End {
		w.fail("marks-differ", "%s remembers a send at %d, and its log ends at %d", name, marked[n-1], status.End)
	}
	log := w.Log(name)
	if log.end < status.Written {
		return // the log has been truncated on the disk, and the broker has yet to hear of it
	}
	first := w.truth.MinOffset(group, id)
	marked = slices.DeleteFunc(marked, func(at ha.LogOffset) bool { return at < first || at >= status.Written })
	if len(marked) == 0 || log.hasMarks(marked, status.Written) {
		return
	}
	var stored []ha.LogOffset
	w.truth.Scan(group, id, marked[0], func(rec *checker.Record) {
		wasMarked := rec.Skipped && slices.Contains(marked, rec.Log)
		if rec.Log < status.Written && (wasMarked || rec.Property(markProperty) != nil) {
			stored = append(stored, rec.Log)
		}
	})
	if !slices.Equal(stored, marked) {
		w.fail("marks-differ", "%s remembers %d sends from %d on, and its log holds %d marked records there", name, len(marked), marked[0], len(stored))
	}
}

// markedRecord is a record with markProperty, or a skipped one whose properties are unknown.
type markedRecord struct {
	at      ha.LogOffset
	unknown bool
}

// hasMarks reports whether the records that have been read, from the first mark up to end, have exactly these marks.
// That saves reading the log again, unless a repair has changed it.
func (l *Log) hasMarks(marks []ha.LogOffset, end ha.LogOffset) bool {
	rest := marks
	for _, rec := range l.marked {
		switch {
		case len(rest) > 0 && rec.at == rest[0]:
			rest = rest[1:]
		case rec.at >= marks[0] && rec.at < end && !rec.unknown:
			return false
		}
	}
	return len(rest) == 0
}

// checkMatched checks a DLedger follower that believes its log to equal its leader's up to end. It compares the last bytes.
func (w *Watch) checkMatched(name string, term ha.MasterEpoch, end ha.LogOffset) {
	const comparedBytes = 64
	group := setup.GroupOf(name)
	from := max(end-comparedBytes, w.truth.Expired(group))
	for _, id := range w.truth.Brokers(group) {
		leader := w.truth.Node(group, id)
		b, _ := w.world.Machine(leader).(*broker.Broker)
		if from >= end || b == nil || b.Status().Role != event.RoleMaster || b.Status().Epoch != term {
			continue
		}
		ours := w.truth.Cached(group, w.truth.ID(name), from, int(end-from))
		theirs := w.truth.Cached(group, id, from, int(end-from))
		status := b.Status()
		if end > status.End || (end <= status.Written && !bytes.Equal(ours, theirs)) {
			w.fail("matched-differs", "%s takes its log to equal that of its leader %s up to %d, and it does not", name, leader, end)
		}
	}
}
