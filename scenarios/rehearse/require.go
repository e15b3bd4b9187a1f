package rehearse

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"lockstep/scenarios/internal/limits"
)

// Requirement is what a configuration must keep under every single fault.
type Requirement = limits.Requirement

// ParseRequirement reads parts such as "rpo=0,rto=45s,failed-sends=5%,send-p99=3s,delivery-p99=20s".
func ParseRequirement(text string) (Requirement, error) { return limits.Parse(text) }

// Breach is one reason why a rehearsal fails.
type Breach struct {
	Fault  string `json:"fault"`
	Why    string `json:"why"`
	Replay string `json:"replay,omitempty"` // absent if only the contract shows it
}

// requiring adds a requirement to the command of a run, so that its replay fails by it.
func requiring(replay string, q Requirement) string { return replay + " --require " + q.String() }

func check(q Requirement, f *Fault) (out []Breach) {
	if !f.Single {
		return nil
	}
	lossiest := requiring(f.Lossiest, Requirement{NoLoss: true})
	slowest := requiring(f.Slowest, Requirement{RTO: q.RTO})
	switch {
	case !q.NoLoss:
	case f.Lost > 0:
		out = append(out, Breach{f.Name, fmt.Sprintf("%d of %d runs lost acknowledged messages, up to %d", f.LossyRuns, f.Runs, f.Lost), lossiest})
	case f.CanLose != "":
		out = append(out, Breach{f.Name, "no run shows it, but the contract allows losing " + f.CanLose, ""})
	}
	switch {
	case q.RTO == 0:
	case f.Unwritable > 0:
		out = append(out, Breach{f.Name, fmt.Sprintf("writes waited for the repair in %d of %d runs", f.Unwritable, f.Runs), slowest})
	case f.RTO != nil && f.RTO.Worst > q.RTO:
		out = append(out, Breach{f.Name, fmt.Sprintf("writes stopped for %v", f.RTO.Worst.Duration()), slowest})
	}
	return append(out, checkService(q, f)...)
}

// checkService names the worst run for each limit that is exceeded.
func checkService(q Requirement, f *Fault) (out []Breach) {
	if len(f.samples) == 0 {
		return nil
	}
	worst := slices.MaxFunc(f.samples, func(a, b sample) int { return cmp.Compare(a.service.Failed, b.service.Failed) })
	if q.FailedSends != nil && worst.service.Failed > *q.FailedSends {
		replay := requiring(worst.replay, Requirement{FailedSends: q.FailedSends})
		out = append(out, Breach{f.Name, fmt.Sprintf("%v of a run's sends failed or have an unknown outcome", worst.service.Failed), replay})
	}
	latency := func(what string, limit Millis, part Requirement, p99 func(sample) time.Duration) {
		worst := slices.MaxFunc(f.samples, func(a, b sample) int { return cmp.Compare(p99(a), p99(b)) })
		if limit > 0 && p99(worst) > limit.Duration() {
			out = append(out, Breach{f.Name, fmt.Sprintf("the p99 of a run's %s is %v", what, p99(worst).Round(time.Microsecond)), requiring(worst.replay, part)})
		}
	}
	latency("sends", q.SendP99, Requirement{SendP99: q.SendP99}, func(s sample) time.Duration { return s.service.SendP99 })
	latency("deliveries", q.DeliveryP99, Requirement{DeliveryP99: q.DeliveryP99}, func(s sample) time.Duration { return s.service.DeliveryP99 })
	return out
}
