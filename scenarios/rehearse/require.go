package rehearse

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// Requirement is what a configuration must keep under every single fault.
type Requirement struct {
	NoLoss bool   `json:"noLoss"`
	RTO    Millis `json:"rtoMillis,omitempty"` // 0 for no limit
}

// ParseRequirement reads "rpo=0,rto=45s", or either part.
func ParseRequirement(text string) (q Requirement, err error) {
	for part := range strings.SplitSeq(text, ",") {
		switch key, value, _ := strings.Cut(strings.ToLower(strings.TrimSpace(part)), "="); {
		case key == "rpo" && q.NoLoss, key == "rto" && q.RTO > 0:
			return q, fmt.Errorf("%s is given twice: keep one", key)
		case key == "rpo" && value != "0" && value != "0s":
			return q, errors.New("write rpo=0: any other loss depends on your send rate and replication lag, so no configuration bounds it")
		case key == "rpo":
			q.NoLoss = true
		case key == "rto":
			d, err := time.ParseDuration(value)
			if err != nil || d < time.Millisecond || d > 24*time.Hour {
				return q, fmt.Errorf("rto=%s: write a time from 1ms to 24h, such as 45s", value)
			}
			q.RTO = Millis(d.Milliseconds())
		default:
			return q, fmt.Errorf("%q is no requirement: write rpo=0, rto=45s or both, with a comma", part)
		}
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
	return out
}
