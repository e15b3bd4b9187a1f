package commitlog

import (
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/role"
)

// A broker exits when its store fails, unless an operator is taking the store away. Its open files may then be the
// last copies, as after mv to another disk on every host. It lingers instead: without a role, and until it is stopped.

// removalGrace is how long a broker that misses a file waits to see whether its segments go too.
// A recursive removal takes the files in any order, and many queues take minutes.
const removalGrace = 10 * time.Minute

// removalPause is how long no segment must have gone before a removal counts as over.
const removalPause = 30 * time.Second

// removal follows the number of segments that the listings miss.
type removal struct {
	segments int
	ends     node.Time // unless a further one goes
}

func (r *removal) listed(missing int, now node.Time) {
	if missing > r.segments {
		r.ends = now.Add(removalPause)
	}
	r.segments = missing
}

// mayCloseRemoved reports whether removed segments may give their room back. A removal that goes on may yet take the
// whole log, and a copy from before it may lack their ends. A full disk waits too, because it is the usual
// reason for a move.
func (st *Store) mayCloseRemoved() bool {
	if st.Failed() || st.space.location.displaced {
		return false
	}
	return st.space.removal.segments > 0 && st.env.Now.Mono >= st.space.removal.ends
}

// MissesFiles reports that the store has failed because a file has gone. That says nothing against the device,
// so the store is not marked as suspect. The next start treats it as after a crash, and finds what is missing.
func (st *Store) MissesFiles() bool { return st.failure.graceEnds != 0 }

// Lingers reports that the store has failed, and that the broker stays only to keep its files open.
func (st *Store) Lingers() bool {
	if !st.Failed() || st.role.Stop() != role.StopNot {
		return false
	}
	return st.Detached() != "" || st.env.Now.Mono < max(st.failure.graceEnds, st.space.removal.ends)
}
