package clients

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
	"lockstep/storage"
)

var _ = harness.Register(theme, firstPull)

const (
	revertedPush        harness.Variant = "reverted-push"
	revertedPull        harness.Variant = "reverted-pull"
	revertedBroadcaster harness.Variant = "reverted-broadcaster"
	seeksAfterRestart   harness.Variant = "seek"
	broadcasterRestarts harness.Variant = "restarted-broadcaster"
	vipChannel          harness.Variant = "vip-channel"
	applicationAsks     harness.Variant = "application-asks"
	newGoFilter         harness.Variant = "new-go-filter"

	firstPullTopic = "DrillFirstPull"
	gotMessage     = "the consumer got a message"
)

// firstPuller is a consumer of a queue in which only the second message has the tag B.
type firstPuller struct {
	r      *harness.Run
	other  *harness.Postman // a second connection
	client *wire.Client
	polls  bool
	tags   string
	owed   int64 // the offset of the first message that it must get
	got    int64
}

var firstPull = steps.Fixed(steps.Scripted(25*time.Second, firstPullScript, harness.Drill{
	ID: "M-first-pull", Name: "first-pull", Brief: "A connection's first pull skips nothing",
	Economy: harness.Frugal,
	Story: "In the variants reverted-*, all brokers restart, and a consumer returns with an offset that this log had not reached, " +
		"as after a revert to a snapshot. In seek, it has chosen that offset, and in restarted-broadcaster it has reached it on an earlier connection. " +
		"In vip-channel, a pull consumer asks for the end on a second connection. In application-asks, it returns after a run without a commit, and heeds no move. " +
		"In new-go-filter, the first pull of a Go consumer with a new filter overtakes its heartbeat.",
	Variants: []harness.Variant{revertedPush, revertedPull, revertedBroadcaster, seeksAfterRestart, vipChannel, newGoFilter, broadcasterRestarts, applicationAsks},
	Pin:      func(*prng.Source, *harness.Setup) {},
	Begin: func(r *harness.Run) {
		harness.State[firstPuller](r).other = r.AddRequester("first-pull-other", func(*wire.Frame) {})
	},
	Least: checker.Activity{Marks: []string{gotMessage}},
	Assertions: []harness.Assertion{
		steps.NoLoss,
		steps.Assert("the right message", "the consumer's first message is the first that it is owed", func(r *harness.Run) string {
			c := harness.State[firstPuller](r)
			return steps.Unless(c.got == c.owed, fmt.Sprintf("it got offset %d, and is owed %d", c.got, c.owed))
		}),
	},
}), func(s *harness.Setup) {
	steps.Durable(s)
	steps.SetKey(s, "youngTopicBytes", "0")
	s.All, s.Min = true, 2
})

func firstPullScript(r *harness.Run, _ time.Duration) {
	c := harness.State[firstPuller](r)
	c.r, c.client, c.tags, c.owed = r, wire.Java4, "*", 1
	c.polls = r.Setup.Is(revertedPull, seeksAfterRestart, vipChannel, applicationAsks)
	create := wire.NewRequest(wire.ReqCreateTopic, 0, &wire.CreateTopicRequest{Topic: firstPullTopic, DefaultTopic: "TBW102",
		ReadQueueNums: 1, WriteQueueNums: 1, Perm: wire.PermRead | wire.PermWrite, TopicFilterType: "SINGLE_TAG"}, nil)
	queue := &wire.QueueOffsetRequest{Topic: firstPullTopic}
	query := wire.NewRequest(wire.ReqQueryConsumerOffset, 0, &wire.QueryOffsetRequest{ConsumerGroup: consumerGroup, Topic: firstPullTopic}, nil)
	end := wire.NewRequest(wire.ReqGetMaxOffset, 0, queue, nil)
	own, other := r.Post, c.other
	pullAt := func(offset int64) func(func()) { return func(func()) { c.pull(offset) } }

	s := script{c.ask(own, create), c.send("A")}
	if r.Setup.Is(vipChannel, newGoFilter, applicationAsks) {
		r.Strike(sim.CrashExit, time.Second, r.One("@slave/a/0"))
	}
	switch {
	case r.Setup.Is(vipChannel):
		s = append(s, c.ask(own, c.heartbeat("new")), c.send("B"), c.send("A"), c.ask(other, query), c.ask(other, end), c.send("A"), pullAt(3))
	case r.Setup.Is(applicationAsks):
		firstRun := &wire.PullRequest{ConsumerGroup: consumerGroup, Topic: firstPullTopic, QueueOffset: 1, MaxMsgNums: 1,
			SysFlag: wire.PullSubscription, Subscription: "*"}
		s = append(s, c.ask(other, c.heartbeat("old")), c.send("B"), c.ask(other, wire.NewRequest(wire.ReqPull, 0, firstRun, nil)),
			c.send("A"), func(func()) { c.beginAsApplication(query, end) })
	case r.Setup.Is(newGoFilter):
		c.client, c.tags = wire.Go, "A"
		old := c.heartbeat("old")
		c.tags = "B"
		s = append(s, c.ask(other, old), c.send("B"), c.send("A"), c.ask(own, query), func(func()) {
			c.pull(1)
			r.After(100*time.Millisecond, func() { c.ask(own, c.heartbeat("new"))(func() {}) })
		})
	default:
		commit := &wire.UpdateOffsetRequest{ConsumerGroup: consumerGroup, Topic: firstPullTopic, CommitOffset: 1}
		s = append(s, c.ask(own, wire.NewRequest(wire.ReqUpdateConsumerOffset, 0, commit, nil)), func(next func()) {
			r.Strike(sim.CrashExit, time.Second, r.Resolve("@brokers/a")...)
			r.After(2*time.Second, next)
		}, c.send("B"), c.send("A"), c.ask(own, c.heartbeat("new")))
		if r.Setup.Is(seeksAfterRestart) {
			c.owed = 2
			s = append(s, c.ask(own, wire.NewRequest(wire.ReqGetMinOffset, 0, queue, nil)))
		}
		if r.Setup.Is(broadcasterRestarts) {
			c.owed = 2
			earlier := &wire.PullRequest{ConsumerGroup: consumerGroup, Topic: firstPullTopic, QueueOffset: 1, MaxMsgNums: 1}
			s = append(s, c.ask(other, c.heartbeat("new")), c.ask(other, wire.NewRequest(wire.ReqPull, 0, earlier, nil)), c.ask(own, c.heartbeat("new")))
		}
		s = append(s, pullAt(2))
	}
	s.run()
}

// ask is a step that repeats a request to the master until it is no longer refused.
func (c *firstPuller) ask(p *harness.Postman, f wire.Frame) func(next func()) {
	return func(next func()) { c.call(p, f, func(*wire.Frame) { next() }) }
}

func (c *firstPuller) call(p *harness.Postman, f wire.Frame, done func(*wire.Frame)) {
	again := func() { c.r.After(200*time.Millisecond, func() { c.call(p, f, done) }) }
	master := c.r.One("@master/a")
	if master == "" {
		again()
		return
	}
	p.Post(harness.Addr(master, harness.BrokerPort), f, func(answer *wire.Frame) {
		switch answer.Head.Code {
		case wire.CodeSuccess, wire.CodeQueryNotFound, wire.CodePullNotFound, wire.CodePullRetryImmediately, wire.CodePullOffsetMoved:
			done(answer)
		default:
			again()
		}
	})
}

func (c *firstPuller) send(tag string) func(next func()) {
	h := &wire.SendMessageRequest{ProducerGroup: consumerGroup, Topic: firstPullTopic, Properties: "TAGS\x01" + tag + "\x02"}
	return c.ask(c.r.Post, wire.NewRequest(wire.ReqSendMessage, 0, h, []byte("x")))
}

func (c *firstPuller) heartbeat(id string) wire.Frame {
	d := wire.ConsumerData{GroupName: consumerGroup, ConsumeType: wire.ConsumePassively, MessageModel: wire.ModelClustering,
		ConsumeFromWhere: wire.ConsumeFromLast, Subscriptions: []wire.SubscriptionData{{Topic: firstPullTopic, SubString: c.tags}}}
	if c.polls {
		d.ConsumeType = wire.ConsumeActively
	}
	if c.r.Setup.Is(vipChannel) { // a lite pull consumer that has subscribed
		d.Subscriptions[0].SubVersion = 1
	}
	if c.r.Setup.Is(revertedBroadcaster, broadcasterRestarts) {
		d.MessageModel = wire.ModelBroadcasting
	}
	return wire.NewRequest(wire.ReqHeartbeat, 0, nil, wire.MarshalBody(wire.HeartbeatData{ClientID: id, ConsumerDataSet: []wire.ConsumerData{d}}))
}

// pull goes on until it gets a message.
func (c *firstPuller) pull(offset int64) {
	h := &wire.PullRequest{ConsumerGroup: consumerGroup, Topic: firstPullTopic, QueueOffset: offset, MaxMsgNums: 1,
		SysFlag: wire.PullSuspend, SuspendTimeoutMillis: 1000}
	if c.polls {
		h.SysFlag, h.Subscription = h.SysFlag|wire.PullSubscription, c.tags
	}
	f := wire.NewRequest(wire.ReqPull, 0, h, nil)
	c.client.Announce(&f.Head)
	c.call(c.r.Post, f, func(answer *wire.Frame) {
		var next wire.PullResponse
		switch {
		case answer.Header(&next) != nil:
		case answer.Head.Code == wire.CodeSuccess:
			first, _ := storage.DecodeRecord(answer.Body) // A broken record has offset 0, which nobody is owed.
			c.got = first.QueueOffset
			c.r.Mark(gotMessage)
		default:
			c.pull(next.NextBeginOffset)
		}
	})
}

// beginAsApplication takes its group's offset, or else the queue's end, and heeds no move.
func (c *firstPuller) beginAsApplication(query, end wire.Frame) {
	askUntilDone(c.r, "@master/a", query, func(answer *wire.Frame) {
		var told wire.OffsetResponse
		if answer.Head.Code != wire.CodeSuccess {
			c.beginAsApplication(end, end)
		} else if answer.Header(&told) == nil {
			c.got = told.Offset
			c.r.Mark(gotMessage)
		}
	})
}
