// Package simtest runs your own distributed code in Lockstep's deterministic simulator, from an
// ordinary go test. It draws faults from seeds, and shrinks and draws each failure that it finds.
// Start with docs/test/simtest-tutorial.md. The rules are in docs/test/simtest.md.
//
// # How it works
//
// sim/simtest shows each user's node to the engine as a machine. A seed draws episodes (episodes.go):
// chains of strikes, which name roles and cues in place of nodes and times. During the run, the "scout"
// turns messages, writes and roles into cues, and the "nemesis" turns strikes into the engine's faults.
// Shrinking first removes whole strikes. It then gives each remaining strike its own time, and each
// random message fault its own entry, so that they can be removed one by one. A test's own settings and
// choices become entries in the same way.
//
// Test.ExtraFaults have episodes of their own (diskepisodes.go). A failed sync is decided inside the disk
// operation, so that it can take the very sync that gave the cue. Damage is the engine's fault, once the
// test has tolerated it and a durable byte is chosen. Both note which bytes they took, for the report.
//
// The engine's nodes are fixed, so a spare or retired server is a machine that has not started the
// user's node. A strike that stays outlasts the faults, for a degraded phase in which liveness is
// judged too. Only the run that draws a failure records which message caused which.
//
// A "storm" is 2,000 messages in a row that each cause the next without ending an operation, or 20,000 handlers in a
// simulated second. It fails only a run that outlasts Timeout. That run is repeated with the storm as its end. Its
// history so far is checked, and its plan is shrunk and saved with bound-steps, so a replay does not wait again.
//
// Shrinking removes faults and settings, then single message faults, and then choices. It tries one partition in the
// place of several lost messages.
//
// # Where faults are aimed
//
// Most faults strike the leader, or a node just after a change of role, a message or a write. They restart
// it at once, strike it again while it recovers, or depose each new leader as it takes office. They cut a
// leader off while clients still reach it, and then step its wall clock or repeat what it last heard. They
// hold one reply until its receiver has moved on. Every fifth seed also repeats requests during their
// Env.Sync, and cuts the power if the copy is answered.
//
// If no node says that it leads, and servers take turns to send the same kind of message, as the proposers
// of Paxos do, half of the seeds strike whole rounds. A round misses one receiver, or its replies wait for
// the sender's next round, or it is held until each receiver has heard from a rival, for up to 1 s. With
// Crash, the receiver may restart in between.
//
// Without Env.Role, a new kind of message counts as a change of role. Kinds of messages differ in a field
// whose name ends in Kind, Type, Op, Tag, Cmd, Phase or Method, or in the flags, pointers, strings and
// lists that are set.
//
// Failed syncs aim at the syncs that a message follows, at those of an election, and at those that end a
// page of a log. A power loss follows once the server has synced again and spoken.
//
// # Entries of a plan
//
// A plan has the entries of sim/plan_text.go, and these of its own:
//
//	fault action - at 3s for 1s text "crash @leader"
//	fault action - at 3s for 2s text "then heal drop @actor|@rest on=elected"
//	choose message.lost s1>s2/0/0/17 1
//	choose "buggify.resign" s1>-/0/0/4 1
//	choose setting.pre-vote ->-/0/0/0 1
//	choose choice.operation c1>-/0/0/12 3
//
// The third line loses the 17th message from s1 to s2; message.late-ms and message.again-ms delay and repeat one. The
// fourth takes a rare branch at its fourth call. The last two give a setting, and the 12th choice of c1. One that a
// plan does not name is 0, and a value that is too high counts as the highest. option settings-permille and option
// choices-permille let the seed draw that share of them instead. option declared-roles true keeps idle servers from
// counting as followers.
//
// # Actions in a plan
//
// An action waits from "at" on. Its text has this form:
//
//	[then] [heal] [stay] EFFECT [TARGETS] [on=CUE] [of=TARGET] [nth=N] [after=TIME]
//
// The optional words mean this:
//
//   - then: The action waits for the one before it.
//   - heal: The action ends all earlier ones, except clock drifts and those that stay.
//   - stay: A crash, power loss, pause or two-way partition lasts through the degraded phase. Its targets,
//     or those of its left side, are the absent servers.
//   - of, nth, after: Whose cues count, which one fires, and the delay from it to the fault.
//
// These are the effects:
//
//   - crash, power-loss, pause, disk-slow, disk-stall, disk-eio, disk-full, wall-step, clock-drift: The
//     engine's fault, on a list of servers.
//   - failed-sync: The next sync of written bytes fails on each of these servers. With "for", all do for
//     that long. "arg" pages reach the disk first.
//   - changed-byte, bad-sector, empty-disk: Damage to each of these servers in turn, as far as the test
//     tolerates it. For the first two, "arg" is a place from 0 to 999999. Each file has an equal share of
//     the places, in the order of the names. Pages with unsynced writes have none.
//   - drop, cut, delay, repeat: Messages between A|B, or from A>B, are lost, are held, are "arg"
//     nanoseconds slower, or arrive again that much later.
//   - lose-message, delay-message, repeat-message: The message that gives the cue is lost, or it or its
//     copy is "arg" nanoseconds late. With -alike in place of -message, so are all of its kind.
//
// A target is a name, or one of these:
//
//   - @leader; @follower and @follower2, the followers beside it; @rare, the follower with the rarest role
//   - @role/WORD, the running servers whose role begins with that word
//   - @actor, who gave the cue; @peer, the receiver of its last message; @previous, the victim of the
//     action before
//   - @others; @all; @rest, the servers on no side
//
// These are the cues:
//
//   - role, elected, start, write
//   - send (by a server), unsynced-send (while a write is not durable), answer (to a client), request (by a
//     client)
//   - rare-write, rare-send, rare-reply (to the server whose message is handled), rare-request
//   - syncing (a message has led to a write and an Env.Sync; repeat-message copies it), early-answer (to
//     that copy)
//   - For failed syncs: ack-sync (a message has followed such syncs before), page-sync (its writes reach
//     the end of a page), resynced-send (a sync has succeeded after one that dropped bytes)
package simtest
