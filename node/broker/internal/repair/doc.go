// Package repair copies damaged records from the group's other brokers, and compares the
// log with the master's. It works alike in every mode and needs no master: brokers find
// each other through the name servers and talk on the remoting port. The rules are R1 to R14
// in docs/internals/protocol.md.
//
// Brokers keep each other's addresses in lockstep/repair. RocketMQ's name server lists only brokers
// with a role, so two that have both moved and wait for each other need Lockstep's.
//
// A read that meets damage waits for up to 800 ms, and is then repeated. If no copy has come, it fails,
// and the broker counts as damaged. A broker whose recovery meets damage takes no role, and goes on by
// the table of package recovery.
//
// A running broker takes at most 10 MiB a second from each replica, and recovery 80 MiB.
// maxHaTransferByteInSecond limits both, but never delays the question for the record at which recovery
// has stopped. A record that nobody has supplied is asked for again after 0.5 to 30 s, and whenever
// a broker starts. The command "doctor" names a broker with three repaired
// records within seven days. Records of a missing or shortened segment do not count. A replica also
// gets a damaged record from its salvaged files. It takes that copy only if what it can still read of
// that record, or of a later one in its segment, is equal.
//
// A slave finds a fork by sending the master a digest of each confirmed range that its scrub has read.
// If they differ, both first repair their own damage. A DLedger member also checks each new leader's
// terms against its committed log.
//
// # Skipped records
//
// A placeholder for a skipped record has its topic, queue and queue offset, and the born host
// 0.0.0.0:4294967295. Package skipplan of the store decides where they go. It is shown 512 MiB on
// either side of the damage, or the whole log if that leaves an offset unaccounted for.
//
// # Structure
//
// Service routes facts to its jobs. They share the log, the disk and the phase of the start, which changes
// only through the events of package phase. The saver owns lockstep/repair. Package expiry judges the age
// of segments, and polls the peers through this package.
package repair
