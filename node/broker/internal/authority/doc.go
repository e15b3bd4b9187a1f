// Package authority decides whether this broker may write: it owns the role, the lease and the graceful stop.
//
// Link talks to the controllers, and keeps their latest word as a View. Authority acts on that view. In classic
// mode, Configured supplies the view from the broker's file. DLedger mode does not use this package.
//
// # The link
//
// A new store first applies for a broker id. Each start then registers its incarnation, and nominates itself if the
// group has no master. Heartbeats go to every controller, and the other requests to the leader. The answer to a
// registration, a nomination or a poll is each enough to learn the role, so a lost notice only costs time.
//
// # Roles
//
// A broker starts without a role. Only a view with a higher epoch gives it one, so a role that was lost never
// returns in the same epoch. A view that names an earlier boot of this store as master is ignored, because this
// boot may lack what that one wrote (P4). The controllers elect again once this boot has registered.
//
// Every change begins with LoseRole, which acts at once. It ends the lease, closes all replication sessions and drops
// the set. Waiting producers get "outcome unknown" (S1). The new role then passes through phases. Each is a condition
// that is checked until it holds, so no lost or repeated fact can skip one.
//
//   - Settling: the log becomes durable, and a truncation that has begun is finished (P10). A slave also waits until
//     no producer waits and the new epoch is saved.
//   - Following: a slave copies from its master.
//   - Barrier: a master has kept its whole tail, and has appended the first record of its epoch (P7). It waits until
//     that record, the epoch list and the highest epoch are durable. ASYNC_FLUSH also needs a flag on the disk, which
//     tells the next start that a crash may have lost acknowledged records (P1). No lease and no slave is needed.
//   - Serving: a master takes the set of its election, which is usually itself alone.
//
// A serving master may still be unwritable. Unwritable gives the first reason in this order: a failed store, a stop,
// no role, no lease, a moved or removed store, a full disk, a hand-over, and a set below minInSyncReplicas.
// Admit adds overload. A refused request has stored nothing.
//
// # The lease
//
// The answer to a master's heartbeat grants a lease, also during its promotion. The lease counts on the monotonic
// clock from when that heartbeat was sent, less a margin, so a delayed answer is worth less. A grant must name this
// broker, epoch and boot, and have a higher generation than the last. A lower one counts only if it was asked for
// after the lease had run out, because controllers may have been rolled back. No grant shortens a lease.
//
// A master whose lease ends keeps its role, and neither admits nor acknowledges (P12). A later grant lets it go on
// in the same epoch. With writeLease=replicas, the answers of the whole set prolong a lease, unless the controllers
// have ordered that withheld (P27).
//
// A lease does not prove that no successor exists, because an early election may pass it (P22). Sends are safe, since
// they need the winner's acknowledgement. A request that writes nothing, such as a lock renewal, needs
// AwaitConfirmation. It waits for the answer to something that was sent after its arrival, at most for slaveTimeout.
// A grant is such an answer, unless the controllers fear that they have lost entries (P28). Under all-in-sync, so are
// the answers of the whole set.
//
// # Stopping and handing over
//
// A graceful stop has four stages (P20). A slave, or a master without a successor, begins with the third.
//
//  1. StopSet. The master admits no more, and waits until the set has its whole log.
//  2. StopHandover. It ends its lease and says so, which lets the controllers elect its successor at once. It names the member that
//     has acknowledged most, and waits for a higher epoch. The first two stages together last at most handoverTimeoutMillis.
//  3. StopDraining. The broker leaves the routes and its role, and writes the log, the queues and the JSON tables.
//  4. StopMark. It writes the clean-stop mark, as its last operation.
//
// A second signal, or a disk too full for the third stage, ends the broker without the mark.
//
// A master also gives way while it keeps running, but only on the controllers' advice. With a full or damaged disk,
// it first waits until the set has its log. With a slow disk or too few slaves it cannot drain, and gives way at once
// if the policy has put every acknowledged record on a slave.
//
// # Invariants
//
// The simulator checks these after each step, in invariants.go:
//
//   - A serving master's barrier is durable, and its files name its epoch.
//   - Only a master holds a lease, and only for its own epoch.
//   - A broker that has told the controllers that it is fenced asks for no further lease in that epoch.
//
// # A worked failure
//
// Master A sends a heartbeat at 0 s, and is then paused. The controllers grant 10 s, hear nothing more, and elect B
// when those have passed. At 15 s, A resumes and reads the grant.
//
// If the lease counted from the answer, A would now write beside B. Under inSyncReplicas=1 it would acknowledge
// messages that it later has to truncate. Counted from the heartbeat, nothing is left of the grant, and A refuses
// sends. Its next poll brings B's epoch. It loses its role, settles, and follows B.
package authority
