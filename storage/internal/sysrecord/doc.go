// Package sysrecord has the formats of Lockstep's own records (barriers, metadata headers and
// Raft trailers), and loads them from their queues.
//
// Each kind has its own topic:
//
//   - rmq_sys_LOCKSTEP_EPOCH holds the barrier that opens an epoch: its master, boot and start offset,
//     and the recent epochs.
//   - rmq_sys_LOCKSTEP_RAFT holds the trailer of a Raft entry in DLedger mode: a version, the term and
//     its start offset, the log id and the feature level.
//   - rmq_sys_LOCKSTEP_META holds metadata. A header of 21 bytes gives the version, and says whether
//     the record is a delta or a part of a checkpoint. Entries of kind, length and payload follow.
//     From feature level 6 on, the record's flag is the epoch in which it was written, its prepared
//     transaction offset is that epoch's start, and its reconsume count is a CRC of both. Earlier
//     records have 0 there.
//   - rmq_sys_LOCKSTEP_PENDING holds delayed and half messages.
package sysrecord
