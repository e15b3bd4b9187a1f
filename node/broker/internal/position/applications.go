package position

import "lockstep/node/broker/internal/metadata"

// With DefaultMQPullConsumer or assign(), it is the application that asks for offsets and ends, in any order and for any
// purpose, and it may heed no move. So it always gets the true end, and its heartbeat fixes no start. Its first pull in a
// queue fixes the start of that queue alone, which then answers its offset queries (Q7). Its query takes over the start of
// another broker group, as a tool's does. It is sent back there once if it then begins at the end.

// maxPullTimes bounds Tracker.pullTimes. Beyond it, all are forgotten.
const maxPullTimes = 1 << 14

// isApplication reports such a consumer. Only a client's own subscription has a version.
func (c *Consumer) isApplication() bool {
	return c.Registered && !c.Pushes && !c.Pops && !c.Broadcasts && c.Reader.Version == 0
}

// mayBeApplication also holds before a pull consumer's heartbeat.
func (c *Consumer) mayBeApplication() bool { return c.isApplication() || !c.Registered && !c.Pushes }

// hasPulledStart reports a start that a pull has fixed. Below feature level 8, those of a whole topic look the same, and count for none.
func (t *Tracker) hasPulledStart(k metadata.GroupQueue) bool {
	sub := t.tables.Subscription(keyOf(k))
	return sub.Queue(k.Queue).HasStart && (sub.Started == 0 || sub.StartMillis != 0)
}

// startAtPull follows an application's pull in a queue where its group has no offset.
func (t *Tracker) startAtPull(k metadata.GroupQueue, offset int64) {
	key := keyOf(k)
	fits := remembered(key) && offset <= t.broker.Bounds(k.Topic, k.Queue).End
	if !fits || !t.lacksPosition(key, k.Queue) || !t.tables.HasRoomFor(key, metadata.Filter{}, k.Queue+1) {
		return
	}
	if start := t.tables.LatestStart(key, k.Queue); start != metadata.NoOffset {
		offset = min(offset, start)
	}
	t.setStart(k, offset)
	t.tables.StoreSubscriptions(t.broker.Now()) // before any message that is sent from now on
}

// notePullTime comes before such a consumer's pull may give its group a first position in the topic.
func (t *Tracker) notePullTime(k metadata.OffsetKey) {
	if !remembered(k) || t.tables.HasStarted(k) {
		return
	}
	if len(t.pullTimes) >= maxPullTimes {
		clear(t.pullTimes)
	}
	t.pullTimes[k.Detached()] = t.broker.Now().Wall
}

// PulledAt is when an application has pulled a topic just before its group got a position there, or 0 if this master has
// not seen that. The position itself does not say so, because the message before it may be days old.
func (t *Tracker) PulledAt(k metadata.OffsetKey) (millis int64) { return t.pullTimes[k] }
