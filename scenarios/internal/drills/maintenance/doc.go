// Package maintenance holds drill D10, which enumerates routine maintenance and bounds the pause in
// writes that each step causes.
//
// Three hosts each run a broker and, in controller mode, a controller. All time-outs have their
// defaults. A fourth host is spare. A run performs a sequence of steps, and lets the group settle after
// each. The seed decides which host has the leading controller, and whether a reboot outlasts a lease.
//
// A pause counts only while a quorum runs: a majority of the controllers, and enough brokers for a
// send. pauses.go has the limits, and the table of the longer waits with their reasons.
//
//	LOCKSTEP_DEPTH=3 go test ./scenarios/internal/drills/maintenance    # every pair and 300 triples, in each variant
//	go test ./scenarios/internal/drills/maintenance -v -sequences 'count: lose-slave restart-slave$'
//
// "make test" runs a sample, and "make nightly" everything. A failure prints its plan for "drill replay".
package maintenance
