package replog

import (
	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/storage"
)

// Log is the replicated log as request handlers see it. A replication mode supplies the
// four interfaces; no handler knows which mode that is.
type Log struct {
	Admitter
	Appender
	Awaiter
	Reader
}

// Admitter says whether, and under which authority, this broker may write.
type Admitter interface {
	Admit(now node.Now) *Refusal
	CurrentEpoch() ha.MasterEpoch
	DiskBehind() bool
	GroupLevel() feature.Level
	IsMaster() bool
	IsSlave() bool
	Leads(now node.Time) bool
	LeaseEnd() node.Time
	Unproven() bool
}

// Appender adds records to the log. The caller was admitted.
type Appender interface {
	Append(now node.Now, p commitlog.Placement) commitlog.Placed
	ContinueQueue(topic string, id int32, end int64)
}

// Awaiter holds answers until their records satisfy the acknowledgement policy.
type Awaiter interface {
	Await(w Waiter)
	Waiting() int
}

// Reader reads the log and its consume queues, from memory or from the disk.
type Reader interface {
	Confirm() ha.LogOffset
	Durable() ha.LogOffset
	End() ha.LogOffset
	Epochs() ha.Epochs
	Gap() ha.LogOffset
	Generation() uint32
	Grown() []*commitlog.Queue
	Hot(off ha.LogOffset, size int32) []byte
	HotRecord(at ha.LogOffset) []byte
	Min() ha.LogOffset
	QueueEnd(topic string, id int32) int64
	QueueOf(topic string, id int32) *commitlog.Queue
	Queues() []*commitlog.Queue
	Read(op storage.Op, done commitlog.ReadDone)
	ReadsFull() bool
	ReadsWaiting() int
	TakeGrown() []*commitlog.Queue
	TakeRested() *commitlog.Queue
	Invisible() int64
	Visible(q *commitlog.Queue) int64
}
