package survey

import (
	"fmt"
	"time"

	"lockstep/internal/health"
)

// manyRepairs is how many recent repairs make a disk suspect. One flipped bit wakes nobody.
const manyRepairs = 3

var (
	replaceDisk = remedy{"Nothing is lost. Check the disk and the memory of this host, and replace them while the other replicas are healthy.", "a-disk-is-full-slow-or-damaged"}
	findCopy    = remedy{"Start every replica of the group. If none has the record, lockstep admin skip-damaged gives it up.", "a-disk-is-full-slow-or-damaged"}
)

func (b *Broker) diagnoseRepairs(subject string) (list []Finding) {
	if len(b.Unrepaired) > 0 {
		list = append(list, findCopy.finding(subject, fmt.Sprintf("no replica has supplied the damaged records at log offsets %v", b.Unrepaired)))
	}
	if b.RecentRepairs >= manyRepairs {
		list = append(list, replaceDisk.finding(subject, fmt.Sprintf("its disk keeps needing repairs: %d damaged records in %d days", b.RecentRepairs, health.RepairWindow/(24*time.Hour))))
	}
	return list
}
