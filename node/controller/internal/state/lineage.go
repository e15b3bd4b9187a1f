package state

import (
	"slices"

	"lockstep/internal/feature"
	"lockstep/internal/invariant"
)

// maxForks is how many terms a Lineage keeps.
const maxForks = 32

// Lineage tells apart the snapshots of two branches of the log (V5). A branch begins with a Doubt
// command, in a term that the other branch does not have.
type Lineage struct {
	// Forks counts the Doubt commands, and Terms has the Raft terms of the newest, oldest first.
	Forks uint64
	Terms []uint64
}

// NoteFork records that a Doubt command of a Raft term was applied.
func (s *State) NoteFork(term uint64) {
	if s.Level < feature.Lineage {
		return
	}
	terms := append(slices.Clone(s.Lineage.Terms), term) // clones of the state share the old list
	s.Lineage = Lineage{Forks: s.Lineage.Forks + 1, Terms: terms[max(len(terms)-maxForks, 0):]}
}

// MayContinue reports whether more commands can have led from an earlier lineage to this one.
func (l Lineage) MayContinue(earlier Lineage) bool {
	if l.Forks < earlier.Forks {
		return false
	}
	since := l.Forks - earlier.Forks
	if since >= uint64(len(l.Terms)) {
		return true
	}
	return l.Terms[len(l.Terms)-1-int(since)] == earlier.Terms[len(earlier.Terms)-1]
}

func (l Lineage) check() {
	invariant.That(uint64(len(l.Terms)) == min(l.Forks, maxForks), "%d forks have %d terms", l.Forks, len(l.Terms))
}

func (w *writer) lineage(l Lineage) {
	w.Uint64(l.Forks)
	for _, term := range l.Terms {
		w.Uint64(term)
	}
}

func (r *reader) lineage() Lineage {
	l := Lineage{Forks: r.Uint64()}
	for range min(l.Forks, maxForks) {
		l.Terms = append(l.Terms, r.Uint64())
	}
	return l
}
