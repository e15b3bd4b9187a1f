package overload

import (
	"time"

	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/broker/internal/fifo"
)

// maxMarks bounds the marks while nothing is proven.
const maxMarks = 1024

// mark says that the records up to an offset were appended at about that time.
type mark struct {
	end ha.LogOffset
	at  node.Time
}

// Meter measures the capacity of a group under one master. Its zero value has measured nothing.
type Meter struct {
	end, proven ha.LogOffset
	marks       fifo.Queue[mark] // of the backlog
	provenAt    node.Time

	open      sample
	openUntil node.Time // 0 while the open sample is too short
	episode   episode
	usual     time.Duration // the latency of a group that keeps up, such as a long round trip

	// Each of these is remembered until then.
	failure, refusal, lateProof node.Time
	// calmFrom is when the last refusal or late proof is old enough to end the shedding.
	calmFrom node.Time
}

// Observe notes how far the log is appended and proven. The proven end may go back, when a member joins.
func (m *Meter) Observe(now node.Time, proven, end ha.LogOffset, l Limits) {
	if m.end == 0 { // what the master has inherited tells nothing
		m.end, m.proven = end, end
	}
	if m.calm(now, l) {
		m.refusal = 0
	}
	if m.openUntil != 0 && now >= m.openUntil {
		m.takeSample(now, l)
	}
	if end > m.end {
		m.appended(now, end, l)
	}
	if proven > m.proven {
		m.prove(now, proven, l)
	}
}

func (m *Meter) takeSample(now node.Time, l Limits) {
	shedding := m.Estimate(now).Shedding
	m.episode.add(m.open, shedding, l)
	if !shedding && m.episode.samples.level(l) { // such samples measure only the load
		m.usual, m.episode = m.open.latency, episode{}
	}
	m.open, m.openUntil = sample{}, 0
}

func (m *Meter) appended(now node.Time, end ha.LogOffset, l Limits) {
	m.end = end
	if n := m.marks.Len(); n > 0 {
		last := m.marks.At(m.marks.Next - 1)
		if n == maxMarks || now.Sub(last.at) < l.resolution() {
			last.end = end
			return
		}
	}
	m.marks.Push(mark{end, now})
}

func (m *Meter) prove(now node.Time, proven ha.LogOffset, l Limits) {
	oldest := m.marks.Front().at
	for m.marks.Len() > 0 && m.marks.Front().end <= proven {
		m.marks.Pop()
	}
	s := &m.open
	s.proofs++
	s.bytes += Bytes(proven - m.proven)
	s.busy += now.Sub(max(oldest, m.provenAt))
	s.latency = now.Sub(oldest)
	s.standing = m.Age(now)
	m.proven, m.provenAt = proven, now
	if s.latency >= l.Late() {
		m.lateProof, m.calmFrom = now.Add(l.Memory()), now.Add(l.calm())
	}
	if s.latency > l.Timeout {
		m.Failed(now, l)
	}
	m.usual = min(m.usual, s.latency)
	if delay := s.latency - m.usual; delay < l.prompt() && !m.holdsBack(now, l) {
		m.episode = episode{lastPrompt: delay}
		m.open, m.openUntil = sample{}, 0
		return
	}
	if m.episode.onset == 0 {
		m.episode.onset = s.latency
	}
	// A sample grows with the latency: short ones notice an overload early, and long ones are exact.
	longEnough := s.busy >= max(l.prompt(), min(s.latency, l.Patience)/3)
	if m.openUntil == 0 && longEnough {
		// One write can bring several proofs. The first alone would look like a stall, and the others like a slow start.
		m.openUntil = now.Add(l.resolution())
	}
}

// holdsBack reports that proofs may be prompt only because sends are refused, or have waited outside the log.
func (m *Meter) holdsBack(now node.Time, l Limits) bool {
	_, suspects := m.Suspects(now, l)
	return m.Estimate(now).Shedding || suspects && Bytes(m.end-m.proven) > l.Batch
}

// calm reports a group that has kept up with all sends for a while.
func (m *Meter) calm(now node.Time, l Limits) bool { return now >= m.calmFrom && m.Age(now) < l.Late() }

// Age is how long the oldest unproven record has waited.
func (m *Meter) Age(now node.Time) time.Duration {
	if m.marks.Len() == 0 {
		return 0
	}
	return now.Sub(m.marks.Front().at)
}

// Suspects reports an overload that the next sample may confirm. A backlog above the bound would then outlast the time-out.
func (m *Meter) Suspects(now node.Time, l Limits) (bound Bytes, suspects bool) {
	e := &m.episode
	young := len(e.samples) > 0 && len(e.samples) < lasting // slow syncs can last for ever
	late := now < m.lateProof || m.Age(now) >= l.Late()
	if !young || !late || m.Estimate(now).Shedding {
		return 0, false
	}
	bound = max(l.Batch, e.samples.best().bytesIn(l.Timeout))
	if e.gradual {
		return bound, true
	}
	return 2 * bound, e.samples[0].efficient(l) // slow syncs begin like this too, and there a wait costs a whole sync
}

// Proven is the highest proven end so far.
func (m *Meter) Proven() ha.LogOffset { return m.proven }

// Failed notes a send that has failed for lack of time or room, without the rule.
func (m *Meter) Failed(now node.Time, l Limits) { m.failure = now.Add(l.Memory()) }

// Refused notes that the rule has refused a send. One large write can outlast the memory, so a late record counts like a late proof.
func (m *Meter) Refused(now node.Time, l Limits) {
	m.refusal, m.calmFrom = now.Add(l.Memory()), now.Add(l.calm())
	if m.Age(now) >= l.Late() {
		m.lateProof = m.refusal
	}
}

// Carried is the rate at which late proofs have just come, or 0.
func (m *Meter) Carried(now node.Time) Rate {
	if now < m.lateProof && m.episode.samples.steady() {
		return m.episode.samples.mean(2)
	}
	return m.Estimate(now).Capacity
}

// Estimate returns what is known now. Without recent late proofs the group is idle, well or stalled.
func (m *Meter) Estimate(now node.Time) Estimate {
	if now >= m.lateProof {
		return Estimate{}
	}
	e := &m.episode
	return Estimate{
		Capacity: e.capacity, Rough: e.rough, Exact: !e.rough && e.samples.settled(),
		Failing: now < m.failure, Shedding: now < m.refusal && e.capacity > 0,
	}
}

// Check asserts that the marks cover exactly the backlog.
func (m *Meter) Check() {
	covered := m.proven
	for i := m.marks.First; i < m.marks.Next; i++ {
		invariant.That(m.marks.At(i).end > covered, "the marks of the backlog do not ascend")
		covered = m.marks.At(i).end
	}
	invariant.That(covered == m.end, "the marks of the backlog do not reach the log's end")
	invariant.That(m.marks.Len() <= maxMarks, "the backlog has too many marks")
}
