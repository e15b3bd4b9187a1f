package workload

import (
	"time"

	"lockstep/internal/event"
	"lockstep/node/wire"
)

// One client asks any server anything at any time. Package model draws the requests, and judges the answers.
var _ = register(Workload{Name: "questions", Often: true, Start: func(c *Client) {
	if c.Question == nil {
		return
	}
	var tick func()
	tick = func() {
		if !c.Load.Stopped {
			askQuestions(c)
			c.After(time.Duration(c.Rnd.Between(0, int64(2*questionPeriod))), tick)
		}
	}
	c.After(questionPeriod, tick)
	// Most wrong answers are given just after a change.
	for _, kind := range []event.Kind{event.Serving, event.Demoted, event.Truncated} {
		c.Each(kind, nil, func(event.Event) {
			c.After(time.Duration(c.Rnd.Between(0, int64(questionPeriod/8))), func() { askQuestions(c) })
		})
	}
}})

const (
	questionPeriod   = 500 * time.Millisecond
	questionsAtATime = 6
)

// askQuestions does not ask Load.Offer, whose draws would shift those of the other workloads.
func askQuestions(c *Client) {
	if c.Load.Stopped || c.Load.Idle || c.Load.PlainOnly || !c.Load.Ready() {
		return
	}
	for range questionsAtATime {
		addr, requests := c.Question(c.Rnd, c.Healing)
		for _, f := range requests {
			wire.Seal(&f) // a damaged request could change what other workloads rely on
			c.askOnce(addr, f, func(*wire.Frame) {})
		}
	}
}
