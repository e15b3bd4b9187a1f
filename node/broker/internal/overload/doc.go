// Package overload decides when a master refuses a send that would time out after the earlier ones.
//
// A master that stores everything under overload acknowledges nothing: its backlog grows until every send waits
// longer than its time-out. A master that keeps the backlog short acknowledges all that its disks and links carry.
//
// # Measuring
//
// A record is proven once it satisfies the acknowledgement policy. The backlog is what is appended and not proven.
// A Meter follows both ends of the backlog, and takes samples of the rate at which records are proven.
//
// That rate is the group's capacity only if the group is saturated. Otherwise it is merely the clients' load. So it
// counts only while proofs are late, and the samples show one of three patterns:
//
//   - Steady: the rates agree, and the latency grows or is high. Full links look like this.
//   - Swelling: the latency has grown step by step. A throttled disk looks like this, because each batch is larger than
//     the last. The capacity is then only rough.
//   - Jammed: for several samples in a row, every record has waited too long.
//
// A stall makes the rate collapse, and TCP's slow start makes it soar. Slow syncs delay even the first small write,
// and give erratic rates. A long round trip gives a latency that stays level. The Meter learns that latency, and takes no
// samples until proofs exceed it.
//
// A throttled disk proves few and ever larger batches, so a master has only two or three samples before it is too late.
// While one is due (Meter.Suspects), the master stores only what the highest rate so far would prove in time. The rest waits
// in the send queue, where it can still be refused. A send whose time in the queue is over is stored, unless the disk is
// behind by then or Refuses applies.
//
// # Deciding
//
// Refuses is the rule. It has two thresholds. Refusals begin only when a send would clearly miss its time-out, so a
// burst that can be served is served. From then on the master sheds: it keeps the backlog well below the time-out.
// Shedding ends when the group has kept up with all sends for half a time-out. It also ends when for three times as long
// no send was refused, or no proof was late.
//
// # A worked overload
//
// The links carry 1 MB/s, clients offer 2 MB/s, and the time-out is 3 s. After 3.15 s the backlog is 3.15 MB. Refusals
// begin, and the last 0.3 MB that were stored time out. After 5 s the backlog is 1.2 MB. From then on every second
// send is refused, and the others are acknowledged after 1.2 s.
//
// Nothing here affects safety: a refused send has stored nothing, and no acknowledgement depends on a Meter.
package overload
