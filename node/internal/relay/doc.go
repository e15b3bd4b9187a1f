// Package relay carries clients' requests to whichever broker is master, and holds them
// while none is. The proxy and a former master both use it.
//
// Each client connection is a tunnel with its own upstream connection. Brokers therefore
// see one connection per client, and no client waits behind another.
//
// # In a failover
//
// The relay keeps a long poll open at every name server, and follows the master with the highest epoch.
// Name servers without that long poll are asked every 100 ms. If they all fail, the relay keeps its
// last master. While a group has none, it keeps each request for up to proxyHoldMillis, its hold.
//
//   - A send that no master has accepted is held in order. When the hold ends it is refused, since
//     nothing was stored.
//   - A send that was in flight at the crash is resent within its hold. If that fails, its outcome is
//     unknown.
//   - A one-way send is held for at least proxyAnswerTimeoutMillis, and resent only until the master has accepted
//     one. Later ones are lost if that master crashes. A client whose one-way sends do not get through is not read.
//     The connection to a replaced master stays open until that has read them, for at most proxyAnswerTimeoutMillis.
//   - Any send of the Go or C++ client may be one-way. Its hold does not run while a master is slow to answer it, or hands over.
//   - After refusing a send-back of the C++ client, the relay connects anew. The master then delivers the message again (Q11).
//   - The last full heartbeat is replayed, without the groups that the client has left, if it is at
//     most 120 s old.
//   - A long poll is replayed for its remaining time, without the offset that it committed.
//   - A list of a group's consumers is delayed for 300 ms after all have reconnected, so that nobody rebalances
//     on a partial list.
//   - An error that the client would take for a fact about its group is dropped (Q1).
//   - While a master owes an answer, the relay writes to the connection every second, so that a
//     restarted host resets it.
//
// One step sends or ends at most 2,048 requests, and the connections take turns of 256.
// Connections with a held send are dialled again first, and the others at 64 in 10 ms.
//
// The proxy also keeps a client's sends in order. After a refusal or a new connection, it passes them
// on one at a time until one is accepted, or has waited at the broker for 250 ms. Only pipelined sends that were
// already in flight can overtake a refused one, and not those of the same FIFO call (package chain).
//
// A C++ consumer or an orderly Go consumer would bypass the proxy: it returns a failed message (code 36) to the store
// host that the message names. For C++, and on connections that lock queues, the proxy therefore writes its own
// address into pulled messages.
//
// # Checksums
//
// A stock client's requests have no checksum, so the proxy adds one for the way to the broker. Lockstep
// checks it and answers with one, and RocketMQ ignores it. RocketMQ's access control would refuse a
// signed request with a checksum, though. A connection's first signed request therefore waits one round
// trip, at most 0.5 s, for a proof that the broker is Lockstep. Without that proof, and in a replayed
// heartbeat, a signed request has only its signature.
//
// # Forwarding
//
// A former master forwards sends, pulls, offset commits and queue locks, and holds them in the same
// way. Pulls, commits and offset queries name their consumer (wire.Member), but a repeated commit does not.
// Other replicas forward what the broker's dispatch table says (Q2).
// Forwarded requests and their answers carry a checksum, even if
// the client sent none. Only a one-way send is forwarded twice. A long poll that cannot reach the successor
// within the hold is refused, so that its client asks for the route. A stopped master forwards until
// forwardAfterStopMillis has passed, a second signal comes, or no member of its group is left. Once
// restarted, it forwards like any slave. If it becomes master again, a connection's new sends queue
// behind those that it still holds.
package relay
