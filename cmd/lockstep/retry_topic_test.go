package main

import (
	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

// checkRetryTopicDeletion needs the broker groups broker-a and broker-b.
func (c *cluster) checkRetryTopicDeletion(client *remoting.Client) {
	// create gives both broker groups a retry topic without a consumer group, and returns their masters.
	create := func(topic string) (masters map[string]string) {
		c.wantAdmin(0, "topic create --queues 1 "+topic)
		until(c.t, "both routes of "+topic, func() bool {
			route, _ := client.Route(topic)
			masters = map[string]string{}
			for _, b := range route.BrokerDatas {
				masters[b.BrokerName] = b.BrokerAddrs[0]
			}
			return len(masters) == 2
		})
		return masters
	}
	call := func(addr string, request wire.Frame) {
		if _, err := client.Call(addr, request); err != nil {
			c.t.Fatal(err)
		}
	}
	wantRoute := func(topic string, want bool) {
		c.t.Helper()
		if _, err := client.Route(topic); (err == nil) != want {
			c.t.Errorf("the route of %s: %v; want a route = %v", topic, err, want)
		}
	}

	create("%RETRY%idle")
	c.wantAdmin(0, "group delete idle --broker-group broker-a"+withConsent, "stays on broker-b")
	wantRoute("%RETRY%idle", true)
	c.wantAdmin(0, "group delete idle"+withConsent, "No topic %RETRY%idle is left")
	wantRoute("%RETRY%idle", false)
	c.wantAdmin(1, "group delete idle"+withConsent, "no consumer group")

	send := &wire.SendMessageRequest{ProducerGroup: "p", Topic: "%RETRY%used"}
	call(create(send.Topic)["broker-b"], wire.NewRequest(wire.ReqSendMessageV2, 0, send, []byte("m")))
	c.wantAdmin(0, "group delete used"+withConsent, "stays on broker-b")
	wantRoute("%RETRY%used", true)

	for _, addr := range create("%RETRY%interrupted") {
		call(addr, wire.NewRequest(wire.ReqDeleteGroup, 0, wire.DeleteGroupRequest{GroupName: "interrupted", CleanOffset: true, CleanRetryTopic: true}, nil))
	}
	c.wantAdmin(0, "group delete interrupted"+withConsent)
	wantRoute("%RETRY%interrupted", false)

	c.wantAdmin(0, "group create failing")
	letter := &wire.SendMessageRequest{ProducerGroup: "p", Topic: "%DLQ%failing"}
	call(create(letter.Topic)["broker-b"], wire.NewRequest(wire.ReqSendMessageV2, 0, letter, []byte("m")))
	c.wantAdmin(0, "group delete failing"+withConsent, "dlq list failing --all", "topic delete %DLQ%failing")
	c.wantAdmin(0, "dlq list failing --all", "%DLQ%failing")
	c.wantAdmin(1, "dlq replay failing", "no consumer group")
	c.wantAdmin(0, "topic delete %DLQ%failing"+withConsent)
	c.wantAdmin(1, "dlq list failing", "no consumer group")
	c.wantAdmin(0, "doctor --wait 50s")
}
