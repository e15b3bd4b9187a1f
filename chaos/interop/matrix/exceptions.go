package main

import (
	"regexp"

	"lockstep/checker"
)

// exception is a defect of a client that makes cells fail.
type exception struct {
	Name string // stands in the page's tables
	// Cells is a regular expression for "EVENTS CELL FINDING". Which of its cells fail depends on the timing of a run.
	// A never-arrives that concerns only failed messages and their batches is called retry-is-lost here.
	Cells string
	Text  string
}

// Each of the exceptions names its place in the client's source, and says why no broker can prevent it.
var exceptions = []exception{
	{"cpp-key-retry", `\S+ cpp/\w+/keyed(-one-group)? (key-moves|out-of-order)`,
		"If an ordered send of the C++ client fails or times out, the client repeats it in the next queue, so its key moves. " +
			"See `sendAutoRetrySelectImpl` in `DefaultMQProducer.cpp`. The send does not carry its key, so a broker cannot know its queue."},
	{"cpp-send-back", `\S*(restart|roll|kill|partition|unreachable|outage|reboot)\S* cpp/direct/push/\w+ retry-is-lost|\S*outage\S* cpp/proxy/push/\w+ retry-is-lost`,
		"The C++ client drops a send-back if another thread holds the lock of its connections, above all while it is connecting to a dead broker. " +
			"`CreateTransport` in `TcpRemotingClient.cpp` does not wait for that lock. `sendMessageBack` in `DefaultMQPushConsumer.cpp` only logs the error, and the client commits the failed message " +
			"and its batch. The healthy broker gets no request and loses no connection, so the commit looks like a success."},
	{"cpp-two-notices", `unreachable\+first-start cpp/direct/ordered/\w+ never-arrives`,
		"A C++ consumer can hang until its restart if several brokers announce a change of its group at once, as when it reaches them again. " +
			"`notifyConsumerIdsChanged` in `ClientRemotingProcessor.cpp` waits for the running rebalance, on the threads that deliver the answers which that needs. " +
			"Its messages wait for it. RocketMQ sends the same notices."},
	{"java-unstored-start", `\S*(job|deployment)\S* java-\S+/broadcast/sql never-arrives`,
		"A Java broadcaster with SQL92 can wait 30 s for its first answer, and stores no offset before it: `computePullFromWhereWithException` " +
			"in `RebalancePushImpl.java` does not save the end that it takes. If it restarts in that time, nothing tells it from a new member."},
	{"go-pull-dead-letter", `none go-2.1.2/\w+/pull/\w+ retry-is-lost`,
		"The pull consumer of the Go client makes a dead letter of a message that fails once. `defaultPullConsumerOptions` in " +
			"`consumer/option.go` leaves `MaxReconsumeTimes` at 0. That is also how an application asks for no retries, so a broker must obey. " +
			"This consumer has no SQL92 cells: `pullMessage` in `consumer/pull_consumer.go` calls every filter a list of tags."},
}

func (k exception) covers(r result, f checker.Finding) bool {
	name := f.Name
	if name == "never-arrives" && !r.Skips {
		name = "retry-is-lost"
	}
	return regexp.MustCompile("^(" + k.Cells + ")$").MatchString(r.Events + " " + r.Cell + " " + name)
}

func lookUp(r result, f checker.Finding) *exception {
	for _, k := range exceptions {
		if k.covers(r, f) {
			return &k
		}
	}
	return nil
}
