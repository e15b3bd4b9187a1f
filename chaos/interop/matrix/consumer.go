package main

import (
	"context"
	"strconv"
	"strings"
	"time"

	"lockstep/chaos/interop/driver"
	"lockstep/checker"
)

// theGroup is the subscriber of a cell that does not broadcast. A producer's is the reader of its queues.
const theGroup = "the group"

func (c *cell) subscribers() []string {
	if c.op == driver.Broadcast {
		return []string{"first", "second"}
	}
	return []string{theGroup}
}

// readsInOrderByGroup says whether the group's FIFO flag, and not the client, asks for order.
func (c *cell) readsInOrderByGroup() bool { return c.op == driver.Push && c.topicType == fifo }

// losesFailures names the cells that exceptions.go lists for a failed message alone.
// Their listeners fail nothing during an event, so that this loss hides no other.
func (c *cell) losesFailures() bool {
	return c.client == driver.Go && c.op == driver.Pull
}

// broadcasterStart is the time that a broadcaster gets to ask for the ends of its other queues, after its first message.
const broadcasterStart = 3 * time.Second

// listen is a member's listener. Its first message proves that its subscription stands.
func (c *cell) listen(m member, got driver.Message) {
	c.Lock()
	defer c.Unlock()
	now := c.stage.now()
	c.stage.ledger.Info("got", "cell", c.String(), "member", m.name, "id", got.Body, "attempt", got.Attempt, "failed", got.Failed, "finished", got.Finished)
	subscriber, since := theGroup, now
	if c.op == driver.Broadcast {
		subscriber, since = m.name, now+broadcasterStart
	}
	if m.fromFirst {
		since = 0
	}
	for tag := range strings.SplitSeq(m.tags, "") {
		if tag != droppedTag || c.selection == everything || c.op == driver.Broadcast {
			c.judge.Begin(checker.Interest{Subscriber: subscriber, Topic: c.topic(), Tag: tag}, int64(since))
		}
	}
	sent := c.messages[got.Body]
	switch {
	case !got.Finished:
		return
	case sent == nil:
		c.judge.Unwanted(subscriber, got.Body)
		return
	case got.Attempt <= 1 && !strings.Contains(m.tags, sent.Tag):
		c.judge.Unwanted(subscriber, got.Body)
	}
	if got.Failed {
		c.failedRuns[sent.run] = true
	}
	if !got.Failed || c.op == driver.Broadcast { // no client retries a broadcast
		c.finish(subscriber, sent, now)
	}
}

func (c *cell) finish(subscriber string, m *message, now time.Duration) {
	c.judge.Consume(subscriber, m.ID)
	if m.first[subscriber] == 0 {
		m.first[subscriber] = now
	}
	m.last[subscriber] = now
}

// receive is the loop of a simple consumer. It fails a message by leaving it unacknowledged.
func (c *cell) receive(ctx context.Context, m member) {
	const invisible driver.Millis = 15_000
	for ctx.Err() == nil {
		reply, err := c.call(ctx, driver.Request{Op: driver.Receive, Client: c.actor(m), Max: 16, Invisible: invisible})
		if err != nil {
			pause(ctx, 200*time.Millisecond)
		}
		for _, got := range reply.Messages {
			failures, _ := strconv.Atoi(got.Properties[driver.FailProperty]) // 0 without the property
			got.Failed, got.Finished = int(got.Attempt) <= failures, true
			c.listen(m, got)
			if !got.Failed {
				_, _ = c.call(ctx, driver.Request{Op: driver.Ack, Client: c.actor(m), Ref: got.Ref}) // or else it is repeated
			}
		}
	}
}
