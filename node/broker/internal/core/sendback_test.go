package core

import (
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/wire"
	"lockstep/storage"
)

// firstRetryDelay outlasts delay level 3, which is 10 s.
const firstRetryDelay = 11 * time.Second

func (h *bench) recordAt(topic string, offset int64) storage.Record {
	h.t.Helper()
	r, reason := storage.DecodeRecord(commitlog.FirstRecord(h.ok(h.pull(topic, 0, offset, "*")).Body))
	if reason != "" {
		h.t.Fatal(reason)
	}
	return r
}

// callAs sends a request as a client of the language and waits out every time-out.
func (h *bench) callAs(language string, f wire.Frame) *wire.Frame {
	f.Head.Language = language
	h.put(1, f)
	h.run()
	h.pass(firstRetryDelay)
	return h.answer(1, f.Head.Opaque)
}

func TestSendBackRetriesThenDeadLetters(t *testing.T) {
	h := newBench(t, benchOptions())
	h.ok(h.send("T", 0, "tag", "payload"))
	first := h.recordAt("T", 0)
	h.restart(true, benchOptions()) // the first copy is read from disk
	h.lead()
	last := first
	for i, topic := range []string{"%RETRY%cg", "%RETRY%cg", "%DLQ%cg"} {
		h.ok(h.callAs(wire.LanguageGo, h.request(wire.ReqSendBack, &wire.SendBackRequest{Offset: int64(last.Physical), Group: "cg", MaxReconsumeTimes: new(int32(2))}, nil)))
		h.pass(time.Minute) // the second retry waits longer
		last = h.recordAt(topic, int64(i%2))
		origin, _ := storage.Property(last.Properties, "ORIGIN_MESSAGE_ID")
		from, _ := storage.Property(last.Properties, "RETRY_TOPIC")
		if string(last.Body) != "payload" || string(last.Tag()) != "tag" || int(last.ReconsumeTimes) != i+1 || string(origin) != first.MessageID() || string(from) != "T" {
			t.Fatalf("copy %d: %q, %d retries, %q", i, last.Body, last.ReconsumeTimes, last.Properties)
		}
	}
	for _, r := range []wire.SendBackRequest{{Group: "none", MaxReconsumeTimes: new(int32(0))}, {Group: "level", DelayLevel: -1}} {
		r.Offset = int64(first.Physical)
		h.ok(h.call(wire.ReqSendBack, &r, nil))
		if got := bodies(t, h.ok(h.pull("%DLQ%"+r.Group, 0, 0, "tag"))); !slices.Equal(got, []string{"payload"}) {
			t.Errorf("dead letters of %s: %q", r.Group, got)
		}
	}
}

func TestFailedSendBackIsNotAnsweredToGo(t *testing.T) {
	for name, spoil := range map[string]func(*bench, *wire.SendBackRequest){
		"slave":           func(h *bench, _ *wire.SendBackRequest) { h.follow() },
		"not durable":     func(h *bench, _ *wire.SendBackRequest) { h.stuck = true },
		"inside a record": func(_ *bench, r *wire.SendBackRequest) { r.Offset++ },
		"system record":   func(_ *bench, r *wire.SendBackRequest) { r.Offset = 0 },
		"negative offset": func(_ *bench, r *wire.SendBackRequest) { r.Offset = -1 },
		"bad group":       func(_ *bench, r *wire.SendBackRequest) { r.Group = "a b" },
	} {
		for _, language := range []string{wire.LanguageGo, "JAVA"} {
			h := newBench(t, benchOptions())
			h.ok(h.send("T", 0, "a", "m"))
			r := &wire.SendBackRequest{Offset: int64(h.recordAt("T", 0).Physical), Group: "cg"}
			spoil(h, r)
			f := h.callAs(language, h.request(wire.ReqSendBack, r, nil))
			if (f == nil) != (language == wire.LanguageGo) || f != nil && f.Head.Code == wire.CodeSuccess {
				t.Errorf("%s, %s: answer %+v", name, language, f)
			}
		}
	}
}

func TestResendWithZeroRetries(t *testing.T) {
	for language, topic := range map[string]string{wire.LanguageGo: "%RETRY%cg", "JAVA": "%DLQ%cg"} {
		h := newBench(t, benchOptions())
		text := `{"code":310,"language":"` + language + `","opaque":7,"extFields":{"a":"p","b":"%RETRY%cg","c":"TBW102","d":"4","e":"0","f":"0","g":"1","h":"0","j":"1","l":"0"}}`
		raw := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, uint32(len(text)+5)), uint32(len(text)))
		f, _, err := wire.Decode(wire.Remoting, append(raw, text+"m"...))
		if err != nil {
			t.Fatal(err)
		}
		h.ok(h.callAs(language, f))
		if r := h.recordAt(topic, 0); string(r.Body) != "m" {
			t.Errorf("%s: %q", language, r.Body)
		}
	}
}
