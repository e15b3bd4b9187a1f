package workload

import (
	"encoding/base64"
	"time"

	"lockstep/checker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

// remotingPop sends each request to a drawn proxy or broker.
type remotingPop struct {
	*Client
	order bool // FIFO pops say so themselves
}

func newRemotingPop(c *Client) popTransport { return remotingPop{c, c.Rnd.Chance(1, 2)} }

func (t remotingPop) send(key, tag string, queue int32, body []byte) {
	h := &wire.SendMessageRequest{ProducerGroup: "drill-pop", Topic: PopTopic, DefaultTopic: "TBW102", DefaultTopicQueueNums: popQueues, QueueID: queue,
		Properties: string(storage.AppendProperty(storage.AppendProperty(nil, "UNIQ_KEY", key), "TAGS", tag))}
	t.Ask(t.Broker(), wire.NewRequest(wire.ReqSendMessage, 0, h, body), nil)
}

func (t remotingPop) receive(g *popGroup, r popReceive, got func([]popMessage)) {
	h := &wire.PopRequest{
		ConsumerGroup: g.GroupName, Topic: PopTopic, QueueID: setup.Pick(t.Rnd, wire.AllQueues, wire.AllQueues, 0, 1),
		MaxMsgNums: r.max, InvisibleTime: r.invisible.Milliseconds(), PollTime: r.wait.Milliseconds(),
		Exp: g.tag, Order: t.order && g.ConsumeMessageOrderly, AttemptID: r.attemptID,
	}
	if r.owned {
		h.Owner = popOwner
	}
	t.Ask(t.Broker(), wire.NewRequest(wire.ReqPop, 0, h, nil), func(f *wire.Frame) {
		var head wire.PopResponse
		var messages []popMessage
		err := f.Header(&head)
		for rest := f.Body; len(rest) > 0 && err == nil; {
			var rec checker.Record
			rec, err = checker.ParseRecord(rest)
			if err != nil {
				break
			}
			handle := head.Handle(setup.GroupName(0), rec.Queue, rec.QueueOffset).String()
			messages = append(messages, popMessage{string(rec.Property("UNIQ_KEY")), string(rec.Property("TAGS")), handle, checker.Sum(rec.Body)})
			rest = rest[rec.Size:]
		}
		if err != nil || len(messages) == 0 || len(messages) > int(r.max) {
			t.Fail("pop", "wrong-message", "a pop for %d messages is answered with %d (%v)", r.max, len(messages), err)
			return
		}
		got(messages)
	})
}

func handleOf(m popMessage) wire.PopHandle {
	h, _ := wire.ParsePopHandle(m.handle) // receive has made it
	return h
}

func (t remotingPop) ack(g *popGroup, messages []popMessage, done func()) {
	f := wire.NewRequest(wire.ReqAck, 0, handleOf(messages[0]).Ack(g.GroupName, PopTopic), nil)
	if len(messages) > 1 {
		var handles []wire.PopHandle
		for _, m := range messages {
			handles = append(handles, handleOf(m))
		}
		f = batchAck(g.GroupName, PopTopic, handles...)
	}
	t.Ask(t.Broker(), f, func(*wire.Frame) { done() })
}

func batchAck(group, topic string, handles ...wire.PopHandle) wire.Frame {
	var batch wire.BatchAckRequest
	for _, h := range handles {
		batch.Acks = append(batch.Acks, wire.BatchAck{ConsumerGroup: group, Topic: topic, QueueID: h.QueueID, Token: h.Token,
			Start: h.Offset - h.Offset%8, Bits: base64.StdEncoding.EncodeToString([]byte{1 << (h.Offset % 8)})})
	}
	return request(wire.ReqBatchAck, wire.MarshalBody(batch))
}

func (t remotingPop) change(g *popGroup, m popMessage, invisible time.Duration, suspend bool) {
	h := handleOf(m).Change(g.GroupName, PopTopic, invisible.Milliseconds())
	h.Suspend = suspend
	t.Ask(t.Broker(), wire.NewRequest(wire.ReqChangeInvisible, 0, h, nil), nil)
}

func (t remotingPop) deadLetter(g *popGroup, m popMessage) {
	t.Ask(t.Broker(), wire.NewRequest(wire.ReqDeadLetter, 0, handleOf(m).Ack(g.GroupName, PopTopic), nil), nil)
}

func (t remotingPop) owner(g *popGroup, release bool) {
	code := wire.ReqRenewOwner
	if release {
		code = wire.ReqReleaseOwner
	}
	t.Ask(t.Broker(), wire.NewRequest(code, 0, &wire.OwnerRequest{ConsumerGroup: g.GroupName, Owner: popOwner, InvisibleTime: 200}, nil), nil)
}
