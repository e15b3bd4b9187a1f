package storage

import (
	"errors"
	"fmt"

	"lockstep/internal/ha"
	"lockstep/storage/internal/checkpoint"
	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/identity"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/survey"
	"lockstep/storage/internal/verdict"
	"lockstep/storage/vfs"
)

// recovery opens a store. It first looks, then judges, then acts, so that a store it refuses is left as it was found.
// Package verdict makes the decisions, and its comment has the order of a start.
//
// It reads the log from where the consume queues were last synced (Options.QueueSync) to its end, and whatever
// zeros lie behind. So its cost does not depend on the length of the log.
type recovery struct {
	fsys    vfs.FS
	o       Options
	log     *commitlog.Log
	reader  *commitlog.Reader
	queues  *consumequeue.Set
	passing bool // see ReopenPassing

	// found has the small files as they were surveyed, and the other four are what was concluded.
	found *survey.Survey
	ids   verdict.IDs
	run   verdict.Run
	scan  verdict.Scan
	doubt verdict.Doubt

	// These begin as the files say, and follow what the start corrects.
	owner  identity.StoreFile
	floor  checkpoint.Floor
	epochs ha.Epochs
	list   consumequeue.List
	listed bool // list counts

	// The log.
	from     int64 // a record boundary: the log is read from here
	tail     commitlog.Tail
	damaged  commitlog.DamageMap
	passed   []QueueEntry
	salvaged *Salvaged

	// The queues.
	loaded     bool                       // their files were listed
	resumed    bool                       // they come from their list instead
	ends       map[consumequeue.Key]int64 // of the list, when the queues are settled
	dispatched int64                      // queue units of records below are trusted
	redo       bool                       // a queue is missing or short: dispatch the whole log again
}

// look surveys the store, and lists the segments. It writes only the directories, what replaces a damaged small
// file, an unfinished reset, cut or repair, and files for missing segments.
func (r *recovery) look(earlier verdict.Earlier) (aside setAside, err error) {
	if err := storefs.SyncDirs(r.fsys); err != nil {
		return aside, err
	}
	if err := r.takeSurvey(earlier); err != nil {
		return aside, err
	}
	r.found.Earlier.Origin = verdict.OriginOf(&r.found.Facts)
	if aside, err = r.setDamagedAside(); err != nil {
		return aside, err
	}
	if err := r.finishReset(); err != nil {
		return aside, err
	}
	if err := r.identifyStore(); err != nil {
		return aside, err
	}
	if err := r.lookAtFiles(); err != nil {
		return aside, err
	}
	return aside, r.mustBeRead(storefs.NameFloor, consumequeue.NameQueues)
}

func (r *recovery) takeSurvey(earlier verdict.Earlier) (err error) {
	setup := verdict.Setup{
		Cluster: r.o.Cluster, Group: r.o.Group, SegmentBytes: r.o.Segment, QueueSyncBytes: r.o.QueueSync,
		Repair: r.o.Repair, DLedger: r.o.RaftMember != "",
	}
	r.found, err = survey.Take(survey.ReadOnly(r.fsys), setup, earlier)
	return err
}

// finishReset repeats a reset that a crash has interrupted. That also ends an unfinished cut.
func (r *recovery) finishReset() error {
	off, reason, found, err := readReset(r.fsys)
	if err != nil || !found {
		return err
	}
	if err := finishReset(r.fsys, r.o, off, reason); err != nil {
		return err
	}
	return r.takeSurvey(r.found.Earlier)
}

// lookAtFiles lists the segments, and finishes a cut.
func (r *recovery) lookAtFiles() error {
	cutAt, cutting, err := readCut(r.fsys)
	if err != nil {
		return err
	}
	if cutting {
		if err := commitlog.DropSegmentsAbove(r.fsys, cutAt); err != nil {
			return err
		}
	}
	load := r.log.LoadSegments
	if r.o.Repair {
		load = r.log.LoadRepairable
	}
	if err := load(r.owned() || r.o.Repair && r.ids.LastBoot > 0); err != nil {
		return err
	}
	if err := r.log.FinishOverwrite(); err != nil {
		return err
	}
	if !cutting && !r.passing {
		return nil
	}
	if err := r.loadQueues(); err != nil || !cutting {
		return err
	}
	return r.finishCut(cutAt)
}

// judge decides what may be believed and where the log ends.
func (r *recovery) judge() error {
	r.run = verdict.LastRun(&r.found.Facts)
	extent, err := r.extend()
	if err != nil {
		return err
	}
	r.reader.CRCFrom.Store(-1)
	if r.owned() {
		r.reader.CRCFrom.Store(int64(r.owner.CRCFrom))
	}
	r.reader.Shared, r.reader.Others = extent.Shared, extent.Others
	if err := r.syncIfGuessed(); err != nil {
		return err
	}
	if !r.run.Clean() {
		if err := r.dropCaches(); err != nil {
			return err
		}
	}
	if err := r.scanEnd(); err != nil {
		return err
	}
	r.doubt = verdict.Claim(&r.found.Facts, r.scan)
	return nil
}

// scanEnd finds the end of the log.
func (r *recovery) scanEnd() (err error) {
	if err := r.startingPoint(); err != nil {
		return err
	}
	x := commitlog.Extent{From: r.from, Stop: r.log.EndOffset(), Floor: int64(r.floor.Durable), Sealed: -1, Foreign: r.ids.Foreign(), Pass: r.pass}
	if r.run.Sealed && !r.found.Earlier.WrongBytes {
		x.Sealed = int64(r.found.Clean.Value.End)
	}
	if r.tail, err = commitlog.FindTail(r.reader, x); err != nil {
		return fmt.Errorf("scan the log from %d: %w", r.from, err)
	}
	t := &r.tail
	short, err := r.log.EndsInShortFile(*t)
	if err != nil {
		return err
	}
	r.scan = verdict.Scan{
		First: storefs.LogOff(r.log.MinOffset()), FilesEnd: storefs.LogOff(x.Stop), Begin: r.floor.Begin, Durable: r.floor.Durable,
		End: storefs.LogOff(t.End), Last: storefs.LogOff(t.Last), Later: storefs.LogOff(t.Later), Problem: t.Reason,
		Doubtful: t.Doubtful(), Damaged: t.Damage != nil, Unread: t.Unread, InShortFile: short, Visited: r.visited(),
	}
	// The scan has this limit only for a log of ours.
	if t.Last-t.End > commitlog.MaxSalvage && r.end().Action == verdict.SalvageAndCut {
		t.Damage, r.scan.Damaged = r.log.DamageAt(t.End, t.Reason+", in front of more written bytes than can be kept aside"), true
	}
	return nil
}

// end is the verdict on what lies behind the last valid record.
func (r *recovery) end() verdict.Tail { return verdict.End(&r.found.Facts, r.scan) }

// visited reports that another broker has written to this store of ours, until the start has taken those records over.
func (r *recovery) visited() bool {
	return r.reader.Shared && r.tail.End > int64(r.reader.Others)
}

// shared reports that another broker has run on the store since our last run.
func (r *recovery) shared() bool { return r.scan.Visited || r.run.AbortAfterStop }

// startingPoint chooses where to read from and which queue units to trust.
func (r *recovery) startingPoint() error {
	lo, end := r.log.MinOffset(), r.log.EndOffset()
	switch {
	case r.ids.Foreign() && r.run.Clean():
		if err := r.loadQueues(); err != nil {
			return err
		}
		through, err := r.queues.LastQueued(lo, end)
		if err != nil {
			return err
		}
		r.from, r.dispatched = r.boundary(through), through // a queue entry has no checksum
		r.floor.Durable = storefs.LogOff(through)
	case r.ids.Foreign():
		base, err := r.startByTime(r.found.Whole.Checkpoint.Bound())
		if err != nil {
			return err
		}
		flushed, err := r.startByTime(r.found.Whole.Checkpoint.PhysicMillis - 1) // that millisecond may have been flushed in part
		if err != nil {
			return err
		}
		r.from, r.dispatched = base, base
		r.floor.Durable = storefs.LogOff(max(base, flushed))
	default:
		r.dispatched = int64(r.floor.Dispatched)
		if r.listed {
			r.dispatched = int64(r.list.Dispatched)
		}
		r.from = min(r.dispatched, int64(r.floor.Anchor), r.boundary(int64(r.floor.Durable)))
		if floor := int64(r.floor.Durable); r.pageIsBad(floor) {
			r.from = min(r.from, floor-floor%r.log.SegmentSize())
		}
	}
	r.dispatched = min(max(r.dispatched, lo), end)
	r.from = min(max(r.from, lo), end)
	return nil
}

// pageIsBad reports an unreadable sector in front of an offset, in its page. It would fail each write from
// there on, so the scan has to find it first.
func (r *recovery) pageIsBad(off int64) bool {
	page := off - off%vfs.PageSize
	return r.o.Repair && page < off && errors.Is(r.reader.Fill(make([]byte, off-page), page), vfs.ErrIO)
}

// boundary returns off when a record starts or the log ends there, and the start
// of its segment, which always is a record boundary, otherwise: a replica of a
// Java master can be synced up to the middle of a record.
func (r *recovery) boundary(off int64) int64 {
	s := r.reader.Scanner(off, r.log.EndOffset(), commitlog.WindowBytes)
	f, _, done, err := s.Next()
	if done || err == nil && f.Kind != FoundCorrupt {
		return off
	}
	return off - off%r.log.SegmentSize()
}

// startByTime walks back to the newest segment whose first record was stored
// before a time of the native checkpoint, as RocketMQ's recovery does.
func (r *recovery) startByTime(bound int64) (int64, error) {
	bases := r.log.Segments()
	for i := len(bases) - 1; i > 0; i-- {
		base := bases[i]
		s := r.reader.Scanner(base, r.log.EndOffset(), commitlog.WindowBytes)
		f, _, _, err := s.Next()
		if r.o.Repair && errors.Is(err, vfs.ErrIO) {
			continue // the scan meets the damage, and stops there for a copy
		}
		if err != nil {
			return 0, err
		}
		if f.Kind == FoundRecord && f.Record.StoreMillis <= bound {
			return base, nil
		}
	}
	return r.log.MinOffset(), nil
}

// syncIfGuessed syncs every segment if the durable offset does not come from the floor. The other files show
// what was written, which a killed process or another broker may not have synced. The guess then becomes
// the floor, and replay writes nothing below it again (P5c).
//
// It comes before dropCaches, which cannot drop unsynced pages. So the scan reads what the device has.
func (r *recovery) syncIfGuessed() error {
	if r.found.Floor.Good() && !r.ids.Foreign() {
		return nil
	}
	return storefs.MapDisk(r.log.EachFile(0, vfs.File.Sync))
}

// dropCaches drops what the operating system keeps of the tail, so that the scan
// sees the device: after a failed fsync the cache may hold pages that it never
// got (rule P5a).
func (r *recovery) dropCaches() error {
	floor := int64(min(r.found.Floor.Value.Durable, r.found.Floor.Value.Dispatched))
	return r.log.EachFile(floor, func(f vfs.File) error { return f.DropCache(0, r.log.SegmentSize()) })
}
