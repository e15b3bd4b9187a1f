// Package recovery decides what a broker does with a log that is damaged, may be outdated, or does not
// fit its master's. Decide is a pure function of the log's description, what the peers have said and
// the time waited. The packages repair, replication and dledger gather that evidence, ask again
// whenever it changes, and carry the plan out.
//
// The rule: cutting, dropping or emptying a log, leading after a loss, and advising an operator to
// empty a store each need positive evidence. Silence counts only at the end of a row's stated wait.
// docs/reference/recovery.md is generated from the table.
//
// # The enumeration
//
// "make explore" enumerates small groups under Decide. A log has four records in up to three epochs,
// and may have a diverged tail, an expired or missing beginning, or a hole. The log, the epoch file or
// the durable offset may be from an earlier moment. Two peers are whole, lagging, diverged, damaged,
// foreign or empty, and answer at once, late or never. The enumeration checks these rules:
//
//   - No last copy of a confirmed record is destroyed, unless it has expired.
//   - No master leads without a record that it was shown.
//   - No log follows with another history.
//   - A whole store is never told to empty itself.
//   - Every wait ends, or names a remedy.
//
// It models the store, and takes salvaged files for no copy. It leaves out Raft, unclean epochs, and a
// durable offset that lags behind acknowledged records. Drill D9 runs real stores.
//
// # What a broker knows of its log
//
// A log is described by its name, first offset, epochs, end, and what is missing of it. Recovery, a slave's
// join and the reports for elections all use that description. An empty log has no position, wherever it
// begins, so an election takes it for an empty store.
//
// Any one file or folder can be older than the rest, so a start checks the epoch file against the log's own
// barrier and metadata records. If the log is the older one, as after a rollback of its disk alone, it may
// hold records that the broker has cut since. Recovery then stops at the first of them, and serves none.
//
// The first sync in a segment also writes lockstep/floor, with two exceptions: the disk is too full to
// overwrite it, or a truncation has removed an epoch that epochFileCheckpoint still lists. The next regular
// write then catches up.
//
// # At a record that cannot be read
//
// Without lockstep/floor, all that was synced counts as confirmed. If the list of queues is lost too, all
// that lies in front of the first segment counts as missing. An oldest segment counts as such only if its
// file is gone or empty, and the rest of the log holds a metadata checkpoint. Otherwise it is needed like
// any other record.
//
// If a copy ends inside an unreadable page, recovery writes zeros over the unreadable rest of that page,
// and judges them as the next damage. After a crash that breaks the store's claim, if the page reaches
// beyond the durable offset.
//
// # A classic master's start
//
// The master copies from a slave only if one record of its own last epoch is the same there. An empty
// master begins with the slave that has the most unexpired records, if its disk has room for them. The
// master remembers the newest log that it was shown until it leads, also across a crash. Bytes at a slave's
// end that are no readable records, and not known to be synced, do not count for that.
package recovery
