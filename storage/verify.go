package storage

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"lockstep/internal/ha"
	"lockstep/storage/internal/checkpoint"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/keyindex"
	"lockstep/storage/internal/sidefile"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// Part names a kind of file in a store.
type Part string

// The parts. Queues and the index are derived from the log.
const (
	PartLog   Part = "log"
	PartQueue Part = "queue"
	PartIndex Part = "index"
	PartState Part = "state" // identity, checkpoint and marks
)

// MaxFindings bounds the findings that a Report lists for each part.
const MaxFindings = 1000

// Finding is damage in one file.
type Finding struct {
	Part   Part   `json:"part"`
	File   string `json:"file"`
	Byte   int64  `json:"byte"`
	Reason string `json:"reason"`
	// More counts further damaged entries of the same consume queue file.
	More int64 `json:"more,omitempty"`
}

// Report is the outcome of Offline.Verify.
type Report struct {
	CleanStop    bool         `json:"cleanStop"`
	MinOffset    ha.LogOffset `json:"minOffset"`
	EndOffset    ha.LogOffset `json:"endOffset"`
	Records      int64        `json:"records"`
	Queues       int          `json:"queues"`
	QueueEntries int64        `json:"queueEntries"`
	IndexFiles   int          `json:"indexFiles"`
	// TornBytes and StaleEntries are what a crash leaves: an incomplete last write, and consume
	// queue entries behind the last checkpoint that are missing or wrong. A start fixes both.
	TornBytes    int64 `json:"tornBytes"`
	StaleEntries int64 `json:"staleEntries"`
	// Damaged counts the findings by part, listed or not.
	Damaged  map[Part]int `json:"damaged"`
	Findings []Finding    `json:"findings"`
}

// DiskFailed reports the mark that a broker leaves after a failed write or sync. No start removes it.
func (r *Report) DiskFailed() bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.File == storefs.NameSuspect })
}

func (r *Report) add(part Part, d *DamageError) (listed bool) {
	r.Damaged[part]++
	if r.Damaged[part] > MaxFindings {
		return false
	}
	r.Findings = append(r.Findings, Finding{Part: part, File: d.File, Byte: d.Offset, Reason: d.Reason})
	return true
}

func (r *Report) addError(part Part, file string, err error) {
	if d, ok := errors.AsType[*DamageError](err); ok {
		r.add(part, d)
	} else if err != nil {
		r.add(part, &DamageError{File: file, Reason: err.Error()})
	}
}

// Verify checks every record, its consume queue entry, the key index and the store's state
// files. It changes nothing. Damage is in the report and is no error.
func (o *Offline) Verify() (Report, error) {
	for _, name := range []string{storefs.NameCut, nameReset} {
		if found, err := vfs.Exists(o.fsys, name); found || err != nil {
			return Report{}, cmp.Or(err, fmt.Errorf("%s marks an interrupted truncation: start the broker once to finish it", name))
		}
	}
	queues, err := o.loadQueues()
	if err != nil {
		return Report{}, err
	}
	log := o.reader.Log
	for _, base := range log.Segments() {
		_ = log.DropCache(base, base+log.SegmentSize()) // best effort
	}
	r := Report{CleanStop: o.clean, MinOffset: storefs.LogOff(log.MinOffset()), Queues: len(queues.Snapshot()), Damaged: map[Part]int{}, Findings: []Finding{}}
	units, listed := consumequeue.UnitChecker{Puller: &consumequeue.Puller{Queues: queues, Reader: o.reader}}, map[string]int{}
	end, torn := o.scan(log.MinOffset(), func(f *Found) bool {
		if f.Kind != FoundRecord {
			return true
		}
		r.Records++
		switch bad := units.Check(f); {
		case bad == nil || bad.Skipped:
			r.QueueEntries++
		case int64(f.Record.End()) > o.queued:
			r.StaleEntries++
		case listed[bad.File] > 0:
			r.Findings[listed[bad.File]-1].More++
		case r.add(PartQueue, &bad.DamageError):
			listed[bad.File] = len(r.Findings)
		}
		return true
	}, func(d *DamageError) { r.add(PartLog, d) })
	r.EndOffset, r.TornBytes = storefs.LogOff(end), torn
	if r.Damaged[PartLog] == 0 && o.queuesOutliveLog(queues, end) {
		r.add(PartLog, log.DamageAt(end, "the log ends here, the queues list more records, and "+storefs.NameFloor+" is lost"))
	}
	o.verifyState(&r)
	err = keyindex.Verify(o.fsys, func(file string, err error) {
		r.IndexFiles++
		r.addError(PartIndex, file, err)
	})
	err = errors.Join(err, queues.Close())
	return r, err
}

// queuesOutliveLog reports a store of Lockstep's that has lost its floor and the end of its log. RocketMQ's
// stores have no floor either, but keep old queue entries behind their own cuts.
func (o *Offline) queuesOutliveLog(queues *consumequeue.Set, end int64) bool {
	ours := queues.Lookup(BarrierTopic, MetaQueue) != nil || queues.Lookup(RaftTopic, MetaQueue) != nil
	return ours && !o.hasFloor && queues.ListsBehind(end)
}

func (o *Offline) verifyState(r *Report) {
	for _, kind := range []string{"store", "boot", "epoch", "clean", "mode", "vote", "classic"} {
		name := storefs.DirLockstep + "/" + kind
		_, _, err := sidefile.Read(o.fsys, name, kind)
		r.addError(PartState, name, err)
	}
	if _, state, _ := checkpoint.ReadFloor(o.fsys); state == checkpoint.FloorDamaged {
		r.addError(PartState, storefs.NameFloor, errors.New("checksums of both slots differ"))
	}
	if reason := readMark(o.fsys, storefs.NameSuspect, "suspect"); reason != "" {
		r.addError(PartState, storefs.NameSuspect, errors.New("the broker marked its disk as failed: "+reason))
	}
	if text, err := vfs.ReadFile(o.fsys, NameIdentity); err == nil {
		_, _, _, _, err = DecodeIdentity(text)
		r.addError(PartState, NameIdentity, err)
	}
	if text, err := vfs.ReadFile(o.fsys, consumequeue.NameQueues); err == nil {
		_, err = consumequeue.DecodeList(text)
		r.addError(PartQueue, consumequeue.NameQueues, err)
	}
}
