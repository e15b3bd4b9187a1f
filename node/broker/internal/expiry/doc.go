// Package expiry says whether a segment is older than fileReservedTime (R14). Retention asks before it
// deletes one, and repair before it does without one.
//
// Decide is the rule, a pure function. A Judge gathers its evidence: it polls the peers for their clocks
// and settings, and answers their polls. A peer also lists the segments that it saw arrive later than their
// store times say, which shows a master's slow clock. Those dates and the last override of fileReservedTime
// are kept in lockstep/repair: they are one replica's own observations, and recovery needs them before it
// can read the log.
//
// # The enumerations
//
// The tests run real judges, and their polls, in groups of up to three modelled brokers. No segment may go early,
// except within the known limits of the fault model, and an expired one must go unless the rule names a reason.
//
//   - In one enumeration, a single replica has a wrong clock, file or override.
//   - In the other, the override has changed and any number of replicas lack the change. A peer answers, is of an
//     earlier release, refuses, is silent or has no known address. The replica looks until its wait is over.
package expiry
