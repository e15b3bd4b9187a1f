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
)

var _ = harness.Register(theme, starts)

const (
	startsElsewhere    harness.Variant = "elsewhere"
	peerIsSilent       harness.Variant = "silent-peer"
	topicIsExtended    harness.Variant = "extended"
	broadcaster        harness.Variant = "broadcaster"
	broadcasterReturns harness.Variant = "broadcaster-returns"
	secondRun          harness.Variant = "second-run"
	secondRunFirst     harness.Variant = "second-run-from-first"
	startIsOnDisk      harness.Variant = "restarted"
	applicationBegins  harness.Variant = "application"
	applicationJoins   harness.Variant = "application-joins"

	startedTopic = "DrillStarted"
	groupBegan   = "the late group got a message"
)

// lateGroup is a consumer group that starts, stops, and then reads one queue of broker group a.
type lateGroup struct {
	polls      bool // it is a pull consumer
	assigns    bool // it has not subscribed
	broadcasts bool
	owed       int64 // the first offset that it must get
	began      int64 // the first offset that it has got
}

var starts = steps.Fixed(steps.Scripted(6*time.Second, startsScript, harness.Drill{
	ID: "M-starts", Name: "starts", Brief: "A group has one start in all broker groups",
	Economy: harness.Frugal,
	Story: "A consumer group starts an old topic at broker group b, and reaches a only after a has stored more messages. " +
		"In silent-peer, a cannot reach b by then. In extended, a gets the topic after the start, and b is down by then. " +
		"In broadcaster, the group's only member broadcasts. In broadcaster-returns, it was stopped meanwhile, and has an offset only at b. " +
		"In two variants, a pull group starts at a and returns, at its default or from the first offset. In restarted, a's brokers restart before a group returns. " +
		"In application, a pull consumer that chooses its own offsets begins at the end of a quiet queue of b, and asks a before its heartbeat. " +
		"In application-joins, it asks after that.",
	Variants: []harness.Variant{startsElsewhere, peerIsSilent, topicIsExtended, broadcaster, broadcasterReturns, secondRun, secondRunFirst, startIsOnDisk,
		applicationBegins, applicationJoins},
	Pin:   func(*prng.Source, *harness.Setup) {},
	Least: checker.Activity{Marks: []string{groupBegan}},
	Assertions: []harness.Assertion{
		steps.NoLoss,
		steps.Assert("no skip", "the group gets every message that a has stored since its start", func(r *harness.Run) string {
			g := harness.State[lateGroup](r)
			return steps.Unless(g.began <= g.owed, fmt.Sprintf("it began at offset %d, and is owed %d", g.began, g.owed))
		}),
		steps.Assert("no replay", "it gets no older message, if all masters answer", func(r *harness.Run) string {
			g := harness.State[lateGroup](r)
			return steps.Unless(g.began >= g.owed, fmt.Sprintf("it began at offset %d, and its start is %d", g.began, g.owed))
		}, startsElsewhere, broadcaster, secondRun, startIsOnDisk, applicationBegins, applicationJoins),
	},
}), func(s *harness.Setup) {
	steps.Durable(s)
	steps.SetKey(s, "youngTopicBytes", "0")
	s.Groups, s.All, s.Min = 2, true, 2
})

// script is a list of steps, each of which calls next when it is done.
type script []func(next func())

func (s script) run() {
	if len(s) > 0 {
		s[0](s[1:].run)
	}
}

func startsScript(r *harness.Run, lasts time.Duration) {
	const a, b, pause = "@master/a", "@master/b", 500 * time.Millisecond
	g := harness.State[lateGroup](r)
	g.broadcasts = r.Setup.Is(broadcaster, broadcasterReturns)
	g.assigns = r.Setup.Is(applicationBegins, applicationJoins)
	g.polls = g.assigns || r.Setup.Is(secondRun, secondRunFirst) || steps.Choice(r, 2) == 0
	ask := func(role string, f wire.Frame) func(next func()) {
		return func(next func()) { askUntilDone(r, role, f, func(*wire.Frame) { next() }) }
	}
	create := wire.NewRequest(wire.ReqCreateTopic, 0, &wire.CreateTopicRequest{Topic: startedTopic, DefaultTopic: "TBW102",
		ReadQueueNums: 1, WriteQueueNums: 1, Perm: wire.PermRead | wire.PermWrite, TopicFilterType: "SINGLE_TAG"}, nil)
	send := wire.NewRequest(wire.ReqSendMessage, 0, &wire.SendMessageRequest{ProducerGroup: consumerGroup, Topic: startedTopic}, []byte("x"))
	wait := func(next func()) { r.After(pause, next) }

	s, first := script{ask(b, create)}, b
	if r.Setup.Is(secondRun, secondRunFirst, startIsOnDisk) {
		first = a
	}
	switch {
	case r.Setup.Is(topicIsExtended):
		s = append(s, ask(b, g.heartbeat()), ask(a, create))
	case r.Setup.Is(broadcasterReturns):
		s = append(s, ask(b, send), ask(b, send), ask(a, create))
	case g.assigns:
		findNothing := func(next func()) {
			r.Post.Post(harness.Addr(r.One(b), harness.BrokerPort), g.pullRequest(1), func(*wire.Frame) { next() })
		}
		s = append(s, ask(b, send), wait, ask(a, create), ask(a, send), wait, ask(b, g.heartbeat()), findNothing, wait)
	default:
		s = append(s, ask(a, create), ask(a, send), wait, ask(first, g.heartbeat()), wait)
	}
	if !r.Setup.Is(topicIsExtended, broadcasterReturns, secondRunFirst) {
		g.owed = 1
	}
	s = append(s, ask(a, send), ask(a, send), wait, func(next func()) {
		switch {
		case r.Setup.Is(peerIsSilent):
			r.Sever(sim.Cut, lasts/2, r.Resolve("@brokers/a"), r.Resolve("@brokers/b"))
		case r.Setup.Is(topicIsExtended):
			r.Strike(sim.CrashExit, lasts/2, r.Resolve("@brokers/b")...)
		case r.Setup.Is(startIsOnDisk):
			r.Strike(sim.CrashExit, time.Second, r.Resolve("@brokers/a")...)
			r.After(2*time.Second, next) // A request to a dead node is not repeated.
			return
		default:
			r.Strike(sim.CrashExit, time.Second, r.One("@slave/b/0"))
		}
		next()
	}, wait)
	if r.Setup.Is(broadcasterReturns) {
		s = append(s, ask(b, g.heartbeat()), ask(b, g.pullRequest(1)))
	}
	var chosen int64
	choose := func(next func()) {
		g.choose(r, func(offset int64) {
			chosen = offset
			next()
		})
	}
	if r.Setup.Is(applicationBegins) {
		s = append(s, choose, ask(a, g.heartbeat()))
	} else {
		s = append(s, ask(a, g.heartbeat()), choose)
	}
	s = append(s, ask(a, send), func(func()) { g.pull(r, chosen) })
	s.run()
}

// askUntilDone repeats a request to a master while it fails. "No offset" and "no match" are no failures.
func askUntilDone(r *harness.Run, role string, f wire.Frame, done func(answer *wire.Frame)) {
	again := func() { r.After(200*time.Millisecond, func() { askUntilDone(r, role, f, done) }) }
	master := r.One(role)
	if master == "" {
		again()
		return
	}
	r.Post.Post(harness.Addr(master, harness.BrokerPort), f, func(answer *wire.Frame) {
		switch answer.Head.Code {
		case wire.CodeSuccess, wire.CodeQueryNotFound, wire.CodePullRetryImmediately:
			done(answer)
		default:
			again()
		}
	})
}

// heartbeat says CONSUME_FROM_LAST_OFFSET, as that of a stock pull consumer always does.
func (g *lateGroup) heartbeat() wire.Frame {
	d := wire.ConsumerData{GroupName: consumerGroup, ConsumeType: wire.ConsumePassively, MessageModel: wire.ModelClustering,
		ConsumeFromWhere: wire.ConsumeFromLast, Subscriptions: []wire.SubscriptionData{{Topic: startedTopic, SubString: "*"}}}
	if g.polls {
		d.ConsumeType = wire.ConsumeActively
	}
	if g.polls && !g.assigns {
		d.Subscriptions[0].SubVersion = 1 // a lite pull consumer that has subscribed
	}
	if g.broadcasts {
		d.MessageModel = wire.ModelBroadcasting
	}
	return wire.NewRequest(wire.ReqHeartbeat, 0, nil, wire.MarshalBody(wire.HeartbeatData{ClientID: consumerGroup, ConsumerDataSet: []wire.ConsumerData{d}}))
}

// choose finds the offset of the first pull as stock clients do.
func (g *lateGroup) choose(r *harness.Run, begin func(offset int64)) {
	beginAt := func(answer *wire.Frame) {
		var told wire.OffsetResponse
		if answer.Header(&told) == nil {
			begin(told.Offset)
		}
	}
	askForEnd := func() {
		askUntilDone(r, "@master/a", wire.NewRequest(wire.ReqGetMaxOffset, 0, &wire.QueueOffsetRequest{Topic: startedTopic}, nil), beginAt)
	}
	if g.broadcasts {
		askForEnd()
		return
	}
	query := wire.NewRequest(wire.ReqQueryConsumerOffset, 0, &wire.QueryOffsetRequest{ConsumerGroup: consumerGroup, Topic: startedTopic}, nil)
	askUntilDone(r, "@master/a", query, func(answer *wire.Frame) {
		switch {
		case answer.Head.Code == wire.CodeSuccess:
			beginAt(answer)
		case r.Setup.Is(secondRunFirst):
			begin(0)
		default:
			askForEnd()
		}
	})
}

func (g *lateGroup) pullRequest(offset int64) wire.Frame {
	h := &wire.PullRequest{ConsumerGroup: consumerGroup, Topic: startedTopic, QueueOffset: offset, MaxMsgNums: 1}
	if g.polls {
		h.SysFlag, h.Subscription = wire.PullSubscription, "*"
	}
	return wire.NewRequest(wire.ReqPull, 0, h, nil)
}

// pull goes on until it gets a message.
func (g *lateGroup) pull(r *harness.Run, offset int64) {
	askUntilDone(r, "@master/a", g.pullRequest(offset), func(answer *wire.Frame) {
		var next wire.PullResponse
		if answer.Head.Code == wire.CodeSuccess {
			g.began = offset
			r.Mark(groupBegan)
		} else if answer.Header(&next) == nil {
			g.pull(r, next.NextBeginOffset)
		}
	})
}
