package migrate

import (
	"strings"
	"time"

	"lockstep/storage"
)

// timerQueueEnd is the end of the queue in which a Lockstep master stores timers, delayed messages and retries.
type timerQueueEnd struct {
	master string
	end    int64
	since  time.Time // the queue has taken no message after this
}

// lastDelayDue returns a time by which all delayed messages and retries of a Lockstep group are due.
// None waits longer than the longest delay level, so what is pending after that time is a timer.
func (m *Move) lastDelayDue(source *inventory) (due time.Time, known bool, err error) {
	q, err := m.from.queue(storage.PendingTopic, storage.TimerQueue)
	if err != nil && !answered(err) {
		return due, false, err
	}
	shown := err == nil && q.end > 0
	if !shown || m.timerQueue.master != source.addr || m.timerQueue.end != q.end {
		m.timerQueue = timerQueueEnd{source.addr, q.end, m.world.now()}
	}
	longest, known := source.longestDelay()
	// The margin is for a broker whose clock is ahead.
	return m.timerQueue.since.Add(longest + m.quietTime()), known, nil
}

func (in *inventory) longestDelay() (longest time.Duration, known bool) {
	for level := range strings.FieldsSeq(in.config["messageDelayLevel"]) {
		if delayOf(level) == 0 {
			return 0, false
		}
		longest = max(longest, delayOf(level))
	}
	return longest, longest > 0
}
