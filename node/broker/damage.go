package broker

import (
	"errors"
	"time"

	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// damageRetry is the time between two tries of a read that has failed.
const damageRetry = 5 * time.Second

// damage tracks unreadable data in a store that otherwise works. The broker serves
// everything else, and is healthy again once the data is readable, expired or truncated.
type damage struct {
	found    storage.Probe // the read that fails here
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

// noteDamage records a failed read. The read must have begun at a record boundary.
func (b *Broker) noteDamage(r *storage.Result) {
	p := storage.ProbeOf(r)
	if p == "" || b.damage.found != "" || r.Op.Gen != b.log.gen || b.cut.issued() {
		return
	}
	b.emit(event.Event{Kind: event.DamageFound, Broker: b.id.Broker, Text: r.Err.Error()})
	b.setDamage(p)
}

func (b *Broker) setDamage(p storage.Probe) {
	b.damage.found, b.damage.next = p, b.now.Mono.Add(damageRetry)
	b.save(saveDamage, storage.EncodeDamage(p))
	b.reg.hurry()
}

// settleDamage starts the read that is due.
func (b *Broker) settleDamage() {
	d := &b.damage
	p := d.due(b.now.Mono)
	if p == "" || b.logHeld() {
		return
	}
	end := b.log.written
	if p != d.found {
		end = b.confirm // above it, this log may differ from the master's
	}
	op, ok := p.Op(end)
	if !ok {
		b.probePassed(p)
		b.changed()
		return
	}
	op.Gen, d.trying, d.next = b.log.gen, p, b.now.Mono.Add(damageRetry)
	b.disk(&op, ownerProbe)
}

// probeDone records the outcome of the read.
func (b *Broker) probeDone(r *storage.Result) {
	p := b.damage.trying
	b.damage.trying = ""
	switch {
	case errors.Is(r.Err, storage.ErrStale), errors.Is(r.Err, vfs.ErrTooManyFiles):
	case storage.ProbeOf(r) != "":
		b.noteDamage(r)
	default:
		b.probePassed(p)
	}
}

// probePassed records that the store holds nothing unreadable at p.
func (b *Broker) probePassed(p storage.Probe) {
	b.damage.verified = p
	if p == b.damage.found {
		b.emit(event.Event{Kind: event.DamageGone, Broker: b.id.Broker, Text: string(p)})
		b.setDamage("")
	}
}
