package timeline

import (
	"fmt"
	"slices"
	"time"

	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim/testbed/diagram"
)

// lease is a time for which a master may write without a break, by its own reckoning.
type lease struct {
	holder   string
	epoch    ha.MasterEpoch
	from, to time.Duration
	orphaned bool // what was left when its holder went down
}

// leases are in the order of their beginnings.
type leases []lease

// note takes what is left of a broker's lease now. The end is kept ahead of time, because a paused master
// makes no step when its lease runs out.
func (l *leases) note(holder string, epoch ha.MasterEpoch, now, left time.Duration) {
	for i := len(*l) - 1; i >= 0; i-- {
		last := &(*l)[i]
		if last.holder != holder || last.orphaned {
			continue
		}
		if left > 0 && last.epoch == epoch && last.to >= now {
			last.to = now + left
			return
		}
		last.to = min(last.to, now)
		break
	}
	if left > 0 {
		l.begin(lease{holder: holder, epoch: epoch, from: now, to: now + left})
	}
}

// begin also ends the group's orphaned leases: the controllers need not wait for a master that they know to be gone.
func (l *leases) begin(next lease) {
	for i := range *l {
		if old := &(*l)[i]; old.orphaned && harness.GroupOf(old.holder) == harness.GroupOf(next.holder) {
			old.to = min(old.to, next.from)
		}
	}
	*l = append(*l, next)
}

// orphan splits off the rest of a lease whose holder has gone down. It explains why an election waits.
func (l *leases) orphan(holder string, now time.Duration) {
	i := slices.IndexFunc(*l, func(x lease) bool { return x.holder == holder && !x.orphaned && x.to > now })
	if i < 0 {
		return
	}
	rest := (*l)[i]
	rest.from, rest.orphaned = now, true
	(*l)[i].to = now
	*l = append(*l, rest)
}

// spans are the leases of a group.
func (l leases) spans(group string) (spans []diagram.Span) {
	for _, x := range l {
		if harness.GroupOf(x.holder) != group {
			continue
		}
		s := diagram.Span{From: x.from, To: x.to, Style: diagram.Lease, Text: fmt.Sprintf("%s, epoch %d", x.holder, x.epoch)}
		if x.orphaned {
			s.Style, s.Text = diagram.Running, "runs out: "+x.holder+" is down"
		}
		spans = append(spans, s)
	}
	return spans
}
