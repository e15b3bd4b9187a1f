package workload

import "testing"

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
	clean, unclean := promotion{}.then(100, 200, false), promotion{}.then(100, 200, true)
	for name, c := range map[string]struct {
		promotion
		want bool
	}{
		"the barrier has survived": {unclean.then(200, 300, false), true},
		"and so has the next":      {unclean.then(200, 300, false).then(300, 400, false), true},
		"the barrier is lost":      {unclean.then(100, 200, false), false},
		"unclean again":            {unclean.then(200, 300, true), false},
		"both are clean":           {clean.then(200, 300, false), false},
	} {
		if c.second != c.want {
			t.Errorf("%s: second is %t", name, c.second)
		}
	}
}

func TestAMemberFollowsRetentionWithoutAPause(t *testing.T) {
	q := &ownedQueue{member: &member{stockClient: stockClients[0]}, position: 5}
	q.move(9)
	if q.moved || q.position != 9 {
		t.Errorf("the member is at %d; it waits for a rebalance: %t", q.position, q.moved)
	}
}
