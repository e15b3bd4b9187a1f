// Package sendqueue decides when a send has its turn, and holds it until then. It knows nothing of a send's contents:
// a Producer stores or refuses what the queue hands to it.
//
// A send waits if the disk is behind, the window of package overload is full, deduplication still reads the log, or an earlier
// send waits. A former master's sends pass the same queue on their way to the relay.
//
// # Turns
//
// Each connection has a line. The oldest send goes first. In an overload, and while one-way sends wait, the line that
// has had the fewest bytes goes first instead. Those of closed connections count as one.
//
// # The kinds of send
//
// An Awaited send is refused during an excess, unless its line is light, and in any case before its client gives up.
//
// A OneWay send waits for as long as the group moves. Once the queue is full, the fullest connections are slowed.
// After a hand-over or a stop, it goes on to the successor if there is one.
//
// The Go and C++ clients set no flag on a one-way send, so all their sends are Ambiguous. In place of a refusal, such a send
// is answered early, and is OneWay from then on. A prompt repeat shows that its client listens: it supersedes the first try,
// and is Awaited. If every try were stored, half the capacity would be an overload too.
// C++ gives each try a new key, and Go gives a batch none, so such a repeat is only an equal send. It counts once most errors of
// that connection have had one.
//
// Without a window there is no slowing, the order is that of arrival, and every send is Awaited.
//
// # Invariants
//
//   - A connection's sends have their turns in their order of arrival.
//   - The queue's bytes are counted exactly, and stay within twice their limit.
package sendqueue
