package workload

import (
	"slices"
	"time"

	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness/cluster"
)

// Topic is a topic of a workload in the first broker group.
type Topic struct {
	Name   string
	Queues int32
}

// createTopics does an operator's work where a first send would not create a topic.
// It repeats the requests, because a failover may lose a topic.
func createTopics(c *cluster.Cluster, workload string, topics ...Topic) {
	for _, topic := range topics {
		refuses := func(o *broker.Options) bool { return !o.AutoCreateTopicEnable }
		if slices.ContainsFunc(c.Setup.View().Masters(), refuses) {
			operator := newClient(c, workload+"-"+topic.Name)
			operator.Every(500*time.Millisecond, func() { operator.Ask(operator.Broker(), topicUpdate(topic.Name, topic.Queues), nil) })
		}
	}
}
