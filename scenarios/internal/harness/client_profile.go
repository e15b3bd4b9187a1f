package harness

import (
	"time"

	"lockstep/internal/prng"
	"lockstep/node/client"
)

// clientOptions are the defaults of the run's client profile. All clients poll in one drawn
// phase, like those of one process. Otherwise the luckiest of them would decide the RTO.
func (r *Run) clientOptions() client.Options {
	o := r.Setup.Profile.Options()
	o.PollPhase = time.Duration(prng.Hash(r.Seed, prng.HashString("poll phase")) % uint64(o.PollNameServerInterval))
	return o
}

// ClientDelay is how much later than Lockstep's own client the setup's clients may find a new master.
func (s *Setup) ClientDelay() time.Duration {
	if !s.Profile.Stock() {
		return 0
	}
	return s.Profile.Options().PollNameServerInterval + s.Profile.PullPause()
}
