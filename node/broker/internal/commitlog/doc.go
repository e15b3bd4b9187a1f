// Package commitlog is a broker's copy of the log: tail, watermarks, dispatch to consume
// queues, truncation and retention, and the state of the store around it.
package commitlog
