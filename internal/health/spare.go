package health

import (
	"fmt"
	"strings"
)

// Counts are the replicas that a group has, and those that a send needs. Each includes the master.
type Counts struct {
	Mode     Mode
	Replicas int
	Floor    int // minInSyncReplicas
	Acks     int // inSyncReplicas, or 0 if a send waits for every in-sync replica
}

// NoSpare describes a group whose sends need every replica, and gives both remedies. It returns "" for any
// other group, and for a lone broker, which nobody expects to survive a failure.
func (c Counts) NoSpare() (problem, remedies string) {
	needed := max(c.Floor, c.Acks)
	if c.Mode == ModeClassic { // its floor is below Acks only if it goes on without a slave
		needed = c.Floor
	}
	if c.Replicas < 2 || needed < c.Replicas {
		return "", ""
	}
	problem = fmt.Sprintf("the group has no replica to spare: sends need all %d, so they stop when any one fails", c.Replicas)
	if c.Mode == ModeDLedger {
		return problem, "Give dLegerPeers three members."
	}
	var lower []string
	if c.Floor >= c.Replicas {
		lower = append(lower, fmt.Sprintf("minInSyncReplicas=%d", c.Replicas-1))
	}
	if c.Acks >= c.Replicas && c.Mode == ModeClassic {
		lower = append(lower, "enableAutoInSyncReplicas=true", "enableSlaveActingMaster=true")
	} else if c.Acks >= c.Replicas {
		lower = append(lower, "allAckInSyncStateSet=true")
	}
	return problem, fmt.Sprintf("Add a replica and raise totalReplicas, or set %s, which acknowledges with fewer copies while a replica is away.",
		strings.Join(lower, " and "))
}
