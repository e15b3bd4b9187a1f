package simtest

import (
	"fmt"

	"lockstep/internal/prng"
)

// handlerLog finds the first handler whose effects differ between two runs of a plan. It only explains a
// difference that the runs' hashes show. A nil log keeps nothing.
type handlerLog struct {
	digests  []uint64 // of the handlers that have returned
	expected []uint64 // those of an earlier run, if there was one
	effects  uint64   // of the handler that runs
	culprit  string
}

// note adds an effect of the handler that runs.
func (l *handlerLog) note(what, detail string, amount int64) {
	if l != nil {
		l.effects = prng.Hash(l.effects, prng.HashString(what), prng.HashString(detail), uint64(amount))
	}
}

// handled ends the digest of a handler, and compares it with the earlier run's.
func (r *run[M]) handled(in input) {
	l := r.handlers
	if l == nil {
		return
	}
	i := len(l.digests)
	l.digests = append(l.digests, l.effects)
	l.effects = 0
	if l.culprit == "" && i < len(l.expected) && l.expected[i] != l.digests[i] {
		const format = "The first handler that sent, scheduled, wrote or logged something else is that of %s at %.6fs, for %s\n"
		l.culprit = fmt.Sprintf(format, in.node, r.now().Seconds(), describeInput[M](in))
	}
}

// otherProcess explains why a worker has not repeated the finding of another. It lets two new ones run the plan.
func (s *search) otherProcess(j job, reason string) answer {
	j.Digests = true
	var culprit string
	for range 2 {
		w := s.worker()
		a, _ := w.do(j) // without an answer there is only less to say
		w.stop()
		j.Expected, culprit = a.Digests, a.Culprit
	}
	return lost("the code is not deterministic: another process does not repeat %q.\n%s%s", reason, culprit, usualCauses)
}
