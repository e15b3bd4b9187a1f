package clients

import (
	"bytes"
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

var _ = harness.Register(theme, damagedTable)

var damagedTable = &harness.Drill{
	ID: "M-damaged-table", Name: "damaged-table", Brief: "A bit flips in the slaves' consumer offsets",
	Economy: harness.Frugal,
	Story:   "A bit flips in consumerOffset.json of both slaves while they are down. One of them leads next, with the offset that the log holds (M2).",
	Pin:     steps.QuickFailover,
	Begin: func(r *harness.Run) {
		r.Post = r.AddPostman()
		r.Stage("damaged-table", func(f *sim.Fault) {
			commit := &wire.UpdateOffsetRequest{ConsumerGroup: consumerGroup, Topic: harness.Topic, CommitOffset: 1}
			steps.EverySecond(r, 0, 3*time.Second, func() {
				steps.AskBrokers(r, wire.NewRequest(wire.ReqUpdateConsumerOffset, 0, commit, nil), func(string, *wire.Frame) {})
			})
			r.After(12*time.Second, func() {
				for _, slave := range r.Resolve("@slaves/a") {
					r.Strike(sim.CrashExit, 300*time.Millisecond, slave)
					flipOffset(r, slave)
				}
			})
			r.After(18*time.Second, func() { r.Strike(sim.CrashExit, time.Duration(f.For), r.One("@master/a")) })
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("damaged-table", c.Between(2*time.Second, 4*time.Second), c.Drawn(15*time.Second, 20*time.Second), 0)}
	},
	Chaos: int64(45 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"a bit flips"}},
	Assertions: []harness.Assertion{
		{Name: "the log wins", Text: "the last master has the offset that was committed", Check: func(r *harness.Run) string {
			if offset, _ := groupProgress(r, harness.Topic); offset != 1 {
				return fmt.Sprintf("committed 1, now %d", offset)
			}
			return ""
		}},
		steps.NoLoss,
	},
}

// flipOffset turns the offset 1 of consumerGroup into 3 in a broker's JSON table.
func flipOffset(r *harness.Run, name string) {
	disk := vfs.NewMem(vfs.MemOptions{})
	disk.Restore(r.Disk(name).Snapshot())
	text, err := vfs.ReadFile(disk, storage.NameOffsetTable)
	flipped := bytes.Replace(text, []byte(consumerGroup+`":{"0":1`), []byte(consumerGroup+`":{"0":3`), 1)
	if err == nil && !bytes.Equal(text, flipped) && vfs.WriteAtomic(disk, storage.NameOffsetTable, flipped) == nil {
		r.Disk(name).Restore(disk.Snapshot())
		r.Mark("a bit flips")
	}
}
