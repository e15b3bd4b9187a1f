// Package failover holds the drills in which a master is lost or cut off and a successor is elected.
//
// Each drill is one file, which registers a harness.Drill. Pin adjusts the drawn setup, and Faults draws the plan.
// A fault that must wait for an event, such as an election, is a stage: Faults puts it in the plan with
// harness.Stage, and Begin says what it does. Roles such as "@master/a" name whichever node has the role then.
//
// The judges check every run for lost messages and broken invariants. A drill's Assertions add what its story
// promises. Each returns "" if it holds, harness.Moot if the run never got into its situation, and otherwise what is
// wrong. recovery.go has the assertions that several drills share.
//
// A drill whose id begins with P shows a rule of the protocol. One that begins with M reaches a situation that only
// a targeted plan does, and fails when a mutant removes the product's defence against it (scenarios/mutants).
package failover

import "lockstep/scenarios/internal/harness"

const theme harness.Theme = "failover"
