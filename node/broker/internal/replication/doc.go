// Package replication moves the log from master to slaves and derives the SyncStateSet, the
// confirm offset and acknowledgements from their progress.
package replication
