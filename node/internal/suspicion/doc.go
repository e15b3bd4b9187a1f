// Package suspicion has the rules by which masters and controllers call a peer slow, and
// by which they grow more patient.
//
// Masters report which slaves answer them, and every node reports how long its disk takes (P26). With
// the default time-out, a node is "far slower" in two cases:
//
//   - One delay reaches the time-out (1.5 s) and is eight times the others'.
//   - For three time-outs, its delays are four times the others' and longer by an eighth of the
//     time-out. A slave that is 400 ms away thus leaves the set after about 5 s.
//
// A disk that has taken a second for a write does not count as fast for the next 3 s, which can delay a
// hand-over for that long.
//
// # Leaving the set
//
// A slave whose connection closes leaves the set at once, unless the set would fall below
// minInSyncReplicas. Then it has haMaxTimeSlaveNotCatchup to return, because writes cannot continue
// without it anyway. Under a count policy, a slave that joins takes the place of members that are
// disconnected or do not answer within haSuspectSlaveMillis (slaveTimeout if that is 0), because an
// election would wait for them. If too few would remain for a write, the join waits until they answer
// or leave.
//
// A slave that replicates but does not reach the controllers is left out of the next set change, if
// enough members remain. A full slave leaves the set too. If the floor needs it, it stays until its
// segment ends.
//
// # Flapping
//
// These rules prevent flapping:
//
//   - A member that was dropped again waits twice as long to rejoin each time, up to two minutes,
//     unless writes need it.
//   - A silence that ends soon after it was suspected doubles that member's time-out, up to
//     maxHeartbeatTimeoutMillis or haMaxTimeSlaveNotCatchup.
//   - Each hand-over doubles the wait before the next, up to 30 s, and the old master is no successor
//     for a while.
//   - After five quiet minutes, each of these waits is halved again.
package suspicion
