// Package worlds holds the drills without a scripted fault: the steady cluster and random worlds.
//
// # Random worlds
//
// All strict worlds, and 11 of 12 open ones, are dense. They mostly have one group, 6 sends a second
// with bursts, and short timers. The rest are long: up to two groups and 100 sends a second, timers up
// to the defaults, and two to six faults at drawn times within a minute.
//
// In controller mode, about one world in six of either form has the timers that the daemons ship with.
//
// --set dense=true or dense=false selects one form. Settings that contradict the short timers get the
// long one.
//
// # Dense worlds
//
// Each world enables a random subset of fault kinds, and draws two to four episodes from it. An episode
// makes the replicas' logs differ, causes a recovery, and injects up to three more faults while that
// recovery runs. The world begins after ten acknowledged sends and ends when the cluster has converged.
//
// docs/reference/plans.md has the syntax of a step, its options and the roles that it can aim at.
// Its verb is a fault kind of sim/fault.go, one of the later sections, or one of these:
//
//   - "elect", update-topic, delete-topic and "reinstall" are an operator's actions.
//   - "promote" kills a classic master, and restarts the target as master. An open classic world ends so.
//   - "burst" and "idle" change the load, and "filter" starts an SQL92 consumer.
//   - "blackout" is a power loss that spares no page cache.
//   - "mend" judges liveness and ends the lasting faults.
//
// A fault without "for" lasts until liveness has been judged. Worlds draw such faults to cut links
// between servers, or to slow or hang a disk or a slave's link.
//
// In an open world, only the last minInSyncReplicas − 1 brokers by name lose acknowledged bytes.
// "blackout" exceeds that when acknowledgements rest on page caches.
//
// One episode in eight begins with a controller's disk that is full or fails for a while. That controller exits
// at its next write, and an operator starts it when the fault ends, also in a strict world.
//
// # Overloaded worlds
//
// One dense world in twenty has one group, bodies of 8 kB and a single episode. Before that, it limits all links
// between the brokers, the slaves' disks or all disks to "arg" messages a second. Producers offer loadPercent
// of that, which is 125 to 400. There are two verbs:
//
//   - "overload" pauses the workloads, and holds the group to the bounds of drill A22. Below twice the
//     capacity, the backlog grows slowly, so the measurement begins up to 15 s later. All bounds but that on
//     hand-overs are misses, up to a hard limit; the finding beyond it is overload/collapse.
//   - "surge" measures nothing. The workloads go on, and the episode strikes the overloaded group.
//
// A master sheds nothing for slaves that its acknowledgements can do without. So a pair with minInSyncReplicas=1 is
// judged for "no refusal" instead. If only minInSyncReplicas needs the slow slaves, the time to recover is not judged.
//
// These worlds lose no packets except by a fault. They have the shipped slaveTimeout, send queue, maxWaiters and limits of
// replication. Half of them have net.congestion. A world with a user's files is overloaded only if loadPercent is set.
//
// # Strict worlds
//
// Any broker may lose its disk, also the master, and any one node's disk may be damaged. Before each
// step, the world compares the losses from which a group has not healed with the fault model. A step
// that the model does not cover is delayed, made milder or left out. No step is added to protect the
// cluster.
//
// The plan of a strict world may hold only steps. Those that damage a disk are damage-file, and
// rot-record, bad-sector and rot-controller of repair worlds. Any other plan is refused, and needs
// strict=false.
//
// Each strict world ends with a last blow during a burst of sends: the master is gone for good, or all
// brokers restart, sometimes with the controllers. Or the controllers lose a change of the set or an
// election.
//
//   - "gone" kills the target, and the healing leaves it down.
//   - "repeat" makes the workloads send their unanswered requests again.
//   - wipe-controllers gives all controllers empty disks.
//
// # Disks that go back in time
//
// Strict worlds draw these for brokers of every mode, and for one of three controllers.
//
//   - snapshot-disk takes an image of the target's disk. With arg N it does so N ms after the world's
//     start.
//   - restore-disk restarts the target with that image.
//   - unmount-disk restarts the target on an empty disk, and keeps the old one.
//   - remount-disk restarts the target with the old disk, if it has healed on the empty one.
//   - lose-entries ends all faults, crashes the target brokers or, with arg 1, cuts them off from the
//     other brokers, and takes committed entries from the controllers. If one lags, the third returns
//     with its image, and the leader is away for 10 s. It must then come to the others' state.
//     Otherwise all three do, a second after the brokers.
//   - "propose" makes a controller append 32 entries that change nothing.
//   - late-founder refuses the target's connections to the other brokers from the world's start on.
//
// The rollback of a controller or a DLedger member waits until the other faults are about to end. The
// chain then waits until that member has healed, as it does after any loss of a controller's store.
//
// # Repair worlds
//
// Two open worlds in five lose no disk, and damage any replica instead, as long as each record keeps
// one good copy. All must become whole with no operator. Each repair must bring back the same bytes,
// and no pull may skip a stored message.
//
//   - rot-record and bad-sector damage another record on each target, running or not.
//   - rot-tail damages the records of a deposed master that a newer epoch has replaced.
//   - rot-entry, rot-epoch-file and rot-controller damage a consume queue entry, lockstep/epoch, or a
//     controller's store.
//   - lose-queue-file damages a consume queue file, its second half or its directory, while the broker
//     is down.
//   - rot-everywhere damages one message on all replicas, or on all but one that is down. An operator
//     then skips it.
//   - fork-record damages a slave's record, which stays valid. The slave must stop and name the offset.
//
// In other worlds, damage-file gives one or two files or folders of a stopped broker any kind of
// damage, within the fault budget.
//
// # What is drawn
//
// Half of the strict worlds have the default durability settings, with three or five replicas. The
// others draw their mode, their policy, the lease and the number of controllers. Smaller shares get
// proxies, reads from slaves, zones, a learner, two groups or a stock client's profile. Only open
// worlds get unclean elections or feature level 0. Three worlds in four get small thresholds.
// A third have crowded hosts, where clients' frames wait for all other facts. In a third, servers have certificates.
// In half, name servers keep their file and drop a broker that misses three registrations.
// About half of the worlds with controllers give them Pebble. One that draws rot-controller has the file store.
//
// Thresholds come from the daemons' option tables, so a new numeric key is drawn without an edit. Each
// count or size is made small with a probability of 1/2 or 1/6, and each duration with 1/10.
// setup/thresholds.go lists the keys that need a minimum. These worlds also sync their consume queues
// after at most 32 KiB (queueSyncBytes).
//
// # Pairs
//
// Only a rare seed draws a given fault into a given other one. TestPairsOfFaults therefore runs every
// ordered pair, on one node and on two, in each mode. "make test" runs a sample, and this runs all:
//
//	LOCKSTEP_DEPTH=3 go test ./scenarios/internal/drills/worlds -run PairsOfFaults -timeout 1h
//
// # Coverage
//
// A cell is a kind of fault, a role and a phase. Some cannot be reached, such as a master while there
// is none. These are the phases:
//
//   - A group is "electing" while it has no running master.
//   - A group is "promoting" while it has a master that does not serve yet.
//   - A group is "blocked" while it has a serving master that is not writable.
//   - A group is "degraded" while it has a writable master and a replica outside its set.
//   - A group is "steady" while it has a writable master and a full set.
//
// Coverage does not steer the search, because fresh seeds find bugs sooner than mutations of plans that
// reached a new cell.
//
// # Checks of dense worlds
//
// The first three find wrong state that has done no harm yet.
//
//   - Derived state. Before each step, each broker's tables are what its log gives. A slave with its
//     master's log has derived the same: also pending messages, messages in flight and queue ends.
//     Deduplication remembers exactly the marked records, and a DLedger follower's log equals its
//     leader's up to its match index. A master counts on every member of its committed set, and no
//     slave has confirmed more than its master.
//   - Holders. In a strict world, and under all-in-sync, a member that the election rule would let win
//     alone holds every acknowledged message. An open world leaves two cases to the ledger: all copies
//     were destroyed, or the only member may have lost unsynced bytes.
//   - Successor. In a strict world, after each election and set change, the rule finds a winner if the
//     master is gone, whenever the fault model covers that.
//   - Liveness during faults. A fault without "for" outlasts the chain. If the fault model covers it
//     with the cut-off and sick brokers taken as gone, the group must acknowledge half of the offered
//     sends over 2 s, with no operator. A strict world draws no other lasting fault.
//   - Elections. A master is replaced only after a fault at it or at a controller, after lost packets,
//     or on an operator's request.
//   - Repairs. A broker repairs a derived file only on a disk that a fault has damaged.
//   - Salvage. A truncation keeps the last message that it cuts, unless that has expired or the disk
//     was full.
//   - Doubts. In a strict world, a broker doubts its store only after a loss, and every loss heals once
//     the faults are over.
//   - Return. At the end, each replica is in the set, and each controller has applied the whole log.
//   - Encore. Once a world with early elections has been judged, its master exits. An election must follow
//     within 250 ms, twelve network delays and four syncs.
//   - Stale reads. After each commit, a probe reads the record from every controller, across
//     partitions. porcupine checks the answers.
//
// The operator of an open world replaces damaged disks when the faults end. If the cluster has not
// converged 40 s later, it follows the runbook: it finishes an upgrade, forces an election that has
// failed, and empties the stores of slaves that ask for it. A repair world must be whole before that.
// After 40 s it gets two kinds of help: an upgrade is finished if an election waits meanwhile, and the
// master's damage is skipped if all good copies have expired.
//
// # What worlds leave out
//
// Package faultmodel decides about each step, and docs/reference/left-out.md lists its reasons. The
// controllers lose entries only as a last blow, which ends all other faults, and gives way to "gone" if
// the model refuses it. A lasting slowdown of a disk ends its earlier one, because an operation under
// both could outlast the run. Worlds that damage a disk scrub every 2 to 4 s, and do not end
// before the damage can have been found.
//
// Some steps are not drawn with certain settings, and so are not counted:
//
//   - All controllers are wiped, or lose entries, only with leases and without the workload
//     "registers", whose data would go with them.
//   - A disk or link is slow for good only where the settings drop a slow replica. Elsewhere the disk
//     hangs.
//   - Beside retention, wall clocks are stepped only in worlds whose clocks differ from the start.
//
// Random worlds do not forge frames, order a rebuild, or recover the controllers from a backup. Drills
// cover those.
//
// # Focused sweeps
//
// These five situations of drill sweep --with are rare, and give more than their share of failures. make nightly
// sweeps one of them each night, in turn.
//
//   - lose-entries: The controllers lose committed entries (9 % of the seeds).
//   - disk-lies: A disk ignores syncs (6 % of the seeds).
//   - rot-record,retention: A record is damaged while its good copies expire (3 % of the seeds).
//   - rot-everywhere: A message is damaged on all replicas, and an operator skips it (2 % of the seeds).
//   - fork-record: A slave gets another valid record (2 % of the seeds).
//
// Shards divide the selected runs evenly, and each shard draws all the plans. A range of more than 2,000,000 plans
// needs --runs or --for. Such a sweep fails after 50,000 plans in a row that lack the verbs.
//
// # Recovery times
//
// drill sweep --recovery FILE runs every world unpaced, and fails the sweep if a median or a 90th percentile is more
// than a quarter above the file's. --update-recovery writes the file. Only sweeps of the same seeds and settings are
// comparable, so run shards with --set paced=false, and give both flags to drill merge.
package worlds
