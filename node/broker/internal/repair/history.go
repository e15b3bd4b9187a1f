package repair

import (
	"slices"

	"lockstep/internal/event"
	"lockstep/internal/ha"
)

// history remembers the repairs that speak against the disk.
type history struct {
	*replica
	saver *saver

	// recreated lists the newest segments whose file was removed and made again.
	recreated []ha.LogOffset
	// lostEndCounted says that this start has counted the lost end of its log.
	lostEndCounted bool
}

func (hi *history) noteRepaired(at ha.LogOffset, records int64, from string) {
	hi.stats.Repaired += records
	hi.env.Emit(event.Event{Kind: event.RecordRepaired, Broker: hi.store.BrokerID(), Off: at, Count: records, Text: from})
	if (hi.atHole() && hi.phase.Hole().Absent) || hi.wasRemoved(at) {
		return // a file that was removed says nothing about the disk
	}
	// A lost end is one fault, however many records it held. A start on an older copy of the log has one too.
	if hi.atHole() && hi.phase.Hole().Tail {
		if hi.lostEndCounted {
			return
		}
		hi.lostEndCounted, records = true, 1
	}
	hi.saver.addRepairs(records)
}

// wasRemoved reports an offset in a segment that has been given a new file.
func (hi *history) wasRemoved(at ha.LogOffset) bool {
	return slices.Contains(hi.recreated, at-at%ha.LogOffset(hi.o.MappedFileSizeCommitLog))
}

func (hi *history) noteRecreated(base ha.LogOffset) {
	hi.recreated = append(hi.recreated[max(0, len(hi.recreated)+1-maxHoles):], base)
}
