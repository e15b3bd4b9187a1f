// # Data
//
// Each node has a folder inside --data, and recovers everything that it acknowledged after a kill. The default is
// TMP/lockstep-maelstrom-UID/PARENT-STARTED-PLACE, from the user's id, the parent's process id, its start time and a
// hash of the working directory; it needs /proc. A restart by the same harness therefore recovers, and the next run
// starts empty. A starting node removes the folders of harnesses that have exited.
//
// One harness may run several tests in one working directory (Maelstrom's --test-count). Each test's first clients, c0 to
// c(N-1), initialise its N nodes, so a node empties its default folder when one of those does. It never empties --data.
//
// # Timers
//
// The timers suit mean latencies up to about 100 ms. --scale N (1 to 20) multiplies all but the answer deadlines.
// They pass the daemons' start-up checks, such as that a lease outlasts a controller election.
//
// An isolated master is replaced within about 5 s: its lease lasts 3.2 s, its heartbeat time-out is 1.6 s, and the
// controllers may first need a new leader. Any connected majority continues, because minInSyncReplicas is a majority
// and so leaves it an electable member. If a partition cuts one direction between every pair of nodes
// (majorities-ring with three nodes), the group waits until it heals.
//
// Every node derives the same first membership from init, so any connected majority starts a new group. This relies
// on Maelstrom never wiping a disk: a node whose whole folder is removed during a run would vote again as a founding
// member. The daemons make no such assumption, and start a new cluster only with all controllers present.
//
// A kafka request gets a result or an error within 4.5 s (--answer), and a lin-kv request within 0.7 s
// (--answer-register). A later answer could address a client that is gone, and Maelstrom then stops reading from the
// node. Above 100 ms of mean latency, set --answer-register to seven times the mean.
//
// # Errors
//
// A definite error means that the request had no effect and never will.
//
//   - 10, 12: Definite. An unsupported or malformed request.
//   - 11: Definite. No master or leader could be asked in time, too many requests are in flight, or a poll or read
//     timed out.
//   - 14: Definite. The registers or the broadcast set are full.
//   - 20, 22: Definite. lin-kv: the key does not exist, or the comparison failed.
//   - 13: Indefinite. The request may have taken effect, for example because its stream broke.
//   - 0: Indefinite. The request was sent but not confirmed in time.
//
// Errors of commit_offsets are indefinite, except 12. The client commits inside its poll, and after a definite error
// would discard a poll whose messages it has already passed.
//
// After 2 s a poll returns the keys that it has. The node's own replica serves confirmed messages while no master is
// reachable, and for polls of 64 keys or more. One such large poll in four also asks the master for the keys that
// have nothing new locally.
package main
