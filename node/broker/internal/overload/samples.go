package overload

import (
	"slices"
	"time"
)

// sample is a run of proofs.
type sample struct {
	bytes    Bytes
	proofs   int
	busy     time.Duration // in which there was a backlog
	latency  time.Duration // of the oldest record in its last proof
	standing time.Duration // age of the oldest record that its last proof has left
}

func (s sample) rate() Rate { return Rate(int64(s.bytes) * 1000 / max(s.busy.Milliseconds(), 1)) }

// efficient reports a sample whose size explains its time.
func (s sample) efficient(l Limits) bool {
	if s.latency >= l.Late() {
		return s.bytes > l.Batch
	}
	return s.bytes > l.Batch/4
}

// samples are the last ones since proofs ceased to be prompt, the newest first.
type samples []sample

const (
	// maxSamples cover at least 6 s of proofs that come near the time-out.
	maxSamples = 8
	// lasting is the number of samples over which chance evens out.
	lasting = 4
)

func (s samples) extremes() (least, peak Rate) {
	least = s[0].rate()
	for _, x := range s {
		least, peak = min(least, x.rate()), max(peak, x.rate())
	}
	return least, peak
}

// agree reports that there are n samples, whose highest rate is at most so many percent of their lowest.
func (s samples) agree(n int, percent Rate) bool {
	if len(s) < n {
		return false
	}
	least, peak := s[:n].extremes()
	return 100*peak <= percent*least
}

// mean is the rate of the newest n, or of all if they are fewer.
func (s samples) mean(n int) Rate {
	var sum sample
	for _, x := range s[:min(len(s), n)] {
		sum.bytes += x.bytes
		sum.busy += x.busy
	}
	return max(sum.rate(), 1)
}

// best is the highest rate. Disks that take turns prove little and then much, so in a long episode the older samples count in pairs.
func (s samples) best() Rate {
	if len(s) <= lasting {
		_, peak := s.extremes()
		return peak
	}
	peak := s[0].rate()
	for i := range len(s) - 1 {
		peak = max(peak, s[i:].mean(2))
	}
	return peak
}

// steady is how a full link or a throttled volume looks. Samples of few proofs agree by chance, so more is asked of them.
func (s samples) steady() bool {
	const manyProofs = 4
	fine := s.agree(2, 125) && min(s[0].proofs, s[1].proofs) >= manyProofs
	return fine || s.agree(3, 102)
}

// settled reports that the newer half has the rate of the older one. Means hide a proof that has slipped into the next sample.
func (s samples) settled() bool {
	if len(s) < lasting {
		return false
	}
	half := len(s) / 2
	newer, older := s.mean(half), s[half:].mean(half)
	return 100*max(newer, older) <= 105*min(newer, older)
}

// jammed reports proofs that keep coming, and are all too late.
func (s samples) jammed(l Limits) bool {
	inTime := func(x sample) bool { return x.standing < l.Patience }
	return len(s) >= lasting && !slices.ContainsFunc(s[:lasting], inTime)
}

// lengthening reports a latency that has grown by half since some earlier sample.
func (s samples) lengthening() bool {
	return slices.ContainsFunc(s, func(x sample) bool { return 2*s[0].latency >= 3*x.latency })
}

// level reports a latency that has stayed the same for long, and is not late.
func (s samples) level(l Limits) bool {
	differs := func(x sample) bool { return x.latency >= l.Late() || (x.latency-s[0].latency).Abs() >= l.prompt() }
	return len(s) == maxSamples && !slices.ContainsFunc(s, differs)
}

// collapseFactor is how many times lower than before a rate must be to tell of a stall.
const collapseFactor = 6

// swelling reports a latency that grows, while the rate neither collapses as in a stall, nor soars as in a slow start.
func (s samples) swelling(onset time.Duration, l Limits) bool {
	if len(s) < 2 {
		return false
	}
	_, peak := s[1:].extremes()
	rate := s[0].rate()
	collapses := collapseFactor*rate < peak
	if s[0].busy > l.Patience { // the catch-up after a long stall can restore much of the rate at once
		collapses = 4*rate < 3*peak
	}
	soars := 4*rate > 7*peak && s[0].busy < l.Patience/3
	before := s[len(s)-1].latency
	if len(s) < maxSamples { // they reach back to the onset
		before = min(before, onset)
	}
	return !collapses && !soars && s[0].latency >= 2*before
}

// episode is a time without prompt proofs, or one of shedding. Its zero value is none.
type episode struct {
	samples samples
	// lastPrompt is the latency of the proof before the episode, and onset that of its first proof.
	lastPrompt, onset time.Duration
	// gradual says that the latency crept up, or that the first sample was efficient. Slow syncs delay even the first small write.
	gradual  bool
	capacity Rate
	rough    bool // see Estimate
}

// creptUp reports an onset that was quick, or not much slower than the proof before it.
func (e *episode) creptUp(l Limits) bool {
	const steepestStep = 10 // a batch outgrows the last by the factor of the overload
	return e.onset < max(l.Patience/10, steepestStep*e.lastPrompt)
}

// add takes a sample, and estimates the capacity anew.
func (e *episode) add(x sample, shedding bool, l Limits) {
	if len(e.samples) == 0 {
		e.gradual = e.creptUp(l) || x.efficient(l)
	}
	e.samples = slices.Insert(e.samples[:min(len(e.samples), maxSamples-1)], 0, x)
	if shedding {
		e.correct(l)
		return
	}
	switch s := e.samples; {
	case x.latency < l.Late() && e.capacity > 0 && s.steady(): // the backlog has shrunk at the same rate, so only the load has paused
		e.capacity, e.rough = max(e.capacity, s.mean(2)), false
	case x.latency < l.Late():
		e.capacity = 0
	case s.steady() && (s.lengthening() || x.latency >= l.Patience/3):
		e.capacity, e.rough = max(s.mean(2), s.mean(maxSamples)), false // a few samples also agree while slaves fall behind
	case s.jammed(l) && x.standing >= 2*l.Patience: // slow syncs alone hover near the time-out
		e.capacity, e.rough = s.mean(lasting), false
	case e.gradual && e.capacity > 0:
		e.capacity, e.rough = max(e.capacity, s.mean(lasting)), true
	case e.gradual && s.swelling(e.onset, l): // a disk's batches grow too fast to wait for steady samples
		e.capacity, e.rough = s.best(), true
	default:
		e.capacity = 0
	}
}

// correct follows the capacity of a group that sheds. Where syncs are slow, the refusals themselves lower the rate. So the
// capacity rises at any time, but falls only if proofs take far longer than intended.
func (e *episode) correct(l Limits) {
	s := e.samples
	tooSlow := s[0].latency >= l.target()*7/5
	switch {
	case s.steady() && tooSlow:
		e.capacity = s.mean(2)
	case e.gradual && tooSlow, s.jammed(l):
		e.capacity = s.mean(maxSamples)
	default:
		e.capacity = max(e.capacity, min(s.mean(lasting), e.capacity*3/2))
	}
}
