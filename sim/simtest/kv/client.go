package kv

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"lockstep/sim/simtest"
)

const (
	// calmTicks is the distance between two operations once the faults are over.
	calmTicks = 3
	// An operation that has been repeated more often than patience counts as stalled.
	patience = 5
)

// Config connects a client to a protocol whose messages are of type M.
type Config[M any] struct {
	Servers []string
	Request func(op Op) M
	// Answer returns the operation that a message answers, or nil for any other message.
	Answer func(m M) *Op

	Keys     []string      // "x" and "y" if empty
	Interval time.Duration // between two ticks, at each of which an operation may begin; 100 ms if 0
	Timeout  time.Duration // after which the next tick asks another server; 100 ms if 0
}

// Client makes one operation at a time, records it for the Model, and repeats it until a server
// answers. It begins about half of them at a random server, which may be a deposed leader.
//
// While faults last, each tick is the choice "operation" of the plan: 0 for none, then a get of
// each key, then a put of each. Afterwards the client puts and gets in turn, at every third tick.
type Client[M any] struct {
	env    *simtest.Env[M]
	config Config[M]

	ticks    int
	op       Op
	end      func(output any) // nil between two operations
	began    simtest.Phase
	askedAt  int // the tick of the last request
	retries  int
	answerer string // of the last operation

	// putIn and gotIn are the phases in which the last put and the last get began that have ended.
	putIn, gotIn simtest.Phase
}

// Start starts a client. Return it from the test's Start.
func Start[M any](env *simtest.Env[M], config Config[M]) (*Client[M], error) {
	if len(config.Servers) == 0 || config.Request == nil || config.Answer == nil || config.Interval < 0 || config.Timeout < 0 {
		return nil, errors.New("kv: the Config needs Servers, Request and Answer, and no negative time")
	}
	if len(config.Keys) == 0 {
		config.Keys = []string{"x", "y"}
	}
	config.Interval = cmp.Or(config.Interval, 100*time.Millisecond)
	config.Timeout = cmp.Or(config.Timeout, 100*time.Millisecond)
	c := &Client[M]{env: env, config: config}
	env.After(config.Interval, c.tick)
	return c, nil
}

// tick draws alike whether or not the client is busy, so that removing an operation from a plan changes no later one.
func (c *Client[M]) tick() {
	c.env.After(c.config.Interval, c.tick)
	c.ticks++
	server := c.config.Servers[c.env.Rand.IntN(len(c.config.Servers))]
	loyal := c.env.Rand.IntN(2) == 0
	next, wanted := c.nextOp()
	switch {
	case c.end == nil && wanted:
		c.op, c.began, c.end = next, c.env.Phase(), c.env.Call(next)
		c.retries = 0
		if loyal {
			server = cmp.Or(c.answerer, server)
		}
		c.ask(server)
	case c.end != nil && time.Duration(c.ticks-c.askedAt)*c.config.Interval >= c.config.Timeout:
		c.retries++
		c.ask(server)
	}
}

func (c *Client[M]) nextOp() (op Op, wanted bool) {
	keys := c.config.Keys
	op = Op{Client: c.env.Name, Number: c.op.Number + 1}
	var puts bool
	if c.env.FaultsOver() {
		if c.ticks%calmTicks != 0 {
			return op, false
		}
		op.Key, puts = keys[op.Number/2%len(keys)], op.Number%2 == 0
	} else {
		choice := c.env.Choose("operation", 1+2*len(keys))
		if choice == 0 {
			return op, false
		}
		op.Key, puts = keys[(choice-1)%len(keys)], choice > len(keys)
	}
	if puts {
		op.Value = fmt.Sprint(op.Client, "-", op.Number)
	}
	return op, true
}

func (c *Client[M]) ask(server string) {
	c.askedAt = c.ticks
	c.env.Send(server, c.config.Request(c.op))
}

// Receive ends the open operation if the message answers it.
func (c *Client[M]) Receive(from string, m M) {
	answer := c.config.Answer(m)
	if answer == nil || c.end == nil || answer.Number != c.op.Number {
		return
	}
	c.env.Log("%s, from %s", describe(c.op, answer.Value), from)
	c.end(answer.Value)
	c.end, c.answerer = nil, from
	if c.op.Value != "" {
		c.putIn = c.began
	} else {
		c.gotIn = c.began
	}
}

// Progress is for Eventually. It returns nil once a put and a get have begun and ended in the present
// phase, unless the client has stalled since.
func (c *Client[M]) Progress() error {
	phase := c.env.Phase()
	stalled := c.end != nil && c.retries > patience
	if phase == simtest.Faulty || c.putIn != phase || c.gotIn != phase || stalled {
		return fmt.Errorf("%s gets no answer to %s", c.env.Name, describe(c.op, nil))
	}
	return nil
}
