// Package expiry says whether a segment is older than fileReservedTime (R14). Retention asks before it
// deletes one, and repair before it does without one.
//
// Decide is the rule, a pure function. A Judge gathers its evidence: it polls the peers for their clocks
// and settings, and answers their polls. A peer also lists the segments that it saw arrive later than their
// store times say, which shows a master's slow clock. Those dates and the last override of fileReservedTime
// are kept in lockstep/repair: they are one replica's own observations, and recovery needs them before it
// can read the log.
package expiry
