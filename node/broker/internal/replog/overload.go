package replog

import (
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/config"
)

// SlowDisk reports whether new sends should wait in the send queue.
func SlowDisk(o *config.Options, log *commitlog.Log) bool {
	return log.Stuck() > o.WaitTimeMillsInSendQueue || int64(log.End()-log.Written()) > o.MaxUnwrittenBytes
}

// Overload is the refusal of a master on which too much is waiting, or nil.
func Overload(o *config.Options, log *commitlog.Log, waiters int) *Refusal {
	switch unwritten := int64(log.End() - log.Written()); {
	case unwritten > o.MaxUnwrittenBytes: // first, because it bounds memory and holds for one-way sends too
		return Busy(ThrottleUnwritten, "[PCBUSY_CLEAN_QUEUE]broker busy: %d bytes wait for the disk", unwritten)
	case waiters >= o.MaxWaiters:
		return Busy(ThrottleWaiters, "[OVERLOAD]system busy, start flow control for a while: %d producers wait already", int64(o.MaxWaiters))
	case log.Stuck() > o.MaxSendWait():
		return Busy(ThrottleDiskStuck, "[TIMEOUT_CLEAN_QUEUE]broker busy: the disk has not answered for %d ms", log.Stuck().Milliseconds())
	}
	return nil
}
