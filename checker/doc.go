// Package checker is the independent judge: it reads histories of clients, typed
// events and the true contents of disks, and knows no node code. Each judge
// returns findings; no findings from a judge that had nothing to look at is
// itself a finding (vacuous), and an undecided check is a failure.
//
// The harness feeds these judges, and adds its own: package judge follows the disks and what faults
// have taken from them, promise checks each answer as it leaves, workload checks what each feature's
// clients see, and healing checks convergence. The rest of this comment holds for all of them.
//
// A finding is a violation, or a miss of a bound on speed; see Finding.Miss. A miss never ends a run, and
// only a sweep of fresh seeds allows it. docs/test/sweeps.md lists the bounds with their hard limits.
//
// # The specification
//
// These cases may look like faults. They are correct behaviour in every run, strict or not.
//
//   - A record may be gone from a broker if it lies below the first segment there. Its handles are then
//     refused, a repeated send may be answered with its place, and consumers need not get it.
//   - A message has at most one copy for each try that got no definite answer, and one more if it was
//     acknowledged. Inside the deduplication window it has one, unless retention
//     has deleted the original. At a new or restarted master, the window is shorter by the error of the wall clocks.
//     A proxy's resend adds none, unless a broker has restarted with a wrong wall clock.
//   - An acknowledgement needs the copies of the committed set, or of the previous set until the master
//     hears of the change. A copy counts if the disk held it when its broker acknowledged it.
//   - A member whose store a fault has taken is not asked for older messages until it is proposed
//     again. The next master still is.
//   - After an early election the old master may hold its lease. The successor must hold all that it
//     acknowledges. A master that is paused or in a step need not say that it is fenced.
//   - With timerCountDowntime, a restart may shorten a timer or an invisible time by the error of the
//     wall clocks. A new gRPC consumer group may start that much later.
//   - Some successes need no record: a slave's answer to a topic deletion, a classic slave's to a
//     commit, and a commit for a group and topic whose offsets were reset.
//   - With writeLease=off, a replaced master's locks may overlap its successor's.
//
// # After a rewrite
//
// An open random world rewrites history by an unclean election that its settings or faults explain, an
// excused loss, a request to skip a record, a forged record, or a rollback of all controllers. Ordinary
// cuts, rot and expiry rewrite nothing. Findings from before the first rewrite stand, and so do these:
//
//   - All of the judges world, plan, activity, liveness, convergence, repair, invariant and members.
//   - All of the ledger but seen-lost and change-lost, and all of the queue judge but read-lost.
//   - A stored message that never reaches its consumers: pending/lost, pop/never-delivered,
//     pop/never-returns, pop/vanished, grpc/skipped, position/skip and position/stuck.
//   - promise/expired-early, promise/lease-granted-twice, promise/silent-drop, position/spin, and the
//     drill's assertions.
//
// Any other finding is counted by its name under the excuse Rewritten. That includes those which are made
// at the end and cannot be dated, such as register/not-linearizable. The price is that such a world finds
// no bug of a feature after its rewrite. Strict worlds, scripted drills, drill files and worlds with
// exactLoss have no such filter.
//
// # Counted exemptions
//
// These hold in strict worlds too. A report counts each use among its marks, under "exempt:", and as a
// skipped check.
//
//   - A slave's tables are not compared while it lacks its last checkpoint, if it has deleted a damaged
//     segment that held the checkpoint or lay behind it.
//   - After a rollback of the controllers, reads of a group's record are not judged until its next
//     election, if the record has changed since the restored image was taken.
//   - A broker that restarts with an inherited epoch and no record may doubt its store, but only
//     because its log is empty and was not in that epoch.
//   - A C++ member may be moved back after a new connection, a new master or a broker's fault since it took the queue.
//     So may one that has asked a slave for its offset within 5 s after a new master began.
//   - A consumer may spin if maxHeldPulls is below 100, or polls are held for 50 ms at most.
//   - A broker that answers as master after a later epoch has served may move a consumer back from beyond
//     its visible end: with code 21, to the target of Q6. That never excuses a skip. With slaveReadEnable it may
//     also move a member back that has read at a slave of its successor.
//   - With slaveReadEnable, the first master after a restart of its whole group may move a member back, and send a watcher
//     back with code 20. It cannot tell the restart from a revert, nor what a slave has served (Q4). A predecessor that a fault
//     has struck within its first second does not count. Once it has been replaced, it needs no slaveReadEnable to send a
//     watcher back. A classic master may send a watcher back too, if its claim was broken or another broker was master
//     before. So may any master of an unclean, all-back or rebuilt election.
//   - Wiped controllers may elect an epoch again, if no broker has begun to lead it or a later one, and
//     no running broker has heard of it.
//   - A name server may name an earlier master again, if no registration with a later epoch has reached it
//     for brokerExpiryMillis, less a tenth for drift. A fault at each such broker, or at the name server,
//     must explain that silence.
//
// A user's setting can give up a promise. scenarios/internal/userconf lists the checks that a run then leaves out and counts.
//
// # What is not judged
//
// Some cases are outside a judge's scope. A judge that skips a check for one of them says so through
// Checks.Skips, with a Check from skippable.go, and a sweep prints the counts. Cases that only widen a
// limit are not counted. Nor are those of a repair world's own damage, of a controller with a lost branch,
// and the checks that a run in real time lacks.
//
// Of logs and messages:
//
//   - What a slave or a deposed master delivers is not compared with the SyncStateSet. It must still be
//     on every later master.
//   - Truncations are checked only at members of the set, and not in an unclean epoch. In a strict
//     world no epoch counts as unclean, whatever the controllers call it.
//   - A disk that lies about syncs counts as durable until it loses power.
//   - A controller whose disk a fault has taken still counts as a holder of the entries that it had
//     acknowledged before, until the term changes.
//   - Replicas that the last phase leaves broken are not compared with the master.
//   - A delivery of the record that a repair world has forged is not compared with the other logs, and
//     a pull may pass a message from then on.
//   - A replaced master's late answer is not compared with a successor from which a fault has taken
//     bytes since. The next master must still hold the message.
//   - A restarted member whose disk has gone back without a trace is not asked for messages until it
//     has rejoined.
//   - A truncation need not keep its last message aside if that has expired or is damaged, or if the
//     disk has ever been full.
//   - A DLedger member may cut a last entry that has no trailer, or a whole log that a peer's retention
//     has passed. Later masters must still hold every message.
//   - The age of a deleted segment is not checked at a broker with cleanFileForciblyEnable whose disk has
//     been full. Only from then on may the logs of its group lose unexpired beginnings.
//   - The bytes in a step's pull answers are not checked once a broker has forwarded requests.
//   - A raised fileReservedTime is demanded only in strict worlds with one group and equal wall clocks,
//     and only of a broker whose disk has never needed room.
//   - A master need not agree to skip a damaged record that expires on all replicas meanwhile.
//   - A store's queues are not compared with its log while a truncation waits for room on the disk.
//   - With several groups, a client's retry is not held to one copy, because it may go to another group.
//
// Of features:
//
//   - A broker's tables are not compared while it has no role or truncates its log, nor if its disk does
//     not catch up with it within half a second. Tables and the order of a FIFO queue are not judged
//     between a torn or skipped record, or the start of a log that has expired, and the next checkpoint.
//   - The reference model does not compare a broker's answer with its tables if the broker has changed its role
//     since the request, has no role, or is a slave with a harmed disk. Nor does it while the log lacks a checkpoint.
//     After a start or a failover, a broker may show less than its predecessor, until it has confirmed that much itself.
//     Consumers then get messages late or twice, and skip none.
//   - Each row of that model names the causes for which it allows a refusal, an empty answer or a move back. A leader
//     of the controllers may be busy after any fault of the run, because its record may be in doubt.
//   - A dialogue's answers are not judged after a fault at its servers or a change of master, nor once its
//     first heartbeat is older than channelExpiredTimeout.
//   - A subscription is owed nothing once a deployment has dropped it, not even what was sent before. Its duty is not
//     judged after an excused loss.
//   - A query by key that spans a restart or a truncation is not judged.
//   - The watchers' offsets are not compared with their commits after a reset of their group.
//   - A watcher sets its own position, and may pass an offset at which it has read a lost message.
//   - A replica owes no commit that was answered since it started or stopped leading. A classic slave
//     without a master owes only those from before its log was last empty, and none if it has restarted
//     since after a loss or a full disk.
//   - A held pull has a second to be answered. A fault at its broker starts that second again. So do
//     other answers that fill maxUnsentBytes while they wait for replication, or their connection's eighth of it
//     while they are under way. The broker's word that its memory is full counts for three times the
//     longer of slaveTimeout and syncFlushTimeout.
//   - The order of a connection's sends is checked among the last 16, and not for a repeated send,
//     or for one that is repeated on another connection before its answer.
//   - Locks and invisible times may end a tenth early, for the drift of clocks. Invisible times and the
//     order of pops are judged only for the consumer groups whose offsets nothing resets.
//   - An SQL92 filter must deliver only matches. That it passes over none is checked only where no
//     visible message can be lost.
//   - The last accounts of pending and popped messages are left out if the run has not converged.
//
// Of controllers, elections and healing:
//
//   - A controller's store that a fault has ever harmed need not open, nor one whose peers have shown that
//     it lost writes.
//   - For eight entries after a change of members, a majority of the smaller membership commits.
//   - The failover after the healing may take longer by the waits for packets that servers lose meanwhile,
//     or still await at its start. Once a controller has restarted, it is not timed within half a heartbeat time-out
//     after a change of the leader.
//   - A controller that the operator has removed need not rejoin, nor start.
//   - A controller with a lost branch of the log is not judged until it has rejoined the others.
//   - What rolled-back controllers commit under epochs that were in use never comes into force, nor does
//     an election that overlooks a lost change of the set. A broker that acts on either is judged.
//   - After a wipe or a rollback of the controllers, each group's set epochs may begin anew once.
//   - An election needs no reason if the old master's disk has a scar, or if that broker still complains
//     of a disk that a fault has filled or harmed.
//   - A DLedger member whose disk was ever replaced or rolled back may doubt its store at any time. So may
//     a slave that retention has passed, until it has healed.
//   - When a successor is demanded, a slave that retention has passed counts as a lost disk until it has healed.
//   - Any earlier harm to a disk explains the repair of a derived file on it.
//   - A controller that has ever lost power need not notice the damage of its store. None need notice
//     it in a write that its crash has cut short, or in a snapshot that it has just replaced.
//   - A master that acknowledges alone, and needs a slave for its floor, may stop writing under overload
//     and recover late. Behind a proxy, the sends that begin while it cannot write may end unknown.
//   - Liveness beside a lasting fault is demanded only if the fault model covers that fault. In an open
//     world, a classic slave that has diverged and exited counts as gone. The disks must show the
//     divergence, unless the slave's is damaged or the master has expired all that the slave holds.
//
// A run in real time has no checks that need frames, disks and machines at one instant: those of leases,
// Raft, held pulls, retention, step budgets and derived state, and those of reads of a record.
//
// The judges read a damaged log as it was written, so its broker must answer as if it were whole; see
// Disks. These checks are left out only outside strict worlds:
//
//   - Holders, a slave's confirm offset and a deposed master's refusal of a handle are not checked in
//     an unclean epoch.
//   - Overlaps of leases, locks and invisible times are not checked with wildClocks=true.
//
// Where losses are accounted for exactly, a holder could lead if it ran, and for 5 s no fault had
// touched it or a majority of the controllers.
//
// Most verdicts rest on typed fields. A few judges match the text of an event, a remark or an error, so
// search the harness before you reword one.
package checker
