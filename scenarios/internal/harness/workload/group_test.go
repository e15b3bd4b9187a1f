package workload

import (
	"strings"
	"testing"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/stockclient"
	"lockstep/storage"
)

// A member has read offset 5 at time 10, and offset 6 at time 40. The last master has another message at offset 5.
func TestOnlyASkipBeyondTheRuleIsExcused(t *testing.T) {
	lost, next := placedMessage{"lost", 0, 5, 500}, placedMessage{"next", 0, 6, 700}
	skipped := placedMessage{"skipped", 0, 5, 600}
	both := []delivery{{lost, 10}, {next, 40}}
	for name, c := range map[string]struct {
		deliveries []delivery
		masters    []mastership
		want       bool
	}{
		"one promotion":                  {both, []mastership{{at: 1}, {at: 20, start: 550}}, false},
		"a restart after its return":     {both, []mastership{{at: 20, start: 550, restartedAt: 45}, {at: 50, start: 800}}, false},
		"it read before the re-election": {both, []mastership{{at: 20, start: 550, restartedAt: 30}, {at: 50, start: 800}}, true},
		"nothing lost was read":          {both[1:], []mastership{{at: 20, start: 550}, {at: 30, start: 650}}, false},
		"a restart before its return":    {both, []mastership{{at: 20, start: 550}, {at: 30, start: 650}}, true},
		"a restart before it served":     {both, []mastership{{at: 20, start: 550, second: true}}, true},
		"it read beside the next master": {both, []mastership{{at: 5, start: 550}}, true},
		"a message of an earlier epoch":  {both, []mastership{{at: 20, start: 650}}, true},
	} {
		h := deliveryHistory{deliveries: c.deliveries, masters: c.masters}
		if got := h.beyondRule(skipped, map[placedMessage]bool{skipped: true, next: true}); got != c.want {
			t.Errorf("%s: excused %t", name, got)
		}
	}
}

func TestAMasterIsSecondOnlyBehindAnUncleanBarrier(t *testing.T) {
	barrier := func(clean bool) checker.Record {
		b := storage.Barrier{Epoch: 2, Master: 1, Store: ha.StoreID(strings.Repeat("a", 32)), Clean: clean}
		return checker.Record{Topic: []byte(storage.BarrierTopic), Body: storage.EncodeBarrier(b)}
	}
	clean, unclean, message := barrier(true), barrier(false), checker.Record{Topic: []byte("T")}
	for name, c := range map[string]struct {
		log  []checker.Record
		want bool
	}{
		"the barrier has survived": {[]checker.Record{message, unclean, clean}, true},
		"and so has the next":      {[]checker.Record{unclean, clean, clean}, true},
		"the barrier is lost":      {[]checker.Record{message, clean}, false},
		"its master has served":    {[]checker.Record{unclean, message, clean}, false},
		"unclean again":            {[]checker.Record{unclean, unclean}, false},
		"both are clean":           {[]checker.Record{clean, clean}, false},
	} {
		var end logEnd
		for i := range c.log {
			end.see(&c.log[i])
		}
		if got := end.continuesUnclean(); got != c.want {
			t.Errorf("%s: second is %t", name, got)
		}
	}
}

func TestWhoMayGoBackForALostRetry(t *testing.T) {
	h := deliveryHistory{masters: []mastership{{at: 3, node: "a2"}, {at: 5, node: "a1"}}}
	for name, c := range map[string]struct {
		client         *wire.Client
		queue          stockclient.Queue
		troubled, want bool
	}{
		"a steady C++ member": {wire.CPP, stockclient.Queue{TakenAt: 6, AskedAt: "a1:10911"}, false, false},
		"told by a slave":     {wire.CPP, stockclient.Queue{TakenAt: 6, AskedAt: "a2:10911"}, false, true},
		"told by it later":    {wire.CPP, stockclient.Queue{TakenAt: 6e9, AskedAt: "a2:10911"}, false, false},
		"after a reconnect":   {wire.CPP, stockclient.Queue{TakenAt: 6, Reconnected: true}, false, true},
		"at a new master":     {wire.CPP, stockclient.Queue{TakenAt: 4}, false, true},
		"after a fault":       {wire.CPP, stockclient.Queue{TakenAt: 6}, true, true},
		"another client":      {wire.Java4, stockclient.Queue{TakenAt: 4, Reconnected: true}, true, false},
	} {
		if got := h.mayHaveLostRetry(c.client, &c.queue, c.troubled, false); got != c.want {
			t.Errorf("%s: %t, want %t", name, got, c.want)
		}
	}
	steady := &stockclient.Queue{TakenAt: 6}
	if !h.mayHaveLostRetry(wire.CPP, steady, false, true) || h.mayHaveLostRetry(wire.Java4, steady, false, true) {
		t.Error("an elected master that does not serve yet must excuse the move of a C++ member, and of no other")
	}
}

// The queue ends at 9.
func TestWhichMovesAreNeedless(t *testing.T) {
	for name, c := range map[string]struct {
		queue  stockclient.Queue
		target int64
		master mastership
		want   bool
	}{
		"back within the queue": {stockclient.Queue{Told: true, Position: 9}, 4, mastership{}, true},
		"forward":               {stockclient.Queue{Told: true, Position: 3}, 4, mastership{}, false},
		"from beyond the end":   {stockclient.Queue{Told: true, Position: 10}, 4, mastership{}, false},
		"after a fresh start":   {stockclient.Queue{Position: 9}, 4, mastership{}, false},
		"after a lost tail":     {stockclient.Queue{Told: true, Position: 9}, 4, mastership{mayLackTail: true}, false},
		"after a lost offset":   {stockclient.Queue{Told: true, Position: 9}, 4, mastership{lacksStart: true}, false},
	} {
		h := deliveryHistory{masters: []mastership{c.master, {}}}
		if got := h.needless(&c.queue, &wire.PullResponse{NextBeginOffset: c.target, MaxOffset: 9}); got != c.want {
			t.Errorf("a move %s: needless is %t", name, got)
		}
	}
}

func TestAMasterDoesNotAnswerForItsPredecessor(t *testing.T) {
	leads := func(node string) bool { return node == "a1" || node == "a2" }
	for _, c := range []struct {
		why, from, replaced string
		want                bool
	}{
		{"the replaced master", "a1:10911", "a1", true},
		{"a slave", "a3:10911", "a1", true},
		{"a proxy", "proxy1:8081", "a1", true},
		{"the successor", "a2:10911", "a1", false},
		{"no replaced master", "a3:10911", "", false},
	} {
		if got := mayComeFrom(c.from, c.replaced, leads); got != c.want {
			t.Errorf("%s: excused = %t, want %t", c.why, got, c.want)
		}
	}
}
