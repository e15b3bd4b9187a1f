// Package judge watches a world's frames, events, faults and restarts, and feeds the checkers.
// Its Truth reads the disks, so that no verdict rests on what a node says about them.
package judge
