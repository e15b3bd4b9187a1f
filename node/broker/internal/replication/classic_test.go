package replication

import (
	"slices"
	"testing"

	"lockstep/internal/ha"
	"lockstep/node/wire"
)

// A smallLog gives the epoch of each byte.
type smallLog []ha.MasterEpoch

// smallLogs returns every log of 1 to 5 bytes in the epochs 1 to 4.
func smallLogs() []smallLog {
	logs := []smallLog{{1}, {2}, {3}, {4}}
	for i := 0; i < len(logs) && len(logs[i]) < 5; i++ {
		for epoch := logs[i][len(logs[i])-1]; epoch <= 4; epoch++ {
			logs = append(logs, append(slices.Clone(logs[i]), epoch))
		}
	}
	return logs
}

// epochsFrom is the list that remains when retention has removed the bytes before first.
func (log smallLog) epochsFrom(first int) (list ha.Epochs) {
	for at, epoch := range log {
		if epoch >= log[first] && epoch != list.Last().Epoch {
			list = list.Append(ha.EpochStart{Epoch: epoch, Start: ha.LogOffset(at)})
		}
	}
	return list
}

// A slave that ends at or behind the master's first byte is left to the recovery table exactly if it is
// a prefix of some log that looks like the master's.
func TestEverySmallSlaveWithoutACommonEpoch(t *testing.T) {
	logs, passed, diverged := smallLogs(), 0, 0
	for _, master := range logs {
		for first := range master {
			listed := master.epochsFrom(first)
			for _, slave := range logs {
				hello := &wire.Replica{Epochs: slave.epochsFrom(0), Offset: ha.LogOffset(len(slave))}
				if _, common := ha.ConsistentPoint(hello.Epochs, hello.Offset, listed, ha.LogOffset(len(master))); common {
					continue
				}
				mayBePrefix := slices.ContainsFunc(logs, func(whole smallLog) bool {
					return len(whole) == len(master) && len(slave) <= len(whole) &&
						slices.Equal(whole[:len(slave)], slave) && slices.Equal(whole.epochsFrom(first), listed)
				})
				want := mayBePrefix || len(slave) < first
				if got := passedByRetention(hello, listed, ha.LogOffset(first)); got != want {
					t.Fatalf("slave %v, master %v from byte %d: passed by retention is %v", slave, master, first, got)
				}
				if len(slave) == first && want {
					passed++
				} else if len(slave) == first {
					diverged++
				}
			}
		}
	}
	if passed == 0 || diverged == 0 {
		t.Errorf("at the master's first byte, %d slaves were passed and %d had diverged", passed, diverged)
	}
}
