// Package expiry says whether a segment is older than fileReservedTime (R14). Retention asks before it
// deletes one, and repair before it does without one.
//
// Decide is the rule, a pure function. A Judge gathers its evidence: it polls the peers for their clocks
// and settings, and answers their polls. A peer also lists the segments that it saw arrive later than their
// store times say, which shows a master's slow clock. Those dates and the last override of fileReservedTime
// are kept in lockstep/repair: they are one replica's own observations, and recovery needs them before it
// can read the log.
//
// # After a start
//
// Consumers could read nothing while the group was down. So a disk below diskMaxUsedSpaceRatio keeps every readable
// segment for an hour, or for fileReservedTime if that is shorter. The time runs from when the process first leads
// or has caught up with a master, because controllers may return long after the brokers.
//
// # With one clock
//
// A lone broker cannot tell a long stop from a clock that was set forward during a short one. Nor can one whose peers
// are silent. But such a step lies between the beginnings of two segments, or between the last and the start. So on a disk below
// diskMaxUsedSpaceRatio, the longest of those pauses does not count towards the age of a readable segment. Under a
// steady load that keeps one segment more, and on an idle broker the last fileReservedTime of traffic. It covers one
// step of any size, and ends once the process has run for fileReservedTime.
//
// A master that wrote while its clock was behind keeps its own copy until that clock is stepped.
//
// # When replicas disagree
//
// A disk below diskMaxUsedSpaceRatio can afford to wait. The longest value in any file counts, and all clocks
// must agree. A replica without a master deletes nothing unless all its peers answer, because it may have
// missed an override. A DLedger member that hears no leader has no master, and its peers are all of dLegerPeers.
//
// Above that ratio, a replica ignores its peers' files. If it may have missed an override, it takes the longer
// of its own file and the newest override that it hears of. Two clocks outvote a third, with one exception: the
// broker's own clock or the master's may have given the store time, and the age by that clock is then right.
// These two are outvoted only if the store time lies in their future.
//
// Above diskSpaceCleanForciblyRatio, the master's clock loses that exception. The broker's own clock also wins
// against a single other one, unless it was stepped.
//
// If no master answers and the replica with the furthest log is still recovering, the override that it last
// saved counts if it is longer. That too ends above diskSpaceCleanForciblyRatio.
//
// A replica can therefore delete too early if it has missed a longer override and no peer tells it. It must
// also be above diskMaxUsedSpaceRatio, be recovering, lack its peers' addresses, or have had a stalled stream
// for retentionWaitMillis. A replaced DLedger leader that was suspended also counts as a master for an election
// time-out or two after it resumes.
//
// # The enumerations
//
// The tests run real judges, and their polls, in groups of up to three modelled brokers. No segment may go early,
// except within the known limits of the fault model, and an expired one must go unless the rule names a reason.
//
//   - In one enumeration, a single replica has a wrong clock, file or override.
//   - In the second, the override has changed and any number of replicas lack the change. A peer answers, is of an
//     earlier release, refuses, is silent or has no known address. The replica looks until its wait is over.
//     In a DLedger group it may also be cut off from its leader, or have been.
//   - In the third, a lone broker's clock was stepped at any point of its log, and perhaps stepped back.
package expiry
