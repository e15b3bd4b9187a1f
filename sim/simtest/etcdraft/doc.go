// Package etcdraft is a whole simtest harness for etcd-raft, to copy: a key-value store with a
// write-ahead log, snapshots, ReadIndex, pre-vote, learners, joint changes, leadership transfer and
// asynchronous writes. It checks general properties, and knows no bug. For etcd-raft v3.6, build
// it with the tag raft36.
//
// # What it runs and checks
//
// Five servers, two of them spares, keep a write-ahead log with snapshots and compaction, and read through
// ReadIndex. Each world chooses asynchronous writes, pre-vote or CheckQuorum or both, small batches, a slow
// replay after a start, and how often to snapshot. An operator adds, promotes, demotes and removes members,
// makes joint changes, transfers leadership, and starts campaigns.
//
//   - Safety: Clients see linearizable registers, and no read is served from a state older than itself. A
//     term has one leader, which is a voter. All stores pass through the same states.
//   - Liveness: Clients make progress and members catch up, also while a minority stays away. Raft leaves a
//     joint configuration by itself.
//
// Two of its rules are easy to miss in an application. A server takes no snapshot from the leader while
// committed entries wait to be applied, because Raft adopts the snapshot's members at once. A former member
// is retired only when all voters know durably that it has left.
//
// # Bugs that it finds
//
// The first bug below is in the released v3.6.0. For each of the others, the behaviour before the
// upstream fix was put back into a copy of v3.7.0, and the harness ran with SIMTEST_SEEDS=1..300
// SIMTEST_SHRINK=500. Each shrunk plan passes on the unchanged library. The seeds are those of Lockstep
// 0.5.0.
//
//   - 63903dd: An old answer to a heartbeat confirms a repeated ReadIndex context (v3.6.0). Seed 3
//     finds it (stale read).
//   - d4471b2: A granted pre-vote has the voter's own term, and is ignored. Seed 71 finds it (no
//     progress during an outage).
//   - d4471b2 and 3c7359d: The same, and a pre-vote of an old term gets no answer. Seed 2 finds it (no
//     progress during an outage).
//   - abb533c: A learner does not vote, although it was promoted. Seed 71 finds it (no progress during
//     an outage).
//   - cd227fb: A server campaigns with unapplied changes of members. Seed 28 finds it (stores differ).
//   - f9382a4: A leader serves reads before its first commit. Seed 30 finds it (stale read).
//   - db54973: A server that is no voter campaigns when asked to. Seed 22 finds it (a leader is no
//     voter).
//   - bd3c759: A leader leaves a joint configuration twice. Seed 3 finds it (panic).
//   - e515a67: A snapshot's joint configuration is not restored. Seed 3 finds it (panic).
//   - 76f1249: An append after compaction has the log term 0. Seed 82 finds it (panic).
//   - e419ba5: The count of bytes in flight leaks. Seed 12 finds it (a member never catches up).
//   - f1f74e0: A server campaigns with a pending snapshot. The harness misses it.
//   - 3c7359d: With pre-vote, a server does not tell its higher term to the leader or a candidate. The
//     harness misses it.
//
// The harness was tuned on 63903dd, d4471b2, abb533c and cd227fb, and its checks were written with most
// of the others in view. So the table is no blind trial. Its "testdata" has directed plans for abb533c
// (promoted-learner), cd227fb (unapplied-changes), and d4471b2 with 3c7359d (old-term). 3c7359d is
// about switching pre-vote on in a running cluster, and all servers of a world here have the same
// settings.
//
// # A stall that v3.7.0 still has
//
// If one joint change replaces two of three voters, the group can stop for good while all servers run:
//
//  1. The two old voters commit and apply the entry that leaves the joint configuration. With
//     StepDownOnRemoval, their leader steps down.
//  2. The new voters have that entry, and miss its commit and one later entry. They still need a
//     majority of the old voters.
//  3. The two that left refuse their votes, because their logs are longer. They do not campaign,
//     because they are no members.
//
// replaced-majority.plan shows this with two network faults, and a test replays it. The harness
// therefore replaces one voter at a time, unless Options.ReplaceMajority is set. For the same reason it
// does not count on a former voter during an outage.
package etcdraft
