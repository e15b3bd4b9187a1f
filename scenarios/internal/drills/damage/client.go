package damage

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"time"

	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/load"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

const (
	bodyBytes  = 1500
	askTimeout = 5 * time.Second
	// committed is the offset that the consumer group has reached before any version of a store is kept.
	committed = 3
)

// message is an acknowledged send.
type message struct {
	key    string
	offset int64
}

func (m message) body() []byte { return bytes.Repeat([]byte(m.key), bodyBytes/len(m.key)) }

// ask returns a broker's answer, or nil if there is none in time.
func (c *cluster) ask(name string, request wire.Frame) *wire.Frame {
	return c.askAt(c.address(name), request)
}

func (c *cluster) askAt(addr string, request wire.Frame) (answer *wire.Frame) {
	c.post.Post(addr, request, func(f *wire.Frame) { answer = new(load.KeepFrame(f)) })
	c.world.RunWhile(c.world.Now()+int64(askTimeout), func() bool { return answer == nil })
	return answer
}

func succeeded(f *wire.Frame) bool { return f != nil && f.Head.Code == wire.CodeSuccess }

// write repeats a request until a master accepts it.
func (c *cluster) write(request func() wire.Frame) (answer *wire.Frame, lack string) {
	lack = c.await(func() string {
		master := c.master()
		if master == "" {
			return "no broker takes sends"
		}
		if answer = c.ask(master, request()); !succeeded(answer) {
			return master + " refuses a write"
		}
		return ""
	})
	return answer, lack
}

func createTopic() wire.Frame {
	return wire.NewRequest(wire.ReqCreateTopic, 0, &wire.CreateTopicRequest{Topic: setup.Topic, DefaultTopic: "TBW102",
		ReadQueueNums: 1, WriteQueueNums: 1, Perm: wire.PermRead | wire.PermWrite, TopicFilterType: "SINGLE_TAG"}, nil)
}

func commitOffset() wire.Frame {
	return wire.NewRequest(wire.ReqUpdateConsumerOffset, 0, &wire.UpdateOffsetRequest{ConsumerGroup: setup.WatchGroup, Topic: setup.Topic, CommitOffset: committed}, nil)
}

// send stores one more message, and says if its queue offset was given out before.
func (c *cluster) send() (reused, lack string) {
	var m message
	answer, lack := c.write(func() wire.Frame {
		c.sends++
		m.key = fmt.Sprintf("key-%04d", c.sends)
		h := &wire.SendMessageRequest{ProducerGroup: "drill", Topic: setup.Topic, DefaultTopic: "TBW102", DefaultTopicQueueNums: 1,
			Properties: string(storage.AppendProperty(nil, "KEYS", m.key))}
		return wire.NewRequest(wire.ReqSendMessage, 0, h, m.body())
	})
	if lack != "" {
		return "", lack
	}
	h, err := answer.SendResponse()
	if err != nil {
		return "", err.Error()
	}
	if n := len(c.acked); n > 0 && h.QueueOffset <= c.acked[n-1].offset {
		return fmt.Sprintf("queue offset %d is given out again", h.QueueOffset), ""
	}
	m.offset = h.QueueOffset
	c.acked = append(c.acked, m)
	return "", ""
}

// reading is what a broker gives a consumer. Each field is "" or says what was seen.
type reading struct {
	wrong   string // it served what was not sent
	hidden  string // it answered as if an acknowledged message did not exist
	refused string // it answered with an error, or not at all
}

// read pulls every acknowledged message from a broker.
func (c *cluster) read(name string) reading {
	for rest := c.acked; len(rest) > 0; {
		h := &wire.PullRequest{ConsumerGroup: setup.WatchGroup, Topic: setup.Topic, QueueOffset: rest[0].offset, MaxMsgNums: 32,
			SysFlag: wire.PullSubscription, Subscription: "*", ExpressionType: wire.ExpressionTag}
		f := c.ask(name, wire.NewRequest(wire.ReqPull, 0, h, nil))
		if f == nil {
			return reading{refused: name + " does not answer a pull"}
		}
		switch code := f.Head.Code; code {
		case wire.CodeSuccess:
		case wire.CodeSystemError, wire.CodeSystemBusy, wire.CodeServiceNotAvailable:
			return reading{refused: name + ": " + f.Head.Remark}
		default:
			if gap := c.broker(name).Health().Gap; gap != "" && code == wire.CodePullRetryImmediately { // a slave sends the consumer to its master
				return reading{refused: name + ": " + gap}
			}
			return reading{hidden: fmt.Sprintf("%s answers a pull of offset %d with code %d %s", name, rest[0].offset, code, f.Head.Remark)}
		}
		for body := f.Body; len(body) > 0 && len(rest) > 0; {
			size := min(len(body), int(binary.BigEndian.Uint32(body)))
			r, reason := storage.DecodeRecord(body[:size])
			if reason != "" {
				return reading{wrong: name + " serves a damaged record: " + reason}
			}
			switch want := rest[0]; {
			case r.QueueOffset > want.offset:
				return reading{hidden: fmt.Sprintf("%s passes offset %d by", name, want.offset)}
			case r.QueueOffset == want.offset && !bytes.Equal(r.Body, want.body()):
				return reading{wrong: fmt.Sprintf("%s serves another message at offset %d", name, want.offset)}
			case r.QueueOffset == want.offset:
				rest = rest[1:]
			}
			body = body[size:]
		}
	}
	return reading{}
}

// lacksDerived says what a broker lacks of the consumer offset and the key index, or is "".
func (c *cluster) lacksDerived(name string) string {
	if offset, _, _ := c.broker(name).ConsumerOffset(setup.WatchGroup, setup.Topic, 0); offset != committed {
		return fmt.Sprintf("%s has the consumer offset %d instead of %d", name, offset, committed)
	}
	for _, m := range []message{c.acked[0], c.acked[len(c.acked)/2], c.acked[len(c.acked)-1]} {
		h := &wire.QueryMessageRequest{Topic: setup.Topic, Key: m.key, MaxNum: 1, EndTimestamp: math.MaxInt64}
		if f := c.ask(name, wire.NewRequest(wire.ReqQueryMessage, 0, h, nil)); !succeeded(f) || !bytes.Contains(f.Body, m.body()) {
			return fmt.Sprintf("%s does not find %s", name, m.key)
		}
	}
	return ""
}
