package core

import (
	"testing"
	"time"

	"lockstep/node/wire"
)

// stoppedBroadcaster has read b up to offset 2. The messages a2 and a3 at a are much older than that, and a4 and a5 are not.
func stoppedBroadcaster(t *testing.T) *pair {
	p := newPair(t)
	p.send("a2 a3", 3*time.Minute)
	p.send("a4", time.Minute)
	p.b.sendTagged("b2")
	p.pass(10 * time.Minute)
	p.b.sendTagged("b3")
	p.send("a5", time.Minute)
	return p
}

func TestBroadcasterIsDatedByItsOffsetsElsewhere(t *testing.T) {
	for name, c := range map[string]struct {
		asks   []int32
		offset int64
		want   string
	}{
		"it has resumed":        {nil, 2, "a4 a5"},
		"it has never read any": {nil, 0, "a1 a2 a3 a4 a5"},
		"it is new":             {[]int32{wire.ReqGetMaxOffset}, 3, ""},
		"it has sought":         {[]int32{wire.ReqGetMinOffset}, 2, ""},
	} {
		t.Run(name, func(t *testing.T) {
			p := stoppedBroadcaster(t)
			there := p.b.join(2, "*", broadcasts)
			there.ask(c.asks...)
			there.pull(c.offset, 0)
			p.wantBroadcast(p.a.join(2, "*", broadcasts), c.want, wire.ReqGetMaxOffset)
			asked := p.questions
			p.pass(time.Minute)
			if p.questions != asked {
				t.Errorf("%d further questions follow a complete answer", p.questions-asked)
			}
		})
	}
}

func TestBroadcasterIsSentBackWhenASilentMasterAnswers(t *testing.T) {
	p := stoppedBroadcaster(t)
	p.answer = lose
	m := p.a.join(2, "*", broadcasts)
	p.wantBroadcast(m, "", wire.ReqGetMaxOffset)
	p.pass(20 * time.Second)
	p.answer = nil
	p.b.join(2, "*", broadcasts).pull(2, 0)
	p.pass(15 * time.Second)
	m.read("a4 a5")
}

func TestQuestionsAboutABroadcasterEnd(t *testing.T) {
	p := stoppedBroadcaster(t)
	m := p.a.join(2, "*", broadcasts)
	p.wantBroadcast(m, "", wire.ReqGetMaxOffset)
	for range 4 {
		p.pass(time.Minute)
		p.a.ok(m.beat())
	}
	asked := p.questions
	p.pass(time.Minute)
	if p.questions != asked {
		t.Errorf("%d questions follow the first %d", p.questions-asked, asked)
	}
}

func TestBroadcasterIsDatedByItsNewestQueueAtTheSameMaster(t *testing.T) {
	pullAt := func(p *pair, group string, queue int32, offset int64) func() *wire.Frame {
		h := &wire.PullRequest{ConsumerGroup: group, Topic: "T", QueueID: queue, QueueOffset: offset, MaxMsgNums: 32, SubVersion: 1}
		return p.begin(wire.ReqPull, h, nil)
	}
	p := newPair(t)
	p.brokers = p.brokers[:1]
	p.a.topic("T", 4)
	p.a.sendToQueues(1)
	p.pass(5 * time.Minute)
	p.a.sendToQueues(2)
	p.send("a2 a3", 5*time.Minute)
	heartbeat := wire.HeartbeatData{ClientID: "both"}
	for _, group := range []string{"G", "New"} {
		heartbeat.ConsumerDataSet = append(heartbeat.ConsumerDataSet, wire.ConsumerData{
			GroupName: group, ConsumeType: wire.ConsumePassively, MessageModel: wire.ModelBroadcasting,
			ConsumeFromWhere: wire.ConsumeFromLast, Subscriptions: []wire.SubscriptionData{sub("T", "*", 1)},
		})
	}
	p.a.ok(p.begin(wire.ReqHeartbeat, nil, wire.MarshalBody(heartbeat))())
	begin := func(group string, asks int32, want int64) {
		for queue := range asks {
			p.begin(wire.ReqGetMaxOffset, &wire.QueueOffsetRequest{Topic: "T", QueueID: queue}, nil)
		}
		first := pullAt(p, group, 0, 3)
		pullAt(p, group, 1, 1)
		pullAt(p, group, 2, 1)
		pullAt(p, group, 3, 0) // It has no record.
		p.passBriefly(50 * time.Millisecond)
		if got := first().PullOK.NextBeginOffset; got != want {
			t.Errorf("group %s goes on at %d, want %d", group, got, want)
		}
	}
	begin("G", 1, 1)
	begin("New", 4, 3)
}
