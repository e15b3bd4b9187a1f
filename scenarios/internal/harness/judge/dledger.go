package judge

import (
	"slices"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/storage"
)

// tornEntry is the end of a DLedger log after its last trailer. Its records may be whole,
// but the member never held the Raft entry, so no commit counted on them.
type tornEntry struct{ start, end ha.LogOffset }

// findTornEntry reads the disk of a member that has just started.
func (j *Judge) findTornEntry(started event.Event) {
	if j.truth.mode != broker.ModeDLedger {
		return
	}
	id := j.truth.ID(started.Node)
	torn := tornEntry{j.truth.MinOffset(started.Group, id), started.Off}
	Written(j.truth).Scan(started.Group, id, torn.start, func(rec *checker.Record) {
		if string(rec.Topic) == storage.RaftTopic {
			torn.start = rec.Log + ha.LogOffset(rec.Size)
		}
	})
	j.broker(started.Node).torn = torn
}

// cutsTornEntry reports whether a truncation removes exactly that entry. It excuses no loss.
func (j *Judge) cutsTornEntry(e event.Event) bool {
	torn := j.broker(e.Node).torn
	return e.Epoch == 0 && torn.end == e.Off2 && torn.start == e.Off
}

// discardsExpired reports whether a truncation empties the log of a DLedger member that retention has left
// behind: the member has announced its rebuild, and a peer's log begins later than its own. It excuses no loss.
func (j *Judge) discardsExpired(e event.Event) bool {
	if j.truth.mode != broker.ModeDLedger || e.Off != j.truth.MinOffset(e.Group, j.truth.ID(e.Node)) {
		return false
	}
	_, announced := j.First(event.RebuildNeeded, func(x event.Event) bool { return x.Node == e.Node && x.Off == e.Off2 })
	return announced && slices.ContainsFunc(j.truth.Brokers(e.Group), func(id ha.BrokerID) bool { return j.truth.MinOffset(e.Group, id) > e.Off })
}
