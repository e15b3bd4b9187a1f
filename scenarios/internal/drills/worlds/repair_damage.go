package worlds

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// stored is a record on one node's platter.
type stored struct {
	node  string
	at    ha.LogOffset
	bytes []byte
}

func (s stored) end() ha.LogOffset { return s.at + ha.LogOffset(len(s.bytes)) }

func (s stored) record() storage.Record {
	r, _ := storage.DecodeRecord(s.bytes) // it was verified
	return r
}

func (s stored) valid(run *harness.Run) bool {
	r, reason := storage.DecodeRecord(s.bytes)
	return reason == "" && r.Verify(s.at, run.Setup.View().ChecksumRule()) == ""
}

// place names a byte of the log for a fault.
func place(r *harness.Run, at ha.LogOffset) (file string, offset int64) {
	return r.Truth.Segment(int64(at) / r.Setup.SegmentBytes * r.Setup.SegmentBytes), int64(at) % r.Setup.SegmentBytes
}

// platter returns what a node's disk would hold after a power loss, nil where that is unreadable.
func platter(r *harness.Run, node string, at ha.LogOffset, n int) []byte {
	file, offset := place(r, at)
	b, _ := r.Disk(node).DurableAt(file, offset, n)
	return b
}

// storedRecords lists a node's valid durable records, up to the first bad one of each segment.
func storedRecords(r *harness.Run, node string) (out []stored) {
	segment := ha.LogOffset(r.Setup.SegmentBytes)
	for base := r.Truth.MinOffset(harness.GroupOf(node), r.IDOf(node)); platter(r, node, base, 0) != nil; base += segment {
		for at := base; at+storage.MinRecord <= base+segment; {
			f := storage.Next(platter(r, node, at, storage.BlankHeader), at, storage.Check{Segment: int64(segment)})
			if f.Kind == storage.FoundMore {
				f = storage.Next(platter(r, node, at, f.Size), at, storage.Check{Segment: int64(segment)})
			}
			if f.Kind != storage.FoundRecord {
				break
			}
			out, at = append(out, stored{node, at, bytes.Clone(f.Record.Raw)}), f.Record.End()
		}
	}
	return out
}

// harmed reports whether a node's log has damage in [from, to), which lies in one segment.
func harmed(r *harness.Run, node string, from, to ha.LogOffset) bool {
	file, offset := place(r, from)
	_, scarred := r.Disk(node).ScarAt(file, offset, int(to-from))
	return scarred
}

// spare reports whether another replica has the same durable bytes in [from, to), none of
// them damaged, and has been told that they are confirmed.
func spare(r *harness.Run, node string, from, to ha.LogOffset) bool {
	own, j := platter(r, node, from, int(to-from)), harness.State[repairJudge](r)
	return own != nil && slices.ContainsFunc(r.Resolve(brokers), func(other string) bool {
		return other != node && to <= j.confirmed && bytes.Equal(platter(r, other, from, len(own)), own) && !harmed(r, other, from, to)
	})
}

// strike injects damage to one byte or sector.
func strike(r *harness.Run, kind sim.FaultKind, node, file string, offset int64) (done bool) {
	f := &sim.Fault{Kind: kind, Nodes: []string{node}, Text: fmt.Sprintf("%s@%d", file, offset), When: sim.Trigger{At: r.World.Now()}}
	return r.World.Inject(f) == nil && f.Refused == ""
}

// fields are offsets in a record: its length, magic code, body checksum, queue, queue offset and log offset.
var fields = []int{1, 2, 3, 5, 9, 15, 27, 35}

func (c *chain) flip(rnd *prng.Source, s stored) {
	at := s.at + ha.LogOffset(harness.Pick(rnd, harness.Pick(rnd, fields...), rnd.Intn(len(s.bytes)), len(s.bytes)/2))
	file, offset := place(c.run, at)
	strike(c.run, sim.DiskRot, s.node, file, offset)
}

func (c *chain) rotRecord(s step) {
	r, rnd := c.run, prng.New(uint64(s.arg))
	j := harness.State[repairJudge](r)
	for _, node := range c.resolve(s.target) {
		if !c.admits(s.verb, 0, node) {
			continue
		}
		j.noteConfirmed(r)
		all := storedRecords(r, node)
		safe := slices.DeleteFunc(slices.Clone(all), func(x stored) bool { return !spare(r, node, x.at, x.end()) })
		if !c.admitsDamage(s.verb, node, len(safe) > 0) {
			continue
		}
		own := slices.DeleteFunc(slices.Clone(safe), func(x stored) bool { return string(x.record().Topic) == harness.Topic })
		x := harness.Pick(rnd, safe[len(safe)-1], harness.Pick(rnd, safe...), harness.Pick(rnd, safe...), harness.Pick(rnd, append(own, safe[0])...))
		if s.verb == badSector {
			c.spoilPage(x, all)
		} else {
			c.flip(rnd, x)
			r.Mark(damagedMark)
		}
		if rnd.Chance(1, 2) {
			pullAt(r, x, "*", nil)
		}
	}
}

// admitsDamage asks the fault model again, once it is known whether another replica has the bytes.
func (c *chain) admitsDamage(verb sim.FaultKind, node string, hasSpare bool) bool {
	f := faultOf(verb, 0, node)
	f.OnlyCopy = !hasSpare
	return c.admit(f) != nil
}

// spoilPage makes the first sector of a record unreadable. One other replica must have all records of its
// page, and its padding. The last two pages of a log have no such copy, because they are still written.
func (c *chain) spoilPage(x stored, all []stored) {
	r, page := c.run, x.at/vfs.PageSize*vfs.PageSize
	complete := all[len(all)-1].at >= page+2*vfs.PageSize
	hit := slices.DeleteFunc(all, func(y stored) bool { return y.end() <= page || y.at >= page+vfs.PageSize })
	hasSpare := complete && spare(r, x.node, hit[0].at, max(hit[len(hit)-1].end(), page+vfs.PageSize))
	if file, offset := place(r, x.at); c.admitsDamage(badSector, x.node, hasSpare) && strike(r, sim.DiskBad, x.node, file, offset) {
		r.Mark(damagedMark)
	}
}

func (c *chain) rotTail(s step) {
	r, rnd := c.run, prng.New(uint64(s.arg))
	now := r.One(master)
	for _, node := range c.resolve(s.target) {
		if r.BrokerAt(node) != nil || r.BrokerAt(now) == nil {
			continue
		}
		for _, x := range storedRecords(r, node) {
			theirs := platter(r, now, x.at, len(x.bytes))
			rec := x.record()
			damaged := !rec.HasPropCRC() || harmed(r, node, x.at, x.end()) || harmed(r, now, x.at, x.end())
			if theirs != nil && !bytes.Equal(theirs, x.bytes) && !damaged && x.at >= r.BrokerAt(now).Status().Min && x.at < r.BrokerAt(now).Status().End {
				c.flip(rnd, x)
			}
		}
	}
}

// untagged is a tag whose hash is 0, like that of a message without one.
const untagged = "f5a5a608"

func (c *chain) rotEntry(s step) {
	r, rnd := c.run, prng.New(uint64(s.arg))
	for _, node := range c.resolve(s.target) {
		messages := messagesOf(r, node)
		if len(messages) == 0 {
			continue
		}
		x := harness.Pick(rnd, messages[0], harness.Pick(rnd, messages...))
		rec := x.record()
		file, at := entryPlace(r, x)
		if b := r.BrokerAt(node); b != nil { // the entry is on the platter only after a sync
			syncFile(r.Disk(node), file)
		}
		if strike(r, sim.DiskRot, node, file, at+int64(harness.Pick(rnd, 19, 16, rnd.Intn(20)))) {
			pullAt(r, x, cmp.Or(string(rec.Tag()), untagged), nil)
		}
	}
}

func syncFile(disk *vfs.Mem, name string) {
	if f, err := disk.Open(name); err == nil {
		_, _ = f.Sync(), f.Close() // without it the fault misses
	}
}

// messagesOf lists the load's messages on a node.
func messagesOf(r *harness.Run, node string) []stored {
	return slices.DeleteFunc(storedRecords(r, node), func(x stored) bool {
		rec := x.record()
		return string(rec.Topic) != harness.Topic || rec.Skipped()
	})
}

func (c *chain) rotEpochFile(s step) {
	for _, node := range c.resolve(s.target) {
		if size, ok := c.run.Disk(node).DurableSize(storage.NameHighestEpoch); ok && size > 0 {
			strike(c.run, sim.DiskRot, node, storage.NameHighestEpoch, s.arg%size)
		}
	}
}

// rotController damages one controller while all others vote.
func (c *chain) rotController(s step) {
	r, rnd, nodes := c.run, prng.New(uint64(s.arg)), c.resolve(s.target)
	if len(nodes) == 0 || !c.admits(s.verb, 0, nodes[0]) {
		return
	}
	node := nodes[0]
	if r.Setup.Strict {
		defer c.awaitHealing(node)
	}
	writing := r.DiskBacklog(node) > 0
	c.inject(step{verb: sim.CrashExit, target: node, lasts: 200 * time.Millisecond})
	names, _ := r.Disk(node).List("controller") // none: nothing to damage
	names = slices.DeleteFunc(names, func(n string) bool { return n != "identity" && n != "snapshot" && !strings.HasPrefix(n, "log-") })
	if len(names) == 0 {
		return
	}
	file := "controller/" + harness.Pick(rnd, harness.Pick(rnd, names...), lastLog(names))
	size, _ := r.Disk(node).DurableSize(file)
	replaced := snapshotReplaced(r.Disk(node), file)
	if size == 0 || !strike(r, harness.Pick(rnd, sim.DiskRot, sim.DiskRot, sim.DiskBad), node, file, harness.Pick(rnd, size-1, int64(rnd.Intn(int(size))))) {
		return
	}
	r.Mark(controllerMark)
	// The last write of a log may be one that the crash cut short, and that nobody was told of.
	mayBeTorn := writing && file == "controller/"+lastLog(names)
	if !mayBeTorn && !replaced {
		harness.State[repairJudge](r).controller = node
	}
}

// snapshotReplaced reports a snapshot over which a newer one was renamed, without a sync of the folder yet.
// Damage then hits the older file, which the next start does not read.
func snapshotReplaced(disk *vfs.Mem, file string) bool {
	current, readable := disk.CachedFile(file)
	return file == "controller/snapshot" && readable && !disk.DurableEqual(file, 0, current)
}

// lastLog is the newest log among a controller's files, or its identity.
func lastLog(names []string) string {
	return slices.Max(append(slices.DeleteFunc(slices.Clone(names), func(n string) bool { return n == "snapshot" }), "identity"))
}

// validTwin returns another valid record for the place of x.
func validTwin(x stored) []byte {
	rec := x.record()
	if !rec.HasPropCRC() {
		return nil
	}
	d := storage.Draft{Topic: string(rec.Topic), QueueID: rec.QueueID, Flag: rec.Flag, SysFlag: rec.SysFlag, BornMillis: rec.BornMillis + 1, BornHost: rec.BornHost(), StoreHost: rec.StoreHost(),
		Body: rec.Body, Properties: rec.Properties[:bytes.LastIndex(rec.Properties, []byte(storage.PropCRC))], PropCRC: true}
	p, err := storage.PrepareRecord(nil, &d)
	if err != nil || p.Size() != len(x.bytes) {
		return nil
	}
	twin := make([]byte, p.Size())
	p.Place(twin, rec.QueueOffset, x.at, rec.StoreMillis)
	return twin
}
