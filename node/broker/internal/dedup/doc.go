// Package dedup recognises a send that repeats one in the log (rule M12).
//
// The master writes a Mark into the record of each send that may be repeated. Every replica
// indexes the marks as records enter its log, so a new master knows what the old one stored.
package dedup
