package env

import (
	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/storage"
)

// Audit is a second record of what the disk has reported. No decision reads it. The parts check their effects
// against it, so a wrong watermark or a wait that was skipped shows when the effect leaves, without a crash.
type Audit struct {
	// Written and Durable are the ends of the log, going by the results of writes, syncs and cuts.
	Written, Durable ha.LogOffset
	// Listed has the epochs of the epoch file. Until the first save they are those of the recovered log.
	Listed ha.Epochs
	// Fenced is the newest epoch of which a heartbeat has said that its master has stopped for good.
	Fenced ha.MasterEpoch
	// Skipped says that an operator has given up records in this incarnation.
	Skipped bool
	// OnDisk sees each disk operation of a part other than repair as it is issued, and OnRepair sees those of repair.
	OnDisk   []func(*storage.Op)
	OnRepair func(*storage.Op)
	// OnAppend sees each record that this broker adds to its log as master.
	OnAppend func(topic string)
	// OnRequest sees the header of each request to another node.
	OnRequest []func(opaque int32, header any)

	// issuing is the copy of an operation that the checks see. The original can then stay on its stack.
	issuing storage.Op
	// syncCovers is what was written when the sync under way was issued.
	syncCovers ha.LogOffset
	// saved has the small files that this incarnation has made durable.
	saved map[string][]byte
	// savedEpoch and savedLog are decoded from the file of the highest epoch.
	savedEpoch ha.MasterEpoch
	savedLog   ha.StoreID
}

// BeginAudit starts the record.
func (en *Env) BeginAudit() { en.Audit = &Audit{OnAppend: func(string) {}, saved: map[string][]byte{}} }

// Saved is the content of a small file, if this incarnation has made it durable.
func (a *Audit) Saved(name string) []byte { return a.saved[name] }

// SavedEpoch is the highest epoch and the log's name that this incarnation has made durable.
func (a *Audit) SavedEpoch() (ha.MasterEpoch, ha.StoreID) {
	return a.savedEpoch, a.savedLog
}

// Vouched is how much of the log may be acknowledged in a class. Bytes that are only written count once
// the store would know after a crash that it may have lost some (P1).
func (a *Audit) Vouched(class ha.AckClass) ha.LogOffset {
	if class == ha.ClassReceived && a.saved[storage.NameReceivedAcks] != nil {
		return a.Written
	}
	return a.Durable
}

func (a *Audit) issued(op *storage.Op, owner DiskOwner) {
	if owner == OwnerRepair {
		a.Skipped = a.Skipped || op.Kind == storage.OpSkip
		a.OnRepair(op)
		return
	}
	for _, check := range a.OnDisk {
		check(op)
	}
	if op.Kind == storage.OpSync {
		a.syncCovers = a.Written
	}
}

func (a *Audit) answered(r *storage.Result) {
	if r.Err != nil || OwnerOf(r) == OwnerRepair {
		return
	}
	switch op := &r.Op; op.Kind {
	case storage.OpAppend:
		invariant.That(op.Off == a.Written, "a write at %d has ended, and the one before it ended at %d", op.Off, a.Written)
		for _, run := range op.Data {
			a.Written += ha.LogOffset(len(run))
		}
		if op.Sync {
			a.Durable = a.Written
		}
	case storage.OpSync:
		a.Durable = max(a.Durable, a.syncCovers)
	case storage.OpTruncate, storage.OpReset:
		a.Written, a.Durable = op.Off, op.Off
	case storage.OpSave:
		a.saved[op.Name] = op.Blob
		switch op.Name {
		case storage.NameHighestEpoch:
			a.savedEpoch, a.savedLog, _ = storage.DecodeHighestEpoch(op.Blob) // zero without a file
		case storage.NameEpochFile:
			a.Listed, _ = storage.DecodeEpochFile(op.Blob) // it was checked as it was issued
		}
	}
}

func (a *Audit) requested(opaque int32, header any) {
	for _, check := range a.OnRequest {
		check(opaque, header)
	}
}

// AuditAnswer notes that the peer has spoken.
func (u *Uplink) AuditAnswer(now node.Time) { u.answered = now }

// audit asserts that a peer which answers is not taken for a silent one.
func (u *Uplink) audit(now node.Time) {
	if u.answered == 0 {
		return
	}
	invariant.That(u.Asked == 0 || u.Asked >= u.answered, "%s has answered, and its connection counts as silent since before that", u.Addr)
	invariant.That(!u.lost || now.Sub(u.answered) >= unreachedAfter, "%s counts as unreached %v after its answer", u.Addr, now.Sub(u.answered))
}
