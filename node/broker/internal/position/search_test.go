package position

import (
	"os"
	"strings"
	"testing"

	"lockstep/internal/sample"
)

// Mutants name these scopes.
func TestAPushConsumerWithinThePromiseSkipsNothing(t *testing.T) {
	pair, single := sample.By[int8](t, 2, 2, 3), sample.By[int8](t, 2, 3, maxSends) // sends with two members, and with one
	resets := sample.By[int8](t, 0, 1, 1)
	for name, scope := range map[string]positionScope{
		"position-lost-tail": {sends: pair, members: 2, failovers: 1, resets: resets, kinds: []failover{promotion}},
		"position-first-pulls": {sends: single, members: 1, failovers: 1, resets: resets, kinds: []failover{promotion, snapshot},
			notesFirstPulls: true},
		"position-snapshot":        {sends: pair, members: 2, failovers: 1, kinds: []failover{snapshot}},
		"position-seek":            {sends: single, members: 1, failovers: 1, kinds: []failover{snapshot}, toolSeeks: true},
		"position-replaced":        {sends: single, members: 2, failovers: 1, resets: 1, kinds: []failover{cleanElection}, replacedServes: true},
		"position-posted":          {sends: single, members: 1, failovers: 1, resets: 1, kinds: []failover{promotion, snapshot}, postsSubscription: true},
		"position-posted-replaced": {sends: pair, members: 2, failovers: 1, kinds: []failover{cleanElection}, replacedServes: true, postsSubscription: true},
		"position-cpp":             {sends: single, members: 1, failovers: 1, kinds: []failover{promotion, snapshot}, postsSubscription: true, cpp: true},
		"position-cpp-pair":        {sends: 2, members: 2, failovers: 1, kinds: []failover{promotion}, postsSubscription: true, cpp: true},
		"position-cpp-retry": {sends: single, members: 1, failovers: 1, kinds: []failover{cleanElection}, postsSubscription: true, cpp: true,
			listenersFail: true},
		"position-cpp-retry-pair": {sends: 2, members: 2, postsSubscription: true, cpp: true, listenersFail: true},
		"position-early-election": {sends: single, members: 1, failovers: 1, kinds: []failover{cleanElection}, replacedServes: true,
			postsSubscription: true, lateHeartbeat: true},
		"position-no-lease": {sends: single, members: 1, failovers: 1, kinds: []failover{cleanElection}, replacedServes: true, leaseEnded: true,
			postsSubscription: true, lateHeartbeat: true},
		"position-twice": {sends: single, members: 1, failovers: 2, resets: 1, kinds: []failover{cleanElection, promotion, snapshot}},
	} {
		t.Run(name, func(t *testing.T) {
			result := scope.search()
			if result.Failed() {
				t.Fatal(result)
			}
			t.Log(result)
		})
	}
}

// Each scope allows one known limit. The search must find a skip there, and the manual must name the case.
func TestTheManualNamesEachOtherSkip(t *testing.T) {
	const limits, clients, rules = "reference/rare-faults.md", "operate/clients.md", "reference/clients.md"
	for _, c := range []struct {
		page, words string
		kind        failover
		scope       positionScope
	}{
		{clients, "within 5 minutes, before that restarts or hands over", promotion, positionScope{late: true}},
		{limits, "It reads lost messages at the replaced master", promotion, positionScope{replacedServes: true}},
		{limits, "its first pull comes before its heartbeat", promotion, positionScope{postsSubscription: true, lateHeartbeat: true}},
		{limits, "one of its listeners takes longer than a long poll", promotion, positionScope{postsSubscription: true, cpp: true, slowHandlers: true}},
		{limits, "the master has changed again", cleanElection, positionScope{postsSubscription: true, cpp: true, listenersFail: true, changesInReplay: true}},
		{limits, "somebody asked for it before this consumer returned", snapshot, positionScope{secondStart: true}},
		{limits, "Another member of the consumer group fetched past", snapshot, positionScope{othersFetch: true}},
		{rules, "One with `CONSUME_FROM_LAST_OFFSET`", cleanElection, positionScope{replacedServes: true, endAtReplaced: true}},
	} {
		t.Run(c.words, func(t *testing.T) {
			c.scope.sends, c.scope.members = maxSends, maxMembers
			c.scope.failovers, c.scope.kinds = 1, []failover{c.kind}
			result := c.scope.search()
			t.Log(result)
			if result.Violation == "" {
				t.Error("the search finds no skip")
			}
			page, err := os.ReadFile("../../../../docs/" + c.page)
			if err != nil {
				t.Fatal(err)
			}
			if !strings.Contains(string(page), c.words) {
				t.Errorf("docs/%s does not say %q", c.page, c.words)
			}
		})
	}
}

// Mutants name these scopes.
func TestAGroupGetsWhatItHasSubscribed(t *testing.T) {
	many, few := sample.By[int8](t, 2, 3, 3), sample.By[int8](t, 1, 2, 2) // sends
	fewest := sample.By[int8](t, 1, 1, 2)
	for name, scope := range map[string]subscribedScope{
		"position-start":             {sends: many, oneFilter: true, overlap: true, failsOver: true, failedQuery: true},
		"position-filters":           {sends: few, overlap: true, sideChannel: true, failedQuery: true},
		"position-filters-kept":      {sends: few, failsOver: true, sideChannel: true},
		"position-resubscribed":      {sends: fewest, resubscribes: true, overlap: true},
		"position-resubscribed-kept": {sends: fewest, resubscribes: true, failsOver: true},
		"position-forwarded":         {sends: fewest, resubscribes: true, forwards: true},
		"position-slave":             {sends: 2, oneFilter: true, failedQuery: true, readsAtSlave: true, losesLease: true},
		"position-slave-filters":     {sends: fewest, readsAtSlave: true, resubscribes: true},
		"position-late":              {sends: many, oneFilter: true, late: true, failsOver: true, failedQuery: true},
		"position-go":                {sends: 2, goClient: true, overlap: true, late: true, oneFilter: true},
		"position-go-kept":           {sends: few, goClient: true, failsOver: true, late: true, oneFilter: true},
		"position-go-filters":        {sends: fewest, goClient: true, resubscribes: true, overlap: true},
		"position-elsewhere":         {sends: 2, oneFilter: true, unreachable: true, failsOver: true, failedQuery: true},
		"position-elsewhere-go":      {sends: 2, oneFilter: true, unreachable: true, goClient: true, overlap: true},
		"position-elsewhere-pull":    {sends: 2, oneFilter: true, unreachable: true, polls: true, overlap: true},
		"position-pull":              {sends: many, polls: true, oneFilter: true, overlap: true},
		"position-pull-reconnects":   {sends: 2, polls: true, oneFilter: true, late: true, reconnectsEarly: true},
		"position-pull-vip":          {sends: many, polls: true, oneFilter: true, sideChannel: true},
		"position-ordered":           {sends: many, ordered: true, failsOver: true},
	} {
		t.Run(name, func(t *testing.T) {
			result := scope.search()
			if result.Failed() {
				t.Fatal(result)
			}
			t.Log(result)
		})
	}
}

// The manual names each of these.
func TestALateGroupSkipsAfterASecondFault(t *testing.T) {
	for name, scope := range map[string]subscribedScope{
		"its master is replaced":     {failsOver: true, replacedSoon: true},
		"its Go consumer reconnects": {goClient: true, overlap: true, reconnectsEarly: true},
	} {
		scope.sends, scope.oneFilter, scope.late = 2, true, true
		if result := scope.search(); result.Violation == "" {
			t.Errorf("%s: the search finds no skip: %v", name, result)
		}
	}
}
