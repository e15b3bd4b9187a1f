package commitlog

import (
	"errors"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/env"
	"lockstep/node/wire"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// DamageRetry is the time between two tries of a read that has failed.
const DamageRetry = 5 * time.Second

// damage tracks unreadable data in a store that otherwise works. The broker serves
// everything else, and is healthy again once the data is readable, expired or truncated.
type damage struct {
	found    storage.Probe // the read that fails here
	cause    string        // the error of the last read that failed
	asked    storage.Probe // the read that fails on the master
	verified storage.Probe // the last such read that was tried here
	trying   storage.Probe // the read under way
	next     node.Time     // when found is tried again
}

// due is the read to try now, or "". Measuring the disk wakes the broker often enough.
func (d *damage) due(now node.Time) storage.Probe {
	switch {
	case d.trying != "":
	case d.found != "" && now >= d.next:
		return d.found
	case d.found == "" && d.asked != d.verified:
		return d.asked
	}
	return ""
}

// ask notes which read fails on the master; "" for none.
func (d *damage) ask(p storage.Probe) {
	if p != d.asked {
		d.asked, d.verified = p, ""
	}
}

// NoteDamage records a failed read. The read must have begun at a record boundary.
func (st *Store) NoteDamage(r *storage.Result) {
	p := storage.ProbeOf(r)
	if p == "" || r.Op.Gen != st.log.marks.gen || st.log.cut.issued() {
		return
	}
	st.damage.cause = r.Err.Error()
	if st.damage.found == "" {
		st.env.Emit(event.Event{Kind: event.DamageFound, Broker: st.id.Broker, Text: st.damage.cause})
		st.setDamage(p)
	}
}

// DamageCause names the file that cannot be read, and the remedy. It is "" if no read has failed since the start.
func (st *Store) DamageCause() string {
	if st.damage.found == "" {
		return ""
	}
	return st.damage.cause
}

func (st *Store) setDamage(p storage.Probe) {
	st.damage.found, st.damage.next = p, st.env.Now.Mono.Add(DamageRetry)
	st.Save(saveDamage, storage.EncodeDamage(p))
	st.link.Hurry()
}

// SettleDamage starts the read that is due.
func (st *Store) SettleDamage() {
	d := &st.damage
	p := d.due(st.env.Now.Mono)
	if p == "" || st.logHeld() {
		return
	}
	end := st.log.marks.written
	if p != d.found {
		end = st.log.confirm // above it, this log may differ from the master's
	}
	op, ok := p.Op(end)
	if !ok {
		st.probePassed(p)
		st.env.Changed()
		return
	}
	op.Gen, d.trying, d.next = st.log.marks.gen, p, st.env.Now.Mono.Add(DamageRetry)
	st.env.Disk(&op, env.OwnerProbe)
}

// probeDone records the outcome of the read.
func (st *Store) probeDone(r *storage.Result) {
	p := st.damage.trying
	st.damage.trying = ""
	switch {
	case errors.Is(r.Err, storage.ErrStale), errors.Is(r.Err, vfs.ErrTooManyFiles):
	case storage.ProbeOf(r) != "":
		st.NoteDamage(r)
	default:
		st.probePassed(p)
	}
}

// probePassed records that the store holds nothing unreadable at p.
func (st *Store) probePassed(p storage.Probe) {
	st.damage.verified = p
	if p == st.damage.found {
		st.env.Emit(event.Event{Kind: event.DamageGone, Broker: st.id.Broker, Text: string(p)})
		st.setDamage("")
	}
}

// Verify asks for the read that fails on the master to be tried here.
func (st *Store) Verify(p storage.Probe) { st.damage.ask(p) }

// Health rates the store. A nearly full disk counts as full: no write may have failed
// yet, but the next segment will not fit.
func (st *Store) Health() wire.Health {
	full := st.OutOfSpace() || st.space.lacks(2*storage.ReserveBytes(st.o.MappedFileSizeCommitLog))
	switch damaged := st.damage.found != "" || st.log.gap > 0 || st.Detached() != ""; {
	case full && damaged:
		return wire.HealthFullAndDamaged
	case full:
		return wire.HealthFull
	case damaged:
		return wire.HealthDamaged
	}
	return wire.HealthGood
}

// HealthReport is what heartbeats say of the disk.
func (st *Store) HealthReport() wire.HealthReport {
	return wire.HealthReport{Health: st.Health(), Damage: string(st.damage.found), Verified: string(st.damage.verified)}
}

// RetryDamage makes the read that failed due now, because a record was repaired.
func (st *Store) RetryDamage() { st.damage.next = 0 }

// Repairable reports whether records of the log may be read and replaced now.
func (st *Store) Repairable() bool {
	return !st.sealed() && (!st.log.cut.wanted || st.log.cut.step != cutLog)
}

// CutAt is where the last truncation has cut the log.
func (st *Store) CutAt() ha.LogOffset { return st.log.lastCut }
