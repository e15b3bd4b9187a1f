package sendqueue

import (
	"math"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/overload"
)

// progress is what the window was last told. A master's counts log offsets, and any other broker's counts forwarded bytes.
type progress struct {
	epoch  ha.MasterEpoch // 0 unless master
	master bool
	proven overload.Bytes
}

// floodBytes in the queue make one-way sends a flood, whatever the window says. A link that lets a short burst pass
// shows a pace that it cannot keep, and a wide window would then put tens of megabytes before every awaited send.
const floodBytes = 16 << 20

// windowed reports whether the window applies. Without it, sends wait only for a slow disk.
func (q *Queue) windowed() bool { return q.o.HasSendWindow() && !q.stopping }

// limits are the window's settings. A master that acknowledges alone waits longer than slaveTimeout, but its clients do not.
func (q *Queue) limits() overload.Limits {
	return overload.Limits{Patience: min(q.log.WaitTimeout(), q.o.SlaveTimeout), Floor: overload.Bytes(q.o.MinSendWindowBytes)}
}

// measure keeps the window up to date.
func (q *Queue) measure() {
	if !q.windowed() {
		return
	}
	now, limits := q.env.Now.Mono, q.limits()
	was, is := q.progress, progress{master: q.log.IsMaster()}
	if is.master {
		is.epoch, is.proven = q.log.CurrentEpoch(), overload.Bytes(q.log.ProvenEnd())
	} else {
		_, is.proven = q.router.Forwarded()
	}
	if is.master != was.master || is.epoch != was.epoch {
		was.proven = is.proven
		if is.master {
			was.proven = overload.Bytes(q.log.End())
		}
		q.window.ChangeRole(now, limits)
	}
	is.proven = max(is.proven, was.proven) // it goes back when a member joins
	q.progress = is
	q.window.Observe(now, is.proven-was.proven, q.open(), q.lines.awaited-q.straggling(), limits)
	q.size, q.narrowSize = q.window.Size(now, limits), q.window.NarrowSize(limits)
	if is.proven > was.proven {
		q.provenAt = now
	}
	if is.proven > was.proven || q.lines.Len() == 0 {
		q.movedAt = now
	}
	full := q.window.Slow(limits) && q.windowFull(false)
	backlog := q.slowed > 0 || q.lines.charged >= floodBytes
	q.flooded = q.lines.oneWay > 0 && (q.flooded || full || q.window.Narrow(now) || backlog)
}

// straggling is the part of the open bytes that waits only for a straggler. It must not count, or the window would keep that
// member in the set for ever. In an overload, every member is one.
func (q *Queue) straggling() overload.Bytes {
	if !q.progress.master || q.flooded || q.window.Narrow(q.env.Now.Mono) {
		return 0
	}
	return max(overload.Bytes(q.log.EssentialEnd())-q.progress.proven, 0)
}

// open is what a master has appended without a proof, or another broker has forwarded without an answer.
func (q *Queue) open() overload.Bytes {
	if q.progress.master {
		return overload.Bytes(q.log.End()) - q.progress.proven
	}
	owed, _ := q.router.Forwarded()
	return owed
}

// windowFull reports that a send must wait for room. A flood of one-way sends leaves room for those that are awaited.
func (q *Queue) windowFull(awaited bool) bool {
	if q.batchFull() {
		return true
	}
	size := q.size
	if q.flooded && !awaited {
		size = q.narrowSize * 3 / 4
	}
	if !q.windowed() || q.open() < size || q.open()-q.straggling() < size {
		return false
	}
	floods := !awaited && (q.flooded || !q.window.Trickles(q.limits()))
	return floods || !q.window.Spares(q.env.Now.Mono, q.limits())
}

// jobsFill reports that a send of the Go or C++ client must wait. The window spares a loader's backlog, but a job that nobody
// awaits looks the same and has no bound.
func (q *Queue) jobsFill() bool {
	return q.open() >= q.size && q.open()-q.straggling() >= q.size
}

// batchFull reports a master whose next sync would take over half of a narrow window. As one batch, the window makes every send
// as late as the last. It also halves what a classic group carries, whose slaves get only what the master has synced.
func (q *Queue) batchFull() bool {
	if !q.progress.master || !q.windowed() || !q.window.Narrow(q.env.Now.Mono) {
		return false
	}
	synced := overload.Bytes(q.log.Durable())
	awaitsSyncs := synced >= q.progress.proven
	return awaitsSyncs && overload.Bytes(q.log.End())-synced >= q.size/2
}

// exceeded reports that the group has more to do than it can in time. Waiting one-way sends delay nobody.
func (q *Queue) exceeded() bool {
	return q.windowed() && q.window.Exceeded(q.env.Now.Mono, q.lines.awaited-q.straggling(), q.limits())
}

// judgeOverload notes whether sends are held back for long by a group that works. It reports whether they are to be refused.
func (q *Queue) judgeOverload() (sheds bool) {
	now, limits := q.env.Now.Mono, q.limits()
	if !q.window.Moves(now, limits) || q.LongestWait(now) < q.window.MaxWait(now, limits) {
		return false
	}
	sheds = q.windowed() && q.window.Sheds(now, q.lines.awaited-q.straggling(), limits)
	if sheds || q.flooded {
		q.overloadedUntil = now.Add(limits.Patience)
	}
	return sheds
}

// ReleaseRoom is how many bytes of due messages may be appended, after a batch that ended there. They get a quarter of a
// window that is over half full, so neither they nor the sends starve.
func (q *Queue) ReleaseRoom(lastBatch ha.LogOffset) overload.Bytes {
	switch {
	case !q.windowed():
		return math.MaxInt64
	case q.open()-q.straggling() > q.narrowSize/2 && q.progress.proven < overload.Bytes(lastBatch):
		return 0
	}
	return q.narrowSize / 4
}

// Overloaded reports a broker that has lately refused sends for overload, or held them back for long.
func (q *Queue) Overloaded() bool { return q.OverloadedAt(q.env.Now.Mono) > 0 }

// Strained reports a broker that is Overloaded, or a master that is about to be. Full links can cause a hand-over before the
// first refusal.
func (q *Queue) Strained() bool {
	return q.Overloaded() || q.progress.master && q.window.Fills(q.env.Now.Mono, q.open()-q.straggling(), q.limits())
}

// ExpectOverload is for a broker whose peer is Strained. It gets that peer's clients at a hand-over, or at their next route poll.
// A wide window would then store seconds of sends that nobody waits for any more.
func (q *Queue) ExpectOverload() { q.window.ExpectExcess(q.env.Now.Mono, q.limits()) }

// OverloadedAt is what the group carries while this broker is Overloaded, and otherwise 0.
func (q *Queue) OverloadedAt(now node.Time) overload.Rate {
	if now >= q.overloadedUntil {
		return 0
	}
	return q.window.Carried(q.limits())
}
