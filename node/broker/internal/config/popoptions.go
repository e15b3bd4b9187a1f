package config

import (
	"cmp"
	"time"

	"lockstep/node/wire"
)

// PopOptions configure pop consumption.
type PopOptions struct {
	// DefaultMessageRequestMode is PULL or POP: how Java consumers with clientRebalance=false
	// read a topic for which mqadmin setConsumeMode has set nothing.
	DefaultMessageRequestMode string `key:"defaultMessageRequestMode"`
	// DefaultPopShareQueueNum makes each such consumer pop its own queues and those of so many
	// others. At 0 or below, each pops all queues.
	DefaultPopShareQueueNum int32 `key:"defaultPopShareQueueNum"`
	// PopPollingSize bounds the pops of one group and topic that wait for messages.
	PopPollingSize int `key:"popPollingSize"`
	// MaxInFlightPerGroup bounds the messages that one group has popped and not acknowledged.
	MaxInFlightPerGroup int `key:"maxInFlightPerGroup"`
	// MaxInFlightMessages bounds the popped, unacknowledged messages of all groups. A group without any still gets one.
	MaxInFlightMessages int `key:"maxInFlightMessages"`
	// RenewMaxTimeMillis is how long after its delivery a gRPC push consumer's heartbeats keep a
	// message invisible. 0 stands for the default.
	RenewMaxTimeMillis int64 `key:"renewMaxTimeMillis"`
}

const (
	mostInFlight = 10_000_000
	// defaultRenewal is that of RocketMQ's proxy.
	defaultRenewal = 3 * time.Hour
	longestRenewal = 7 * 24 * time.Hour
)

func defaultPopOptions() PopOptions {
	return PopOptions{DefaultMessageRequestMode: wire.RequestModePull, DefaultPopShareQueueNum: -1, PopPollingSize: 1024,
		MaxInFlightPerGroup: 100_000, MaxInFlightMessages: 1_000_000, RenewMaxTimeMillis: defaultRenewal.Milliseconds()}
}

// FillPop gives the defaults to options that were built without PopOptions.
func FillPop(o *PopOptions) {
	if *o == (PopOptions{}) {
		*o = defaultPopOptions()
	}
	o.RenewMaxTimeMillis = cmp.Or(o.RenewMaxTimeMillis, defaultRenewal.Milliseconds())
}

func (o PopOptions) validatePop(c *complaints) {
	FillPop(&o)
	mode := o.DefaultMessageRequestMode
	c.unless(mode == wire.RequestModePull || mode == wire.RequestModePop, "defaultMessageRequestMode %q is neither PULL nor POP", mode)
	c.unless(o.PopPollingSize >= 1, "popPollingSize %d is below 1", o.PopPollingSize)
	c.unless(o.MaxInFlightPerGroup >= 1 && o.MaxInFlightPerGroup <= mostInFlight, "maxInFlightPerGroup %d is not in 1..%d", o.MaxInFlightPerGroup, mostInFlight)
	c.unless(o.MaxInFlightMessages >= 1 && o.MaxInFlightMessages <= mostInFlight, "maxInFlightMessages %d is not in 1..%d", o.MaxInFlightMessages, mostInFlight)
	c.unless(o.RenewMaxTimeMillis > 0 && o.RenewMaxTimeMillis <= longestRenewal.Milliseconds(), "renewMaxTimeMillis %d is not in 0..%d", o.RenewMaxTimeMillis, longestRenewal.Milliseconds())
}
