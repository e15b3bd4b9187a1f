package commitlog

import (
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/role"
)

// A broker exits when its store fails, unless an operator is taking the store away. Its open files may then be the
// last copies, as after mv to another disk on every host. It lingers instead: without a role, and until it is stopped.

// removalGrace is how long a broker that misses a file waits to see whether its newest segment goes too.
// A recursive removal takes the files in any order.
const removalGrace = time.Minute

// removal is the evidence that the files of a failed store are being removed.
type removal struct {
	until    node.Time // 0 unless the failure was a missing file
	segments int       // the most that a listing has missed
}

// listed extends the wait while ever more segments go.
func (r *removal) listed(missing int, now node.Time) {
	if r.until != 0 && missing > r.segments {
		r.segments, r.until = missing, now.Add(removalGrace)
	}
}

// Lingers reports that the store has failed, and that the broker stays only to keep its files open.
func (st *Store) Lingers() bool {
	if !st.Failed() || st.role.Stop() != role.StopNot {
		return false
	}
	return st.Detached() != "" || st.env.Now.Mono < st.failure.removal.until
}
