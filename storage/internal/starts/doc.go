// Package starts is a test: it tries every start of a store, on a disk in memory and without a broker.
//
// A case has up to four parts:
//
//   - A disk. That is a history with an ending, such as a power loss, or a history whose last step was
//     interrupted between two file operations.
//   - No, one or two damaged files.
//   - A crash at one step of the start, after which the store starts again.
//   - If the start stops at a hole: a replica that has every record, or none.
//
// The driver that writes a history keeps its own record of it, and each start is judged by that record:
//
//  1. If the store claims to hold what it has acknowledged, every such record is there, unless it has expired.
//     Whatever it claims, no loss passes for retention.
//  2. No acknowledged record that could be read is destroyed without being salvaged, except by an ordered
//     cut or reset.
//  3. The ids are true, or reported as new or unproven. Each record is one that was written, and keeps its epoch.
//  4. The store opens. Without damage its claim holds, unless the history gives a reason for doubt.
//  5. An open store takes a write, and its queues match its log. A replica's copy closes any hole.
//
// A start may break a rule only as listed in exceptions_test.go, from which the manual's table is generated.
//
// The whole enumeration must reach every row of package verdict.
//
// "make test" tries a sample, CI every single damage, and the nightly also every pair and every crash.
// To show that a change leaves all starts as they were, compare the files of two runs with -record FILE.
package starts
