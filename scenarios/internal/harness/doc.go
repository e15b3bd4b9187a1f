// Package harness runs a drill and judges it. It knows no drill of the catalogue.
//
// It draws the setup (arrange.go), builds the cluster (build.go), takes it through the phases of
// a run (run.go) and makes the report. Its parts do the rest:
//
//	harness    Drill, Run: draw the setup, build the cluster, run the phases
//	   ├─ workload   one file for each feature: set-up, load and check
//	   │    └─ stockclient  RocketMQ's push consumers, by the table wire.Habits
//	   ├─ model      the allowed answers of each request, and how to draw one
//	   ├─ healing    the last phase: which nodes are healed, and whether they converge
//	   ├─ boot       machines and stores from a setup
//	   ├─ hostnames  rewrites broker ids as hosts, for reports
//	cluster    roles, zones, faults, operator actions
//	   ├─ promise    what each answer promises, compared with the disks as it leaves
//	   ├─ judge      frames, events and faults into the checkers; Truth reads the disks
//	   ├─ load       producers, consumers, the postman
//	setup      shape, load and names; writes each node's file, and reads it as the daemons do
//	faultmodel what settings promise, which faults may come, when a group has healed, and who was disturbed when; pure
//
// Beside it, workers (sweep processes) imports no broker code.
//
// # The pace
//
// Bugs show where requests meet a fault or a step of a recovery, so a run spends little time elsewhere
// (pace.go). Three options say how, and a plan keeps them.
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
