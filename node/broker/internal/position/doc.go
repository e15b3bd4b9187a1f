// Package position decides where a consumer stands in a queue, so that its group skips no message. It sends nothing.
//
// A [Tracker] hears of each request that concerns a position, and returns one verdict, which package consume carries out:
//
//	[Tracker.Subscribe]  a heartbeat names a topic
//	[Tracker.Query]      a consumer asks where to begin
//	[Tracker.Pull]       it pulls, and may commit with that
//	[Tracker.Commit]     it commits
//
// The tracker gathers the evidence, and the pure table in table.go decides. What must outlast a master is in package
// metadata: a group's offsets, starts, filters and marks. What the broker has seen of a connection in a queue is one
// record in memory (records.go). The exhaustive searches among the tests call the tracker as a broker does.
//
// # A lost tail (Q4)
//
// A master may lack the tail of the log that consumers have read, and then gives those queue offsets to new
// messages. A consumer that went on at its old position would skip them. The end of the queue does not show that,
// because a busy queue passes the old position before the consumer returns. So such a master doubts positions beyond
// evidence.limit. That includes every master that has met no other since its start, because all stores may be snapshots.
// Only code 21 lowers a push consumer's own offset. The C++ client keeps it even then, so its old offsets are
// fenced off after every move back (fence.go). A broadcaster or a pull consumer is sent back once, unless it has sought.
//
// # A pull beyond the queue's end (Q6)
//
// A pull can lie beyond the queue's end because the master was replaced, or because all stores were reverted.
// After code 21 a push consumer drops what it has fetched, and commits the offset of the answer. If that were the
// queue's end, a busy consumer would move forward, past messages that it has not consumed. So it goes to an offset
// up to which its group is known to have consumed. The price is repeats. No such offset is known of a consumer that keeps
// its own, so only a master that proves to have no successor moves it. One without a lease moves nobody.
//
// # A group's start (Q7)
//
// A subscription of a clustering group counts from the heartbeat that first names it. The master then logs its filter
// (filters.go). A group's start is fixed once (starts.go), so that a member which gains a queue later
// begins there too. It is no later than the start in the topic's other broker groups, which package peerstarts finds.
// A new master also allows for groups that began while it was away (lateclients.go). A consumer that may have its own
// idea is not told the start as its offset. It begins there if it chooses the end (ownposition.go, sidechoices.go).
// An application that asks by itself has a start only where it has pulled (applications.go). A broadcaster has a start
// of its own, which its first heartbeat or its offsets in other queues show (broadcasters.go).
//
// # Several filters (Q8)
//
// While a group has several filters, a member's offset is the mark of its own filter (marks.go).
// Its pulls replay what the others have passed over (replay.go). An added filter inherits the marks of those that it
// overlaps (overlap.go), and may take the place of one that no member has (filterlist.go).
//
// # A missed offset (Q9)
//
// A consumer may pull a queue without having begun at that offset. The C++ client begins at the end after a failed
// query, and a member may change its filter while it holds a queue. Both go back. An idle client takes the position of
// an empty answer for its progress, so a slave moves the C++ client too, and a broker that cannot decide answers an error.
//
// # A lost retry (Q11)
//
// The old C++ client commits a failed message also if its send-back has found no server, or was refused. So it goes back
// to its group's position on a new connection, at a new master, and after a refusal that will pass (retries.go).
package position
