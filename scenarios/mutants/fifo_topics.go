package mutants

// subscriptionDrills judge by what an application has sent and got.
var subscriptionDrills = []string{"M-subscriptions"}

// What keeps a FIFO key in order, a backlog through a start, and a message key whole.
var _ = add(
	Mutant{
		Name: "fifo-topic-needs-a-fifo-group", Rule: "C5",
		Why:  "a group that its first use has created gets a FIFO topic in any order",
		File: "node/broker/internal/pop/serve.go", Old: " || topic.IsFIFO()", New: "",
		Drills: subscriptionDrills,
	},
	Mutant{
		Name: "concurrent-consumer-gets-a-fifo-batch", Rule: "C5",
		Why:  "a push consumer works on several messages of one key at once",
		File: "node/broker/internal/pop/fifo.go", Old: "return bytes.Equal(claimed, group)", New: "return false && bytes.Equal(claimed, group)",
		Drills: subscriptionDrills,
	},
	Mutant{
		Name: "fifo-flag-is-trusted", Rule: "C5",
		Why:  "a push consumer that was running when its group became FIFO works on several messages of one key at once",
		File: "node/broker/internal/pop/fifo.go", Old: "return pl.ordered() && pl.poll.owner != 0",
		New:    "group, _, _ := pl.checkSubscription(pl.sub.key)\n\treturn pl.ordered() && pl.poll.owner != 0 && !group.ConsumeMessageOrderly",
		Drills: subscriptionDrills,
	},
	Mutant{
		Name: "stopped-group-loses-its-keys", Rule: "FIFO keys",
		Why:  "a proxy that starts during an outage moves FIFO keys past their backlog",
		File: "node/namesrv/away.go", Old: "if !n.hasMaster(name) {", New: "if false && !n.hasMaster(name) {",
		Drills: subscriptionDrills,
	},
	Mutant{
		Name: "route-drops-a-stopped-groups-queues", Rule: "FIFO keys",
		Why:  "during an outage, a remoting producer's selector moves FIFO keys past their backlog",
		File: "node/namesrv/keys.go", Old: `case r.OrderTopicConf == "":`, New: "case false:",
		Plan: "selector-polls-during-an-outage",
	},
	Mutant{
		Name: "go-route-drops-a-stopped-groups-queues", Rule: "FIFO keys",
		Why:  "a Go producer ignores orderTopicConf, so its keys move during an outage",
		File: "node/namesrv/keys.go", Old: "case client.IgnoresOrderConf:", New: "case false:",
		Plan: "selector-polls-during-an-outage",
	},
	Mutant{
		Name: "fifo-topic-ends-with-its-brokers", Rule: "FIFO keys",
		Why:  "a producer that starts while a FIFO topic's brokers are down creates the topic on another group",
		File: "node/namesrv/keys.go", Old: "\tif len(away) == 0 {\n", New: "\tif len(away) == 0 || len(r.BrokerDatas) == 0 {\n",
		Plan: "producer-starts-without-its-brokers",
	},
	Mutant{
		Name: "cpp-route-has-no-master", Rule: "FIFO keys",
		Why:  "during a failover, a C++ producer creates its FIFO topic on another group",
		File: "node/namesrv/keys.go", Old: ", client.UsesDefaultTopicWithoutMaster && !hasMaster:", New: ", false && !hasMaster:",
		Plan: "producer-starts-without-its-brokers",
	},
	Mutant{
		Name: "go-route-depends-on-its-direction", Rule: "FIFO keys",
		Why:  "a Go producer's keys move when its client reverses the list of broker groups",
		File: "node/namesrv/route.go", Old: "if client.ReversesGroups {", New: "if false {",
		Plan: "selector-polls-during-an-outage",
	},
	Mutant{
		Name: "failed-lookup-spreads-a-fifo-topic", Rule: "FIFO keys",
		Why:  "a producer whose first lookup has timed out creates a FIFO topic on a further broker group, and its keys move for good",
		File: "node/namesrv/register.go", Old: "whole && from == wire.Lockstep", New: "whole && from == nil",
		Drills: []string{"M-auto-create"},
	},
	// TestATopicCostsTheSameAmongTenTimesAsMany
	Mutant{
		Name: "each-fifo-topic-saves-all", Rule: "name server file",
		Why:  "a name server writes all its FIFO topics for each new one",
		File: "node/namesrv/journal.go", Old: "kv.due = kv.failed || !kv.journal.add(c)", New: "kv.due = true",
		Drills: subscriptionDrills, Survivor: true,
	},
	// TestNoMessageGroupMovesWhileABrokerGroupIsAway
	Mutant{
		Name: "proxy-forgets-a-stopped-group", Rule: "FIFO keys",
		Why:  "with a name server that has lost its file, FIFO keys move a minute into an outage",
		File: "node/proxy/internal/messaging/slots.go", Old: "if old != nil {", New: "if false {",
		Drills: subscriptionDrills, Survivor: true,
	},
	// TestConsumersGetAnHourFromTheFirstMaster
	Mutant{
		Name: "start-expires-before-consumers", Rule: "R14",
		Why:  "after a long stop, a broker deletes unread messages before a consumer can connect",
		File: expiryPart + "rule.go", Old: "mayWait && a.Readable && ", New: "false && ",
		Drills: []string{"R"}, Survivor: true,
	},
	// TestMessagesSurviveTheRoundTrip
	Mutant{
		Name: "wide-space-splits-a-key", Rule: "gRPC delivery",
		Why:  "a consumer gets a key with an ideographic space as two keys",
		File: "node/proxy/internal/messaging/message.go", Old: "return r == ' ' }", New: "return r == ' ' || r == '\\u3000' }",
		Drills: []string{"M-grpc"}, Survivor: true,
	},
)
