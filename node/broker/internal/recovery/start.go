package recovery

import (
	"cmp"
	"slices"

	"lockstep/internal/ha"
)

// The conditions of the stages Moved and BeforeLeading. A store can be whole and still be the wrong
// one: emptied, rolled back or copied (R12).

func twinRuns(e *Evidence) bool    { return e.Start.Twin }
func searching(e *Evidence) bool   { return e.Start.Searching }
func extended(e *Evidence) bool    { return e.Start.Extended }
func masterRuns(e *Evidence) bool  { return e.runningMaster() != nil }
func hasSource(e *Evidence) bool   { return e.source() != nil }
func peerIsAhead(e *Evidence) bool { return e.furthestAhead() != nil }

func slaveUnheard(e *Evidence) bool { return e.Start.Searching || e.peerIsSilent() }

func (e *Evidence) peerIsSilent() bool {
	return slices.ContainsFunc(e.Peers, func(p Peer) bool { return p.Log == nil })
}

// shownLogAway holds if a peer has shown more than this log holds, and may be among the silent ones.
func shownLogAway(e *Evidence) bool {
	everyoneHeard := len(e.Peers) > 0 && !e.peerIsSilent()
	return e.Start.Shown.Compare(e.Own.Position()) > 0 && !everyoneHeard
}

// namesConflict holds for an empty log beside two logs of different names. Nothing says which is the group's.
func namesConflict(e *Evidence) bool {
	best := e.furthestAhead()
	other := func(p Peer) bool { return e.isAhead(&p) && !SameName(p.Log.Name, best.Log.Name) }
	return e.Own.Empty() && slices.ContainsFunc(e.Peers, other)
}

// newerLogDiverges holds if the furthest log covers the end of this one, and has other records there.
func newerLogDiverges(e *Evidence) bool {
	best := e.furthestAhead()
	return best != nil && best.Log.First <= e.Own.End && !e.continues(best)
}

func (e *Evidence) runningMaster() *Peer {
	return e.best(func(p *Peer) bool { return p.Log != nil && p.Serves })
}

// isAhead reports a peer whose log may be this one, and reaches further. An empty log can become any.
func (e *Evidence) isAhead(p *Peer) bool {
	if p.Log == nil || p.Log.Position().Compare(e.Own.Position()) <= 0 {
		return false
	}
	return e.Own.Empty() || SameName(e.Own.Name, p.Log.Name)
}

func (e *Evidence) furthestAhead() *Peer { return e.best(e.isAhead) }

// Furthest is the position that a classic master must remember as Start.Shown. A slave's litter
// does not count: the slave will cut it, as it does a torn write.
func (e *Evidence) Furthest() Position {
	furthest := e.Start.Shown
	for i := range e.Peers {
		p := &e.Peers[i]
		if !e.isAhead(p) {
			continue
		}
		shown := p.Log.Position()
		shown.End -= max(p.Log.Litter, 0)
		if shown.Compare(furthest) > 0 {
			furthest = shown
		}
	}
	return furthest
}

// continues reports a peer whose log has this one's last record, and the next one.
func (e *Evidence) continues(p *Peer) bool {
	return e.isAhead(p) && p.Verdict != Contradicts && e.Own.continuedBy(*p.Log)
}

// source is the furthest log that continues this one, and can be read there. An empty log takes its beginning
// from the source. Of the logs that lead up to the furthest one, it takes the one that has the most unexpired
// records and fits.
func (e *Evidence) source() *Peer {
	readable := func(p *Peer) bool { return e.continues(p) && p.Verdict != Damaged }
	furthest := cmp.Or(e.best(readable), e.best(e.continues))
	if furthest == nil || !e.Own.Empty() {
		return furthest
	}
	fits := func(p *Peer) bool { return furthest.Log.End-p.Log.First <= e.Start.Room }
	source := furthest
	for i := range e.Peers {
		p := &e.Peers[i]
		if !readable(p) {
			continue
		}
		leadsUp := p.Log.Position() == furthest.Log.Position() || p.Log.continuedBy(*furthest.Log)
		holdsMore := fits(p) && !source.OlderExpired && p.Log.First < source.Log.First
		needsLess := !fits(source) && p.Log.First > source.Log.First
		if leadsUp && (holdsMore || needsLess) {
			source = p
		}
	}
	return source
}

// GapFrom is the gap of an empty log that begins where a source does: what the source misses, or the
// unexpired records in front of it that another slave has shown.
func (e *Evidence) GapFrom(source *Peer) ha.LogOffset {
	gap := source.Log.Gap
	for i := range e.Peers {
		if p := &e.Peers[i]; e.continues(p) && !source.OlderExpired {
			gap = max(gap, source.Log.First-p.Log.First)
		}
	}
	return gap
}

// sourceDamaged holds if only a slave that cannot read the next record continues this log.
func sourceDamaged(e *Evidence) bool { return hasSource(e) && e.source().Verdict == Damaged }

// best returns the peer with the furthest log among those that pass, or nil.
func (e *Evidence) best(pass func(*Peer) bool) (best *Peer) {
	for i := range e.Peers {
		p := &e.Peers[i]
		if pass(p) && (best == nil || p.Log.Position().Compare(best.Log.Position()) > 0) {
			best = p
		}
	}
	return best
}
