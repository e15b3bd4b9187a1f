package setup

import (
	"time"

	"lockstep/internal/explain/report"
	"lockstep/node/broker"
)

// ElectsEarly reports whether a master whose process exits is replaced at once (P22).
func (s *Setup) ElectsEarly() bool {
	return s.All && s.Replicas > 1 && s.Controllers > 0 && s.ControllerOptions(0).EnableEarlyElection
}

// WaitForLease turns early elections off, for a drill that needs the time between a
// master's exit and the election.
func (s *Setup) WaitForLease() {
	s.Daemons = append(s.Daemons, report.Option{Name: "enableEarlyElection", Value: "false"})
}

// Silence is how long a master is silent at least before it counts as dead.
func (s *Setup) Silence() time.Duration {
	if grace := s.ControllerOptions(0).SessionCloseGrace; grace >= 0 {
		return min(grace, s.HeartbeatTimeout)
	}
	return s.HeartbeatTimeout
}

// Replaced is how long after its last heartbeat a master is replaced at the latest.
func (s *Setup) Replaced() time.Duration {
	due := s.HeartbeatTimeout
	if s.Leased() {
		due = max(due, s.LeaseDuration)
	}
	return due + s.ScanInterval
}

// Patience is how much longer than any drawn setup this one waits before it replaces a
// master or leaves a slave out: a drill lasts longer by as much.
func (s *Setup) Patience() time.Duration {
	return max(0, s.Replaced()-15*time.Second, s.NotCatchup+s.CheckSet-20*time.Second) + s.ClientDelay()
}

// ClientDelay is how much later than Lockstep's own client the setup's clients may find a new master.
func (s *Setup) ClientDelay() time.Duration {
	if !s.Profile.Stock() {
		return 0
	}
	return s.Profile.Options().PollNameServerInterval + s.Profile.PullPause()
}

// RecoveryBound is how long a group may take from its last fault to an acknowledged send, in nanoseconds.
// It is the sum of the timers that can run one after the other.
func (s *Setup) RecoveryBound() int64 {
	b, c := s.BrokerOptions(0, BrokerNode(0, 0)), s.Profile.Options()
	const raftRounds = 3                                     // split votes; each round takes up to twice the time-out
	d := time.Duration(s.World.Restart.Hi + s.World.Boot.Hi) // a server that exited comes back
	switch s.Mode {
	case broker.ModeController:
		ctl := s.ControllerOptions(0)
		d += raftRounds*2*ctl.Tick*time.Duration(ctl.ElectionTicks) + b.ControllerSilence() + s.Replaced()
	case broker.ModeDLedger:
		d += raftRounds*2*b.DLegerElectionTimeout + s.SlaveTimeout
	case broker.ModeClassic:
	}
	d += s.NotCatchup + s.CheckSet                              // a member leaves the set
	d += c.SessionSilence + c.RetryBackoffMax + s.ClientDelay() // a client finds the master
	if s.Throttle > 0 {                                         // a replica fetches a minute of the load
		d += time.Minute * time.Duration(s.Rate*(s.BodyBytes/2+recordRoom)) / time.Duration(s.Throttle)
	}
	return int64(d)
}

// SettleBound is how long a writable group may take until all its replicas and consumers have everything.
// Beyond a recovery, they may have to notice a dead replication stream and a dead long poll.
func (s *Setup) SettleBound() int64 {
	c := s.Profile.Options()
	return s.RecoveryBound() + int64(s.BrokerOptions(0, BrokerNode(0, 0)).HAHousekeepingInterval+c.BrokerSuspendMaxTime+c.PullGrace)
}
