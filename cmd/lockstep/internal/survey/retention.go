package survey

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"lockstep/internal/ha"
	"lockstep/internal/health"
)

const retentionSection = "replicas-keep-different-messages"

var setClock = remedy{"Correct the wrong clock, and check that host's time service. Until then retention may delete late.", retentionSection}

var (
	keepDisk = remedy{"If those messages are needed, do not replace its disk or rebuild it until they expire. " +
		"Consumers that have not read them skip them while another replica is the master.", retentionSection}
	switchFirst = remedy{
		"If consumers have not read them, first move the master to a replica that has them, with lockstep admin switch --to.",
		retentionSection,
	}
)

// clockRange bounds how far a broker's clock is ahead of this host's. The round trip makes it a range.
type clockRange struct{ least, most time.Duration }

func clockRangeOf(r *health.Retention, asked, answered time.Time) clockRange {
	if r == nil {
		return clockRange{}
	}
	clock := time.UnixMilli(int64(r.Clock))
	return clockRange{clock.Sub(answered), clock.Sub(asked)}
}

func (g *Group) reportingRetention() []*Broker {
	return slices.DeleteFunc(slices.Clone(g.Brokers), func(b *Broker) bool { return b.Retention == nil })
}

// diagnoseClocks names each broker whose clock differs from that of the broker closest to this host's.
func (g *Group) diagnoseClocks() (list []Finding) {
	brokers := g.reportingRetention()
	if len(brokers) == 0 {
		return nil
	}
	best := slices.MinFunc(brokers, func(a, b *Broker) int { return cmp.Compare(a.clock.least.Abs(), b.clock.least.Abs()) })
	for _, b := range brokers {
		by, how := b.clock.least-best.clock.most, "ahead of"
		if by < 0 {
			by, how = best.clock.least-b.clock.most, "behind"
		}
		if by > health.ClockTolerance {
			list = append(list, setClock.finding(g.subject(b), fmt.Sprintf("its clock is %v %s that of %s", by.Round(time.Second), how, g.NameOf(best))))
		}
	}
	return list
}

// lacks reports whether another broker holds unexpired messages that lie before the start of b's log. It reports false
// if b has cleanFileForciblyEnable, because the operator has accepted the loss. For the same reason, b's fileReservedTime
// counts instead of the other broker's longer one, once most replicas keep their messages no longer than b.
func (g *Group) lacks(b, other *Broker) bool {
	if b.Retention == nil || other.Retention == nil || b.Retention.Forced {
		return false
	}
	held := *other.Retention
	agreeing := slices.DeleteFunc(g.reportingRetention(), func(x *Broker) bool { return x.Retention.Reserved > b.Retention.Reserved })
	if 2*len(agreeing) > len(g.Brokers) {
		held.Reserved = min(held.Reserved, b.Retention.Reserved)
	}
	return b.Retention.Lacks(&held)
}

func (g *Group) beginsLater(b, holder *Broker) string {
	return fmt.Sprintf("the log of %s begins at offset %d, and %s holds unexpired messages from offset %d",
		g.NameOf(b), b.Retention.First, g.NameOf(holder), holder.Retention.First)
}

// logStartNotices names each replica that lacks unexpired messages. That is no fault by itself: replicas stop
// deleting at different times when fileReservedTime is raised in turn. A gap has a finding of its own.
func (g *Group) logStartNotices() (list []Finding) {
	for _, b := range g.Brokers {
		holder := g.longestLogFor(b)
		if holder == nil || b.Gap != "" {
			continue
		}
		next := "If those messages are needed, do not replace the disk of " + g.NameOf(holder) + " or rebuild it until they expire. "
		if g.Master != nil && g.lacks(b, g.Master) {
			next += "As master this replica would hide them; lockstep admin replica rebuild copies them."
		} else {
			next += "Consumers get them only while " + g.NameOf(holder) + " is the master."
		}
		if b.Retention.Reserved < holder.Retention.Reserved {
			next += " If you are lowering fileReservedTime, go on with the other replicas. If not, correct this one's file."
		}
		list = append(list, remedy{next, retentionSection}.finding(g.subject(b), g.beginsLater(b, holder)))
	}
	return list
}

// longestLogFor returns the broker that holds the most of the unexpired messages which b lacks, or nil.
func (g *Group) longestLogFor(b *Broker) *Broker {
	holders := slices.DeleteFunc(slices.Clone(g.Brokers), func(other *Broker) bool { return !g.lacks(b, other) })
	if len(holders) == 0 {
		return nil
	}
	return slices.MinFunc(holders, func(x, y *Broker) int { return cmp.Compare(x.Retention.First, y.Retention.First) })
}

// settingNotices names the replicas whose fileReservedTime is not the master's.
func (g *Group) settingNotices() (list []Finding) {
	if g.Master == nil || g.Master.Retention == nil {
		return nil
	}
	reserved := func(b *Broker) time.Duration { return time.Duration(b.Retention.Reserved) * time.Millisecond }
	align := remedy{
		"Give all replicas the same value. " +
			"The longest counts until a disk is above diskMaxUsedSpaceRatio, or its broker has been away for retentionWaitMillis.",
		retentionSection,
	}
	for _, b := range g.reportingRetention() {
		if reserved(b) != reserved(g.Master) {
			problem := fmt.Sprintf("its fileReservedTime is %v, and the master's %v", reserved(b), reserved(g.Master))
			list = append(list, align.finding(g.subject(b), problem))
		}
	}
	return list
}

// HiddenBy says which of the master's unexpired messages a successor lacks, and would hide from consumers. It returns
// "" if there are none. With the id 0, it looks at every replica that could be elected.
func (g *Group) HiddenBy(successor ha.BrokerID) string {
	for _, b := range g.Brokers {
		candidate := b.ID == successor || (successor == 0 && !b.Learner && b.Gap == "") // elections avoid a gap
		if candidate && g.Master != nil && g.lacks(b, g.Master) {
			return g.beginsLater(b, g.Master)
		}
	}
	return ""
}

// RetentionNotices names the nodes whose stop could hide unexpired messages until they are back.
func (c *Cluster) RetentionNotices(names []string) []Finding {
	list, stops := []Finding{}, c.named(names)
	for _, g := range c.Groups {
		left := slices.DeleteFunc(slices.Clone(g.Brokers), func(b *Broker) bool { return stops(b) || !b.Up() })
		for _, b := range g.Brokers {
			if !stops(b) || len(left) == 0 {
				continue
			}
			lastHolder := !slices.ContainsFunc(left, func(other *Broker) bool { return !g.lacks(other, b) })
			hidden := g.HiddenBy(0)
			switch {
			case lastHolder:
				list = append(list, keepDisk.finding(g.subject(b), "it has the only copy of some messages: "+g.beginsLater(left[0], b)))
			case b == g.Master && hidden != "":
				list = append(list, switchFirst.finding(g.subject(b), "its successor could hide messages: "+hidden))
			}
		}
	}
	return list
}
