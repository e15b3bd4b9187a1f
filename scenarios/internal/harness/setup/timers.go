package setup

import (
	"slices"
	"time"

	"lockstep/node/controller"
)

// ElectsEarly reports whether a master whose process exits is replaced at once (P22).
func (s *Setup) ElectsEarly() bool {
	waits := func(o controller.Options) bool { return !o.EnableEarlyElection }
	return s.All && s.Replicas > 1 && s.Controllers > 0 && !slices.ContainsFunc(s.View().controllers, waits)
}

// WaitForLease turns early elections off, for a drill that needs the time between a
// master's exit and the election.
func (s *Setup) WaitForLease() {
	s.SetKey("enableEarlyElection", "false")
}

// Silence is how long a master is silent at least before it counts as dead.
func (s *Setup) Silence() time.Duration {
	least := s.HeartbeatTimeout
	for _, o := range s.View().controllers {
		if o.SessionCloseGrace >= 0 {
			least = min(least, o.SessionCloseGrace)
		}
	}
	return least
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
	const usual = 20 * time.Second
	return max(ContractOf(s).Settles()-usual, s.ClientDelay())
}

// ClientDelay is how much later than Lockstep's own client the setup's clients may find a new master.
func (s *Setup) ClientDelay() time.Duration {
	if !s.Profile.Stock() {
		return s.BalancerNotices()
	}
	return s.BalancerNotices() + s.Profile.Options().PollNameServerInterval + s.Profile.PullPause()
}

// SilentPoll is how much longer still they take if their name server or proxy is silent, and they know another.
func (s *Setup) SilentPoll() time.Duration {
	if len(s.ClientAddrs()) < 2 {
		return 0
	}
	return s.Profile.SilentPoll()
}

// LastSend is how long a stock producer may still wait for a send that began just before it could know better.
// A run counts that only in the worst phase, because its producers do not await one send before the next.
func (s *Setup) LastSend() time.Duration {
	if !s.WorstPhase || !s.Profile.Stock() {
		return 0
	}
	return s.Profile.Options().SendMsgMaxTimeoutPerRequest
}

// longestRecovery bounds what a run waits for a user's timer.
const longestRecovery = time.Hour

// StuckAfter is how long a cluster may take to recover or to converge, in nanoseconds. It is generous:
// sweeps measure what is merely slow. A timer that may need longer adds its own time, up to an hour in all.
func (s *Setup) StuckAfter() int64 {
	usual := max(5*time.Minute, 10*max(s.Replaced(), s.NotCatchup+s.CheckSet, s.ClientDelay()))
	if slowest := s.View().slowestTimer().total(); slowest > usual {
		return int64(max(usual, min(usual+slowest, longestRecovery)))
	}
	return int64(usual)
}
