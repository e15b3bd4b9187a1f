package storage

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"lockstep/internal/ha"
	"lockstep/internal/sample"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

func keyOf(e QueueEntry) consumequeue.Key { return consumequeue.Key{Topic: e.Topic, ID: e.Queue} }

// skipTopics has a letter for each record. E is a barrier, and C and D are queues with few records.
const skipTopics = "EABCAABEABDBAACB"

// skipCase is one small store with its damage.
type skipCase struct {
	// The records [from, to) are damaged, and the record also unless that is -1.
	from, to, also int
	// how is the damage of each record, entries that of their queues, and state that of the store.
	how, entries, state string
	noList              bool
	// narrow makes the first survey read a part of the log.
	narrow bool
}

func skipCases() (cases []skipCase) {
	for from := range len(skipTopics) {
		for _, n := range []int{1, 2, 5} {
			for _, also := range []int{-1, 5, 12} {
				if from+n <= len(skipTopics) && (also < from || also >= from+n) {
					cases = append(cases, skipCase{from: from, to: from + n, also: also})
				}
			}
		}
	}
	cases = varied(cases, func(c *skipCase, v string) { c.how = v }, "zeroed", "header", "body")
	cases = varied(cases, func(c *skipCase, v string) { c.entries = v }, "whole", "removed", "zeroed", "misdirected", "too short", "tiny", "too long")
	cases = varied(cases, func(c *skipCase, v string) { c.state = v }, "running", "stopped", "killed", "interrupted")
	cases = varied(cases, func(c *skipCase, v int) { c.noList, c.narrow = v == 1, v == 2 }, 0, 1, 2)
	return slices.DeleteFunc(cases, func(c skipCase) bool { return c.state == "running" && c.entries == "removed" })
}

func varied[V string | int](cases []skipCase, set func(*skipCase, V), values ...V) (out []skipCase) {
	for _, c := range cases {
		for _, v := range values {
			set(&c, v)
			out = append(out, c)
		}
	}
	return out
}

// Whatever else is damaged, skips end, the store opens, a slave can follow, and only the named messages are gone.
func TestSkipsOfSmallStores(t *testing.T) {
	failed := 0
	for _, c := range sample.Of(t, 29, skipCases(), sample.Printed) {
		if !t.Run(fmt.Sprint(c), func(t *testing.T) { (&skipTrial{skipCase: c, t: t}).run() }) {
			failed++
		}
		if failed == 10 {
			return
		}
	}
}

type skipTrial struct {
	skipCase
	t      *testing.T
	fsys   *vfs.Mem
	o      Options
	store  *Store
	hole   *Hole
	stored [][]byte
	epochs ha.Epochs
	// named is what the plans have given up, and warned says that one has spoken of unlisted messages.
	named  []QueueEntry
	warned bool
}

func (x *skipTrial) run() {
	x.build()
	x.damage()
	if x.state != "running" {
		x.reopen()
	}
	for skips := 0; ; skips++ {
		at, damaged := x.firstDamage()
		if !damaged {
			break
		}
		if skips == 7 {
			x.t.Fatalf("still damaged at %d", at)
		}
		x.skip(at, x.state == "interrupted" && skips == 0)
	}
	x.check()
	x.reopen()
	if x.hole != nil {
		x.t.Fatal("the next start stops: ", x.hole.Damage)
	}
	x.check()
}

func (x *skipTrial) build() {
	x.fsys, x.o = vfs.NewMem(vfs.MemOptions{}), repairOptions(1)
	if x.narrow {
		x.o.QueueSync = 1
	}
	a := openStore(x.t, x.fsys, x.o)
	for i, topic := range skipTopics {
		draft := message(string(topic), 0, strings.Repeat("x", 1+i%3*testSegment/5))
		if topic == 'E' {
			b := Barrier{Epoch: x.epochs.Last().Epoch + 1, Master: 1, Boot: 1, Store: a.s.identity.Store, Start: a.end, Clean: true, Recent: x.epochs}
			draft, x.epochs = message(BarrierTopic, MetaQueue, string(EncodeBarrier(b))), b.Epochs()
		}
		a.append(draft)
	}
	a.sync()
	a.file()
	a.checkpoint()
	succeed(x.t, a.s.queues.Sync())
	a.must(Op{Kind: OpSave, Name: NameEpochFile, Blob: EncodeEpochFile(x.epochs)})
	if x.state == "stopped" || x.state == "interrupted" {
		a.stop()
	}
	x.store, x.stored = a.s, a.stored
}

func (x *skipTrial) damaged(i int) bool { return i == x.also || (x.from <= i && i < x.to) }

func (x *skipTrial) damage() {
	for i, raw := range x.stored {
		if !x.damaged(i) {
			continue
		}
		r, _ := DecodeRecord(raw)
		switch x.how {
		case "zeroed":
			misdirect(x.t, x.fsys, r.Physical, make([]byte, len(raw)))
		case "header":
			spoilLog(x.t, x.fsys, r.Physical+5, 1)
		case "body":
			spoilLog(x.t, x.fsys, r.Physical+88, 1)
		}
		if fault := entryFaults[x.entries]; fault != nil {
			spoilEntry(x.t, x.fsys, &r, fault)
		}
	}
	if x.entries == "removed" {
		succeed(x.t, storefs.RemoveTree(x.fsys, storefs.DirConsumeQueue, 2))
	}
	if x.noList {
		succeed(x.t, storefs.RemoveDurably(x.fsys, consumequeue.NameQueues))
	}
}

func (x *skipTrial) reopen() {
	x.fsys = x.fsys.CrashClone(vfs.ProcessExit, vfs.KeepNothing)
	s, rec, err := Open(x.fsys, x.o)
	succeed(x.t, err)
	x.store, x.hole = s, rec.Hole
}

func (x *skipTrial) do(op Op) Result {
	r := Do(x.store, op)
	if r.Err != nil {
		x.t.Fatalf("operation %d at %d: %v", op.Kind, op.Off, r.Err)
	}
	return r
}

// firstDamage is where a broker would ask for a skip.
func (x *skipTrial) firstDamage() (at ha.LogOffset, damaged bool) {
	if x.hole != nil {
		x.hole = x.do(Op{Kind: OpReopen, Name: string(ReopenPassing)}).Recovered.Hole
	}
	if x.hole != nil && x.hole.Stale {
		x.t.Fatal("good records pass for stale: ", x.hole.Damage)
	}
	if x.hole != nil {
		return x.hole.Damage.Log, true
	}
	end, err := x.store.puller.Reader.Walk(0, x.store.log.EndOffset(), testSegment, func(*Found, int64) bool { return true })
	return ha.LogOffset(end), err != nil
}

func (x *skipTrial) skip(at ha.LogOffset, interrupt bool) {
	plan := x.do(Op{Kind: OpSkip, Off: at}).Skip
	x.named, x.warned = append(x.named, plan.Lost...), x.warned || plan.Unaccounted
	if interrupt {
		plan.patches = plan.patches[:1]
		defer x.reopen()
	}
	x.do(Op{Kind: OpSkip, Off: at, Skip: plan, Name: "gone"})
}

// follow reads the log by a slave's rules, and returns each queue's end.
func (x *skipTrial) follow() map[consumequeue.Key]int64 {
	next, starts := map[consumequeue.Key]int64{}, map[ha.LogOffset]bool{}
	_, err := x.store.puller.Reader.Walk(0, x.store.log.EndOffset(), testSegment, func(f *Found, at int64) bool {
		if f.Size > x.store.o.MaxRecord {
			x.t.Fatalf("%d bytes at %d", f.Size, at)
		}
		if f.Kind != FoundRecord {
			return true
		}
		starts[f.Record.Physical] = true
		if e, ok := EntryOf(&f.Record); ok {
			if e.Offset != next[keyOf(e)] {
				x.t.Fatalf("%+v is not offset %d", e, next[keyOf(e)])
			}
			next[keyOf(e)]++
		}
		return true
	})
	succeed(x.t, err)
	for _, e := range x.epochs {
		if !starts[e.Start] {
			x.t.Fatalf("no record begins epoch %d", e.Epoch)
		}
	}
	return next
}

func (x *skipTrial) check() {
	next, end := x.follow(), ha.LogOffset(x.store.log.EndOffset())
	for i, raw := range x.stored {
		r, _ := DecodeRecord(raw)
		e, _ := EntryOf(&r)
		named := slices.ContainsFunc(x.named, func(n QueueEntry) bool { return keyOf(n) == keyOf(e) && n.Offset == e.Offset })
		listed := x.state == "running" || (x.state != "killed" && !x.noList)
		if x.damaged(i) && e.Offset >= next[keyOf(e)] && x.warned && !listed {
			continue
		}
		if named != x.damaged(i) {
			x.t.Fatalf("record %d is damaged: %v, and named: %v", i, x.damaged(i), named)
		}
		if _, queueEnd := x.store.queues.Lookup(e.Topic, e.Queue).Bounds(); queueEnd != next[keyOf(e)] {
			x.t.Fatalf("queue %s ends at %d, and its records at %d", e.Topic, queueEnd, next[keyOf(e)])
		}
		got := x.do(Op{Kind: OpPull, Pull: PullArgs{Topic: e.Topic, Offset: e.Offset, MaxMsgs: 1, MaxBytes: 1, Limit: end}})
		if bytes.Equal(got.Bytes, raw) == named || got.Pull.Next <= e.Offset {
			x.t.Fatalf("a pull of record %d gets %d bytes: %+v", i, len(got.Bytes), got.Pull)
		}
	}
}
