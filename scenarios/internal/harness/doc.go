// Package harness runs a drill and judges it. It knows no drill of the catalogue.
//
// It draws the setup (arrange.go), builds the cluster (build.go), takes it through the phases of
// a run (run.go) and makes the report. ARCHITECTURE.md shows the parts that do the rest.
package harness
