package rehearse

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/sim/testbed/report"
)

// Requirement is what a configuration must keep under every single fault.
type Requirement struct {
	NoLoss bool   `json:"noLoss"`
	RTO    Millis `json:"rtoMillis,omitempty"` // 0 for no limit
	// These limit what each run's clients got after the warm-up. The zero values set no limit.
	FailedSends *report.Percent `json:"failedSendsPercent,omitempty"`
	SendP99     Millis          `json:"sendP99Millis,omitempty"`
	DeliveryP99 Millis          `json:"deliveryP99Millis,omitempty"`
}

// ParseRequirement reads parts such as "rpo=0,rto=45s,failed-sends=5%,send-p99=3s,delivery-p99=20s".
func ParseRequirement(text string) (q Requirement, err error) {
	times := map[string]*Millis{"rto": &q.RTO, "send-p99": &q.SendP99, "delivery-p99": &q.DeliveryP99}
	given := map[string]bool{}
	for part := range strings.SplitSeq(text, ",") {
		key, value, _ := strings.Cut(strings.ToLower(strings.TrimSpace(part)), "=")
		switch {
		case given[key]:
			return q, fmt.Errorf("%s is given twice: keep one", key)
		case key == "rpo" && value != "0" && value != "0s":
			return q, errors.New("write rpo=0: any other loss depends on your send rate and replication lag, so no configuration bounds it")
		case key == "rpo":
			q.NoLoss = true
		case key == "failed-sends":
			share, err := report.ParsePercent(value)
			if err != nil {
				return q, fmt.Errorf("%s=%s: %w", key, value, err)
			}
			q.FailedSends = &share
		case times[key] != nil:
			d, err := time.ParseDuration(value)
			if err != nil || d < time.Millisecond || d > 24*time.Hour {
				return q, fmt.Errorf("%s=%s: write a time from 1ms to 24h, such as 45s", key, value)
			}
			*times[key] = Millis(d.Milliseconds())
		default:
			return q, fmt.Errorf("%q is no requirement: write rpo=0, rto=45s, failed-sends=5%%, send-p99=3s or delivery-p99=20s, with commas", part)
		}
		given[key] = true
	}
	return q, nil
}

// String is the requirement as ParseRequirement reads it; "" for none.
func (q Requirement) String() string {
	var parts []string
	if q.NoLoss {
		parts = append(parts, "rpo=0")
	}
	if q.RTO > 0 {
		parts = append(parts, "rto="+q.RTO.Duration().String())
	}
	if q.FailedSends != nil {
		parts = append(parts, "failed-sends="+q.FailedSends.String())
	}
	if q.SendP99 > 0 {
		parts = append(parts, "send-p99="+q.SendP99.Duration().String())
	}
	if q.DeliveryP99 > 0 {
		parts = append(parts, "delivery-p99="+q.DeliveryP99.Duration().String())
	}
	return strings.Join(parts, ",")
}

// Breach is one reason why a rehearsal fails.
type Breach struct {
	Fault  string `json:"fault"`
	Why    string `json:"why"`
	Replay string `json:"replay,omitempty"` // absent if only the contract shows it
}

func (q Requirement) check(f *Fault) (out []Breach) {
	if !f.Single {
		return nil
	}
	switch {
	case !q.NoLoss:
	case f.Lost > 0:
		out = append(out, Breach{f.Name, fmt.Sprintf("%d of %d runs lost acknowledged messages, up to %d", f.LossyRuns, f.Runs, f.Lost), f.Lossiest})
	case f.CanLose != "":
		out = append(out, Breach{f.Name, "no run shows it, but the contract allows losing " + f.CanLose, ""})
	}
	switch {
	case q.RTO == 0:
	case f.Unwritable > 0:
		out = append(out, Breach{f.Name, fmt.Sprintf("writes waited for the repair in %d of %d runs", f.Unwritable, f.Runs), f.Slowest})
	case f.RTO != nil && f.RTO.Worst > q.RTO:
		out = append(out, Breach{f.Name, fmt.Sprintf("writes stopped for %v", f.RTO.Worst.Duration()), f.Slowest})
	}
	return append(out, q.checkService(f)...)
}

// checkService names the worst run for each limit that is exceeded.
func (q Requirement) checkService(f *Fault) (out []Breach) {
	if len(f.samples) == 0 {
		return nil
	}
	worst := slices.MaxFunc(f.samples, func(a, b sample) int { return cmp.Compare(a.service.Failed, b.service.Failed) })
	if q.FailedSends != nil && worst.service.Failed > *q.FailedSends {
		out = append(out, Breach{f.Name, fmt.Sprintf("%v of a run's sends failed or have an unknown outcome", worst.service.Failed), worst.replay})
	}
	latency := func(what string, limit Millis, p99 func(sample) time.Duration) {
		worst := slices.MaxFunc(f.samples, func(a, b sample) int { return cmp.Compare(p99(a), p99(b)) })
		if limit > 0 && p99(worst) > limit.Duration() {
			out = append(out, Breach{f.Name, fmt.Sprintf("the p99 of a run's %s is %v", what, p99(worst).Round(time.Microsecond)), worst.replay})
		}
	}
	latency("sends", q.SendP99, func(s sample) time.Duration { return s.service.SendP99 })
	latency("deliveries", q.DeliveryP99, func(s sample) time.Duration { return s.service.DeliveryP99 })
	return out
}
