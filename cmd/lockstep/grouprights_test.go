package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"lockstep/cmd/lockstep/internal/compare"
	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/health"
	"lockstep/internal/sample"
	"lockstep/node/wire"
)

func (c *groupCluster) wantOffsets(group, want string) {
	c.t.Helper()
	offsets, err := remoting.Body[wire.ConsumerOffsets](c.call(group, wire.NewRequest(wire.ReqGetAllConsumerOffset, 0, nil, nil)))
	if got := fmt.Sprint(offsets.OffsetTable); err != nil || got != want {
		c.t.Errorf("%s has the offsets %s, want %s: %v", group, got, want, err)
	}
}

func TestATopicsOwnerNeedsNoRightsOnItsReaders(t *testing.T) {
	sample.LeaveToCI(t)
	t.Parallel()
	c := startGroups(t, health.ModeController, "a", "b")
	c.expect("admin topic create shopOrders --queues 1 --type FIFO --broker-group a", 0)
	c.expect("admin group create billing --fifo --broker-group a", 0)
	c.tell("a", sendRequestTo("shopOrders"), commitRequestOf("billing", "shopOrders", 1), commitRequestOf("shopMail", "shopOrders", 0))

	c.signAs("shop")
	c.expect("admin topic create shopOrders", 64, "shopMail has a backlog of 1 on a")
	c.expect("admin topic create shopOrders"+withConsent, 0, "no audit record", "these consumer groups: billing (", "a Deny rule may be missing")
	c.wantOffsets("b", "map[shopOrders@shopMail:map[0:0]]")
	c.tell("a", commitRequestOf("shopMail", "shopOrders", 1))
	for queues, user := range []string{"shop", "least"} {
		c.signAs(user)
		c.expect("admin topic create shopOrders", 0, "warning")
		c.expect(fmt.Sprintf("mqadmin updateTopic -c DefaultCluster -t shopOrders -r %d -w %[1]d", queues+2), 0, "may not see the backlog of billing on a")
	}
	c.expect("admin topic update shopOrders --queues 4", 0, "may not see the backlog of billing on a")
	c.expect("admin topic create shopNew", 0)
	c.signAs("shop")
	c.expect("admin topic update shopOrders --queues 1"+withConsent, 1, "audit record could not be written")
	c.signAs("root")
	c.expect("admin topic create shopOrders", 0, "copied consumer groups to b: billing")
}

func TestAFullTableDoesNotHoldUpATopic(t *testing.T) {
	t.Parallel()
	c := startGroups(t, health.ModeClassic, "a")
	c.expect("admin topic create T --queues 1", 0)
	c.tell("a", commitRequestOf("First", "T", 0), commitRequestOf("Second", "T", 0))
	c.add("b", "maxOffsetRows=1")
	for range 2 {
		c.expect("admin topic create T", 0, "these consumer groups: Second (", "maxOffsetRows")
	}
	c.tell("b", sendRequestTo("T"))
	c.wantOffsets("b", "map[T@First:map[0:0]]")
}

func TestATopicIsNotAddedPastADenial(t *testing.T) {
	t.Parallel()
	c := startGroups(t, health.ModeClassic, "a", "b")
	deny := func(topic string) wire.Frame {
		entry := wire.PolicyEntry{Resource: "Topic:" + topic, Actions: []string{"All"}, Decision: "Deny"}
		return compare.PutRules("app", []wire.PolicyInfo{{Entries: []wire.PolicyEntry{entry}}})
	}
	c.expect("admin topic create Pay --broker-group a", 0)
	c.expect("admin topic create Own --broker-group b", 0)
	c.tell("a", newUserRequest("app"), grantRequest("app", "*"), deny("Pay"))
	c.tell("b", newUserRequest("app"), grantRequest("app", "*"), grantRequest("app", "Own"))
	c.expect("admin doctor --wait 20s", 0, "Topic:Own is absent on a and Allow Pub on b; the grant may have been revoked")
	c.tell("a", deny("New*"))
	for _, add := range []string{
		"admin topic create Pay", "mqadmin updateTopic -t Pay -b " + c.addrs["b"], "admin topic create New", "admin topic create New --broker-group b",
	} {
		c.expect(add, 1, "nothing was changed", "rules:app: b does not apply the rule of a")
	}
	c.expect("admin topic show Pay --broker-group b", 1, "no such topic")
	c.expect("admin topic create Pay --accept-difference rules:app", 0)
	c.expect("admin topic create Pay", 0, "warning: denied users may get at the topic")
	c.expect("admin sync --from a --to b"+withConsent, 0, "may have been revoked")
	c.expect("admin topic create New", 0)
}

func TestANameServerThatLostItsFileIsNotTrusted(t *testing.T) {
	t.Parallel()
	const missed = "stopped group"
	c := startGroups(t, health.ModeClassic, "a", "b")
	changes := []string{"admin topic create T", "mqadmin updateTopic -c DefaultCluster -t T"}
	for _, line := range append(changes, "admin doctor") {
		if r := c.run(line); strings.Contains(r.stdout+r.stderr, missed) {
			t.Errorf("%s doubts a name server that has seen every group begin: %+v", line, r)
		}
	}
	c.kill("b")
	c.kill("a")
	kept, empty := c.namesrv, startClassic(t, slices.Clone(c.shared[:len(c.shared)-2])...).namesrv
	c.namesrv = empty
	c.start("a")
	for _, line := range append(changes, "admin doctor --wait 20s") {
		c.expect(line, 0, missed)
	}
	c.namesrv = empty + ";" + kept
	for _, line := range changes {
		c.expect(line, 1, "broker group b has no master")
	}
}
