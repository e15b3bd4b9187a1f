// Package storage keeps a broker's log and everything derived from it. It has a
// pure half, which machines call directly (record layout, scanner, metadata,
// barrier and epoch codecs), and a blocking half, the Store, which performs the
// machines' operations on files through storage/vfs.
//
// Formats are RocketMQ's own; what they lack lies beside them in the directory
// "lockstep" and can be absent on a store that a Java broker wrote. The rules
// that the comments name are those of the replication protocol: P5 what
// recovery may believe, P10 truncation, P1 what a store may claim.
//
// # Files
//
// These have RocketMQ's formats:
//
//   - commitlog/ holds the records, each with the property __CRC32#.
//   - consumequeue/ holds entries of 20 bytes, and config/*.json the tables for a RocketMQ broker. Both
//     are derived from the log.
//   - epochFileCheckpoint says where each epoch begins. It is derived too, except for epochs that
//     RocketMQ led.
//   - brokerIdentity holds cluster#brokerName#id.
//   - checkpoint, abort and lock are as in RocketMQ. The lock excludes a RocketMQ broker too.
//     The checkpoint also has an inverted copy of its flushed offset, in bytes that RocketMQ leaves alone.
//
// These are in lockstep/:
//
//   - store has the store id. boot has the boot number, with copies of the store id and the broker id.
//   - epoch has the highest epoch seen, the log's name, and a copy of the mark received-acks.
//   - floor has the durable offset, in two alternating slots. It cannot be rebuilt, so a replica
//     without it must catch up before it counts.
//   - queues has the first and next offsets of the synced queues, tables the checksums of the JSON
//     tables, and index/ the key index. All are derived from the log.
//   - clean, cut, reset, overwriting, suspect, claim-broken, received-acks and forked are marks for
//     the next recovery.
//   - damage names a read that failed, so that the next start tries it again.
//   - classic has the role in classic mode. mode has the member and group in DLedger mode, and vote its
//     term, its vote and the generations of the stores.
//   - repair holds a [RepairState]. The name servers can tell its peers again; the rest is lost with
//     the file.
//   - salvaged is the newest cut, and salvaged.N are earlier ones. Each has a line with the log offset,
//     and then the log's bytes.
//   - hints holds [Hints], and slave a classic slave's held commits. A start does without either.
//   - reserve only holds space.
//
// "go doc ./storage/internal/verdict" says what a start concludes from each file.
//
// Small files are written aside, synced and renamed. Those in lockstep/ are text with a CRC, except
// "floor", "queues", "slave", the salvaged files and the index.
//
// # A full disk
//
// A disk is full when a write finds no room. Usually that is the next segment, which is allocated when
// the current one is half full.
//
// A broker keeps a quarter of a segment, from 64 KiB to 4 MiB, in lockstep/reserve. A start, a role
// change or retention frees that file when the disk is full, and it is created again when there is
// room. If it is gone, a start and retention free the unwritten end of the last segment.
//
// # Many queues
//
// A broker syncs its consume queues after every 256 MiB of log, and a start after a crash costs only
// what was written since. It takes each queue's offsets from lockstep/queues and from the log behind
// that list, and leaves most queue files unopened.
//
// A damaged queue file leaves the offsets valid, and a read, the scrub, truncation or retention
// restores its entries from the log. A start opens every queue in these cases:
//
//   - The list or a queue's directory is missing, the list is damaged or older than the floor, or a
//     system queue does not end as listed. One pass over the log then completes the queues.
//   - The list does not fit the log, another broker has run, the log is damaged, a truncation was
//     interrupted, or the disk is full.
//
// The first clean stop after a crash opens the remaining queues and clears what lies behind their ends,
// for RocketMQ and earlier releases.
//
// To sync 1,024 or more files at a stop, a broker on Linux calls "syncfs", which also waits for other
// programs' writes to that file system.
//
// # Verification
//
// A pull with a tag filter also verifies the records that it skips (R6), so from disk it costs as much
// as one without a filter. Files are read and not mapped, so that a bad sector is an error and no
// crash. After a crash, the offline check counts a torn last write and queue entries behind the last
// checkpoint. They are no damage, because the next start fixes them.
package storage
