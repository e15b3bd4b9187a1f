package pending

import (
	"fmt"

	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/names"
	"lockstep/storage"
)

// takeOver is a master's progress in finding what a Java broker left pending.
type takeOver struct {
	done   bool
	scanAt node.Time       // Never during a scan
	found  *storage.Result // not yet in the log
}

// settleTakeOver lists a Java broker's pending messages in the log, unless an earlier
// master has, and opens the lanes that copy them to storage.PendingTopic.
func (s *Store) settleTakeOver() {
	t := &s.term.java
	switch {
	case t.done:
		return
	case t.found != nil:
		s.metadata.ListJava(s.env.Now, t.found.Entries)
		s.env.Emit(event.Event{Kind: event.TablesFound, Text: fmt.Sprintf("took over %d pending messages of a Java broker", len(t.found.Entries))})
	case s.env.Now.Mono < t.scanAt:
		s.wakeAt(t.scanAt)
		return
	case s.metadata.JavaUnlisted():
		t.scanAt = node.Never
		s.log.Read(storage.Op{Kind: storage.OpJavaPending, Off: s.log.End()}, func(now node.Now, r storage.Result) {
			t.scanAt = now.Mono.Add(commitlog.DamageRetry)
			if r.Err == nil {
				t.found = &r
			}
		})
		return
	}
	*t = takeOver{done: true}
	for _, key := range s.metadata.JavaQueues() {
		l := &lane{store: s, key: key, handle: s.handlers[storage.TimerQueue].Adopt}
		if key.Topic == names.HalfTopic {
			l.handle = s.handlers[storage.HalfQueue].Adopt
		}
		if l.count() > 0 {
			s.term.lanes = append(s.term.lanes, l)
		}
	}
}
