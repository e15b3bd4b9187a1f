package broker

import (
	"testing"
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/metadata"
)

func TestChangedTopicIsRegisteredAlone(t *testing.T) {
	w := started(t, 2, nil)
	m := w.writable()
	for _, queues := range []int32{4, 8} {
		m.fact(m.life, func(now node.Now) { m.b.metadata.CreateTopics(now, metadata.NewTopic("New", queues, 6)) })
		w.run(100 * time.Millisecond)
		if got := w.ns.topics; len(got) != 1 || got["New"].WriteQueueNums != queues {
			t.Fatalf("registered %v, want only New with %d queues", got, queues)
		}
	}
	w.run(m.o.RegisterNameServerPeriod)
	if got := w.ns.topics; len(got) == 1 || got["New"].WriteQueueNums != 8 {
		t.Fatalf("the periodic registration has %v, want the whole table", got)
	}
}
