package overload

import (
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/fifo"
)

// point is a position in the stream of all bytes that were opened, and a time.
type point struct {
	end Bytes
	at  node.Time
}

// history gives what was lately proven in a span. That is the mean of two, because a throttled disk may prove nothing in one.
type history struct {
	points fifo.Queue[point] // the last two spans, and one point before them
	recent Bytes
}

// add measures from one proof to another, because a throttled disk proves few and large batches.
func (h *history) add(proof point, l Limits) {
	p, tick := &h.points, node.Time(l.Tick())
	if p.Len() >= 2 && p.At(p.Next-1).at/tick == proof.at/tick {
		*p.At(p.Next - 1) = proof
	} else {
		p.Push(proof)
	}
	for p.Len() > 1 {
		if next := p.At(p.First + 1); proof.at.Sub(next.at) < 2*l.span() && next.end != p.Front().end {
			break
		}
		p.Pop()
	}
	took := max(proof.at.Sub(p.Front().at), l.span())
	h.recent = rateOf(proof.end-p.Front().end, took).bytesIn(l.span())
}

// arrivals tells the open bytes whose clients still wait from those whose clients have given up.
type arrivals struct {
	points fifo.Queue[point] // of the open bytes that are still awaited
	stale  Bytes             // the end of the others
}

func (a *arrivals) add(newest point, l Limits) {
	p := &a.points
	if p.Len() == 0 {
		if newest.end > a.stale {
			p.Push(newest)
		}
		return
	}
	switch last := p.At(p.Next - 1); {
	case newest.end <= last.end:
	case newest.at.Sub(last.at) < l.Tick():
		last.end = newest.end
	default:
		p.Push(newest)
	}
}

func (a *arrivals) expire(now node.Time, proven Bytes, l Limits) {
	for p := &a.points; p.Len() > 0 && (p.Front().end <= proven || now.Sub(p.Front().at) >= l.Lifetime()); {
		a.stale = p.Pop().end
	}
}

// round is the time until all that was open at one instant is proven.
type round struct {
	proven Bytes
	took   time.Duration
}

func (r round) plus(other round) round { return round{r.proven + other.proven, r.took + other.took} }

// pace takes a quick round for longer than it was, because a throttle may let a short burst pass.
func (r round) pace(l Limits) Rate { return rateOf(r.proven, max(r.took, l.grace())) }

// provedLittle reports a round that was far slower than the least supported capacity. Its size is not to blame.
// A higher bound takes small volumes that sync in turn for slow syncs, and a lower one misses slow syncs on a long link.
func (r round) provedLittle(l Limits) bool {
	return r.took >= l.grace() && r.pace(l).bytesIn(l.span()) < l.Floor/3
}

// rounds times one round after another.
type rounds struct {
	began point
	end   Bytes // 0 while nothing is open

	took time.Duration // by the last round
	// These cover the rounds since the last quick one.
	stall time.Duration // the longest that proved next to nothing: a stall, a slow sync or a long round trip
	last  [4]round      // of the others, the newest first
	busy  time.Duration // their sum
}

// present is the part of the present round up to its last proof.
func (r *rounds) present(proof point) round {
	if r.end == 0 || proof.at <= r.began.at {
		return round{}
	}
	return round{proof.end - r.began.end, proof.at.Sub(r.began.at)}
}

// lasted is the age of the present round.
func (r *rounds) lasted(now node.Time) time.Duration {
	if r.end == 0 {
		return 0
	}
	return now.Sub(r.began.at)
}

// finish ends the present round.
func (r *rounds) finish(proof point, l Limits) {
	if r.took < l.grace() { // a quick round showed only the load
		r.last, r.busy, r.stall = [len(r.last)]round{}, 0, 0
	}
	x := round{proof.end - r.began.end, proof.at.Sub(r.began.at)}
	own := round{r.end - r.began.end, x.took} // without the later bytes that the same proof has covered
	r.took, r.end = x.took, 0
	stalled := x.provedLittle(l) || own.provedLittle(l) && own.took >= l.span()
	if stalled && r.busy < l.span()/2 { // in a group that is already busy, it may have waited for other work
		r.stall = max(r.stall, x.took)
	}
	if x.provedLittle(l) {
		return
	}
	if x.took >= l.wellKnown() {
		r.stall = 0
	}
	copy(r.last[1:], r.last[:])
	r.last[0] = x
	r.busy += x.took
}

// best is the highest recent pace that can be trusted. Disks that take turns prove little and then much, so rounds count in pairs.
// Even pairs vary by half on a throttled volume, which would hide a mild overload.
func (r *rounds) best(proof point, l Limits) Rate {
	if r.busy+r.present(proof).took >= l.wellKnown() {
		return r.mean(proof, l)
	}
	pace := r.present(proof).plus(r.last[0]).plus(r.last[1]).pace(l) // the present round may have no proof yet
	for i := 1; i < len(r.last) && r.last[i].took > 0; i++ {
		pace = max(pace, r.last[i-1].plus(r.last[i]).pace(l))
	}
	return pace
}

// mean is the pace of the recent rounds without the slowest, which may hold a stall.
func (r *rounds) mean(proof point, l Limits) Rate {
	var others round
	slowest := r.last[0]
	for _, x := range [...]round{r.present(proof), r.last[1], r.last[2], r.last[3]} {
		if x.took > 0 && x.pace(l) < slowest.pace(l) {
			x, slowest = slowest, x
		}
		others = others.plus(x)
	}
	if others.took == 0 {
		return slowest.pace(l)
	}
	return others.pace(l)
}

// watched is for how long the group has been busy. A round without any proof counts only after one that has shown a pace.
func (r *rounds) watched(now node.Time, proof point, l Limits) time.Duration {
	if r.end != 0 && r.last[0].took >= l.grace() {
		return r.busy + now.Sub(r.began.at)
	}
	return r.busy + r.present(proof).took
}
