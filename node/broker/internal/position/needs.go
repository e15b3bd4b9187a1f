package position

import (
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
)

// Needs is what a Tracker works with.
type Needs struct {
	Tables  Tables
	Log     Log
	Broker  Broker
	Members Members
}

// Tables is the replicated state of the groups. See metadata.Tables for its methods.
type Tables interface {
	Topic(name string) (wire.TopicConfig, bool)

	Committed(k metadata.OffsetKey, queue int32) int64
	Logged(k metadata.OffsetKey, queue int32) int64
	CheckCommit(k metadata.OffsetKey, queue int32, offset int64) *replog.Refusal
	Redirect(now node.Now, k metadata.GroupQueue, offset int64) (target int64, redirected bool)

	HasStarted(k metadata.OffsetKey) bool
	StartOf(k metadata.OffsetKey, queue int32) int64
	LatestStart(k metadata.OffsetKey, queue int32) int64
	LocateStart(k metadata.OffsetKey) bool
	HasRoomForStart(k metadata.OffsetKey, queues int32) bool
	FixStart(k metadata.OffsetKey, start metadata.Start)
	StartOfUnreadable(k metadata.OffsetKey, queue int32) int64

	Subscription(k metadata.OffsetKey) *metadata.Subscription
	SubscriptionCount() int
	HasRoomFor(k metadata.OffsetKey, f metadata.Filter, queues int32) bool
	SetFilters(k metadata.OffsetKey, filters []metadata.Filter)
	SetQueueState(k metadata.OffsetKey, queue int32, q metadata.QueueState)
	StoreSubscriptions(now node.Now) bool
}

// Log is the broker's role and the extent of its log. See replog.Log for its methods.
type Log interface {
	IsMaster() bool
	Leads(now node.Time) bool
	Unproven() bool
	Min() ha.LogOffset
	Confirm() ha.LogOffset
	End() ha.LogOffset
}

// Broker is what this package needs of the rest of the broker.
type Broker interface {
	// Now is the time of the present step.
	Now() node.Now
	// IsCurrent reports whether a replica's log may answer for the group (Q2).
	IsCurrent() bool
	// Bounds is zero for a queue without a record.
	Bounds(topic string, queue int32) Bounds
	// BeginningExpired reports that retention has deleted messages of a queue.
	BeginningExpired(topic string, queue int32) bool
	// QueueEnds returns a new map with the Bounds.End of every queue.
	QueueEnds() map[commitlog.QueueKey]int64
	// Ordered reports that a group has a lock of the queue.
	Ordered(k metadata.GroupQueue) bool
	// StoreOffset commits an offset without an answer. If the offset is valid, it calls Tracker.Committed first.
	StoreOffset(from Origin, k metadata.GroupQueue, offset int64)
	// AskForStart asks a topic's other masters when a group has started, and calls Tracker.CloseStart later.
	// It reports false, and does nothing, if this broker cannot have peers.
	AskForStart(k metadata.OffsetKey) bool
	// Emit logs an event.
	Emit(e event.Event)
	// FilterLeftOut reports that a group has no room for a filter.
	FilterLeftOut(remark string)
}

// Bounds are the offsets of a queue.
type Bounds struct {
	First   int64
	Visible int64 // consumers may read up to here
	End     int64 // it counts unconfirmed messages too
}

// Members is what this package needs of the connected consumers.
type Members interface {
	// ConsumerOn describes the consumer on a connection.
	ConsumerOn(s node.SessionID, k metadata.OffsetKey) Consumer
	// SeveralGroupsOn reports that consumers of more than one group have sent heartbeats on a connection.
	SeveralGroupsOn(s node.SessionID) bool
	// HasFilter reports that a connected member has a filter.
	HasFilter(k metadata.OffsetKey, digest metadata.FilterDigest) bool
	// HasResubscribed reports that a member which a forwarder has named has told this broker a later filter.
	HasResubscribed(k metadata.OffsetKey, named *wire.Member) bool
}

// Consumer is what heartbeats have said of a connection's consumer, for one group and topic.
// If it is not Registered, it has the traits of its group, or the defaults of stock clients.
type Consumer struct {
	Registered bool // it has sent a heartbeat on this connection
	Broadcasts bool
	FromLast   bool // it has CONSUME_FROM_LAST_OFFSET
	Pushes     bool // it is a clustering push consumer, so FromLast is true to its settings
	Pops       bool

	// The rest is zero unless it has subscribed the topic.
	Reader       wire.Member
	Subscription Subscription
}

func (c *Consumer) digest() metadata.FilterDigest { return metadata.FilterDigest(c.Reader.Filter) }

// Subscription is a member's subscription of one topic.
type Subscription interface {
	// Filter parses the expression, so it is called only for a filter that the group lacks.
	Filter() metadata.Filter
}
