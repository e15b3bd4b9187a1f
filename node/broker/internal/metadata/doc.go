// Package metadata derives topics, groups, offsets and lock owners from the log, and writes
// their changes to it.
//
// A metadata record is applied whole or not at all. Entry kinds 1 to 12 are topics, groups, offsets,
// their tombstones and versions, and queue bounds. Kind 13, a queue lock's owner, needs feature level
// 1. Kinds up to 28 hold pending messages, users and run-time settings, and need level 2. Kinds 29 to
// 33 hold offset resets, deleted pending messages and pop, and need level 3. Kinds 34 to 36 hold
// undecided discarded transactions, and the rules that a request has given to or taken from a user.
// They need level 5.
// Kind 48 holds the offsets of many queues in a checkpoint, and needs level 6.
// Kinds 49 and 50 hold the starts and the filters of consumer groups, and need level 7. Kind 51 holds a start as one
// log offset, and needs level 8.
//
// # Large tables
//
// A metadata checkpoint, a JSON table, a registration and a list each take one step, but only copy: the
// keys are kept sorted, and topics and groups keep their JSON. A replica compares a checkpoint with its
// own tables, and builds them again only if they differ. go test -bench Checkpoint
// ./node/broker/internal/metadata measures both.
//
// These still take one step whose length grows with a table:
//
//   - Building all tables, on a replica that is new or has truncated its log. That replica is not
//     serving as master.
//   - The queue locks that a new master inherits, and a search for expired ones.
//   - The progress of all groups (code 317), up to its limit of 30,000 queues.
//   - Whatever copies the offset table, up to its limit.
//   - Creating thousands of topics or groups in one request.
//
// # Offset resets
//
// Two steps keep a running consumer from undoing the reset:
//
//  1. Until a pull asks for the new offset, the broker redirects all pulls to it (code 21). It ignores
//     commits, with RocketMQ's answer Offset has been previously reset.
//  2. Then, until it has stored a commit, it accepts only offsets that were pulled since the reset.
//     With slaveReadEnable, or after a failover, the master does not know those, and accepts any higher
//     offset.
//
// Both steps survive a failover. Java and Go push consumers also get code 220, and drop what they have
// fetched. In a broadcasting group, each connected consumer is redirected, until it reconnects.
//
// # The JSON tables
//
// RocketMQ keeps topics, consumer groups and offsets in JSON files under config/. Lockstep keeps them
// in its log, and also writes those files so that RocketMQ can open the store. The files are as new as
// the log after a clean stop, and up to flushConsumerOffsetInterval (5 s) older after a crash.
//
// A table is imported only on evidence that RocketMQ wrote it: a .bak file, a newer data version, or
// RocketMQ's indented layout together with its records in the log. The import happens when the broker
// next leads, unless another master has changed the group's tables meanwhile. Any other change counts
// as damage: the broker warns and rebuilds the table from the log. Either way the file is kept as
// NAME.aside.
package metadata
