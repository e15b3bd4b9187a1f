package group

import "lockstep/internal/ha"

// CommitPolicy records the master's policy with the set that was just committed. The
// master proposes only sets that hold every acknowledged record as often as its policy
// asks. While members are retained, the bound of the set they came from still applies.
func (r *Record) CommitPolicy(policy ha.AckPolicy) {
	r.Policy = policy
	if len(r.Retained) == 0 {
		r.MayLack = 0
	}
	if policy >= 2 {
		r.MayLack = max(r.MayLack, int32(len(r.Set))-int32(policy))
	}
}

// ReadQuorum is how many witnesses prove a log complete without the master's report.
func (r *Record) ReadQuorum() int { return min(int(r.MayLack)+1, len(r.History())) }

// FencedBySuccessor reports whether promoting any other electable member stops the master's
// acknowledgements. Until a new master has committed its policy, the floor stops them.
func (r *Record) FencedBySuccessor() bool {
	belowFloor := r.Policy == ha.AckUnknown && int32(len(r.Set)) < r.MinInSync
	return r.MayLack == 0 && (r.Policy == ha.AckAll || belowFloor)
}
