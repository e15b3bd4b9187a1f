package core

import (
	"strings"
	"testing"

	"lockstep/node/wire"
)

func polls(d *wire.ConsumerData) { d.ConsumeType = wire.ConsumeActively }

// newSecondRunBench has a pull group that has started at offset 3, and has stopped. Two messages have followed.
func newSecondRunBench(t *testing.T) *bench {
	h := newAgedBench(t)
	h.join(2, "*", polls).leave()
	h.sendTagged("a4 a5")
	return h
}

// ask sends requests about the queue, and returns the ends that it is told.
func (m *stockMember) ask(codes ...int32) (ends string) {
	m.h.t.Helper()
	for _, code := range codes {
		switch code {
		case wire.ReqQueryConsumerOffset:
			m.wantQuery(-1)
		case wire.ReqSearchOffset:
			m.h.ok(m.call(code, &wire.SearchOffsetRequest{Topic: "T", Timestamp: 1 << 60}))
		case wire.ReqGetMinOffset:
			m.h.ok(m.call(code, &wire.QueueOffsetRequest{Topic: "T"}))
		case wire.ReqGetMaxOffset:
			ends += " " + extInt(m.h.t, m.h.ok(m.call(code, &wire.QueueOffsetRequest{Topic: "T"})), "offset")
		}
	}
	return strings.TrimSpace(ends)
}

func TestPullConsumerKeepsItsOwnPosition(t *testing.T) {
	const query, end, first, byTime = wire.ReqQueryConsumerOffset, wire.ReqGetMaxOffset, wire.ReqGetMinOffset, wire.ReqSearchOffset
	for name, c := range map[string]struct {
		asks   []int32
		ends   string
		offset int64
		want   string
	}{
		"at its default":                     {[]int32{query, end}, "3", 3, "a4 a5"},
		"its first answer is lost":           {[]int32{query, end, query, end}, "3 5", 5, "a4 a5"},
		"a query that it gave up comes late": {[]int32{query, end, end, query}, "3 5", 5, "a4 a5"},
		"from the first offset":              {[]int32{query}, "", 0, "a1 a2 a3 a4 a5"},
		"from a time":                        {[]int32{query, byTime}, "", 5, ""},
		"it seeks to the end":                {[]int32{query, end, end, first, end}, "3 5 5", 5, ""},
		"it seeks straight after its query":  {[]int32{query, first, end}, "5", 5, ""},
		"its seek overlaps its query":        {[]int32{end, first, query, end}, "5 5", 5, ""},
		"it never asks for an offset":        {[]int32{end}, "5", 5, ""},
		"it only asks for what it stored":    {[]int32{query}, "", 5, ""},
	} {
		t.Run(name, func(t *testing.T) {
			m := newSecondRunBench(t).join(3, "*", polls)
			if ends := m.ask(c.asks...); ends != c.ends {
				t.Errorf("it is told the ends %q, want %q", ends, c.ends)
			}
			m.offset = c.offset
			m.read(c.want)
			m.read("") // It is not sent back again.
		})
	}
}

func TestRunningPullConsumerIsToldItsTrueLag(t *testing.T) {
	m := newSecondRunBench(t).join(3, "*", polls)
	m.offset = 3
	m.read("a4 a5")
	if end := m.ask(wire.ReqQueryConsumerOffset, wire.ReqGetMaxOffset); end != "5" {
		t.Errorf("it is told the end %s, want 5", end)
	}
}

func TestAnApplicationThatAsksByItselfIsToldTheTrueEnd(t *testing.T) {
	for name, subscriptions := range map[string][]wire.SubscriptionData{"assign": nil, "DefaultMQPullConsumer": {sub("T", "*", 0)}} {
		m := newSecondRunBench(t).join(3, "*", polls)
		m.leave()
		m.data.Subscriptions = subscriptions
		m.h.ok(m.beat())
		if end := m.ask(wire.ReqQueryConsumerOffset, wire.ReqGetMaxOffset); end != "5" {
			t.Errorf("%s: it is told the end %s, want 5", name, end)
		}
	}
}

func TestPullConsumerIsSentBackUntilItFollows(t *testing.T) {
	m := newSecondRunBench(t).join(3, "*", polls)
	m.ask(wire.ReqQueryConsumerOffset, wire.ReqGetMaxOffset)
	m.pull(5, 0) // The answer is lost.
	m.offset = 5
	m.read("a4 a5")
}

// Many applications take the next offset only from an answer with messages.
func TestAnApplicationIsSentBackOnlyOnce(t *testing.T) {
	m := newSecondRunBench(t).join(3, "*", polls)
	m.leave()
	m.data.Subscriptions = nil
	m.h.ok(m.beat())
	m.ask(wire.ReqQueryConsumerOffset, wire.ReqGetMaxOffset)
	m.h.sendTagged("a6")
	if first := m.pull(5, 0); first.Head.Code != wire.CodePullRetryImmediately || extInt(t, first, "nextBeginOffset") != "3" {
		t.Errorf("its first pull gets %+v, want to be sent back to 3", first.Head)
	}
	m.h.ok(m.pull(5, 0))
}

func TestPullConsumerGoesBackToAnOffsetThatCameMeanwhile(t *testing.T) {
	h := newSecondRunBench(t)
	m := h.join(3, "*", polls)
	m.ask(wire.ReqQueryConsumerOffset, wire.ReqGetMaxOffset)
	h.join(4, "*", polls).commit(4)
	m.offset = 5
	m.read("a5")
}

func TestConsumerChoosesBeforeItsHeartbeat(t *testing.T) {
	for offset, want := range map[int64]string{0: "a1 a2 a3 a4 a5", 5: "a4 a5"} {
		m := &stockMember{h: newSecondRunBench(t), session: 3, offset: offset}
		polls(&m.data)
		m.ask(wire.ReqQueryConsumerOffset)
		m.read(want)
	}
}

func TestSeekOfAnotherGroupOnTheConnectionSkipsNothing(t *testing.T) {
	h := newSecondRunBench(t)
	h.ok(h.heartbeat(3, "member-3", "other", sub("T", "*", 1)))
	m := h.join(3, "*", polls)
	m.ask(wire.ReqQueryConsumerOffset, wire.ReqGetMinOffset, wire.ReqGetMaxOffset)
	m.offset = 5
	m.read("a4 a5")
}

func TestLowestPullBeforeTheFirstHeartbeatIsTheStart(t *testing.T) {
	h := newAgedBench(t)
	m := &stockMember{h: h, session: 2}
	polls(&m.data)
	m.pull(2, 0)
	m.pull(3, 0)
	h.join(2, "*", polls)
	h.failOver()
	h.join(3, "*").wantQuery(2)
}

func TestAnApplicationIsToldWhereItHasFirstPulled(t *testing.T) {
	for name, subscriptions := range map[string][]wire.SubscriptionData{"assign": nil, "DefaultMQPullConsumer": {sub("T", "*", 0)}} {
		for _, pullsFirst := range []bool{false, true} {
			h := newAgedBench(t)
			m := &stockMember{h: h, session: 2, id: name}
			m.data = wire.ConsumerData{GroupName: "G", ConsumeType: wire.ConsumeActively, MessageModel: wire.ModelClustering,
				ConsumeFromWhere: wire.ConsumeFromLast, Subscriptions: subscriptions}
			if pullsFirst {
				m.pull(3, 0)
				h.ok(m.beat())
			} else {
				h.ok(m.beat())
				m.wantQuery(-1) // It may choose the first offset.
				m.pull(3, 0)
			}
			m.leave()
			h.sendTagged("a4 a5")
			h.failOver()
			m.session = 3
			m.wantQuery(3)
			h.ok(m.beat())
			m.wantQuery(3)
			if end := m.ask(wire.ReqGetMaxOffset); end != "5" {
				t.Errorf("%s: it is told the end %s, want 5", name, end)
			}
		}
	}
}
