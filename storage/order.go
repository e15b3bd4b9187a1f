package storage

import (
	"slices"
	"strings"

	"lockstep/internal/invariant"
	"lockstep/storage/internal/checkpoint"
	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/keyindex"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// This file states the order of a store's durable steps. A simulated disk checks it before each change of a
// file (vfs.Audit). On a real disk none of it runs.

// durableOrder says what must be durable before each step that a crash could otherwise make harmful.
var durableOrder = []struct {
	is    func(*order, vfs.Op) bool
	needs func(*order, vfs.Op, []byte) (missing string)
}{
	{(*order).appends, (*order).beforeAppend},
	{writes(storefs.NameFloor), (*order).beforeFloor},
	{replaces(storefs.NameFloor), (*order).beforeNewFloor},
	{replaces(consumequeue.NameQueues), (*order).beforeQueueList},
	{replaces(NameBrokenClaim), (*order).beforeBrokenClaim},
	{removes(NameReceivedAcks), (*order).beforeFlagGoes},
	{replaces(storefs.NameCut), (*order).beforeCutMark},
	{(*order).removesRecords, (*order).beforeRecordsGo},
	{removes(storefs.NameCut), (*order).beforeMarkGoes},
	{removes(nameReset), (*order).beforeMarkGoes},
	{replaces(storefs.NameClean), (*order).beforeCleanMark},
}

// mayLag reports the files whose changes need not be durable when their operation succeeds. They are derived
// from the log, hold only space, describe the page cache, or are the log itself before a sync.
func (o *order) mayLag(name string) bool {
	switch dir, _, _ := strings.Cut(name, "/"); dir {
	case storefs.DirConsumeQueue, storefs.NameCheckpoint:
		return true
	case storefs.DirCommitLog:
		return o.op.Kind == OpAppend && !o.op.Sync
	}
	return name == nameReserve || name == commitlog.NameOverwriting || strings.HasPrefix(name, keyindex.Dir)
}

// beforeAppend: a mark that is still there would undo the bytes at the next start, or vouch for them (P1, P10).
func (o *order) beforeAppend(op vfs.Op, _ []byte) string {
	for _, mark := range []string{storefs.NameCut, nameReset, storefs.NameClean} {
		if o.has(mark) || !o.disk.Synced(mark) {
			return "the removal of " + mark
		}
	}
	if !o.disk.SyncedRange(op.Name, 0, 0) {
		return "the segment's name" // P5d
	}
	return ""
}

// beforeFloor: recovery believes what the floor says without reading it again (P5c).
func (o *order) beforeFloor(_ vfs.Op, data []byte) string {
	was, next := o.floor, checkpoint.Newest(data)
	o.floor = next
	if next.Dispatched > was.Dispatched && !o.disk.Synced(consumequeue.NameQueues) {
		return "the list of queues"
	}
	return o.unsyncedLog(int64(was.Durable), int64(next.Durable))
}

// beforeNewFloor: the next start cannot tell a guessed floor from one that followed a sync (P5c).
func (o *order) beforeNewFloor(op vfs.Op, _ []byte) string {
	return o.unsyncedLog(0, int64(o.floorIn(op.Name).Durable))
}

// beforeQueueList: recovery takes the ends of the queues from their list.
func (o *order) beforeQueueList(op vfs.Op, _ []byte) string {
	listed := map[consumequeue.Key]int64{}
	for _, q := range o.queueList(op.NewName).Queues {
		listed[consumequeue.Key{Topic: q.Topic, ID: q.Queue}] = q.Max
	}
	fileBytes := int64(o.options.QueueUnits) * consumequeue.UnitBytes
	for _, q := range o.queueList(op.Name).Queues {
		from := max(q.Min, listed[consumequeue.Key{Topic: q.Topic, ID: q.Queue}])
		if name := o.unsynced(consumequeue.Dir(q.Topic, q.Queue), fileBytes, from*consumequeue.UnitBytes, q.Max*consumequeue.UnitBytes); name != "" {
			return name
		}
	}
	return ""
}

// beforeBrokenClaim: a recovery notes a loss before it removes what shows the loss. After a crash in
// between, the next one would find a store that seems whole (P1).
func (o *order) beforeBrokenClaim(vfs.Op, []byte) string {
	tooLate := o.disk.Changed(NameReceivedAcks) || o.disk.Changed(storefs.NameCut+vfs.AsideSuffix)
	if tooLate && !o.has(NameBrokenClaim) {
		return "this mark itself: the log was cut, or " + NameReceivedAcks + " removed, without it"
	}
	return ""
}

// beforeFlagGoes: bytes that were acknowledged as received are synced, or the claim is broken.
func (o *order) beforeFlagGoes(vfs.Op, []byte) string {
	switch {
	case o.op.Kind == OpCleanStop:
		return o.unsyncedLog(o.start, o.store.log.EndOffset())
	case o.op.Kind == OpSave, o.disk.Changed(storefs.NameClean):
		return "" // the broker, or the last life's clean stop, answers for it
	}
	return o.lacks(NameBrokenClaim)
}

// beforeCutMark: the mark makes the cut certain, so what it destroys is kept aside first (R7).
func (o *order) beforeCutMark(vfs.Op, []byte) string {
	if !o.disk.Synced(NameSalvaged) {
		return NameSalvaged
	}
	if o.reopens(ReopenCutting) {
		return o.lacks(NameBrokenClaim)
	}
	return ""
}

// beforeRecordsGo: records leave the log only under a mark, or from its beginning.
func (o *order) beforeRecordsGo(op vfs.Op, _ []byte) string {
	base, _ := segmentOf(op.Name)
	at := storefs.LogOff(base + op.Off)
	switch {
	case o.has(nameReset): // nobody may take the emptied store for the old one (P1)
		if !o.disk.Changed(storefs.NameStore) || !o.disk.Synced(storefs.NameStore) {
			return "the new store id"
		}
		return o.lacks(nameReset, NameBrokenClaim)
	case o.has(storefs.NameCut): // a crash repeats the cut, and believes nothing above it (P10)
		if op.Kind == vfs.OpTruncate && (o.floor.Durable > at || o.floor.Dispatched > at || !o.disk.Synced(storefs.NameFloor)) {
			return "a floor below the cut"
		}
		if op.Kind == vfs.OpTruncate && (o.queueList(consumequeue.NameQueues).Dispatched > at || !o.disk.Synced(consumequeue.NameQueues)) {
			return "a list of queues below the cut"
		}
		return o.lacks(storefs.NameCut)
	case o.reopens(ReopenClearing): // the floor stays above the records, so they count as lost
		return ""
	case op.Kind == vfs.OpTruncate:
		return storefs.NameCut
	}
	return o.beforeExpiry(base)
}

// beforeExpiry: a segment that is missing without the floor's word counts as damage (R11), and only the
// log can give its queue entries again.
func (o *order) beforeExpiry(base int64) string {
	end := storefs.LogOff(base + o.options.Segment)
	if base > 0 && !o.disk.Synced(storefs.SegmentName(storefs.DirCommitLog, base-o.options.Segment)) {
		return "the removal of the segment before"
	}
	if o.op.Kind == OpReopen && o.floor == (checkpoint.Floor{}) {
		return "" // a recovery without a floor
	}
	if o.floor.Begin < end || !o.disk.Synced(storefs.NameFloor) {
		return "a floor by which the log begins behind the segment"
	}
	if o.op.Kind == OpExpire && o.floor.Dispatched < end {
		return "the segment's queue entries"
	}
	return ""
}

// beforeMarkGoes: without its mark, nobody would finish a cut or a reset.
func (o *order) beforeMarkGoes(vfs.Op, []byte) string {
	for _, name := range o.segments {
		if !o.disk.Synced(name) {
			return name
		}
	}
	return ""
}

// beforeCleanMark: the mark vouches for the whole store, and together with RocketMQ's abort file it means another broker's crash.
func (o *order) beforeCleanMark(vfs.Op, []byte) string {
	for _, name := range []string{storefs.NameAbort, NameReceivedAcks} {
		if o.has(name) || !o.disk.Synced(name) {
			return "the removal of " + name
		}
	}
	if end := storefs.LogOff(o.store.log.EndOffset()); o.floor.Durable != end || !o.disk.Synced(storefs.NameFloor) {
		return "a floor at the log's end"
	}
	return ""
}

// order follows one store's changes of its files.
type order struct {
	store   *Store
	options *Options
	disk    *vfs.Audit

	// op is the operation under way. Its Kind is OpNone while the store is opened.
	op *Op
	// segments are those that op has changed.
	segments []string
	// marks and floor are as the store has found or left them. A fault may change the files at any time.
	marks []string
	floor checkpoint.Floor
	// start is the end of the log after the last recovery or cut. All below it is durable.
	start int64
	// lastSegment is the segment that was changed last, and lastBase its offset. Most operations need no other name.
	lastSegment string
	lastBase    int64
}

// trackedMarks are the files whose presence the rules ask for.
var trackedMarks = []string{storefs.NameCut, nameReset, storefs.NameClean, storefs.NameAbort, NameBrokenClaim, NameReceivedAcks}

// audit makes the store use a disk that checks the order, if its disk can.
func (s *Store) audit() {
	if disk := vfs.AuditOf(s.disk); disk != nil {
		s.disk, s.order = disk, &order{store: s, options: &s.o, disk: disk}
		disk.Before = s.order.before
		s.order.begin(&Op{})
	}
}

// begin starts an operation. One that recovers looks at the files anew.
func (o *order) begin(op *Op) {
	o.op, o.segments = op, o.segments[:0]
	o.disk.Begin()
	if op.Kind == OpNone || op.Kind == OpReopen {
		o.marks = slices.DeleteFunc(slices.Clone(trackedMarks), func(name string) bool { return !o.disk.Exists(name) })
		o.floor = o.floorIn(storefs.NameFloor)
	}
}

// end asserts what an operation promises by its success.
func (o *order) end(err error) {
	if err != nil {
		return
	}
	o.disk.Succeeded(o.mayLag)
	log, midCut := o.store.log, slices.Contains(o.marks, storefs.NameCut)
	switch o.op.Kind {
	case OpNone, OpReopen, OpTruncate, OpReset:
		o.start, midCut = log.EndOffset(), false
	case OpAppend, OpSync:
		if o.op.Kind == OpSync || o.op.Sync {
			missing := o.unsyncedLog(o.start, log.EndOffset())
			invariant.That(missing == "", "a sync of the log succeeds, and %s is not durable", missing)
			o.start = log.EndOffset()
		}
	}
	o.store.check(o.op, midCut)
}

// before applies the rules to a change, and then notes it.
func (o *order) before(op vfs.Op, data []byte) {
	for _, rule := range durableOrder {
		if rule.is(o, op) {
			missing := rule.needs(o, op, data)
			invariant.That(missing == "", "%s of %s comes too early. It needs on the disk: %s", op.Kind, op.Name, missing)
		}
	}
	if o.isSegment(op.Name) && !slices.Contains(o.segments, op.Name) {
		o.segments = append(o.segments, op.Name)
	}
	if op.Kind != vfs.OpRemove && op.Kind != vfs.OpRename {
		return
	}
	o.marks = slices.DeleteFunc(o.marks, func(name string) bool { return name == op.Name || name == op.NewName })
	if slices.Contains(trackedMarks, op.NewName) {
		o.marks = append(o.marks, op.NewName)
	}
	if op.Name == storefs.NameFloor {
		o.floor = checkpoint.Floor{}
	} else if op.NewName == storefs.NameFloor {
		o.floor = o.floorIn(op.Name)
	}
}

func writes(name string) func(*order, vfs.Op) bool {
	return func(_ *order, op vfs.Op) bool { return op.Kind == vfs.OpWrite && op.Name == name }
}

func replaces(name string) func(*order, vfs.Op) bool {
	return func(_ *order, op vfs.Op) bool { return op.Kind == vfs.OpRename && op.NewName == name }
}

func removes(name string) func(*order, vfs.Op) bool {
	return func(_ *order, op vfs.Op) bool { return op.Kind == vfs.OpRemove && op.Name == name }
}

func (o *order) appends(op vfs.Op) bool {
	return op.Kind == vfs.OpWrite && o.op.Kind == OpAppend && o.isSegment(op.Name)
}

// removesRecords reports a removal or truncation of a segment at a place where a record begins. An expiry on
// a full disk also truncates, but only behind the log's end.
func (o *order) removesRecords(op vfs.Op) bool {
	shrinks := op.Kind == vfs.OpRemove || op.Kind == vfs.OpTruncate && o.op.Kind != OpExpire
	if !shrinks || !o.isSegment(op.Name) {
		return false
	}
	head, _ := o.disk.CachedAt(op.Name, op.Off, BlankHeader) // nil behind the file's end
	return len(head) > 0 && !slices.Contains(head[BlankHeader/2:], 0)
}

// isSegment reports a file of the commit log, and remembers it.
func (o *order) isSegment(name string) bool {
	if name != "" && name == o.lastSegment {
		return true
	}
	base, ok := segmentOf(name)
	if ok {
		o.lastSegment, o.lastBase = name, base
	}
	return ok
}

func (o *order) fileName(dir string, base int64) string {
	if dir == storefs.DirCommitLog && base == o.lastBase && o.lastSegment != "" {
		return o.lastSegment
	}
	return storefs.SegmentName(dir, base)
}

func segmentOf(name string) (base int64, ok bool) {
	name, ok = strings.CutPrefix(name, storefs.DirCommitLog+"/")
	if !ok {
		return 0, false
	}
	return storefs.ParseSegmentName(name)
}

func (o *order) has(mark string) bool { return slices.Contains(o.marks, mark) }

func (o *order) reopens(how Reopen) bool { return o.op.Kind == OpReopen && Reopen(o.op.Name) == how }

// lacks returns the first of the marks that is not durable, or "".
func (o *order) lacks(marks ...string) string {
	for _, mark := range marks {
		if !o.has(mark) || !o.disk.Synced(mark) {
			return mark
		}
	}
	return ""
}

func (o *order) floorIn(name string) checkpoint.Floor {
	content, _ := o.disk.CachedFile(name) // none gives the zero floor
	return checkpoint.Newest(content)
}

func (o *order) queueList(name string) consumequeue.List {
	content, _ := o.disk.CachedFile(name)
	list, _ := consumequeue.DecodeList(content) // a damaged or missing list lists nothing
	return list
}

func (o *order) unsyncedLog(from, to int64) string {
	return o.unsynced(storefs.DirCommitLog, o.options.Segment, max(from, o.store.log.MinOffset()), to)
}

// unsynced returns the first file of a series in which some of the bytes [from, to) are not durable, or "".
func (o *order) unsynced(dir string, fileBytes, from, to int64) string {
	for base := from - from%fileBytes; from < to && base < to; base += fileBytes {
		if name := o.fileName(dir, base); !o.disk.SyncedRange(name, from-base, to-base) {
			return name
		}
	}
	return ""
}
