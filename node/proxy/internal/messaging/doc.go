// Package messaging serves RocketMQ 5's gRPC MessagingService. It turns each call into remoting
// requests, which the relay holds through an election and resends. Whatever it remembers can be
// rebuilt from the next call.
//
// Receipt handles and transaction ids name their broker group and offsets, so any proxy can serve the
// next call. A client is known by its id, on any connection. On SIGTERM a proxy sends GOAWAY, ends the
// long polls and finishes the other calls.
//
// A proxy inflates a stored message once for all gRPC consumers that get it at about the same time. It
// keeps the latest bodies for that, up to four times the largest.
//
// # Renewal
//
// Brokers renew a push consumer's messages under its client id, once a proxy has written them and
// handed them over. A message that may never have reached the consumer is not renewed. That is so if
// the connection breaks within a minute of the answer, or the proxy dies within a second, and before
// the consumer's next receive from that queue at that proxy. The second is for the answer to leave the
// proxy's buffers. If a consumer makes its next receive at another proxy and stops within that second,
// the unacknowledged messages of that answer return after 60 s, not 1 s.
//
// Messages that come in the last half second before a call's deadline are given back. The client might time out just
// as they are written, and its next receive would then look like their receipt.
//
// Suppose that the proxy has written a message for a push consumer, and the gateway dies before passing
// it on. The proxy takes the message for delivered, and the consumer's heartbeats keep it invisible. It
// is not lost, and returns in one of these ways:
//
//   - It returns at once if the consumer asks again under the same attempt id. Java's and Python's do
//     after any failure, and Go's never.
//   - It returns 60 s after its delivery if the gateway cancels the telemetry stream or a receive at
//     any proxy, within 30 s and before the consumer's next receive from that queue.
//   - Otherwise, or if the master changes in between, nothing tells the loss from a slow listener. The
//     message returns when the consumer stops, or after renewMaxTimeMillis.
//
// A consumer with a full cache delays its next receive, so a cancelled call can make it get its last
// batch twice.
//
// # New consumer groups
//
// A new consumer group is started in all broker groups of the topic by its first receive. If one broker
// group cannot be reached then, the consumer group later starts there at the time of that first
// receive, by the wall clock. If no proxy or master remembers the time, it starts at the first message.
// A proxy that finds no start while one broker group is silent goes back a minute, because that one may
// know of it. So messages are skipped only if the consumer changes its proxy, and the only broker
// groups that have started it are then out of the route, or silent more than a minute after that start.
// The start is a record like any other. If weak settings lose it in a failover, the group starts again
// at the newest message there. A receive ends with "no new message" only if a broker group has stored
// the start, and fails otherwise.
//
// # Credentials of gRPC calls
//
// A call does nothing at the proxy until a broker has accepted its credentials. The proxy asks once for
// each signed date, which costs one round trip, and trusts the answer for a minute, or until the broker
// group that gave it denies the credentials. Most SDKs sign a new date every second. A replicated user
// may exist in one broker group alone, so a wrong secret gets 50002 instead of 40100 while another
// group has no master. While no broker answers, so does any call with a new date, also a route query. A
// heartbeat then gets OK, and has no effect. If only some groups check signatures, credentials that
// those deny count as none.
package messaging
