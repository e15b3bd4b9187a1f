package checker

import "time"

// Pending is the history of one delayed or transactional message. Times are true times
// since the start of the world.
type Pending struct {
	Key   string
	Sent  time.Duration
	Delay time.Duration // the least that the clocks' drift allows
	Half  bool          // it needs a commit
	// Committed is when its producer first asked for the commit; 0 if it has not.
	Committed time.Duration
	Withdrawn bool // its producer decided to roll it back, or tried to recall it
	// Accepted and Recalled say that the broker answered with success, under a policy and
	// faults that allow no loss.
	Accepted, Recalled bool
	Resends            int // by a proxy whose broker does not deduplicate; each may store it once more

	Stored  bool          // the surviving log held it back
	Copies  int           // in its queue, in the surviving log
	Changed bool          // a copy has another body or queue
	Visible time.Duration // when a master first showed a copy; 0 never
}

// Owed reports whether the message has yet to enter its queue.
func (p *Pending) Owed() bool { return (p.Accepted || p.Stored) && !p.Withdrawn && p.Copies == 0 }

// CheckPending judges delayed and transactional messages. complete says that the group
// had the time to deliver them all, and that its whole log was seen.
func CheckPending(history []*Pending, complete bool) (out []Finding) {
	for _, p := range history {
		at, shown := int64(p.Visible), p.Visible > 0
		switch start := max(p.Sent, p.Committed); {
		case shown && p.Half && (p.Committed == 0 || p.Visible < p.Committed):
			out = append(out, finding("pending", "uncommitted", at, "%s is visible without a commit", p.Key))
		case shown && p.Visible < start+p.Delay:
			out = append(out, finding("pending", "early", at, "%s is visible after %v of its delay of %v", p.Key, p.Visible-start, p.Delay))
		case p.Copies > 1+p.Resends:
			out = append(out, finding("pending", "duplicated", at, "%s entered its queue %d times", p.Key, p.Copies))
		case p.Recalled && p.Copies > p.Resends:
			out = append(out, finding("pending", "recalled", at, "%s is delivered although its recall succeeded", p.Key))
		case p.Changed:
			out = append(out, finding("pending", "changed", at, "%s is delivered with another body or to another queue", p.Key))
		case complete && p.Owed():
			out = append(out, finding("pending", "lost", int64(p.Sent), "%s was stored and never entered its queue", p.Key))
		}
	}
	return out
}
