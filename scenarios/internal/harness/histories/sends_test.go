package histories

import (
	"strings"
	"testing"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

// sendRequest carries a message whose body is its key.
func sendRequest(topic, key string) wire.Frame {
	header := wire.SendMessageRequest{
		ProducerGroup: "producers", Topic: topic, DefaultTopic: "TBW102", DefaultTopicQueueNums: 1,
		Properties: string(uniqueKey(key)),
	}
	return withBody(request(wire.ReqSendMessage, header), []byte(key))
}

// sendOK names the places of messages, the first of which has queue offset 0.
func (h *history) sendOK(places ...ha.LogOffset) wire.Frame {
	var ids []string
	for _, at := range places {
		ids = append(ids, storage.MessageID(h.storeHost(), at))
	}
	return successWith(wire.SendMessageResponse{MsgID: strings.Join(ids, ",")})
}

func relayed(f wire.Frame, id string, repeated bool) wire.Frame {
	f.SetRelayed(wire.Relayed{Try: id, Repeated: repeated})
	return f
}

func TestSendIsStoredAsSent(t *testing.T) {
	storedAs := func(f wire.Frame, records ...record) func(*history) {
		return func(h *history) {
			h.emit("a1", event.Serving, 1)
			answer := h.ask("a1", f)
			var places []ha.LogOffset
			for _, r := range records {
				r.topic = "Orders"
				places = append(places, h.store("a1", r))
			}
			answer(h.sendOK(places...))
		}
	}
	x, y := []byte("x"), []byte("y")
	single := sendRequest("Orders", "x")
	batch := request(wire.ReqSendBatch, wire.SendMessageRequest{Topic: "Orders", Batch: true})
	for _, body := range [][]byte{x, y} {
		var err error
		batch.Body, err = wire.AppendBatchEntry(batch.Body, wire.BatchEntry{Body: body})
		if err != nil {
			t.Fatal(err)
		}
	}
	judgeAll(t, classic, []testCase{
		{"as sent", accepted, storedAs(single, record{body: x})},
		{"another body", "not-in-log", storedAs(single, record{body: y})},
		{"another queue offset", "not-in-log", storedAs(single, record{body: x, offset: 1})},
		{"only in the page cache", "before-durable", storedAs(single, record{body: x, unsynced: true})},
		{"a whole batch", accepted, storedAs(batch, record{body: x}, record{body: y, offset: 1})},
		{"half a batch", "not-in-log", storedAs(batch, record{body: x})},
		{"a batch with a gap", "not-in-log", storedAs(batch, record{body: x}, record{body: y, offset: 2})},
	})
}

func TestOneWaySendClaimsNoAnswer(t *testing.T) {
	keyed := func(key string, flag int32) wire.Frame {
		header := wire.SendMessageRequest{Topic: setup.Topic, Properties: string(storage.AppendProperty(nil, storage.PropKeys, key))}
		f := withBody(request(wire.ReqSendMessage, header), []byte(key))
		f.Head.Flag = flag
		return f
	}
	oneWay := keyed("x", wire.FlagOneway)
	judgeAll(t, classic, []testCase{
		{"a heartbeat with its opaque succeeds", accepted, func(h *history) {
			h.emit("a1", event.Serving, 1)
			h.deliver("a1", oneWay)
			h.deliver("a1", bodyRequest(wire.ReqHeartbeat, nil))
			h.send("a1", successWith(wire.SendMessageResponse{}))
		}},
		{"an awaited send with its opaque is not stored", "not-appended", func(h *history) {
			h.emit("a1", event.Serving, 1)
			h.deliver("a1", keyed("y", 0))
			h.deliver("a1", oneWay)
			h.send("a1", h.sendOK(100))
		}},
	})
}

func TestOrderOnAConnection(t *testing.T) {
	x := relayed(sendRequest(setup.Topic, "x"), "x", false)
	y := relayed(sendRequest(setup.Topic, "y"), "y", false)
	repeatedOn := func(s node.SessionID) func(*history) {
		return func(h *history) {
			answerX, answerY := h.ask("a1", x), h.ask("a1", y)
			repeat := h.numbered(y)
			for _, o := range h.world.observers {
				o.OnDeliver("a1", s, &repeat)
			}
			answerX(h.sendOK(200))
			answerY(h.sendOK(100))
		}
	}
	judgeAll(t, classic, []testCase{
		{"answered in reverse", accepted, func(h *history) {
			answer := h.ask("a1", x)
			h.ask("a1", y)(h.sendOK(200))
			answer(h.sendOK(100))
		}},
		{"stored in reverse", "connection-order", func(h *history) {
			h.ask("a1", x)(h.sendOK(200))
			h.ask("a1", y)(h.sendOK(100))
		}},
		{"a repeat on another connection is stored first", accepted, repeatedOn(session + 1)},
		{"a repeat on the same connection cannot be", "connection-order", repeatedOn(session)},
		{"a repeat has the place of its original", accepted, func(h *history) {
			h.ask("a1", y)
			h.ask("a1", x)(h.sendOK(200))
			h.ask("a1", y)(h.sendOK(100))
		}},
	})
}

func TestResends(t *testing.T) {
	try := func(h *history, id string, marked bool) wire.Frame {
		f := h.numbered(relayed(sendRequest(setup.Topic, id), id, marked))
		h.send("proxy1", f)
		return f
	}
	second := func(id string, marked bool) func(*history) {
		return func(h *history) {
			try(h, "x", false)
			try(h, id, marked)
		}
	}
	judgeAll(t, classic, []testCase{
		{"marked", accepted, second("x", true)},
		{"unmarked", "resend-unmarked", second("x", false)},
		{"another send", accepted, second("y", false)},
		{"unmarked after a refusal", accepted, func(h *history) {
			h.deliver("proxy1", answering(try(h, "x", false), response(wire.CodeSystemBusy)))
			try(h, "x", false)
		}},
	})
}

func TestOnlyARepeatedTrySharesItsRecord(t *testing.T) {
	header := wire.SendMessageRequest{Topic: setup.Topic, Properties: string(storage.AppendProperty(nil, storage.PropKeys, "x"))}
	try := func(id string, repeated bool) wire.Frame {
		return relayed(withBody(request(wire.ReqSendMessage, header), []byte("x")), id, repeated)
	}
	shared := func(first, second wire.Frame) func(*history) {
		return func(h *history) {
			h.emit("a1", event.Serving, 1)
			answer := h.ask("a1", first)
			at := h.store("a1", record{topic: setup.Topic, body: []byte("x"), keys: "x"})
			answer(h.sendOK(at))
			h.ask("a1", second)(h.sendOK(at))
		}
	}
	judgeAll(t, classic, []testCase{
		{"the repeat comes second", accepted, shared(try("t", false), try("t", true))},
		{"the repeat overtakes the first try", accepted, shared(try("t", true), try("t", false))},
		{"neither is a repeat", "acknowledged-twice", shared(try("t", false), try("t", false))},
		{"another send was repeated", "acknowledged-twice connection-order", shared(try("u", true), try("t", false))},
	})
}
