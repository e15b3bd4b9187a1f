package disks

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, rotThenCrash)

// rotThenCrash damages a slave's log below its end and then crashes the slave.
var rotThenCrash = &harness.Drill{
	ID: "P-rot-then-crash", Name: "rot-then-crash", Brief: "A record rots, then its slave crashes",
	Economy: harness.Frugal,
	Story:   "A byte in the middle of a slave's log rots, then the slave crashes. Recovery must not take the bad record for a torn tail: it deletes nothing, and takes no role until it has copied the record. Then the master dies, and the slave may lead. Later it gets a new disk and rebuilds (P5, R3).",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 3)
		s.NotCatchup = 15 * time.Second
		s.Flush, s.Class = broker.SyncFlush, ha.ClassDurable
		s.Rate = 100
	},
	Begin: func(r *harness.Run) { r.Stage("rot", func(f *sim.Fault) { rotAndCrash(r, f) }) },
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("rot", c.Between(3*time.Second, 6*time.Second), c.Drawn(15*time.Second, 22*time.Second), c.Rnd.Between(0, 1))}
	},
	Chaos: int64(80 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"rotten", "master lost"}},
	Assertions: []harness.Assertion{
		{Name: "nothing is deleted", Text: "recovery leaves the records behind the damaged one on the disk", Check: func(r *harness.Run) string {
			if r.Stamp("deleted behind the damage") > 0 {
				return "the records behind the damaged one are gone from the disk"
			}
			return ""
		}},
		{Name: "the rotten store leads nothing", Text: "the damaged replica repairs the record before it starts", Check: func(r *harness.Run) string {
			repaired, ok := steps.VictimEvent(r, event.RecordRepaired, r.Stamp("rotten"))
			started, _ := steps.VictimEvent(r, event.Started, r.Stamp("rotten"))
			return steps.Unless(ok && repaired.At <= started.At, fmt.Sprintf("it starts at %s; repaired: %v", harness.Instant(started.At), ok))
		}},
		{Name: "a damaged byte is never served or replicated", Text: "no other replica holds the damaged bytes and no consumer read them", Check: func(r *harness.Run) string {
			for _, f := range r.Findings {
				if f.Name == "phantom" || f.Name == "value-changed" || f.Name == "diverged" {
					return f.Text
				}
			}
			return ""
		}},
		{Name: "it rebuilds", Text: "with a new disk the slave is back in the set", Check: func(r *harness.Run) string {
			id := r.IDOf(r.VictimNode)
			if _, ok := r.Judge.First(event.SetAltered, func(e event.Event) bool { return steps.SetWith(id)(e) && e.At > r.Stamp("replaced") }); !ok {
				return fmt.Sprintf("its disk was replaced at %s, and no set names broker %d of %s since", harness.Instant(r.Stamp("replaced")), id, r.VictimNode)
			}
			return ""
		}},
		steps.NoLoss,
	},
}

// rotAndCrash flips a bit of a record that is durable since long enough to be below
// the persisted floor, crashes the slave, and later compares what lies behind the
// damage with what lay there.
func rotAndCrash(r *harness.Run, f *sim.Fault) {
	b := r.Aim(r.One("@slave/a/0"))
	records := durableRecords(r, b)
	if len(records) < 8 {
		return // hardly anything was written: the run is vacuous
	}
	r.After(4*time.Second, func() { // the floor is persisted each second
		bad, last := records[int(f.For)%(len(records)-2)], records[len(records)-1]
		behind := r.Truth.Durable(harness.GroupName(0), r.Victim, last, 64)
		r.Inject(&sim.Fault{Kind: sim.DiskRot, Nodes: []string{b}, Text: fmt.Sprintf("%s@%d", segmentOf(r, bad), int64(bad)%r.Setup.SegmentBytes+60)})
		r.Mark("rotten")
		r.Note("rotten")
		r.Strike(steps.PickKind(f.Arg*2), 300*time.Millisecond, b)
		r.After(4*time.Second, func() { steps.LoseMaster(r, f, b) })
		r.After(45*time.Second, func() {
			if now := r.Truth.Cached(harness.GroupName(0), r.Victim, last, 64); !bytes.Equal(now, behind) {
				r.Note("deleted behind the damage")
			}
			r.Note("replaced")
			r.ReplaceDisk(b)
		})
	})
}

// segmentOf is the file of a broker's log that holds an offset.
func segmentOf(r *harness.Run, off ha.LogOffset) string {
	return fmt.Sprintf("commitlog/%020d", int64(off)/r.Setup.SegmentBytes*r.Setup.SegmentBytes)
}

// durableRecords are the places of the messages that are durable on a broker.
func durableRecords(r *harness.Run, node string) (starts []ha.LogOffset) {
	group, id, seg := harness.GroupOf(node), r.IDOf(node), ha.LogOffset(r.Setup.SegmentBytes)
	for off := r.Truth.MinOffset(group, id); ; {
		head := r.Truth.Durable(group, id, off, 8)
		if head == nil {
			return starts
		}
		size := binary.BigEndian.Uint32(head)
		if binary.BigEndian.Uint32(head[4:]) == blankMagic {
			off = (off/seg + 1) * seg
			continue
		}
		rec, err := checker.ParseRecord(r.Truth.Durable(group, id, off, int(size)))
		if err != nil || rec.Log != off {
			return starts
		}
		if string(rec.Topic) == harness.Topic {
			starts = append(starts, off)
		}
		off += ha.LogOffset(size)
	}
}

// blankMagic marks the padding at a segment's end.
const blankMagic = 0xCBD43194
