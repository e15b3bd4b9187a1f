package metadata

import "lockstep/node/broker/internal/names"

// Where queues end is a function of the whole log, but retention removes its
// beginning: a queue to which nobody has written since has no record left that
// shows how far it had counted. A replica that begins behind those records would
// start it at 0 and give offsets out a second time once it leads. So each metadata
// checkpoint names the end of every queue (M3).

// queueEnds lists where each queue ends.
func (md *Tables) queueEnds() []Entry {
	out := make([]Entry, 0, len(md.log.Queues()))
	for _, q := range md.log.Queues() {
		if q.Next() > 0 && q.ID() >= 0 && q.ID() < names.MaxQueues {
			out = append(out, Entry{Kind: QueueEnd, Name: q.Topic(), Queue: q.ID(), offset: q.Next()})
		}
	}
	return out
}
