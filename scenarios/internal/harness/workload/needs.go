package workload

import (
	"cmp"
	"time"

	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness/setup"
)

// Each function of this file names a user's setting that takes something from the workloads, or returns "".

// slowLevels names delay levels, up to the given one, that a run cannot wait for.
func slowLevels(v *setup.View, highest int64) setup.Setting {
	return v.MasterWith("messageDelayLevel", func(o *broker.Options) bool {
		for level := int64(1); level <= highest; level++ {
			if o.MessageDelayLevel.Delay(level) > setup.LongestWait {
				return true
			}
		}
		return false
	})
}

func noTimers(v *setup.View) setup.Setting {
	return v.MasterWith("timerWheelEnable", func(o *broker.Options) bool { return !o.TimerWheelEnable })
}

func noRecalls(v *setup.View) setup.Setting {
	return v.MasterWith("recallMessageEnable", func(o *broker.Options) bool { return !o.RecallMessageEnable })
}

func noPropertyFilters(v *setup.View) setup.Setting {
	return v.MasterWith("enablePropertyFilter", func(o *broker.Options) bool { return !o.EnablePropertyFilter })
}

func noKeyIndex(v *setup.View) setup.Setting {
	return v.MasterWith("messageIndexEnable", func(o *broker.Options) bool { return !o.MessageIndexEnable })
}

func noTransactions(v *setup.View) setup.Setting {
	return v.MasterWith("rejectTransactionMessage", func(o *broker.Options) bool { return o.RejectTransactionMessage })
}

// noCheckBacks names a setting under which check-backs do not decide an open transaction during a run: they come too
// late or too rarely, or a fault can use them all up.
func noCheckBacks(v *setup.View) setup.Setting {
	const longestOutage = 5 * time.Minute
	return cmp.Or(
		v.MasterWith("transactionTimeOut", func(o *broker.Options) bool { return o.TransactionTimeOut > setup.LongestWait }),
		v.MasterWith("transactionCheckInterval", func(o *broker.Options) bool { return o.TransactionCheckInterval > setup.LongestWait/2 }),
		v.MasterWith("transactionCheckMax", func(o *broker.Options) bool {
			return int64(o.TransactionCheckMax) < int64(longestOutage/o.TransactionCheckInterval)
		}),
	)
}
