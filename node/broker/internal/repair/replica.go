package repair

import (
	"errors"
	"fmt"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/recovery"
	"lockstep/node/broker/internal/repair/phase"
	"lockstep/node/broker/internal/role"
	"lockstep/node/wire"
	"lockstep/storage"
)

// replica is what all jobs share: this broker's log, how far its start has come, and its disk and network.
type replica struct {
	o     *config.Options
	env   *env.Env
	role  *role.State
	log   *commitlog.Log
	store *commitlog.Store
	parts Parts

	calls calls
	ops   map[uint64]func(*storage.Result) // looked up, never ranged over
	stats Stats

	phase phase.Phase
}

// unstarted is what recovery has found, until the other parts run on it. Then it is nil.
func (rp *replica) unstarted() *storage.Recovered { return rp.phase.Found() }

// Halted reports that no other part may run: they have not started, or the log has forked.
func (rp *replica) Halted() bool { return rp.phase.Halted() }

// atHole reports that recovery has stopped at a damaged record.
func (rp *replica) atHole() bool { return rp.phase.State() == phase.AtHole }

// usable reports whether the log may be read and repaired now.
func (rp *replica) usable() bool {
	return rp.phase.Usable() && (rp.unstarted() != nil || rp.store.Repairable())
}

func (rp *replica) disk(op storage.Op, done func(*storage.Result)) {
	rp.ops[rp.env.Disk(&op, env.OwnerRepair)] = done
}

// reopen has the store recovered again. The Service hands the result to the recoverer.
func (rp *replica) reopen(how storage.Reopen) {
	rp.phase.Advance(phase.Closed)
	rp.disk(storage.Op{Lane: storage.LaneMeta, Kind: storage.OpReopen, Name: string(how)}, func(*storage.Result) {})
}

// fileOf names the segment of a log offset.
func (rp *replica) fileOf(at ha.LogOffset) string {
	return fmt.Sprintf("commitlog/%020d", int64(at)-int64(at)%rp.o.MappedFileSizeCommitLog)
}

// target names this broker for `lockstep admin skip-damaged`. A damaged record is given up on the master.
func (rp *replica) target() string {
	slaveWithGap := !rp.Halted() && rp.hasGap() && !rp.role.Master()
	if rp.Halted() || slaveWithGap {
		return "--broker " + rp.o.Address
	}
	return rp.o.BrokerName
}

func (rp *replica) noteSalvaged(k *storage.Salvaged) {
	if k == nil {
		return
	}
	text := "they may have been acknowledged; `lockstep store salvaged` lists them from " + storage.NameSalvaged
	if k.Messages > 0 && k.Undelivered == 0 {
		text = "the group has had them all, so none needs to be sent again; a copy is in " + storage.NameSalvaged
	}
	rp.stats.Undelivered += int64(k.Undelivered)
	if k.Missing != "" {
		text = "NOT all that was cut is kept in " + storage.NameSalvaged + ": " + k.Missing
	}
	rp.stats.Salvaged += int64(k.Messages)
	rp.env.Emit(event.Event{Kind: event.Salvaged, Broker: rp.store.BrokerID(), Off: k.From, Off2: k.To, Count: int64(k.Messages), Text: text})
}

// own describes this broker's log, as far as it is written.
func (rp *replica) own() recovery.Log {
	if r := rp.unstarted(); r != nil {
		return recovery.Describe(r)
	}
	log := rp.log.Describe()
	log.Name, log.End = rp.parts.LogName(), rp.log.Written()
	return log
}

// stale reports that recovery has stopped at records which are not of the epochs that the store lists.
func (rp *replica) stale() bool { return rp.atHole() && rp.phase.Hole().Stale }

// describe says what this log is, and which epoch it has at an offset.
func (rp *replica) describe(off ha.LogOffset) wire.ReadLogResponse {
	d, id := rp.own().At(off), rp.store.ID()
	if r := rp.unstarted(); r != nil {
		id = r.Identity
	}
	d.Store, d.Nonce = id.Store, nonceOf(id)
	if rp.role.Serving() {
		d.MasterEpoch, d.MasterStart = rp.role.Epoch(), rp.role.Start()
	}
	return d
}

// leadsUnelected reports a classic master.
func (rp *replica) leadsUnelected() bool {
	return rp.o.Mode == config.ModeClassic && rp.o.BrokerID == 0
}

func (rp *replica) hasGap() bool { return rp.unstarted() == nil && rp.log.Gap() > 0 }

// inquiry is the question for the record at an offset.
func (rp *replica) inquiry(at ha.LogOffset) recovery.Inquiry {
	q := recovery.Inquiry{Own: rp.own(), At: at, Highest: rp.store.Highest(), Unelected: rp.leadsUnelected(), Segment: ha.LogOffset(rp.o.MappedFileSizeCommitLog)}
	if r := rp.unstarted(); r != nil {
		q.Highest = r.HighestEpoch
	}
	return q
}

// readOwn reads from the store, unless that is being changed.
func (rp *replica) readOwn(op storage.Op, done func(*storage.Result)) {
	if rp.usable() {
		op.Lane, op.Gen = storage.LaneRead, rp.log.Generation()
		rp.disk(op, done)
	}
}

// waitedSince is the time since an instant, which is 0 before the first Settle.
func (rp *replica) waitedSince(since node.Time) time.Duration {
	if since == 0 {
		return 0
	}
	return rp.env.Now.Mono.Sub(since)
}

// diskFailed takes the broker out: its device fails writes.
func (rp *replica) diskFailed(r *storage.Result) {
	if rp.unstarted() == nil {
		rp.store.DiskFailed(r)
		return
	}
	reason := r.Err.Error()
	rp.phase.Advance(phase.Closed)
	rp.disk(storage.Op{Lane: storage.LaneMeta, Kind: storage.OpSuspect, Name: reason}, func(*storage.Result) {
		rp.phase.End(node.Exit{Code: node.ExitSuspect, Reason: "store suspect: " + reason})
	})
}

// quit ends a broker that has not started because a disk operation has failed.
func (rp *replica) quit(r *storage.Result) {
	switch {
	case errors.Is(r.Err, storage.ErrFailed):
		rp.diskFailed(r)
	case errors.Is(r.Err, storage.ErrDiskFull):
		rp.phase.End(node.Exit{Code: node.ExitFailed, Reason: r.Err.Error()})
	default:
		rp.phase.End(node.Exit{Code: node.ExitRefused, Reason: r.Err.Error()})
	}
}
