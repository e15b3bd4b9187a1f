package survey

import (
	"errors"
	"strings"
	"testing"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

// masterWith plays a master whose topic T has two queues with the offsets 3 to 10. Message n lies at
// log offset 10 n in queue 0, and at 100 + n in queue 1. It fails the requests with one code.
func masterWith(offsets map[string]map[int32]int64, failing int32) remoting.Caller {
	return func(f wire.Frame) (wire.Frame, error) {
		switch f.Head.Code {
		case failing:
			return wire.Frame{}, errors.New("no answer")
		case wire.ReqGetAllConsumerOffset:
			return wire.Frame{Body: wire.MarshalBody(wire.ConsumerOffsets{OffsetTable: offsets})}, nil
		case wire.ReqGetTopicStats:
			bounds := wire.TopicOffset{MinOffset: 3, MaxOffset: 11}
			queues := map[wire.MessageQueue]wire.TopicOffset{{Topic: "T"}: bounds, {Topic: "T", QueueID: 1}: bounds}
			return wire.Frame{Body: wire.MarshalBody(wire.TopicStats{OffsetTable: queues})}, nil
		}
		var h wire.ConsumeQueueRequest
		if err := f.Header(&h); err != nil || h.Index < 3 {
			return wire.Frame{}, errors.New("bad index")
		}
		entry := wire.ConsumeQueueEntry{LogOffset: []int64{10 * h.Index, 100 + h.Index}[h.QueueID]}
		return wire.Frame{Body: wire.MarshalBody(wire.ConsumeQueuePage{Entries: []wire.ConsumeQueueEntry{entry}})}, nil
	}
}

func TestMasterMayNotStopIfASuccessorLacksUnreadMessages(t *testing.T) {
	type table = map[string]map[int32]int64
	g := retaining(70, 70, 10) // the third log begins at 90
	for _, x := range []struct {
		name    string
		offsets table
		failing int32
		want    string
	}{
		{"no consumer", nil, 0, ""},
		{"all is read", table{"T@a": {0: 11, 1: 11}}, 0, ""},
		{"the successor has the backlog", table{"T@a": {0: 9, 1: 3}}, 0, ""},
		{"an expired offset in a queue that it has whole", table{"T@a": {0: 9, 1: 1}}, 0, ""},
		{"a system group", table{"T@CID_RMQ_SYS_TRANS": {0: 3}}, 0, ""},
		{"it lacks one message", table{"T@a": {0: 11}, "T@b": {0: 8}}, 0, "group b could skip unread messages of topic T, from offset 8 of queue 0"},
		{"no offset in one queue", table{"T@a": {1: 11}}, 0, "from offset 3 of queue 0"},
		{"no offsets", nil, wire.ReqGetAllConsumerOffset, "cannot be read"},
		{"no statistics", table{"T@a": {0: 9}}, wire.ReqGetTopicStats, "cannot be read"},
		{"no queue entry", table{"T@a": {0: 9}}, wire.ReqQueryConsumeQueue, "cannot be read"},
	} {
		got := g.backlogObjection(masterWith(x.offsets, x.failing), g.Brokers[2])
		if (got == "") != (x.want == "") || !strings.Contains(got, x.want) {
			t.Errorf("%s: got %q, want %q", x.name, got, x.want)
		}
	}
}

func TestShortestSuccessor(t *testing.T) {
	for _, x := range []struct {
		minutes                  []int64
		stop, learner, gap, want string
	}{
		{minutes: []int64{70, 70, 70}, stop: "b1"},
		{minutes: []int64{70, 70, 10}, stop: "b2"},
		{minutes: []int64{70, 70, 10}, stop: "b1", want: "b3"},
		{minutes: []int64{70, 10, 20}, stop: "b1", want: "b2"},
		{minutes: []int64{70, 70, 10}, stop: "b1 b3"},
		{minutes: []int64{70, 70, 10}, stop: "b1", learner: "b3"},
		{minutes: []int64{70, 70, 10}, stop: "b1", gap: "b3"},
		{minutes: []int64{70, 70, 10}, stop: "b1", gap: "b3", learner: "b2", want: "b3"},
	} {
		g, got := retaining(x.minutes...), ""
		for _, b := range g.Brokers {
			b.Learner = b.Addr == x.learner
			if b.Addr == x.gap {
				b.Gap = "missing"
			}
		}
		if b := g.shortestSuccessor((&Cluster{Groups: []*Group{g}}).named(strings.Fields(x.stop))); b != nil {
			got = b.Addr
		}
		if got != x.want {
			t.Errorf("%+v: got %q", x, got)
		}
	}
}
