// Package metadata derives topics, groups, offsets and lock owners from the log, and writes
// their changes to it.
package metadata
