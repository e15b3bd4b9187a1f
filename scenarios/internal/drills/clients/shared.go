package clients

import (
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
)

// consumerGroup is the group whose requests the postman sends.
const consumerGroup = "by-post"

// groupProgress is the offset of consumerGroup in queue 0 of a topic, and the queue's end,
// on the present master.
func groupProgress(r *harness.Run, topic string) (offset, end int64) {
	if name := r.One("@master/a"); name != "" {
		if b, ok := r.World.Node(name).Machine().(*broker.Broker); ok {
			offset, end, _ = b.ConsumerOffset(consumerGroup, topic, 0)
		}
	}
	return offset, end
}
