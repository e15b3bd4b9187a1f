package position

import (
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/metadata"
)

// Subscribed is the verdict on a member's subscription.
type Subscribed struct {
	// Sole says that the group has no other filter. From now on, the member has SoleFilter as its Reader.Since.
	Sole bool
	// Unstored says that the subscription is only in memory. Otherwise End lies behind its record, or is 0 if it needs none.
	Unstored bool
	End      ha.LogOffset
	// Open says that the heartbeat has to wait for the group's start.
	Open bool
	// AddsFilter and FixedQueues tell the work that was done.
	AddsFilter  bool
	FixedQueues int
}

// Subscribe makes the subscription of a clustering member count at a master. It logs the filter (Q8), and fixes where
// a new group starts (Q7).
func (t *Tracker) Subscribe(k metadata.OffsetKey, c *Consumer) (v Subscribed) {
	// A proxy registers a long filter as "*". The member's pops name the true one, and fix its start.
	if !remembered(k) || c.Pops && c.digest() == metadata.EveryMessage {
		return v
	}
	if t.tables.Subscription(k).Find(c.digest()) < 0 {
		t.addFilter(k, c.Subscription.Filter())
		v.AddsFilter = true
	}
	sub := t.tables.Subscription(k)
	if sub == nil { // there was no room
		return v
	}
	if sub.Started == 0 && c.FromLast && !c.Pops && !c.isApplication() {
		v.Open = t.needStart(k, true)
		v.FixedQueues = int(t.queuesOf(k))
	}
	if sub.Differs() {
		t.ageFilters(k)
	} else {
		v.Sole = sub.Find(c.digest()) >= 0
	}
	v.End = t.tables.Subscription(k).End
	v.Unstored = v.End == 0
	return v
}

// Joined comes before Subscribe at a clustering member's first heartbeat on a connection to a master. Until then its pulls
// looked like a tool's. Now the lowest of them may fix or lower the group's start.
func (t *Tracker) Joined(s node.SessionID, group string, fromLast bool) {
	for _, k := range t.records.pulledQueues(s, group) {
		c, lowest := t.members.ConsumerOn(s, keyOf(k)), t.records.get(s, k).lowestPull.offset
		switch _, exists := t.tables.Topic(k.Topic); {
		case !exists || !fromLast:
		case c.isApplication():
			t.startAtPull(k, lowest)
		default:
			t.needStart(keyOf(k), true)
		}
		t.lowerStart(k, lowest)
	}
}
