package wire

import (
	"slices"
	"strconv"
	"strings"
)

// Client is one implementation of the remoting protocol. This file is the only place in package node and below that tests
// a header's language or version. Everything else asks ClientOf for a habit. Nothing may change a Client.
type Client struct {
	Name     string
	Language string
	// Version is what one release of this client sends. ClientOf also knows the versions of its other releases.
	Version int32
	Habits
}

// Habits are the observable ways in which clients differ at their default settings.
// Those about consumers describe the concurrent push consumer of a clustering group.
type Habits struct {
	// Connections

	// CannotReadGo: it drops every frame whose language is GO.
	CannotReadGo bool
	// OmitsOneWayFlag: its one-way sends and its periodic commits lack the one-way flag, and it discards their answers.
	OmitsOneWayFlag bool
	// FailsRequestsOnClose: its open requests fail as soon as their connection closes. Other clients wait for the time-out.
	FailsRequestsOnClose bool
	// HeartbeatsOnConnect: it sends a heartbeat whenever it has connected to a broker. Other clients wait for the next period.
	HeartbeatsOnConnect bool
	// SignsBeforeUniqueKey: the signature of its query by unique key does not cover the field _UNIQUE_KEY_QUERY.
	SignsBeforeUniqueKey bool

	// Routes

	// IgnoresOrderConf: its selectors get only the queues of broker groups with a master, also if the route has an orderTopicConf.
	IgnoresOrderConf bool
	// ReversesGroups: its selectors get the broker groups in the route's order, or in the opposite one. That can change with each new route.
	ReversesGroups bool
	// UsesDefaultTopicWithoutMaster: its producer takes the route of TBW102 if no broker group in the topic's route has a master.
	// Other clients do that only if they get no route.
	UsesDefaultTopicWithoutMaster bool

	// Sends

	// RenewsKeyInRetry: each try of one send has another UNIQ_KEY.
	RenewsKeyInRetry bool
	// RepeatsOpenSendsAfterTimeout: after one send has timed out, it closes the connection and repeats all that were open on it.
	RepeatsOpenSendsAfterTimeout bool
	// WritesZeroRetryLimit: its sends have maxReconsumeTimes=0 if the application has set no limit. From others, 0 means no retry.
	WritesZeroRetryLimit bool

	// Rebalances

	// AnnouncesRebalance: after a rebalance has changed its queues, it raises its subVersion and sends heartbeats.
	AnnouncesRebalance bool
	// TakesListErrorForNoMembers: it drops all its queues if its request for the group's members gets an error code.
	// It keeps them after a time-out.
	TakesListErrorForNoMembers bool

	// Offsets

	// KeepsOffsetsAtSlave: if its route has no master, it sends its offset queries and commits to a slave.
	KeepsOffsetsAtSlave bool
	// TakesQueryErrorForNoOffset: if its offset query gets any error code, it begins as a new group would.
	TakesQueryErrorForNoOffset bool
	// TakesQueryTimeoutForNoOffset: if its offset query times out, it begins as a new group would.
	TakesQueryTimeoutForNoOffset bool
	// CommitsNoOffset: after code 22 has answered its offset query, it commits -1 until it has a progress in that queue.
	CommitsNoOffset bool
	// ForgetsOtherOffsets: when it gives up one queue, it forgets its progress in all others. Their pulls then have commitOffset=-1.
	ForgetsOtherOffsets bool
	// CopiesReportedOffsets: its admin tool clones a group by committing the offsets in another group's statistics, and awaits the answers.
	CopiesReportedOffsets bool

	// Pulls

	// PullsWithSubscription: each pull carries its filter, with the flag PullSubscription.
	PullsWithSubscription bool
	// PullsWithoutVersion: each pull has subVersion=0 and expressionType=TAG, also if its filter is SQL92.
	PullsWithoutVersion bool
	// LacksSelectors: it cannot subscribe with SQL92. Its heartbeats and pulls have no expressionType.
	LacksSelectors bool
	// RepeatsFailedPullAtOnce: it does not pause after a pull has failed.
	RepeatsFailedPullAtOnce bool
	// DelaysMove: after code 21 it stops pulling, and goes on committing its old offset for 10 s. Then it commits the new one.
	DelaysMove bool
	// KeepsOffsetAfterMove: after code 21 it pulls at the new offset at once, and keeps what it has fetched.
	// Whenever it has finished all that, it commits the highest offset that it ever fetched, plus one. Only an empty answer corrects that.
	KeepsOffsetAfterMove bool
	// CannotReadReset: it does not understand the body of code 220, as RocketMQ's broker sends it to other clients.
	CannotReadReset bool

	// Retries

	// IgnoresSendBackErrors: it takes any answer to code 36 for a success, and commits. After a time-out it keeps the message.
	IgnoresSendBackErrors bool
	// CommitsAfterFailedSendBack: it commits a failed message whatever becomes of code 36, also after a time-out.
	CommitsAfterFailedSendBack bool
	// SendsBackWholeBatch: if its listener fails one message, it sends back all messages of that pull.
	// A broadcasting consumer drops them, although its listener has not seen the later ones.
	SendsBackWholeBatch bool
	// SendsBackToStoreHost: it sends code 36 to the store host in the message's record, and not to the master in its route.
	SendsBackToStoreHost bool
	// OrderlySendsBackToStoreHost: its orderly consumer sends code 36 to the store host when a message has used up its retries.
	OrderlySendsBackToStoreHost bool
}

// VersionGoClient is V4_5_2, which RocketMQ's Go client sends.
const VersionGoClient int32 = 317

// The first versions of the clients that differ from their predecessors.
const (
	firstVersionCPP125 int32 = 333

	firstVersion41  int32 = 233
	firstVersion494 int32 = 400
	firstVersion5   int32 = 413
)

// RocketMQ's own clients.
var (
	// Java3 is the Java client before 4.1.
	Java3 = &Client{Name: "Java before 4.1", Language: LanguageJava, Version: 78, Habits: Habits{
		CannotReadGo:               true,
		SignsBeforeUniqueKey:       true,
		KeepsOffsetsAtSlave:        true,
		TakesQueryErrorForNoOffset: true,
		CopiesReportedOffsets:      true,
		LacksSelectors:             true,
		DelaysMove:                 true,
	}}
	// Java41 is the Java client from 4.1 to 4.9.3.
	Java41 = &Client{Name: "Java 4.1 to 4.9.3", Language: LanguageJava, Version: 399, Habits: Habits{
		RepeatsOpenSendsAfterTimeout: true,
		SignsBeforeUniqueKey:         true,
		AnnouncesRebalance:           true,
		KeepsOffsetsAtSlave:          true,
		TakesQueryErrorForNoOffset:   true,
		CopiesReportedOffsets:        true,
		DelaysMove:                   true,
	}}
	// Java4 is the Java client from 4.9.4 to 4.9.8.
	Java4 = &Client{Name: "Java 4", Language: LanguageJava, Version: 409, Habits: Habits{
		RepeatsOpenSendsAfterTimeout: true,
		AnnouncesRebalance:           true,
		KeepsOffsetsAtSlave:          true,
		TakesQueryErrorForNoOffset:   true,
		CopiesReportedOffsets:        true,
		DelaysMove:                   true,
	}}
	// Java5 is the Java client from 5.0 on. The habits are those of 5.5.0.
	Java5 = &Client{Name: "Java 5", Language: LanguageJava, Version: Version, Habits: Habits{
		RepeatsOpenSendsAfterTimeout: true,
		FailsRequestsOnClose:         true,
		HeartbeatsOnConnect:          true,
		AnnouncesRebalance:           true,
		KeepsOffsetsAtSlave:          true,
		CopiesReportedOffsets:        true,
	}}
	// Go is rocketmq-client-go 2.1.2.
	Go = &Client{Name: "Go", Language: LanguageGo, Version: VersionGoClient, Habits: Habits{
		OmitsOneWayFlag:             true,
		IgnoresOrderConf:            true,
		ReversesGroups:              true,
		WritesZeroRetryLimit:        true,
		AnnouncesRebalance:          true,
		TakesListErrorForNoMembers:  true,
		CommitsNoOffset:             true,
		ForgetsOtherOffsets:         true,
		PullsWithoutVersion:         true,
		DelaysMove:                  true,
		IgnoresSendBackErrors:       true,
		OrderlySendsBackToStoreHost: true,
	}}
	// CPP is rocketmq-client-cpp up to 1.2.4, which the Python package rocketmq 0.4.4 wraps.
	CPP = &Client{Name: "C++", Language: LanguageCPP, Version: 252, Habits: Habits{
		OmitsOneWayFlag:               true,
		UsesDefaultTopicWithoutMaster: true,
		RenewsKeyInRetry:              true,
		RepeatsOpenSendsAfterTimeout:  true,
		KeepsOffsetsAtSlave:           true,
		TakesQueryErrorForNoOffset:    true,
		TakesQueryTimeoutForNoOffset:  true,
		PullsWithSubscription:         true,
		LacksSelectors:                true,
		RepeatsFailedPullAtOnce:       true,
		KeepsOffsetAfterMove:          true,
		CannotReadReset:               true,
		CommitsAfterFailedSendBack:    true,
		SendsBackWholeBatch:           true,
		SendsBackToStoreHost:          true,
	}}
)

// LaterCPP is rocketmq-client-cpp from 1.2.5 on. Its habits come from the source of 2.2.0, and no test runs it.
var LaterCPP = func() *Client {
	c := *CPP
	c.Name, c.Version = "C++ from 1.2.5", firstVersionCPP125
	c.SendsBackToStoreHost, c.CommitsAfterFailedSendBack = false, false
	return &c
}()

// StockClients lists RocketMQ's own clients.
var StockClients = []*Client{Java3, Java41, Java4, Java5, Go, CPP}

// The senders of all other frames.
var (
	// Lockstep is its own daemons and tools. They call themselves GO too, with a version of RocketMQ 5. They send no
	// code 36, so whoever does is taken for a later Go client, which would lose the message if it were told of an error.
	Lockstep = &Client{Name: "Lockstep", Language: LanguageGo, Version: Version, Habits: Habits{
		WritesZeroRetryLimit:  true,
		IgnoresSendBackErrors: true,
	}}
	// JavaWithoutVersion is a program that uses the remoting library of any Java release by itself.
	JavaWithoutVersion = &Client{Name: "Java without a version", Language: LanguageJava, Habits: Habits{
		CannotReadGo:          true,
		SignsBeforeUniqueKey:  true,
		CopiesReportedOffsets: true,
	}}
	// OtherClient is anyone else.
	OtherClient = &Client{Name: "other", Language: LanguageOther}
)

// ClientOf says who has written a header. It does not allocate.
func ClientOf(h *Head) *Client { return ClientWith(h.Language, h.Version) }

// ClientWith is ClientOf for the language and version of an earlier header.
func ClientWith(language string, version int32) *Client {
	switch language {
	case LanguageJava:
		return javaClient(version)
	case LanguageGo:
		if version > 0 && version < firstVersion5 {
			return Go
		}
		return Lockstep
	case LanguageCPP:
		if version >= firstVersionCPP125 {
			return LaterCPP
		}
		return CPP
	}
	return OtherClient
}

func javaClient(version int32) *Client {
	switch {
	case version >= firstVersion5:
		return Java5
	case version >= firstVersion494:
		return Java4
	case version >= firstVersion41:
		return Java41
	case version > 0:
		return Java3
	}
	return JavaWithoutVersion
}

// Announce makes a header this client's.
func (c *Client) Announce(h *Head) { h.Language, h.Version = c.Language, c.Version }

// SDK is one of RocketMQ's gRPC clients.
type SDK struct {
	// Language is its name in a remoting header.
	Language string
	// TakesLargeAnswers: it is known to raise gRPC's limit of 4 MiB for one message of a stream.
	TakesLargeAnswers bool
	// IgnoresCustomizedRetries: given a retry policy that lists its pauses, its push consumer retries without a pause.
	// In a FIFO group it makes a dead letter at the first failure.
	IgnoresCustomizedRetries bool
	// IgnoresExponentialRetries: given an exponential retry policy, its push consumer uses pauses and attempts of its own.
	IgnoresExponentialRetries bool
	// TakesSecondsForMillis: it waits one millisecond for each whole second of a retry policy.
	TakesSecondsForMillis bool
}

// lastNodeSDKWithShortPauses is the latest release that is known to take seconds for milliseconds. A later one gets true
// times. If it still has the defect, it retries too early. The opposite error would block a FIFO queue for weeks.
var lastNodeSDKWithShortPauses = []int{1, 0, 8}

// SDKOf says who has written the metadata x-mq-language, or the user agent in a client's settings. release may be empty.
// Only the user agent identifies the Node.js SDK, whose metadata says HTTP.
func SDKOf(language, release string) SDK {
	switch language {
	case "GOLANG", LanguageGo:
		return SDK{Language: LanguageGo, TakesLargeAnswers: true}
	case LanguageJava, LanguageCPP:
		return SDK{Language: language, TakesLargeAnswers: true}
	case "PYTHON":
		return SDK{Language: language, TakesLargeAnswers: true, IgnoresExponentialRetries: true}
	case "NODE_JS":
		return SDK{Language: language, IgnoresCustomizedRetries: true, TakesSecondsForMillis: releasedBy(release, lastNodeSDKWithShortPauses)}
	case "DOT_NET", "DOTNET":
		return SDK{Language: "DOTNET"}
	case "PHP", "RUBY", "RUST":
		return SDK{Language: language}
	}
	return SDK{Language: LanguageOther}
}

// releasedBy reports whether release has the form 1.2.3, and is not later than last.
func releasedBy(release string, last []int) bool {
	var numbers []int
	for _, field := range strings.SplitN(release, ".", len(last)) {
		n, err := strconv.Atoi(field)
		if err != nil {
			return false
		}
		numbers = append(numbers, n)
	}
	return len(numbers) == len(last) && slices.Compare(numbers, last) <= 0
}
