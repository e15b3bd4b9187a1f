package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"lockstep/chaos/interop/peer"
)

// The actors of each client, apart from those in deadLetterCases.
const (
	sender   = "sender"
	retrier  = "retrier"  // fails once on each message
	owner    = "owner"    // orderly; holds every queue
	rival    = "rival"    // orderly; asks the new master for the owner's queues
	assigned = "assigned" // lite pull; consumes only the first message
)

const (
	sendPause    peer.Millis = 200
	handlerPause peer.Millis = 500 // above sendPause, so the kill finds messages about to be sent back
	stepMessages             = 12  // enough to reach every queue
	lateInstance             = "late"
)

// deadLetterCases are consumers that fail on every message.
var deadLetterCases = []struct {
	actor      string
	maxRetries int32
	delayLevel int
	tries      int32 // before the message is a dead letter
}{
	{"no-retry", 0, 0, 1},
	{"level-minus-1", -1, -1, 1},
	{"one-retry", 1, 0, 2},
}

// failover is the scenario of retries, orderly consumers and lag through a kill -9.
func (s *suite) failover(short bool) []step {
	return []step{
		{name: "consumers start", run: s.each(s.startConsumers)},
		{name: "messages flow", run: s.each(startSender)},
		{name: "retries flow", run: s.each(awaitRetries), skip: short},
		{name: "kill -9 of the master", run: s.cluster.killMaster},
		{name: "the orderly owner resumes and keeps its queues", run: s.each(contestQueues)},
		{name: "the rival takes over when the owner stops", run: s.each(handOver), skip: short},
		{name: "the senders stop", run: s.each(func(ctx context.Context, c *client) error { return c.stopActor(ctx, sender) })},
		{name: "every message is retried", run: s.each(checkRetries)},
		{name: "every rejected message is a dead letter", run: s.each(s.checkDeadLetters)},
		{name: "every message is consumed in order by one owner", run: s.each(checkOrderly)},
		{name: "a consumer that uses assign() has the right lag", run: s.each(checkLag)},
		{name: "nothing is lost", run: s.each(printSummary)},
	}
}

// startConsumers creates the topic with one message and waits until each consumer has it.
// The Go client v2.1.2 writes a map without a lock at its first delivery, so it can crash
// if that comes from two queues at once.
func (s *suite) startConsumers(ctx context.Context, c *client) error {
	if err := s.cluster.tool(ctx, "send", "--topic", c.own("topic"), "first"); err != nil {
		return err
	}
	if err := s.cluster.awaitMessage(ctx, c.own("topic")); err != nil {
		return err
	}
	commands := []peer.Command{
		{Op: peer.Orderly, Actor: owner, MaxRetries: -1},
		{Op: peer.Consume, Actor: retrier, Pause: handlerPause, FailBelow: 1, MaxRetries: -1},
	}
	for _, d := range deadLetterCases {
		commands = append(commands, peer.Command{Op: peer.Consume, Actor: d.actor, Pause: handlerPause, FailBelow: math.MaxInt32, MaxRetries: d.maxRetries, DelayLevel: d.delayLevel})
	}
	if c.isJava() {
		commands = append(commands, peer.Command{Op: peer.Assign, Actor: assigned})
	}
	if err := c.tell(commands...); err != nil {
		return err
	}
	return c.await(ctx, func(h history) (err error) {
		for _, cmd := range commands {
			kind := peer.Consumed
			if cmd.FailBelow > 0 {
				kind = peer.Rejected
			}
			err = errors.Join(err, h.atLeast(1, kind, cmd.Actor))
		}
		return err
	})
}

func startSender(ctx context.Context, c *client) error {
	if err := c.tell(peer.Command{Op: peer.Produce, Actor: sender, Pause: sendPause}); err != nil {
		return err
	}
	return awaitFlow(ctx, c, owner)
}

// awaitFlow waits until the actors have consumed the next acknowledged messages.
func awaitFlow(ctx context.Context, c *client, actors ...string) error {
	start := time.Now()
	return c.await(ctx, func(h history) error {
		fresh := h.since(start)
		if err := fresh.atLeast(stepMessages, peer.Sent, sender); err != nil {
			return err
		}
		return h.nothingLost(fresh.of(peer.Sent, sender)[:stepMessages], actors...)
	})
}

func awaitRetries(ctx context.Context, c *client) error { return awaitFlow(ctx, c, retrier) }

// contestQueues starts the rival with a fresh route, so that it reaches the new master
// while the owner still trusts the old master's locks.
func contestQueues(ctx context.Context, c *client) error {
	if err := c.tell(peer.Command{Op: peer.Orderly, Actor: rival, Instance: lateInstance, Group: c.own(owner), MaxRetries: -1}); err != nil {
		return err
	}
	err := awaitFlow(ctx, c, owner, rival)
	return errors.Join(err, c.history.oneOwner(owner, rival))
}

func handOver(ctx context.Context, c *client) error {
	if err := c.stopActor(ctx, owner); err != nil {
		return err
	}
	err := awaitFlow(ctx, c, owner, rival)
	return errors.Join(err, c.history.atLeast(1, peer.Consumed, rival))
}

// awaitAll waits until the actors have consumed every acknowledged message.
func awaitAll(ctx context.Context, c *client, actors ...string) error {
	return c.await(ctx, func(h history) error { return h.nothingLost(h.of(peer.Sent, sender), actors...) })
}

func checkRetries(ctx context.Context, c *client) error {
	err := awaitAll(ctx, c, retrier)
	return errors.Join(err, c.history.fewestRetries(retrier, 1))
}

// checkDeadLetters reads the dead-letter queues from their start, at the new master.
func (s *suite) checkDeadLetters(ctx context.Context, c *client) error {
	for _, d := range deadLetterCases {
		topic, reader := "%DLQ%"+c.own(d.actor), d.actor+"-dlq"
		if err := s.cluster.awaitMessage(ctx, topic); err != nil {
			return err
		}
		if err := c.tell(peer.Command{Op: peer.Consume, Actor: reader, Instance: lateInstance, Topic: topic}); err != nil {
			return err
		}
		if err := awaitAll(ctx, c, reader); err != nil {
			return err
		}
		if err := c.history.fewestRetries(reader, d.tries); err != nil {
			return err
		}
	}
	return nil
}

func checkOrderly(ctx context.Context, c *client) error {
	lost := awaitAll(ctx, c, owner, rival)
	_, disorder := c.history.of(peer.Consumed, owner, rival).inOrder()
	return errors.Join(lost, disorder, c.history.oneOwner(owner, rival))
}

// checkLag takes the topic's size from the orderly consumers, which also saw the messages
// that were stored without an acknowledgement.
func checkLag(ctx context.Context, c *client) error {
	if !c.isJava() {
		return nil
	}
	return c.await(ctx, func(h history) error {
		stored, err := h.of(peer.Consumed, owner, rival).inOrder()
		return errors.Join(err, h.lagIs(assigned, stored-int64(len(h.of(peer.Consumed, assigned)))), c.tell(peer.Command{Op: peer.QueryLag, Actor: assigned}))
	})
}

func printSummary(_ context.Context, c *client) error {
	sent := c.history.of(peer.Sent, sender)
	_, err := fmt.Printf("       %-10s %d sends acknowledged, %d failed; longest gap %.1f s in sends, %.1f s in receives\n", c.name, len(sent),
		len(c.history.of(peer.SendFailed, sender)), sent.longestGap().Seconds(), c.history.of(peer.Rejected, retrier).since(time.UnixMilli(int64(sent[0].Time))).longestGap().Seconds())
	return err
}
