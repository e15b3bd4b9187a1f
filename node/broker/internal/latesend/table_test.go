package latesend

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"lockstep/node"
	"lockstep/node/wire"
)

const old, fresh node.SessionID = 1, 2

func at(seconds float64) node.Time {
	return node.Time(time.Hour).Add(time.Duration(seconds * float64(time.Second)))
}

func nonePaused(node.SessionID) bool { return false }

func TestWhichConnectionsAreOutdated(t *testing.T) {
	var table Table
	table.Open(at(0), 1, "a:1")
	table.Replaced(at(10))
	table.Open(at(10.1), 2, "a:2")
	table.Open(at(10.5), 3, "a:3")
	for s, want := range map[node.SessionID]bool{1: true, 2: true, 3: false} {
		if got := table.Outdated(at(500), s); got != want {
			t.Errorf("connection %d: outdated = %v, want %v", s, got, want)
		}
	}
	table.Heard(at(500), 1, &wire.Head{})
	if !table.Outdated(at(529), 1) || table.Outdated(at(530), 1) {
		t.Error("a connection is not trusted again 30 s after its next frame")
	}
	if table.Reinstated(); table.Outdated(at(530), 2) {
		t.Error("a connection is outdated although the master was not replaced")
	}
}

func TestCloseWaitsForWhatWouldBeLost(t *testing.T) {
	var table Table
	table.Open(at(0), old, "a:1")
	table.Replaced(at(1))
	table.Heard(at(2), old, &wire.Head{})
	table.Passed(at(2), old)
	if d := table.Deadline(); d != node.Never {
		t.Errorf("without a refusal the deadline is %v, want none", d)
	}
	table.Refused(at(3), old)
	table.Passed(at(3.25), old)
	table.Refused(at(3.5), old)
	if due := table.TakeDue(at(3.5), nonePaused); len(due) > 0 {
		t.Error("the connection is closed while one-way sends arrive")
	}
	if due := table.TakeDue(at(3.75), func(node.SessionID) bool { return true }); len(due) > 0 {
		t.Error("the connection is closed while it is not read")
	}
	if due := table.TakeDue(table.Deadline(), nonePaused); !slices.Equal(due, []node.SessionID{old}) {
		t.Errorf("due = %v, want the connection", due)
	}
	if d := table.Deadline(); d != node.Never {
		t.Errorf("after the close the deadline is %v, want none", d)
	}
}

// send is one that arrives at a time.
type send struct {
	at      float64
	client  *wire.Client
	opaque  int32
	process string
	queue   int32
	relayed float64 // when it reached its relay; 0 without one
}

func (x send) arrive(table *Table, s node.SessionID) (overtaken bool) {
	properties := fmt.Sprintf("TAGS\x01a\x02UNIQ_KEY\x01%016s%016X\x02", x.process, x.opaque)
	f := wire.NewRequest(wire.ReqSendMessage, x.opaque, &wire.SendMessageRequest{Topic: "T", QueueID: x.queue, Properties: properties}, nil)
	x.client.Announce(&f.Head)
	if x.relayed != 0 {
		f.SetRelayed(wire.Relayed{Try: strconv.FormatInt(int64(at(x.relayed)), 36) + ".1.1.1."})
	}
	table.Heard(at(x.at), s, &f.Head)
	return table.MayCompete(at(x.at), s) && table.Overtaken(at(x.at), s, &f, x.relayed != 0)
}

func TestOvertaken(t *testing.T) {
	type history struct {
		before, later, late send // of the old connection, the fresh one and the old one
		freshAddr           string
		resumed             bool
	}
	relayed := func(h *history, late float64) {
		h.before.relayed, h.later.relayed, h.late.relayed = 1, 200, late
	}
	for name, c := range map[string]struct {
		change func(h *history)
		want   bool
	}{
		"a try that has timed out":       {func(*history) {}, true},
		"its counter has wrapped":        {func(h *history) { h.late.opaque, h.later.opaque = 1<<31-1, -1<<31 }, true},
		"a new send of an idle producer": {func(h *history) { h.late.opaque = 10 }, false},
		"another process":                {func(h *history) { h.later.process = "B" }, false},
		"another host":                   {func(h *history) { h.freshAddr = "b:1" }, false},
		"another queue":                  {func(h *history) { h.later.queue = 1 }, false},
		"a backlog that keeps arriving":  {func(h *history) { h.before.at = 199.5 }, false},
		"a backlog that was not read":    {func(h *history) { h.resumed = true }, false},
		"Go, which keeps its connection": {func(h *history) { h.later.client, h.late.client = wire.Go, wire.Go }, false},
		"a relay's old try":              {func(h *history) { relayed(h, 160) }, true},
		"a race at a relay":              {func(h *history) { relayed(h, 199.9) }, false},
	} {
		java := func(at float64, opaque int32) send {
			return send{at: at, client: wire.Java4, opaque: opaque, process: "A"}
		}
		h := history{before: java(1, 1), later: java(200, 9), late: java(201, 2), freshAddr: "a:2"}
		c.change(&h)
		var table Table
		table.Open(at(0), old, "a:1")
		h.before.arrive(&table, old)
		table.Open(at(200), fresh, h.freshAddr)
		if h.later.arrive(&table, fresh) {
			t.Errorf("%s: the fresh connection's send is overtaken", name)
		}
		table.Forget(fresh)
		if h.resumed {
			table.Resumed(at(h.late.at), old)
		}
		if got := h.late.arrive(&table, old); got != c.want {
			t.Errorf("%s: overtaken = %v, want %v", name, got, c.want)
		}
	}
}

func TestProcessIsThePrefixOfTheKey(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		others := rapid.StringMatching("([A-T_]{0,9}\x01?[a-z]{0,40}\x02)*").Draw(t, "others")
		key := rapid.StringMatching("[0-9A-F]{0,60}").Draw(t, "key")
		got := processOf(others + "UNIQ_KEY\x01" + key + "\x02" + others)
		if stock := len(key) >= 32 && len(key) <= 56; stock != (got != "") || !strings.HasPrefix(key, got) {
			t.Fatalf("the key %q has the process %q", key, got)
		}
	})
}
