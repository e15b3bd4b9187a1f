// Package simtest runs your own distributed code in Lockstep's deterministic simulator, from an
// ordinary go test. It draws faults from seeds, and shrinks and draws each failure that it finds.
// Start with docs/test/simtest-tutorial.md. The reference is docs/test/simtest.md.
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
package simtest
