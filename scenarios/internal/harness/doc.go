// Package harness runs a drill and judges it. It knows no drill of the catalogue.
//
//	drill.go     what a drill is, and the registry
//	setup.go     what a run draws: size, policies, timeouts
//	cluster.go   the nodes of a setup in a world
//	workload.go  producers and consumers, and the history they leave
//	hooks.go     how a drill waits for events and injects faults
//	judge.go     the checkers wired to the world; truth.go what they may look at
//	run.go       one run from a seed or a plan to a report
//	report.go    the schema of reports
package harness
