// Package latesend recognises the sends that a network fault has delayed until their clients have given up.
//
// TCP delivers what it holds once a fault ends, also after its sender has closed the connection. The producer has meanwhile
// repeated the message on another connection, and sent later ones. Storing the old try would break the order of its key.
// A send does not say when its client gives up, and a client's clock proves nothing. So both rules decide by connection.
//
// # The master was replaced
//
// When a master is replaced without a hand-over, each of its connections becomes outdated. The broker refuses the sends
// that a client may await on it, and then closes it, so that the client dials again. A new connection holds nothing old.
//
// The close must not lose what else the client has sent, such as one-way sends and send-backs. Those can arrive a minute
// after the fault has ended, when TCP next retransmits. So only a refusal leads to a close, and only once nothing of that kind
// has come for a moment. A connection without a refusal stays open, and is trusted again after it has worked for 30 s.
//
// # The client has replaced its connection
//
// Java, C++ and the proxy leave a connection after a time-out. The master may stay the same, and then gets both the new
// connection's sends and the old one's. A send to a topic with keys is overtaken if all of this holds:
//
//   - Its connection has been silent, and the same process has opened another one meanwhile.
//   - That other connection has sent to the same queue.
//   - The send was made before the other connection's requests.
//
// The process is known by its address and the beginning of the message's UNIQ_KEY. Stock clients number the requests of all
// their connections with one counter. A relay numbers them anew, but its id of a send holds the time of arrival there.
package latesend
