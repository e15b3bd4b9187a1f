package commitlog

import (
	"lockstep/internal/event"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/storage/vfs"
)

// An operator may copy a running store, and put the copy at its path. The broker then writes to the old folder, and
// a restart opens the copy. So a broker whose store has moved acknowledges nothing, as master or as replica.
// It does not exit, because a supervisor would start it on the outdated copy.

// moveGrace is how long a path must lead elsewhere. It lets one wrong lookup pass, or the instant between mv and ln.
const moveGrace = UsageInterval / 2

const movedDetail = "the store was moved while the broker ran: the path of storePathRootDir or of its commitlog no longer leads to the open files, " +
	"and only the old folder has the newest messages. Stop the broker, delete the copy, copy the old folder again, and then start the broker"

// location follows the lookups of the store's path.
type location struct {
	// displaced is the result of the last lookup that had one. since is when that became true.
	displaced bool
	since     node.Time
	// moved begins when a lookup after moveGrace agrees, and ends when the path leads to the open files again.
	moved bool
}

func (l *location) note(found vfs.Location, now node.Time) {
	switch {
	case found == vfs.LocationUnknown:
	case found == vfs.InPlace:
		*l = location{}
	case !l.displaced:
		l.displaced, l.since = true, now
	case now.Sub(l.since) >= moveGrace:
		l.moved = true
	}
	invariant.That(l.displaced || !l.moved, "a store at its path counts as moved")
}

func (st *Store) noteLocation(found vfs.Location) {
	was := st.Moved()
	st.space.location.note(found, st.env.Now.Mono)
	if st.Moved() == was {
		return
	}
	e := event.Event{Kind: event.DamageFound, Broker: st.BrokerID(), Text: movedDetail}
	if was {
		e.Kind, e.Text = event.DamageGone, "the store's path leads to the open files again"
	}
	st.env.Emit(e)
	st.link.Hurry()
}

// Moved reports that the store's files are no longer at its path. It is false once they are Unlinked:
// there is then no old folder to copy, and a stop may close the last copy.
func (st *Store) Moved() bool { return st.space.location.moved && !st.Unlinked() }

// Detached says why a restart would not find new records, and what to do. It is "" if a restart would find them.
func (st *Store) Detached() string {
	switch {
	case st.Unlinked():
		return unlinkedDetail
	case st.Moved():
		return movedDetail
	}
	return ""
}
