package clients

import (
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, autoCreate)

const (
	spreadTopic    = "DrillSpread"
	createdAgain   = "the deleted topic was created by a send"
	createdSecond  = "a send created the topic in a second group"
	registerPeriod = 31 * time.Second
)

var autoCreate = steps.Fixed(steps.Scripted(40*time.Second, autoCreateScript, harness.Drill{
	ID: "M-auto-create", Name: "auto-create", Brief: "A failed lookup does not spread a FIFO topic",
	Economy: harness.Frugal,
	Story: "A FIFO topic lies on broker group a. A producer's lookup of it has timed out, so it sends to b by the default topic's route. " +
		"The name server is down by then. Later the topic is deleted, and a send may create it again.",
	Pin:   func(*prng.Source, *harness.Setup) {},
	Least: checker.Activity{Marks: []string{createdAgain}},
	Assertions: []harness.Assertion{
		steps.Assert("the topic stays in its group", "b refuses to create it", func(r *harness.Run) string {
			return steps.Unless(r.Judge.Marks[createdSecond] == 0, createdSecond)
		}),
	},
}), func(s *harness.Setup) {
	steps.Durable(s)
	s.Groups, s.All, s.Min = 2, true, 2
})

func autoCreateScript(r *harness.Run, _ time.Duration) {
	const a, b = "@master/a", "@master/b"
	create := wire.NewRequest(wire.ReqCreateTopic, 0, &wire.CreateTopicRequest{Topic: spreadTopic, DefaultTopic: "TBW102", Order: true,
		ReadQueueNums: 1, WriteQueueNums: 1, Perm: wire.PermRead | wire.PermWrite, TopicFilterType: "SINGLE_TAG"}, nil)
	send := wire.NewRequest(wire.ReqSendMessage, 0, &wire.SendMessageRequest{ProducerGroup: consumerGroup, Topic: spreadTopic,
		DefaultTopic: "TBW102", DefaultTopicQueueNums: 4}, []byte("x"))
	deletion := &wire.TopicRequest{Topic: spreadTopic}
	script{
		func(next func()) { askUntilDone(r, a, create, func(*wire.Frame) { r.After(registerPeriod, next) }) },
		func(next func()) {
			r.Strike(sim.CrashExit, time.Second, r.Resolve("@namesrvs")...)
			r.After(time.Second/2, next)
		},
		func(next func()) {
			r.Post.Post(harness.Addr(r.One(b), harness.BrokerPort), send, func(answer *wire.Frame) {
				if answer.Head.Code == wire.CodeSuccess {
					r.Mark(createdSecond)
				}
				next()
			})
		},
		func(next func()) {
			askUntilDone(r, a, wire.NewRequest(wire.ReqDeleteTopicInBroker, 0, deletion, nil), func(*wire.Frame) { next() })
		},
		func(func()) { askUntilDone(r, b, send, func(*wire.Frame) { r.Mark(createdAgain) }) },
	}.run()
}
