package main

import (
	"fmt"
	"slices"
	"time"

	"lockstep/chaos/interop/peer"
)

// history is the events of one peer, in the order it printed them.
type history []peer.Event

func (h history) where(keep func(peer.Event) bool) history {
	return slices.DeleteFunc(slices.Clone(h), func(e peer.Event) bool { return !keep(e) })
}

func (h history) of(kind peer.Kind, actors ...string) history {
	return h.where(func(e peer.Event) bool { return e.Kind == kind && slices.Contains(actors, e.Actor) })
}

func (h history) since(t time.Time) history {
	return h.where(func(e peer.Event) bool { return e.Time > peer.Millis(t.UnixMilli()) })
}

func (h history) atLeast(n int, kind peer.Kind, actor string) error {
	if got := len(h.of(kind, actor)); got < n {
		return fmt.Errorf("%s has %d %q events, want %d or more", actor, got, kind, n)
	}
	return nil
}

// nothingLost checks that one of the actors consumed each acknowledged message.
func (h history) nothingLost(sent history, actors ...string) error {
	consumed := map[string]bool{}
	for _, e := range h.of(peer.Consumed, actors...) {
		consumed[e.Key] = true
	}
	if lost := sent.where(func(e peer.Event) bool { return !consumed[e.Key] }); len(lost) > 0 {
		return fmt.Errorf("%v did not consume %d of %d acknowledged messages, first key %s", actors, len(lost), len(sent), lost[0].Key)
	}
	return nil
}

// noRewind checks that nothing was consumed below its queue's committed offset.
func (h history) noRewind(commits map[int]int64) error {
	below := h.where(func(e peer.Event) bool { return e.Kind == peer.Consumed && e.Offset < commits[e.Queue] })
	if len(below) == 0 {
		return nil
	}
	first := below[0]
	return fmt.Errorf("%d committed messages came again: %s consumed offset %d of queue %d, below the commit %d",
		len(below), first.Actor, first.Offset, first.Queue, commits[first.Queue])
}

// fewestRetries checks the lowest reconsumeTimes that the actor consumed. Single messages
// may have more, because a client also counts a try whose code 36 failed.
func (h history) fewestRetries(actor string, want int32) error {
	var counts []int32
	for _, e := range h.of(peer.Consumed, actor) {
		counts = append(counts, e.Retries)
	}
	if slices.Sort(counts); len(counts) == 0 || counts[0] != want {
		return fmt.Errorf("%s saw reconsumeTimes %v, want %d as the lowest", actor, slices.Compact(counts), want)
	}
	return nil
}

// oneOwner checks that a queue passes to another of the actors only when its owner stops,
// and never passes back.
func (h history) oneOwner(actors ...string) error {
	owners, stopping := map[int]string{}, map[string]bool{}
	for _, e := range h {
		switch {
		case e.Kind == peer.Stopping:
			stopping[e.Actor] = true
		case e.Kind == peer.Consumed && slices.Contains(actors, e.Actor):
			if holder, held := owners[e.Queue]; held && holder != e.Actor && !stopping[holder] {
				return fmt.Errorf("queue %d has two owners: %s consumed offset %d while %s held it", e.Queue, e.Actor, e.Offset, holder)
			}
			owners[e.Queue] = e.Actor
		}
	}
	return nil
}

// inOrder checks that deliveries skip no offset, and that a repeated offset has the same
// message. It returns the number of distinct offsets.
func (h history) inOrder() (distinct int64, err error) {
	queues := map[int][]string{}
	for _, e := range h {
		keys := queues[e.Queue]
		switch next := int64(len(keys)); {
		case e.Offset == next:
			queues[e.Queue] = append(keys, e.Key)
			distinct++
		case e.Offset > next || e.Offset < 0:
			return 0, fmt.Errorf("queue %d: %s consumed offset %d before %d", e.Queue, e.Actor, e.Offset, next)
		case keys[e.Offset] != e.Key:
			return 0, fmt.Errorf("queue %d: offset %d had key %s, then %s", e.Queue, e.Offset, keys[e.Offset], e.Key)
		}
	}
	return distinct, nil
}

// lagIs checks the latest lag reported for the actor.
func (h history) lagIs(actor string, want int64) error {
	reports := h.of(peer.Lag, actor)
	if len(reports) == 0 {
		return fmt.Errorf("no lag was reported for %s", actor)
	}
	if last := reports[len(reports)-1]; last.Lag != want || last.Error != "" {
		return fmt.Errorf("%s has a lag of %d (error %q), want %d", actor, last.Lag, last.Error, want)
	}
	return nil
}

// longestGap is the longest time between two consecutive events.
func (h history) longestGap() time.Duration {
	var gap peer.Millis
	for i := 1; i < len(h); i++ {
		gap = max(gap, h[i].Time-h[i-1].Time)
	}
	return time.Duration(gap) * time.Millisecond
}
