package starts

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

const (
	segment    = 2 * vfs.PageSize
	queueUnits = 16
	bodyBytes  = 600
	brokerID   = ha.BrokerID(2)

	cluster, group = "c", "g"
	topic          = "T"
)

// queueID names a consume queue.
type queueID struct {
	topic string
	id    int32
}

// entry is a record that a history has written.
type entry struct {
	raw    []byte
	at     ha.LogOffset
	queue  queueID
	offset int64
	epoch  ha.MasterEpoch
	// byRocketMQ says that it has no property CRC.
	byRocketMQ bool
}

func (e *entry) end() ha.LogOffset { return e.at + ha.LogOffset(len(e.raw)) }

// truth is the driver's own record of a history. Nothing in it comes from the start that is judged.
type truth struct {
	// log is the group's log, and image its bytes from offset 0, with padding.
	log   []*entry
	image []byte
	// written has every record by its bytes, also those that were cut since.
	written map[string]*entry
	// first is where the log may begin, by retention or a move.
	first ha.LogOffset
	// acked is the end of what was acknowledged, and checkpointed the last durable offset that was recorded.
	acked, checkpointed ha.LogOffset
	// stopped is where the log ended at Lockstep's last clean stop.
	stopped ha.LogOffset
	// id is that of Lockstep's last run. It is zero if only RocketMQ has run.
	id storage.Identity
	// wasCut says that the log was truncated to follow a master.
	wasCut bool
	// emptied says that a reset or a discard was ordered, which may destroy every record.
	emptied bool
	// doubtful says that the claim may be broken although no file is damaged.
	doubtful bool
	// unsyncedAcks says that records were acknowledged before they were synced.
	unsyncedAcks bool
	// behind says that an earlier run has lost acknowledged records, which the store has not copied since.
	behind bool
	// rocketMQWrote says that the log has records without a property CRC, in an epoch without a barrier.
	rocketMQWrote bool
}

func (t *truth) end() ha.LogOffset { return ha.LogOffset(len(t.image)) }

// owed returns the records that were acknowledged and have not expired.
func (t *truth) owed() []*entry {
	return slices.DeleteFunc(slices.Clone(t.log), func(e *entry) bool { return e.at < t.first || e.end() > t.acked })
}

// driver writes a history, in the order in which a broker would. After the first error it does nothing more.
type driver struct {
	truth
	disk    *vfs.Mem
	options storage.Options
	// do performs an operation as the broker that runs, which is Lockstep or RocketMQ.
	do  func(storage.Op) storage.Result
	err error

	// unconfirmed keeps the confirm offset at 0.
	unconfirmed bool
	// floorLags lets only checkpoints move the floor, as in releases up to 0.6.0.
	floorLags bool

	runs          uint64
	ops           uint64
	rocketMQRuns  bool
	epochs        ha.Epochs
	unsavedEpochs bool
	unfiled       []storage.QueueEntry
	synced        ha.LogOffset
	wall          int64
	// metaSegment is the end of the last segment that has a metadata checkpoint.
	metaSegment ha.LogOffset
	// lastRun and earlier are the disk after the previous run, and earlier in this one.
	lastRun, earlier *vfs.Mem
}

func newDriver() *driver {
	return &driver{
		truth: truth{written: map[string]*entry{}},
		disk:  vfs.NewMem(vfs.MemOptions{Audited: true}),
		options: storage.Options{
			Cluster: cluster, Group: group, Segment: segment, QueueUnits: queueUnits,
			RequirePropCRC: true, QueueSync: segment, Repair: true, RaftHasPeers: true,
		},
		wall: 1_000_000,
	}
}

func (d *driver) perform(op storage.Op) (ok bool) {
	if d.err == nil {
		d.ops++
		op.ID = d.ops
		if d.unconfirmed {
			op.Confirm = 0
		}
		d.err = d.do(op).Err
	}
	return d.err == nil
}

func (d *driver) save(name string, blob []byte) {
	d.perform(storage.Op{Kind: storage.OpSave, Name: name, Blob: blob})
}

// start begins a run of Lockstep, and takes a role.
func (d *driver) start() {
	d.runs++
	d.options.Entropy = prng.New(d.runs)
	store, rec, err := storage.Open(d.disk, d.options)
	if err == nil && rec.Hole != nil {
		err = rec.Hole.Damage
	}
	d.err = cmp.Or(d.err, err)
	if d.err != nil {
		return
	}
	d.do = func(op storage.Op) storage.Result { return storage.Do(store, op) }
	d.id, d.rocketMQRuns, d.checkpointed = rec.Identity, false, rec.End
	if d.options.RaftMember == "" && (rec.Identity.Broker != brokerID || rec.BrokerIDUnproven || d.runs == 1) {
		d.save(storage.NameIdentity, storage.EncodeIdentity(cluster, group, brokerID))
	}
	d.saveSeen(0)
}

func (d *driver) saveSeen(receivedBoot ha.Boot) {
	d.save(storage.NameHighestEpoch, storage.EncodeSeen(d.epochs.Last().Epoch, "", storage.Told{}, receivedBoot))
}

func (d *driver) saveVote(v storage.RaftVote) {
	v.Term = d.epochs.Last().Epoch
	d.save(storage.NameRaftVote, storage.EncodeRaftVote(v))
}

// allowUnsyncedAcks does what a broker must before it acknowledges bytes that it has only received.
func (d *driver) allowUnsyncedAcks() {
	d.doubtful, d.unsyncedAcks = true, true
	if !d.rocketMQRuns {
		d.save(storage.NameReceivedAcks, []byte("received\n"))
		d.saveSeen(d.id.Boot)
	}
}

// begin starts an epoch.
func (d *driver) begin(epoch ha.MasterEpoch) {
	b := storage.Barrier{Epoch: epoch, Master: 1, Store: storage.NewStoreID([16]byte{1}), Start: d.end(), Clean: true, Recent: d.epochs}
	draft := storage.BarrierDraft(b, host, d.wall)
	if rest, pads := storage.NeedsBlank(d.end(), d.prepare(draft).Size()+8, segment); pads && !d.rocketMQRuns {
		d.err = fmt.Errorf("the barrier of epoch %d does not fit into the %d bytes that its segment has left", epoch, rest)
	}
	d.epochs, d.unsavedEpochs = b.Epochs(), true
	if d.rocketMQRuns {
		return
	}
	d.saveSeen(0)
	if d.options.RaftMember != "" {
		d.saveVote(storage.RaftVote{Intact: true})
	}
	d.append(draft)
}

// write appends messages to two queues. Each segment gets a metadata checkpoint, and each Raft entry its trailer.
func (d *driver) write(messages int) {
	for range messages {
		d.append(message(int32(len(d.written)%2), len(d.written)))
		if d.end() > d.metaSegment && !d.rocketMQRuns {
			header := storage.MetaHeader{Version: 1, Checkpoint: true, ID: uint64(d.end()), Part: 1, Parts: 1}
			meta := storage.Draft{Topic: storage.MetaTopic, Body: header.Append(nil)}
			storage.NameEpoch(&meta, d.epochs.Last())
			d.append(meta)
			d.metaSegment = segmentOf(d.end()) + segment
		}
	}
	if d.options.RaftMember != "" {
		last := d.epochs.Last()
		d.append(storage.Draft{Topic: storage.RaftTopic, Body: storage.EncodeTrailer(storage.RaftEntry{Term: last.Epoch, TermStart: last.Start, Log: 1})})
	}
}

// writeTo writes and commits messages until the log has passed an offset.
func (d *driver) writeTo(end ha.LogOffset) {
	for d.end() <= end && d.err == nil {
		d.write(2)
		d.commit()
	}
}

var host, _ = storage.ParseHost("10.0.0.1:10911") // the text is valid

func message(queue int32, serial int) storage.Draft {
	body := fmt.Appendf(bytes.Repeat([]byte{'x'}, bodyBytes), "%d", serial)
	return storage.Draft{Topic: topic, QueueID: queue, Body: body, Properties: storage.AppendProperty(nil, storage.PropTags, "tag")}
}

func (d *driver) prepare(draft storage.Draft) *storage.Prepared {
	draft.BornMillis, draft.BornHost, draft.StoreHost, draft.PropCRC = d.wall, host, host, !d.rocketMQRuns
	p, err := storage.PrepareRecord(nil, &draft)
	d.err = cmp.Or(d.err, err)
	return &p
}

// layOut returns the bytes that append a record to a log, which begin with padding if it does not fit.
func layOut(p *storage.Prepared, end ha.LogOffset, queueOffset, wall int64) (data []byte, record storage.Record) {
	if rest, pads := storage.NeedsBlank(end, p.Size(), segment); pads {
		data = make([]byte, rest)
		storage.Blank(data)
	}
	raw := make([]byte, p.Size())
	p.Place(raw, queueOffset, end+ha.LogOffset(len(data)), wall)
	record, _ = storage.DecodeRecord(raw) // it was just encoded
	return append(data, raw...), record
}

func (d *driver) append(draft storage.Draft) {
	e := &entry{queue: queueID{draft.Topic, draft.QueueID}, epoch: d.epochs.Last().Epoch, byRocketMQ: d.rocketMQRuns}
	for _, before := range d.log {
		if before.queue == e.queue {
			e.offset = before.offset + 1
		}
	}
	d.wall += 1000
	data, record := layOut(d.prepare(draft), d.end(), e.offset, d.wall)
	d.perform(storage.Op{Kind: storage.OpAppend, Off: d.end(), Data: [][]byte{data}})
	e.raw, e.at = record.Raw, record.Physical
	filed, _ := storage.EntryOf(&record)
	d.log, d.image, d.unfiled = append(d.log, e), append(d.image, data...), append(d.unfiled, filed)
	d.written[string(e.raw)] = e
}

// acknowledge syncs the log, and files its queue entries.
func (d *driver) acknowledge() {
	entersSegment := d.checkpointed < d.end() && d.checkpointed <= segmentOf(d.end()-1) && !d.rocketMQRuns && !d.floorLags
	if !d.perform(storage.Op{Kind: storage.OpSync, Off: d.end(), RaiseFloor: entersSegment}) {
		return
	}
	d.synced = d.end()
	if entersSegment {
		d.checkpointed = d.synced
	}
	if d.unsavedEpochs {
		d.save(storage.NameEpochFile, storage.EncodeEpochFile(d.epochs))
	}
	d.perform(storage.Op{Kind: storage.OpQueue, Entries: d.unfiled})
	d.acked, d.unfiled, d.unsavedEpochs = max(d.acked, d.synced), nil, false
}

// commit acknowledges the log, and records its durable offset.
func (d *driver) commit() {
	d.acknowledge()
	if d.perform(storage.Op{Kind: storage.OpCheckpoint, Off: d.synced, Confirm: d.synced, Dispatched: d.synced, WallMillis: d.wall}) {
		d.checkpointed = d.synced
	}
}

func (d *driver) prepareSegment() {
	d.perform(storage.Op{Kind: storage.OpPrepare, Off: segmentOf(d.end() + segment - 1)})
}

// forget takes the records from an offset on out of the group's log.
func (d *driver) forget(at ha.LogOffset) {
	d.log = slices.DeleteFunc(d.log, func(e *entry) bool { return e.at >= at })
	d.image, d.epochs, d.metaSegment, d.unfiled = d.image[:at], d.epochs.CutAt(at), 0, nil
	d.acked, d.synced, d.checkpointed = min(d.acked, at), min(d.synced, at), min(d.checkpointed, at)
}

// cut truncates the log to follow a master.
func (d *driver) cut(at ha.LogOffset) {
	d.wasCut = true
	d.forget(at)
	d.perform(storage.Op{Kind: storage.OpTruncate, Off: at, Confirm: at})
	d.save(storage.NameEpochFile, storage.EncodeEpochFile(d.epochs))
}

func (d *driver) expire(below ha.LogOffset) {
	d.first = below
	d.perform(storage.Op{Kind: storage.OpExpire, Off: below, Confirm: d.end()})
}

// move lets an empty log begin where its master's does.
func (d *driver) move(to ha.LogOffset) {
	d.first, d.image = to, make([]byte, to)
	d.perform(storage.Op{Kind: storage.OpReset, Off: to})
}

func (d *driver) stop() {
	d.acknowledge()
	if d.perform(storage.Op{Kind: storage.OpCleanStop, Confirm: d.end()}) {
		d.checkpointed = d.end()
		d.disk.Crash(vfs.ProcessExit, nil)
	}
}

// restart stops the broker, and keeps the disk for damage that brings old files back.
func (d *driver) restart(start func()) {
	d.stop()
	if !d.rocketMQRuns {
		d.stopped = d.end()
	}
	d.lastRun = d.disk.Clone()
	start()
}

// remember keeps the disk for damage that brings old files back.
func (d *driver) remember() { d.earlier = d.disk.Clone() }

func segmentOf(off ha.LogOffset) ha.LogOffset { return off - off%segment }
