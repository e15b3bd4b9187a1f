package config

import "time"

// PendingOptions configure delayed and transactional messages.
type PendingOptions struct {
	// MessageDelayLevel lists the delays of levels 1 and up, which consumer retries also use.
	MessageDelayLevel DelayLevels `key:"messageDelayLevel"`
	// TimerWheelEnable accepts timer messages. Pending ones are delivered in any case.
	TimerWheelEnable bool `key:"timerWheelEnable"`
	// TimerMaxDelaySec bounds the delay of a timer message, in seconds; at most 366 days.
	TimerMaxDelaySec int64 `key:"timerMaxDelaySec"`
	// TimerCountDowntime lets a starting broker measure by its wall clock how long its group
	// was down. If off, pending messages are late by that time, and a wrong clock cannot make them early.
	TimerCountDowntime bool `key:"timerCountDowntime"`
	// RecallMessageEnable lets producers recall timer messages.
	RecallMessageEnable bool `key:"recallMessageEnable"`
	// RejectTransactionMessage refuses new half messages.
	RejectTransactionMessage bool `key:"rejectTransactionMessage"`
	// TransactionTimeOut is the age at which an open transaction is first checked.
	TransactionTimeOut time.Duration `key:"transactionTimeOut"`
	// TransactionCheckInterval is the time between two checks of a transaction.
	TransactionCheckInterval time.Duration `key:"transactionCheckInterval"`
	// TransactionCheckMax is the number of checks after which a half message moves to
	// TRANS_CHECK_MAX_TIME_TOPIC.
	TransactionCheckMax int `key:"transactionCheckMax"`
	// MaxPendingMessages bounds the delayed messages, and separately the open transactions.
	MaxPendingMessages int64 `key:"maxPendingMessages"`
}

func defaultPendingOptions() PendingOptions {
	return PendingOptions{
		MessageDelayLevel: DefaultDelayLevels, TimerWheelEnable: true, TimerMaxDelaySec: 3 * 24 * 3600, TimerCountDowntime: true, RecallMessageEnable: true,
		TransactionTimeOut: 6 * time.Second, TransactionCheckInterval: 30 * time.Second, TransactionCheckMax: 15, MaxPendingMessages: 10_000_000,
	}
}

// FillPending gives the defaults to options that were built without PendingOptions.
func FillPending(o *PendingOptions) {
	if *o == (PendingOptions{}) {
		*o = defaultPendingOptions()
	}
}

func (o PendingOptions) validatePending(c *complaints) {
	FillPending(&o)
	err := o.MessageDelayLevel.check()
	c.unless(err == nil, "messageDelayLevel: %v", err)
	for _, s := range []struct {
		name          string
		value, lo, hi int64
	}{
		{"timerMaxDelaySec", o.TimerMaxDelaySec, 1, int64(MaxDelay / time.Second)},
		{"transactionTimeOut", o.TransactionTimeOut.Milliseconds(), 0, MaxDelay.Milliseconds()},
		{"transactionCheckInterval", o.TransactionCheckInterval.Milliseconds(), 1, MaxDelay.Milliseconds()},
		{"transactionCheckMax", int64(o.TransactionCheckMax), 0, 65535},
		{"maxPendingMessages", o.MaxPendingMessages, 1, 30_000_000},
	} {
		c.unless(s.value >= s.lo && s.value <= s.hi, "%s %d is not in %d..%d", s.name, s.value, s.lo, s.hi)
	}
}
