package main

import (
	"strings"
	"testing"
	"time"

	"lockstep/chaos/interop/peer"
)

func read(actor string, queue int, offset int64, key string) peer.Event {
	return peer.Event{Kind: peer.Consumed, Actor: actor, Queue: queue, Offset: offset, Key: key}
}

func TestJudge(t *testing.T) {
	sent := history{{Key: "a"}, {Key: "b"}}
	a, b, rivalB := read(owner, 0, 0, "a"), read(owner, 0, 1, "b"), read(rival, 0, 1, "b")
	stopping := peer.Event{Kind: peer.Stopping, Actor: owner}
	retried := history{{Kind: peer.Consumed, Actor: retrier, Retries: 3}, {Kind: peer.Consumed, Actor: retrier, Retries: 2}}
	lags := history{{Kind: peer.Lag, Actor: assigned, Lag: 7}, {Kind: peer.Lag, Actor: assigned}}
	order := func(h ...peer.Event) error {
		_, err := history(h).inOrder()
		return err
	}
	for name, c := range map[string]struct {
		got  error
		want string // part of the error; empty for none
	}{
		"all consumed":           {history{a, b}.nothingLost(sent, owner), ""},
		"consumed by another":    {history{a, rivalB}.nothingLost(sent, owner), "first key b"},
		"only rejected":          {history{a, {Kind: peer.Rejected, Actor: owner, Key: "b"}}.nothingLost(sent, owner), "first key b"},
		"start at the commit":    {history{stopping, b, rivalB}.noRewind(map[int]int64{0: 1, 1: 5}), ""},
		"start below the commit": {history{b, a}.noRewind(map[int]int64{0: 1}), "below the commit 1"},
		"hand-over":              {history{a, stopping, rivalB}.oneOwner(owner, rival), ""},
		"separate queues":        {history{a, read(rival, 1, 0, "b")}.oneOwner(owner, rival), ""},
		"stolen queue":           {history{a, rivalB, stopping}.oneOwner(owner, rival), "two owners"},
		"old owner goes on":      {history{a, stopping, rivalB, b}.oneOwner(owner, rival), "two owners"},
		"redelivery":             {order(a, b, a, b), ""},
		"reordered":              {order(b, a), "offset 1 before 0"},
		"offset reused":          {order(a, read(owner, 0, 0, "b")), "key a, then b"},
		"retries as configured":  {retried.fewestRetries(retrier, 2), ""},
		"too few retries":        {retried.fewestRetries(retrier, 3), "want 3"},
		"too many retries":       {retried.fewestRetries(retrier, 1), "want 1"},
		"no retry":               {history{}.fewestRetries(retrier, 1), "want 1"},
		"right lag":              {lags[:1].lagIs(assigned, 7), ""},
		"lag that falls to zero": {lags.lagIs(assigned, 7), "lag of 0"},
		"no lag report":          {history{}.lagIs(assigned, 0), "no lag"},
	} {
		if (c.got == nil) != (c.want == "") || c.got != nil && !strings.Contains(c.got.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, c.got, c.want)
		}
	}
}

func TestLongestGap(t *testing.T) {
	if got := (history{{Time: 9000}, {Time: 9100}, {Time: 12100}, {Time: 12200}}).longestGap(); got != 3*time.Second {
		t.Errorf("got %v, want 3s", got)
	}
}
