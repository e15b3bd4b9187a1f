// Package steps holds the setups, faults, history queries and assertions that drills of
// several themes share.
package steps
