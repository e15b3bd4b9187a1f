package election

import (
	"time"

	"lockstep/node"
)

// ScanDue reports whether the groups have to be looked at, and may be, now.
func (el *Elections) ScanDue(now node.Time) bool {
	if el.Resting(now) {
		return false
	}
	el.lead.calm = 0
	return el.lead.pace.allows(now, len(el.state.Groups))
}

// Rest records whether the last scan found everything calm.
func (el *Elections) Rest(calm bool) { el.lead.calm = el.env.MarkIf(calm) }

// Resting reports whether this controller leads and nothing calls for a scan.
func (el *Elections) Resting(now node.Time) bool {
	return el.lead != nil && el.env.Holds(el.lead.calm) && now < el.lead.nextScan
}

// NextLook is when the groups have to be looked at. While anything is awaited, that is the
// next tick.
func (el *Elections) NextLook(tick node.Time) (at node.Time, waiting bool) {
	switch {
	case el.lead == nil:
		return node.Never, false
	case el.lead.pace.deferred > el.env.Settled:
		return min(tick, el.lead.pace.deferred), true
	case !el.env.Holds(el.lead.calm):
		return tick, true
	}
	return el.lead.nextScan, false
}

// Calm reports whether every group has the master it should have, and all of its members
// know.
func (el *Elections) Calm() bool {
	for i := range el.state.Groups {
		rec := &el.state.Groups[i]
		w := el.lead.watch(rec.Key)
		changing := el.need(rec, w) != noCause || len(w.notices) > 0 || el.suspect(rec) || w.switchover != nil
		if changing || rec.Doubted || el.outdated(rec) != nil {
			return false
		}
		if m := rec.Member(rec.Master); m != nil {
			if o := el.brokers.RegisteredLife(rec.Key, m); o != nil && o.Unready > 0 {
				return false
			}
		}
	}
	return true
}

// groupsPerMillisecond bounds the leader's scanning. With fewer groups, no scan waits.
const groupsPerMillisecond = 10

// scanPace batches the leader's scans of all groups. Every heartbeat asks for a scan, so
// without it their cost would grow with the square of the number of groups.
type scanPace struct {
	last     node.Time
	deferred node.Time // when a scan that had to wait is due; 0 if none waits
}

// allows reports whether a scan may run now. One Settle may scan several times.
func (p *scanPace) allows(now node.Time, groups int) bool {
	if due := p.last.Add(time.Duration(groups/groupsPerMillisecond) * time.Millisecond); p.last < now && now < due {
		p.deferred = due
		return false
	}
	*p = scanPace{last: now}
	return true
}
