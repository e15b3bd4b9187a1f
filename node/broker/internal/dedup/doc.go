// Package dedup recognises a send that repeats one in the log (rule M12).
//
// The master writes a Mark into the record of each send that may be repeated. Every replica
// indexes the marks as records enter its log, so a new master knows what the old one stored.
//
// The mark is the property __SEND, of 36 bytes. A client's repeat matches in any queue of the group, if
// its reconsume count is the same too. A proxy's resend matches only another try of the same send or
// send-back.
//
// A restarted broker reads the fingerprints back from its log, from the oldest record that it remembered
// when it last saved its hints. Without a hint it reads its last segments whole. If it is master
// before that ends, sends that may be repeats wait, and are refused as busy after
// sendQueueTimeoutMillis.
package dedup
