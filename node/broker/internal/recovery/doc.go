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
package recovery
