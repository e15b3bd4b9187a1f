package main

import (
	"errors"
	"fmt"
	"regexp"
	"slices"

	"lockstep/checker"
)

// known is a cause of failing cells.
type known struct {
	Name string // stands in the page's tables
	// Cells is a regular expression for "EVENTS CELL FINDING". Which of its cells fail depends on the timing of a run.
	Cells string
	Text  string
}

// exceptions are defects of clients. Each names its place in the client's source, and says why no broker can prevent it.
var exceptions = []known{
	{"cpp-key-retry", `\S+ cpp/\w+/keyed(-one-group)? (key-moves|out-of-order)`,
		"If an ordered send of the C++ client fails or times out, the client repeats it in the next queue, so its key moves. " +
			"See `sendAutoRetrySelectImpl` in `DefaultMQProducer.cpp`. The send does not carry its key, so a broker cannot know its queue."},
	{"cpp-send-back", `\S*(restart|roll|kill|partition|unreachable|outage|reboot)\S* cpp/direct/push/\w+ never-arrives`,
		"While the C++ client is connecting to a dead broker, it drops its send-backs to all others: `CreateTransport` in `TcpRemotingClient.cpp` " +
			"gives up on its lock. `sendMessageBack` in `DefaultMQPushConsumer.cpp` only logs the error, and the client commits the failed message " +
			"and its batch. The healthy broker gets no request and loses no connection, so the commit looks like a success."},
	{"java-unstored-start", `\S*(job|deployment)\S* java-\S+/broadcast/sql never-arrives`,
		"A Java broadcaster with SQL92 can wait 30 s for its first answer, and stores no offset before it: `computePullFromWhereWithException` " +
			"in `RebalancePushImpl.java` does not save the end that it takes. If it restarts in that time, nothing tells it from a new member."},
	{"go-pull-dead-letter", `none go-2.1.2/\w+/pull/\w+ never-arrives`,
		"The pull consumer of the Go client makes a dead letter of a message that fails once. `defaultPullConsumerOptions` in " +
			"`consumer/option.go` leaves `MaxReconsumeTimes` at 0. That is also how an application asks for no retries, so a broker must obey. " +
			"This consumer has no SQL92 cells: `pullMessage` in `consumer/pull_consumer.go` calls every filter a list of tags."},
}

// faults are Lockstep's own, and not fixed yet. A whole run fails if it does not show each of them.
var faults = []known{}

// rareFaults are not fixed either. They need a coincidence, so a run may miss them.
var rareFaults = []known{
	{"cpp-orderly-stall", `unreachable\+first-start cpp/direct/ordered/\w+ never-arrives`,
		"When a broker group becomes reachable again, two orderly C++ consumers can leave queues unread for more than 100 s. The cause is not known."},
}

func (k known) covers(r result, f checker.Finding) bool {
	return regexp.MustCompile("^(" + k.Cells + ")$").MatchString(r.Events + " " + r.Cell + " " + f.Name)
}

func (k known) shownBy(r result) bool {
	return slices.ContainsFunc(r.Findings, func(f checker.Finding) bool { return k.covers(r, f) })
}

func lookUp(r result, f checker.Finding) *known {
	for _, k := range slices.Concat(exceptions, faults, rareFaults) {
		if k.covers(r, f) {
			return &k
		}
	}
	return nil
}

// checkKnown fails for each fault whose cells all pass.
func checkKnown(results []result) (err error) {
	for _, k := range faults {
		if !slices.ContainsFunc(results, k.shownBy) {
			err = errors.Join(err, fmt.Errorf("no cell shows the fault %s any longer: delete it from known.go", k.Name))
		}
	}
	return err
}
