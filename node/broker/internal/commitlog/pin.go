package commitlog

import "lockstep/internal/ha"

// Pinned is the end of a segment that retention would delete if it held no pending
// message, or 0. The master then copies those messages to the end of the log.
func (cl *Log) Pinned() ha.LogOffset { return cl.retention.pinned }

// FullWhilePinned reports that the disk refuses sends until a pinned segment is deleted,
// and that the allocated segments still have room.
func (cl *Log) FullWhilePinned() bool {
	return cl.retention.pinned != 0 && cl.store.OutOfSpace() && !cl.store.Failed() && cl.marks.end < cl.marks.ready
}

// settlePin resumes retention as soon as the pinned segment is free.
func (cl *Log) settlePin() {
	if t := &cl.retention; t.pinned != 0 && cl.metadata.KeepFrom() >= t.pinned {
		t.pinned, t.next = 0, cl.env.Now.Mono
	}
}
