package harness

import (
	"time"

	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness/faultmodel"
)

// With the option worstPhase, a run of one fault does not leave the phase of the route polls to its seed.

// worstPollDelay moves the clients' route polls as if one had come just too early to learn of the change. That
// poll would have brought the route which they have, so leaving it out changes nothing else. The next one comes later by
// Setup.LastSend.
func (r *Run) worstPollDelay() time.Duration {
	if r.Judge.FirstFault == 0 {
		return 0
	}
	next := r.routesChangedAt() + int64(r.Setup.Profile.Options().PollNameServerInterval+r.Setup.LastSend())
	return time.Duration(next - r.World.Now())
}

// routesChangedAt is from when on a poll brings a better route. Behind proxies, that is when one of them dies.
// Otherwise it is when a name server names the next master, and until then the time of the fault.
func (r *Run) routesChangedAt() int64 {
	namesMaster := func(e event.Event) bool { return e.At > r.Judge.FirstFault && e.Broker == 0 && e.Text != "" }
	if e, routed := r.Judge.First(event.RouteChanged, namesMaster); routed && r.Setup.Proxies == 0 {
		return e.At
	}
	for _, s := range r.Judge.Struck {
		if faultmodel.TakesDown(s.Fault) {
			return s.At
		}
	}
	return r.Judge.FirstFault
}
