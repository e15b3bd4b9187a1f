package dledger

import (
	"fmt"

	"lockstep/internal/ha"
)

// LogName is the name that the first leader gave the log, "" before that.
func (m *Member) LogName() ha.StoreID { return m.window.last().Log.Name() }

// contradicts reports whether the leader's entries replace committed ones, and tells repair so (R4).
// Raft rules that out unless members have lost synced writes, and would ignore such entries.
func (m *Member) contradicts(term ha.MasterEpoch, entries []entry) bool {
	if m.window.unanchored() { // it has no entry yet, only the offset at which its log will begin
		return false
	}
	committed := m.window.at(m.window.commit)
	for _, e := range entries {
		if term >= m.window.term() && e.Term > committed.Term && e.TermStart < committed.End {
			m.services.Forks.Fork(e.TermStart, fmt.Sprintf("the leader's term %d begins there, and this member has committed term %d up to offset %d", e.Term, committed.Term, committed.End))
			return true
		}
	}
	return false
}
