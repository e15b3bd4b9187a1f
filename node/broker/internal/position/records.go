package position

import (
	"cmp"
	"slices"

	"lockstep/node"
	"lockstep/node/broker/internal/metadata"
)

const (
	// maxTrustedQueues bounds the records that are trusted. Beyond it, all doubt ends.
	maxTrustedQueues = 1 << 20
	// maxFirstPulls bounds each other kind of record that recordCounts counts.
	maxFirstPulls = 1 << 18
	// allConnections is the session of the records that hold for every connection.
	allConnections node.SessionID = 0
)

// record is what a broker has seen of one connection in one queue of a group. The zero value is not stored.
type record struct {
	// trusted says that this master no longer doubts the connection's position (Q4). It ends with the doubt.
	trusted bool
	// lowestPull is the lowest offset that it has pulled while its consumer or its group had no offset (Q7, Q9).
	lowestPull optionalOffset
	// toldNoneAt is the queue's visible end when it was told that the group has no offset. It lasts until it has begun (Q7).
	toldNoneAt optionalOffset
	// steadySince is when it has last begun at its group's position, or 0 (Q11).
	steadySince turn
	// ownStart is where a broadcasting consumer has to begin. It lasts until it has.
	ownStart optionalOffset
	// The next three are only in the records of ofAnyGroup, which hold nothing else.
	choice  choice
	toldEnd int64          // with askedForEnd
	nextEnd optionalOffset // with undecided: the answer if its next request asks for the end
	// reset is the target of a reset that a broadcasting consumer has yet to follow (M11).
	reset optionalOffset
}

type optionalOffset struct {
	offset int64
	known  bool
}

func some(offset int64) optionalOffset { return optionalOffset{offset, true} }

// records lasts across changes of role. A connection's records end with it.
type records struct {
	bySession map[node.SessionID]map[metadata.GroupQueue]record
	counts    recordCounts
}

// recordCounts counts the records that fall under each limit.
type recordCounts struct{ trusted, pulled, toldNone, choices, steady int }

func (c *recordCounts) add(r record, n int) {
	if r.trusted {
		c.trusted += n
	}
	if r.lowestPull.known {
		c.pulled += n
	}
	if r.toldNoneAt.known {
		c.toldNone += n
	}
	if r.steadySince != 0 {
		c.steady += n
	}
	if r.choice != noChoice {
		c.choices += n
	}
}

func (rs *records) get(s node.SessionID, k metadata.GroupQueue) record { return rs.bySession[s][k] }

// set replaces a record. The names in k may point into a frame.
func (rs *records) set(s node.SessionID, k metadata.GroupQueue, r record) {
	if r != (record{}) {
		k = detached(k) // an assignment replaces the key too
	}
	rs.setDetached(s, k, r)
}

func (rs *records) setDetached(s node.SessionID, k metadata.GroupQueue, r record) {
	queues := rs.bySession[s]
	rs.counts.add(queues[k], -1)
	rs.counts.add(r, 1)
	switch {
	case r == record{}:
		delete(queues, k)
	case queues == nil:
		rs.bySession[s] = map[metadata.GroupQueue]record{k: r}
	default:
		queues[k] = r
	}
}

func (rs *records) dropSession(s node.SessionID) {
	for _, r := range rs.bySession[s] { // tidy:unordered only sums are made
		rs.counts.add(r, -1)
	}
	delete(rs.bySession, s)
}

// dropTrust follows the end of a doubt.
func (rs *records) dropTrust() {
	if rs.counts.trusted == 0 {
		return
	}
	for s, queues := range rs.bySession { // tidy:unordered each record is changed alone
		for k, r := range queues { // tidy:unordered each record is changed alone
			r.trusted = false
			rs.setDetached(s, k, r)
		}
		if len(queues) == 0 {
			delete(rs.bySession, s)
		}
	}
}

// notePull returns the connection's lowest pull so far, or metadata.NoOffset if there is no room for it.
func (rs *records) notePull(s node.SessionID, k metadata.GroupQueue, offset int64) int64 {
	r := rs.get(s, k)
	switch {
	case r.lowestPull.known && r.lowestPull.offset <= offset:
		return r.lowestPull.offset
	case !r.lowestPull.known && rs.counts.pulled >= maxFirstPulls:
		return metadata.NoOffset
	}
	r.lowestPull = some(offset)
	rs.set(s, k, r)
	return offset
}

func (rs *records) forgetPulls(s node.SessionID, k metadata.GroupQueue) {
	if r := rs.get(s, k); r.lowestPull.known {
		r.lowestPull = optionalOffset{}
		rs.set(s, k, r)
	}
}

// forgetPullsOfAllGroups is forgetPulls for a request that names no group.
func (rs *records) forgetPullsOfAllGroups(s node.SessionID, topic string, queue int32) {
	if rs.counts.pulled == 0 {
		return
	}
	for k := range rs.bySession[s] { // tidy:unordered each record is changed alone
		if k.Topic == topic && k.Queue == queue {
			rs.forgetPulls(s, k)
		}
	}
}

// pulledQueues lists in order the queues of a group in which a connection has a lowest pull.
func (rs *records) pulledQueues(s node.SessionID, group string) (queues []metadata.GroupQueue) {
	if rs.counts.pulled == 0 {
		return nil
	}
	for k, r := range rs.bySession[s] { // tidy:unordered sorted below
		if r.lowestPull.known && k.Group == group {
			queues = append(queues, k)
		}
	}
	slices.SortFunc(queues, func(a, b metadata.GroupQueue) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Queue, b.Queue))
	})
	return queues
}
