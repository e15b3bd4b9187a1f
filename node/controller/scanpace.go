package controller

import (
	"time"

	"lockstep/node"
)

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
