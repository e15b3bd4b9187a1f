package overload

import "time"

// Bytes is an amount of log.
type Bytes int64

// Rate is in bytes a second.
type Rate int64

// TimeFor is how long so many bytes take. The rate must be positive.
func (r Rate) TimeFor(b Bytes) time.Duration {
	const longestMillis = 1 << 40 // more would overflow
	return time.Duration(min(int64(b)*1000/int64(r), longestMillis)) * time.Millisecond
}

func (r Rate) bytesIn(d time.Duration) Bytes { return Bytes(int64(r) / 1000 * d.Milliseconds()) }

// Limits are the settings that the rule depends on.
type Limits struct {
	// Timeout is how long a stored send waits for its proof.
	Timeout time.Duration
	// Patience is how long clients are taken to wait. It is at most Timeout.
	Patience time.Duration
	// Batch is a backlog that travels in one piece. A shorter one would not be proven sooner.
	Batch Bytes
}

// target is the longest wait that a shedding master admits. It leaves time for a client that has paused after a refusal.
func (l Limits) target() time.Duration { return l.Patience * 2 / 5 }

// resolution is the time within which appends, or proofs, count as simultaneous.
func (l Limits) resolution() time.Duration { return l.Patience / 100 }

// prompt is the delay below which nothing is measured.
func (l Limits) prompt() time.Duration { return l.Patience / 30 }

// Late is the latency from which a group may be saturated.
func (l Limits) Late() time.Duration { return l.Patience / 6 }

// calm is how long a group must keep up before its next burst is judged afresh.
func (l Limits) calm() time.Duration { return l.Patience / 2 }

// Memory is how long a failure, a refusal or a late proof counts.
func (l Limits) Memory() time.Duration { return l.Patience * 3 / 2 }

// Estimate is what a Meter knows.
type Estimate struct {
	// Capacity is 0 unless the group is saturated.
	Capacity Rate
	// Rough says that the capacity is only the highest of a few unsteady samples.
	Rough bool
	// Exact says that the newer samples agree closely with the older ones.
	Exact bool
	// Failing says that sends have just timed out, or found no place in the send queue.
	Failing bool
	// Shedding says that refusals have begun.
	Shedding bool
}

// Backlog is what a send has to wait for.
type Backlog struct {
	// Unproven is appended, and does not satisfy the policy yet.
	Unproven Bytes
	// Essential is what would be unproven without the slowest members, as far as writes can go on without them.
	Essential Bytes
	// Age is how long the oldest unproven record has waited.
	Age time.Duration
	// Queued is ahead of the send in the send queue.
	Queued Bytes
	// Waited is the send's own time in that queue.
	Waited time.Duration
}

// Refuses reports whether a producer's new message is refused.
func Refuses(e Estimate, b Backlog, l Limits) bool {
	ahead := b.Unproven + b.Queued
	if e.Capacity == 0 || ahead <= l.Batch {
		return false
	}
	wait := b.Waited + e.Capacity.TimeFor(ahead)
	switch {
	case e.Shedding:
		return wait > l.target()
	case b.Essential < b.Unproven/2: // a straggler is to blame, and is about to leave the set or hand over
		return false
	case e.Rough && b.Age < l.Patience/4:
		return false
	case e.Failing:
		return wait > l.Patience
	}
	// The time-out begins only with the append. The margin is for a capacity that was measured too low.
	margin := l.Timeout / 5
	if e.Exact {
		margin = l.Timeout / 20
	}
	return e.Capacity.TimeFor(b.Unproven) > l.Timeout+margin
}
