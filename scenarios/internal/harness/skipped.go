package harness

import (
	"lockstep/checker"
	"lockstep/internal/ha"
)

// givenUp holds the messages that an operator has skipped, by log offset.
type givenUp struct {
	messages map[ha.LogOffset]checker.Record
}

// GiveUp notes that an operator skips a message of the first group. Its placeholder, and no
// other, then stands for it in the final queues. The ledger still counts it as lost.
func (r *Run) GiveUp(message checker.Record) {
	g := State[givenUp](r)
	if g.messages == nil {
		g.messages = map[ha.LogOffset]checker.Record{}
	}
	g.messages[message.Log] = message
}

// standsFor returns the message that a placeholder has replaced, and any other record as it is.
func (r *Run) standsFor(rec *checker.Record) *checker.Record {
	if was, ok := State[givenUp](r).messages[rec.Log]; ok && rec.Skipped && was.Queue == rec.Queue && was.QueueOffset == rec.QueueOffset {
		return &was
	}
	return rec
}
