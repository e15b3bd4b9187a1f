package recovery

import (
	"slices"

	"lockstep/internal/ha"
	"lockstep/node/broker/internal/config"
)

// The conditions of the stages Joining and Stuck.

func empty(e *Evidence) bool        { return e.Own.Empty() }
func inSet(e *Evidence) bool        { return e.Join.InSet }
func delivered(e *Evidence) bool    { return e.Join.Delivered }
func outOfRange(e *Evidence) bool   { return e.Join.OutOfRange }
func covered(e *Evidence) bool      { return e.Join.Covered }
func doubted(e *Evidence) bool      { return e.Join.Doubted }
func othersFollow(e *Evidence) bool { return e.Join.OthersFollow }

func otherLog(e *Evidence) bool { return !e.Own.Empty() && !SameName(e.Own.Name, e.Join.Master.Name) }

func mustStartOver(e *Evidence) bool { return retentionPassed(e) || tablesCut(e) }

// retentionPassed holds if the master has expired everything that this log must keep (P19). A tail
// beyond that may go only if it is unconfirmed and known to be of the same log. A DLedger leader
// holds every committed entry that it has not expired.
func retentionPassed(e *Evidence) bool {
	master := e.Join.Master
	switch {
	case !e.Join.OutOfRange:
		return false
	case master.First > e.Own.End, e.Mode == config.ModeDLedger:
		return true
	}
	named := master.Name != "" && master.Name == e.Own.Name
	return named && !e.Own.Empty() && master.First > 0 && master.First >= e.Join.Promised
}

// holdsMastersGap holds if the master has lost records that this log may have the last copy of.
func holdsMastersGap(e *Evidence) bool {
	master := e.Join.Master
	overlaps := e.Own.First < master.First && e.Own.End > master.First-master.Gap
	return e.Join.OutOfRange && master.Gap > 0 && overlaps
}

// tablesCut holds if a cut for an unclean epoch has taken the checkpoint on which this slave's
// retention relied (M3). The master has all that is left of the log.
func tablesCut(e *Evidence) bool {
	at, known := e.joinsAt()
	notJoinedAtEnd := !known || at < e.Own.End
	// A rebuild helps only if the master's log begins earlier.
	masterHasNoMore := e.Own.First <= e.Join.Master.First
	if e.Join.OutOfRange || e.Join.HoldsTables || notJoinedAtEnd || masterHasNoMore {
		return false
	}
	return slices.ContainsFunc(e.Join.Master.Epochs, func(x ha.EpochStart) bool { return x.Unclean && x.Start >= e.Own.First })
}

// joinsAt is the offset from which the slave copies the master's log.
func (e *Evidence) joinsAt() (at ha.LogOffset, known bool) {
	if e.Join.Aligned {
		return e.Own.End, true
	}
	return e.Own.Common(e.Join.Master)
}

func noCommonEpoch(e *Evidence) bool {
	_, known := e.joinsAt()
	return !known
}

func partsBeforeFirst(e *Evidence) bool {
	at, _ := e.joinsAt()
	return at < e.Own.First
}

func divergedTail(e *Evidence) bool {
	at, _ := e.joinsAt()
	return at < e.Own.End
}

// cutBreaksPromise holds if following the master would cut what the slave has promised to keep, and no
// later unclean epoch excuses that (P10). Such a cut is the effect of a fault somewhere, and must be loud.
func cutBreaksPromise(e *Evidence) bool {
	at, _ := e.joinsAt()
	excuses := func(x ha.EpochStart) bool { return x.Unclean && x.Start >= at && x.Epoch > e.Own.Epochs.Last().Epoch }
	return at < e.Join.Promised && !slices.ContainsFunc(e.Join.Master.Epochs, excuses)
}
