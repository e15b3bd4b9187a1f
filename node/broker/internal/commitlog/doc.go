// Package commitlog is a broker's copy of the log: tail, watermarks, dispatch to consume
// queues, truncation and retention, and the state of the store around it.
//
// The tail keeps twice as much of the log as its readers have recently reached back: at least 4 MiB, at
// most maxTailBytes. Only reads that it has served count: a reader that is already behind it reads from
// the files until it has caught up. A slave without readers stays at the least.
//
// A master copies a body once, from its frame into the tail. A slave's tail keeps the frames of 16 KiB or more as
// they were read, and copies smaller ones. Nothing in the tail is ever overwritten, so the disk, the slaves and
// the consumers all get slices of it.
package commitlog
