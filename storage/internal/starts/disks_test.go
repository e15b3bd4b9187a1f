package starts

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// disk is a store as a history has left it, before any damage.
type disk struct {
	*driver
	name string
	// interrupted says that the history's last step did not finish.
	interrupted bool
	// main says that the disk also gets pairs of damages, and crashes during its start.
	main bool
}

// script is a named part of a history.
type script struct {
	name string
	run  func(*driver)
}

// histories leave a broker running.
var histories = []script{
	{"blank segment", blankSegment},
	{"first records", firstRecords},
	{"few records", fewRecords},
	{"next segment prepared", nextSegmentPrepared},
	{"barriers expired", func(d *driver) {
		fewRecords(d)
		d.writeTo(2*segment + segment/4)
		d.expire(segment)
	}},
	{"copied after retention", func(d *driver) {
		blankSegment(d)
		d.move(2 * segment)
		d.epochs, d.unsavedEpochs = ha.Epochs{{Epoch: 3, Start: segment}}, true
		d.writeTo(2*segment + segment/4)
		d.remember()
		d.writeTo(3*segment + segment/4)
	}},
	{"log cut", func(d *driver) {
		fewRecords(d)
		common := d.end()
		d.append(message(2, 0))
		d.writeTo(segment + segment/4)
		d.remember()
		d.cut(common)
		d.begin(3)
		d.writeTo(segment + segment/2)
	}},
	{"epoch cut", func(d *driver) {
		fewRecords(d)
		common := d.end()
		d.begin(3)
		d.write(1)
		d.commit()
		d.remember()
		d.cut(common)
		d.write(1) // another master has more of epoch 2
		d.begin(4)
		d.write(1)
		d.commit()
	}},
	{"first records, floor behind", func(d *driver) {
		d.floorLags = true
		firstRecords(d)
	}},
	{"segment begun since the checkpoint", segmentBegun},
	{"segment begun, floor behind", func(d *driver) {
		d.floorLags = true
		segmentBegun(d)
	}},
	{"writes lost before", func(d *driver) {
		fewRecords(d)
		d.allowUnsyncedAcks()
		d.disk.Crash(vfs.PowerLoss, vfs.KeepNothing)
		d.start()
		d.unsyncedAcks, d.behind = false, true
	}},
	{"nothing confirmed", func(d *driver) {
		d.unconfirmed = true
		fewRecords(d)
		d.writeTo(2 * segment)
	}},
	{"suspect", func(d *driver) {
		fewRecords(d)
		d.doubtful = true
		d.perform(storage.Op{Kind: storage.OpSuspect, Name: "a sync has failed"})
	}},
	{"classic master", func(d *driver) {
		fewRecords(d)
		d.save(storage.NameClassicRole, storage.ClassicMaster.Encode())
		d.save(storage.NameRepairState, storage.RepairState{Peers: []string{"10.0.0.2:10911"}}.Encode())
	}},
	{"without repairs", func(d *driver) {
		d.options.Repair = false
		nextSegmentPrepared(d)
	}},
	{"RocketMQ's store", rocketMQsStore},
	{"RocketMQ has cut its log", func(d *driver) {
		rocketMQsStore(d)
		common := d.end()
		d.append(storage.Draft{Topic: topic, Body: []byte("short, so that no later record ends where an old one begins")})
		d.write(2)
		d.perform(storage.Op{Kind: storage.OpSync})
		d.forget(common)
		d.err = errors.Join(d.err, editLog(d.disk, common, func(b []byte) { clear(b[:storage.BlankHeader]) })) // the rest stays
	}},
	{"taken over from RocketMQ", func(d *driver) {
		rocketMQsStore(d)
		d.restart(d.start)
		d.begin(3)
		d.write(2)
		d.commit()
	}},
	{"RocketMQ ran in between", func(d *driver) {
		fewRecords(d)
		d.restart(d.startRocketMQ)
		d.begin(3)
		d.writeTo(segment + segment/4)
	}},
	{"RocketMQ ran on a blank store", func(d *driver) {
		blankSegment(d)
		d.restart(d.startRocketMQ)
		d.begin(1)
		d.writeTo(segment / 4)
	}},
	{"DLedger", dledger},
	{"lone DLedger member", func(d *driver) {
		d.options.RaftMember, d.options.RaftHasPeers = "n0", false
		fewRecords(d)
	}},
}

func blankSegment(d *driver) {
	d.start()
	d.prepareSegment()
}

func firstRecords(d *driver) {
	blankSegment(d)
	d.begin(1)
}

// fewRecords has two runs and two epochs, in half a segment.
func fewRecords(d *driver) {
	blankSegment(d)
	d.begin(1)
	d.write(1)
	d.restart(d.start)
	d.write(1)
	d.commit()
	d.remember()
	d.begin(2)
	d.write(2)
	d.commit()
}

func segmentBegun(d *driver) {
	fewRecords(d)
	for d.end() < segment+segment/4 {
		d.write(1)
	}
	d.acknowledge()
	d.prepareSegment()
}

func nextSegmentPrepared(d *driver) {
	fewRecords(d)
	d.writeTo(segment + segment/4)
	d.remember()
	d.writeTo(2*segment + segment/4)
	d.prepareSegment()
}

func rocketMQsStore(d *driver) {
	d.startRocketMQ()
	d.begin(1)
	d.writeTo(segment / 2)
	d.remember()
	d.begin(2)
	d.writeTo(segment + segment/4)
}

func dledger(d *driver) {
	d.options.RaftMember = "n0"
	fewRecords(d)
	d.writeTo(segment + segment/4)
}

// endings end a run. Before each crash, two messages were acknowledged since the last checkpoint, and three more written.
var endings = []script{
	{"stop", (*driver).stop},
	{"kill", func(d *driver) {
		d.lastWrites()
		d.disk.Crash(vfs.ProcessExit, nil)
	}},
	{"power loss", func(d *driver) {
		d.lastWrites()
		d.disk.Crash(vfs.PowerLoss, vfs.KeepNothing)
	}},
	{"torn write", func(d *driver) {
		d.lastWrites()
		d.tear(d.synced+bodyBytes/2, d.end())
	}},
	{"writes out of order", func(d *driver) {
		d.lastWrites()
		d.doubtful = true
		d.tear(d.synced, d.synced+vfs.SectorSize)
	}},
	{"power loss after unsynced acknowledgements", func(d *driver) {
		d.allowUnsyncedAcks()
		d.lastWrites()
		d.acked = max(d.acked, d.end())
		d.disk.Crash(vfs.PowerLoss, vfs.KeepNothing)
	}},
}

// minorScripts leave nearly the same files as another history or ending.
var minorScripts = []string{"epoch cut", "nothing confirmed", "suspect", "RocketMQ has cut its log", "power loss", "torn write"}

func (d *driver) lastWrites() {
	d.doubtful = d.doubtful || d.rocketMQRuns // nothing says what RocketMQ has acknowledged
	if len(d.epochs) > 0 && !d.behind {
		d.write(2)
		d.acknowledge()
		d.write(3)
	}
}

// tear is a power loss that keeps all unsynced bytes of the log but a range.
func (d *driver) tear(from, to ha.LogOffset) {
	d.disk.Crash(vfs.PowerLoss, nil)
	for at := from; at < min(to, d.end()); at = segmentOf(at) + segment {
		n := min(to, segmentOf(at)+segment) - at
		d.err = errors.Join(d.err, editLog(d.disk, at, func(b []byte) { clear(b[:n]) }))
	}
}

// steps are interrupted after each of their file operations.
var steps = []struct {
	history func(*driver)
	script
}{
	{fewRecords, script{"stop", (*driver).stop}},
	{func(d *driver) {
		fewRecords(d)
		d.allowUnsyncedAcks()
		d.write(2)
		d.acked = d.end()
	}, script{"stop after unsynced acknowledgements", (*driver).stop}},
	{func(d *driver) {
		fewRecords(d)
		for d.end() < segment {
			d.write(1)
		}
	}, script{"first sync of a segment", (*driver).acknowledge}},
	{func(d *driver) {
		fewRecords(d)
		for d.end() < 2*segment {
			d.write(1)
		}
	}, script{"allocation after unsynced segments", (*driver).prepareSegment}},
	{nextSegmentPrepared, script{"cut", func(d *driver) { d.cut(d.epochs.Last().Start) }}},
	{nextSegmentPrepared, script{"retention", func(d *driver) { d.expire(2 * segment) }}},
	{nextSegmentPrepared, script{"reset", func(d *driver) {
		d.emptied, d.doubtful = true, true
		d.perform(storage.Op{Kind: storage.OpReset, Off: 5 * segment, Name: "the master's log begins later"})
	}}},
	{func(d *driver) {
		fewRecords(d)
		d.doubtful = true
		d.err = errors.Join(d.err, editLog(d.disk, d.log[1].at, flipBody))
	}, script{"overwrite", func(d *driver) {
		d.perform(storage.Op{Kind: storage.OpRepair, Off: d.log[1].at, Blob: d.log[1].raw, Dispatched: d.end()})
	}}},
	{dledger, script{"discard", func(d *driver) {
		d.emptied = true
		d.saveVote(storage.RaftVote{FloorTerm: d.epochs.Last().Epoch, FloorIndex: 9})
		d.perform(storage.Op{Kind: storage.OpTruncate})
		d.save(storage.NameEpochFile, storage.EncodeEpochFile(nil))
		d.perform(storage.Op{Kind: storage.OpReset, Off: 5 * segment})
	}}},
}

// allDisks returns each history with each ending, and with each interrupted step. Equal disks count once.
func allDisks(t *testing.T) (all []disk) {
	type state struct {
		files   uint64
		repairs bool
	}
	seen := map[state]bool{}
	add := func(k disk) {
		if k.err != nil {
			t.Fatalf("%s: %v", k.name, k.err)
		}
		if s := (state{k.disk.Fingerprint(), k.options.Repair}); !seen[s] {
			seen[s], all = true, append(all, k)
		}
	}
	for _, history := range histories {
		for _, ending := range endings {
			d := newDriver()
			history.run(d)
			ending.run(d)
			isMinor := slices.Contains(minorScripts, history.name) || slices.Contains(minorScripts, ending.name)
			add(disk{driver: d, name: history.name + "/" + ending.name, main: !isMinor})
		}
	}
	for _, step := range steps {
		before := func() *driver {
			d := newDriver()
			step.history(d)
			return d
		}
		whole := before()
		points := crashPoints(whole.disk, func() { step.run(whole) })
		if whole.err != nil {
			t.Fatalf("%s: %v", step.name, whole.err)
		}
		for _, p := range points {
			d := before()
			p.interrupt(d.disk, func() { step.run(d) })
			d.err = nil
			add(disk{driver: d, name: fmt.Sprintf("interrupted %s/%s", step.name, p), interrupted: true})
		}
	}
	return all
}

// crashPoint is a crash after so many changing file operations.
type crashPoint struct {
	kind  vfs.CrashKind
	steps uint64
}

func (p crashPoint) String() string { return fmt.Sprintf("%s after step %d", p.kind, p.steps) }

// crashPoints runs a program, and lists the crashes that leave other files than the one before. A kill leaves
// what was written, and a power loss what was synced. Files that are still being written aside make no difference.
func crashPoints(m *vfs.Mem, program func()) (points []crashPoint) {
	first := m.OpCount()
	watchChanges(m, func(op vfs.Op) {
		switch {
		case vfs.IsAside(op.Name) && op.Kind != vfs.OpRename:
		case op.Kind == vfs.OpSync, op.Kind == vfs.OpSyncDir:
			points = append(points, crashPoint{vfs.PowerLoss, op.Step - first})
		default:
			points = append(points, crashPoint{vfs.ProcessExit, op.Step - first})
		}
	})
	program()
	m.SetFaults(nil)
	return points
}

// watchChanges reports each operation that changes a disk.
func watchChanges(m *vfs.Mem, see func(vfs.Op)) {
	step := m.OpCount()
	m.SetFaults(vfs.FaultFunc(func(op vfs.Op) vfs.Fault {
		if op.Step != step {
			step = op.Step
			see(op)
		}
		return vfs.Fault{}
	}))
}

// interrupt runs a program up to the crash.
func (p crashPoint) interrupt(m *vfs.Mem, program func()) {
	m.StopAfter(m.OpCount() + p.steps)
	program()
	m.Crash(p.kind, vfs.KeepNothing)
}
