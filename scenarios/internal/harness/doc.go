// Package harness runs a drill and judges it. It knows no drill of the catalogue.
//
// It draws the setup (arrange.go), builds the cluster (build.go), takes it through the phases of
// a run (run.go) and makes the report. ARCHITECTURE.md shows the parts that do the rest.
//
// # The pace
//
// Bugs show where requests meet a fault or a step of a recovery, so a run spends little time elsewhere
// (pace.go). Three options say how, and a plan keeps them. A plan of 0.6.0 or earlier has none.
//
//   - paced=true: The load is full for 200 ms after each change in a random world, and for 2 s around it in
//     a scripted drill. Otherwise one request in eight or ten is made.
//   - shortPhases=true: The faults' phase ends once all faults are over, nothing has changed for 5 s, every
//     group acknowledges, and every running broker is ready and in sync. The later phases are shorter too.
//   - bootAt=12s: The nodes start so late. Faults still count from 20 s.
//
// One world in eight is unpaced, because some bugs need the state that a full load builds up. So are the
// drills that bound a pause or expect a loss, drill files, rehearsals, and any run with a rate. A scripted
// drill with --config or --set gets none of the three options.
package harness
