package broker

import (
	"slices"
	"strings"
	"testing"

	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/node/wire"
)

// wantFilters asserts whether doctor names group G for its filters, and how often the log has.
func (h *bench) wantFilters(differ bool, logged int) {
	h.t.Helper()
	named := slices.ContainsFunc(h.doctor().Warnings, func(w string) bool { return strings.Contains(w, "group G have different filters for topic T") })
	if lines := h.logged(event.FiltersDiffer); named != differ || len(lines) != logged {
		h.t.Fatalf("doctor names the group: %v, want %v; the log has %q, want %d lines", named, differ, lines, logged)
	}
}

func TestRollingDeploymentThatAddsATagIsNamedWhileItLasts(t *testing.T) {
	clients := []string{"a", "b", "c"}
	for _, order := range [][]int{{0, 1, 2}, {1, 0, 2}, {2, 1, 0}, {1, 2, 0}} {
		h := newBench(t, benchOptions())
		for i, id := range clients {
			h.ok(h.heartbeat(node.SessionID(2+i), id, "G", sub("T", "paid", 1)))
		}
		h.wantFilters(false, 0)
		for n, i := range order {
			h.b.SessionDown(h.now, node.SessionID(2+i), "closed")
			h.wantFilters(n == 1, min(n, 1))
			h.ok(h.heartbeat(node.SessionID(5+i), clients[i], "G", sub("T", "paid || refunded", 2)))
			h.wantFilters(n < 2, 1)
		}
	}
}

func TestWhichFiltersDiffer(t *testing.T) {
	sql := func(expression string) wire.SubscriptionData {
		return wire.SubscriptionData{Topic: "T", SubString: expression, ExpressionType: wire.ExpressionSQL92}
	}
	for _, c := range []struct {
		first, second wire.SubscriptionData
		logged        int
	}{
		{sub("T", "a||b", 1), sub("T", " b || a || a", 2), 0},
		{sub("T", "*", 1), sub("T", "", 2), 0},
		{sub("T", "a", 1), sub("U", "b", 2), 0},
		{sql("v = 1"), sql("v = 1 "), 0},
		{sub("T", "a", 1), sub("T", "*", 1), 1},
		{sql("v = 1"), sql("v = 2"), 1},
		{sql("a"), sub("T", "a", 1), 1},
	} {
		h := newBench(t, benchOptions())
		for range 2 {
			h.ok(h.heartbeat(2, "a", "G", sub("S", "*", 1), c.first))
			h.ok(h.heartbeat(3, "b", "G")) // Its subscriptions are not known yet.
			h.ok(h.heartbeat(4, "c", "G", c.second))
		}
		h.wantFilters(c.logged > 0, c.logged)
		h.ok(h.heartbeat(4, "c", "G", c.first))
		h.wantFilters(false, c.logged)
	}
}
