package setup

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"lockstep/node/broker"
	"lockstep/node/controller"
)

// This file says how long a run waits for the user's timers.

// LongestWait is the longest timer that a drawn fault or a workload waits for.
const LongestWait = time.Minute

// beyondClockSteps is an age that no message reaches in a random world, whose wall clocks step by two hours at most.
const beyondClockSteps = 24 * time.Hour

// ExpiresSoon reports whether a fault can last until segments have expired.
func (s *Setup) ExpiresSoon() bool { return s.Reserved > 0 && s.Reserved <= LongestWait }

// MayExpire reports whether a segment can expire in a random world, if only by a wrong clock.
func (s *Setup) MayExpire() bool { return s.Reserved > 0 && s.Reserved < beyondClockSteps }

// DeletesSegments reports whether the judges must expect that a log loses its beginning.
func (s *Setup) DeletesSegments() bool { return s.Reserved > 0 || s.View().CleansForcibly() != "" }

// DropsAfter is how long a silent slave stays in a full SyncStateSet. haSuspectSlaveMillis drops it only
// while the rest can still acknowledge.
func (s *Setup) DropsAfter() time.Duration {
	if suspect := s.SuspectAfter(); suspect > 0 && s.fieldContract().SparesOne() {
		return min(suspect, s.NotCatchup)
	}
	return s.NotCatchup
}

// Outlast is how long a drawn fault lasts that is meant to outlast some of the failover timers, which add up to d.
func (s *Setup) Outlast(d time.Duration) time.Duration {
	if d <= LongestWait {
		return d
	}
	longest := slices.MaxFunc([]timer{
		{timeoutKey, s.HeartbeatTimeout}, {"writeLeaseMillis", s.LeaseDuration}, {"scanNotActiveBrokerInterval", s.ScanInterval},
		{"haMaxTimeSlaveNotCatchup", s.NotCatchup}, {"checkSyncStateSetPeriod", s.CheckSet},
	}, func(a, b timer) int { return cmp.Compare(a.lasts, b.lasts) })
	s.LeavesOut("faults that outlast a timer of over a minute", longest.setting())
	return LongestWait
}

// timer is a key in milliseconds, with its value.
type timer struct {
	key   string
	lasts time.Duration
}

func (t timer) setting() Setting { return Setting(fmt.Sprintf("%s=%d", t.key, t.lasts.Milliseconds())) }

// SlowStart names a pause that a start or a recovery may have to sit out several times, if it is long.
func (v *View) SlowStart() Setting {
	const long = 5 * time.Second
	return cmp.Or(
		v.BrokerWith("redialPauseMillis", func(o *broker.Options) bool { return o.RedialPause > long }),
		v.ControllerWith("redialPauseMillis", func(o *controller.Options) bool { return o.RedialPause > long }),
		v.BrokerWith("dLegerElectionTimeoutMillis", func(o *broker.Options) bool { return o.Mode == broker.ModeDLedger && o.DLegerElectionTimeout > long }),
	)
}

// SlowRecovery names a setting under which a correct cluster may take longer than StuckAfter to recover.
func (s *Setup) SlowRecovery() Setting {
	if t := s.View().slowestTimer(); t.total() >= time.Duration(s.StuckAfter()) {
		return t.setting()
	}
	return s.SlowCopies()
}

// SlowCopies names a setting under which masters copy less than the load offers.
func (s *Setup) SlowCopies() Setting {
	if !s.FromFiles() {
		return ""
	}
	offered := int64(s.Rate * (s.BodyBytes + recordRoom))
	return s.View().MasterWith("maxHaTransferByteInSecond", func(o *broker.Options) bool {
		return o.MaxHATransferByteInSecond > 0 && o.MaxHATransferByteInSecond < offered
	})
}

// recoveryTimer is a timer that may have to run out so many times before a cluster is at rest.
type recoveryTimer struct {
	timer
	rounds int
}

func (t recoveryTimer) total() time.Duration { return t.lasts * time.Duration(t.rounds) }

func (v *View) slowestTimer() (slowest recoveryTimer) {
	add := func(key string, lasts time.Duration, rounds int) {
		t := recoveryTimer{timer{key, lasts}, rounds}
		if t.total() > slowest.total() {
			slowest = t
		}
	}
	for _, o := range v.Brokers() {
		add("forwardAfterStopMillis", o.ForwardAfterStop, 2) // a stopped master cannot restart before
		add("handoverTimeoutMillis", o.HandoverTimeout, 2)
		add("commitOffsetInterval", o.CommitOffsetInterval, 10)
		add("syncBrokerMetadataPeriod", o.SyncBrokerMetadataPeriod, 2) // if a role notice is lost
		add("haHousekeepingInterval", o.HAHousekeepingInterval, 2)     // if a replication stream is half open
		add("redialPauseMillis", o.RedialPause, 10)
		if o.Mode == broker.ModeDLedger {
			add("dLegerElectionTimeoutMillis", o.DLegerElectionTimeout, 10)
		}
	}
	for _, o := range v.controllers {
		add("firstElectionWaitMillis", o.FirstElectionWait, 2)
		add("restartedElectionWaitMillis", o.RestartedElectionWait, 2)
		add("redialPauseMillis", o.RedialPause, 10)
	}
	for _, o := range v.proxies {
		add("proxyAnswerTimeoutMillis", o.AnswerTimeout, 2)
	}
	return slowest
}
