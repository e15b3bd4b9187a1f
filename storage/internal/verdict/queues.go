package verdict

// QueueState is what Queues needs beside the files and the scan.
type QueueState struct {
	// Listed is that of the extent.
	Listed bool
	// Loaded says that a cut, or the search for a damaged record's queue, has listed the queues' files already.
	Loaded bool
	// DiskFull says that the disk has less room than its reserve.
	DiskFull bool
}

// The rows of Queues.
const (
	QueuesLoaded     Reason = "the queues' files are listed already"
	NoList           Reason = "no list of queues counts"
	QueuesOfRocketMQ Reason = "RocketMQ may have changed the queues"
	QueuesUnvouched  Reason = "the floor is lost, or the log is damaged"
	ListOfOtherRange Reason = "the list of queues is of a log with another beginning, or a later end"
	ListUnconfirmed  Reason = "the list of queues reaches far beyond the confirm offset"
	NoRoomForEntries Reason = "entries that are held in memory would find no room before retention can make any"
	ListFits         Reason = "the list and the log behind it give the bounds of every queue"
)

// queued is a store whose queues are to be found.
type queued struct {
	*scanned
	QueueState
}

var queueStarts = table[queued, bool]{
	{QueuesLoaded, func(q queued) bool { return q.Loaded }, false},
	{NoList, func(q queued) bool { return !q.Listed }, false},
	{QueuesOfRocketMQ, func(q queued) bool { return q.foreign() || q.scan.Visited || q.run.AbortAfterStop }, false},
	{QueuesUnvouched, func(q queued) bool { return !q.Floor.Good() || q.scan.Damaged }, false},
	{ListOfOtherRange, queued.otherRange, false},
	{ListUnconfirmed, queued.farAheadOfConfirm, false},
	{NoRoomForEntries, func(q queued) bool { return q.DiskFull }, false},
	{ListFits, always[queued], true},
}

func (q queued) otherRange() bool {
	list := q.Queues.Value
	return list.Begin != q.scan.First || list.Dispatched < q.scan.First || list.Dispatched > q.scan.End
}

// farAheadOfConfirm reports that it would take too much of the log to find each queue's confirmed end.
func (q queued) farAheadOfConfirm() bool {
	return int64(q.Queues.Value.Dispatched-max(q.Floor.Value.Confirm, q.scan.First)) > q.Setup.QueueSyncBytes
}

// Queues decides whether the queues are resumed from their list, which opens none of them. Otherwise each is opened.
func Queues(f *Facts, scan Scan, state QueueState) (resume bool) {
	_, resume = queueStarts.decide(queued{withScan(f, scan), state})
	return resume
}
