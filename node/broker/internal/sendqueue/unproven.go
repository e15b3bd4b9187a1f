package sendqueue

import (
	"lockstep/internal/ha"
	"lockstep/node"
)

// unprovenSend is a stored send whose sender might not learn of its loss.
type unprovenSend struct {
	end    ha.LogOffset
	stored node.Time
}

// longestPause is for how many time-outs an overloaded master that is then cut off delays its hand-over.
const longestPause = 3

// Stored notes that a send's records end at a log offset.
func (q *Queue) Stored(t *Ticket, end ha.LogOffset) {
	if t.MayBeUnheard() {
		q.unproven.Push(unprovenSend{end, q.env.Now.Mono})
	}
}

// Unproven counts the stored sends whose loss their clients may not notice, and that a successor may cut.
func (q *Queue) Unproven() int { return q.unproven.Len() }

// forgetProven keeps that count. A broker that stops keeps what its role has left unproven, to report it at its exit.
func (q *Queue) forgetProven() {
	if q.unproven.Len() == 0 || !q.log.IsMaster() && q.router.Stopping() {
		return
	}
	proven := ha.MaxLogOffset
	if q.log.IsMaster() {
		proven = q.log.ProvenEnd()
	}
	for q.unproven.Len() > 0 && q.unproven.Front().end <= proven {
		q.proofTook = q.env.Now.Mono.Sub(q.unproven.Pop().stored)
	}
	q.unproven.Shrink()
}

// CopiesUnheard reports that the slaves are still receiving records which a hand-over would lose unnoticed.
// A congested link pauses for seconds between retransmissions. So the slower the last proof, the longer a pause may be.
func (q *Queue) CopiesUnheard() bool {
	patience := q.limits().Patience
	pause := min(patience/2+4*q.proofTook, longestPause*patience)
	return q.unproven.Len() > 0 && q.env.Now.Mono.Sub(q.provenAt) < pause
}
