package simtest

import (
	"fmt"
	"slices"

	"lockstep/storage/vfs"
)

// pendingFail is a strike that waits for a server's syncs. It fails one, or all for as long as it lasts.
type pendingFail struct {
	disks  *disks
	strike *aimed
	server string
	struck bool
}

// failNextSyncs makes syncs of written bytes fail on some servers. A sync that is only repeated has none, and succeeds.
func (d *disks) failNextSyncs(a *aimed, servers []string) {
	a.missed = "no sync of written bytes ran into it"
	for _, server := range servers {
		d.waiting = append(d.waiting, &pendingFail{disks: d, strike: a, server: server})
	}
}

// spoilSync decides a sync of written bytes.
func (d *disks) spoilSync(server string) vfs.Fault {
	now := d.nemesis.now()
	i := slices.IndexFunc(d.waiting, func(p *pendingFail) bool {
		a := p.strike
		expired := a.lasts > 0 && now >= a.firedAt+a.after+a.lasts
		return p.server == server && !a.healed && !expired
	})
	if i < 0 || !d.nemesis.open() {
		return vfs.Fault{}
	}
	p := d.waiting[i]
	return vfs.Fault{Err: vfs.ErrIO, Drop: true, Pages: int(p.strike.arg), Observer: p}
}

// Dropped notes that the sync has failed. Until then, a crash may still come before it.
func (p *pendingFail) Dropped(file string, ranges []vfs.Range) {
	d := p.disks
	if p.strike.lasts == 0 {
		d.waiting = slices.DeleteFunc(d.waiting, func(other *pendingFail) bool { return other == p })
	}
	p.strike.hit = true
	text := fmt.Sprintf("a failed sync of %q drops no bytes", file)
	if len(ranges) > 0 {
		d.nemesis.scout.syncs.dropped(p.server)
		text = "a failed sync drops " + describeBytes(file, ranges...)
	}
	d.note(harm{server: p.server, effect: failedSync, text: text, file: file, again: p.struck})
	p.struck = true
}

// spoilDisk gives a sync of written bytes its cue, so that a strike can still fail that very sync.
func (m *machine[M]) spoilDisk(op vfs.Op) vfs.Fault {
	r, name := m.run, m.env.Name
	if op.Kind != vfs.OpSync || m.doomed || !slices.Contains(r.scout.unsynced[name], op.Name) {
		return vfs.Fault{}
	}
	kind := shapeOfOp(op)
	m.cause.synced = append(m.cause.synced, kind)
	r.nemesis.cue(r.scout.syncs.begin(serverFile{name, op.Name}, kind), name, nil)
	return r.nemesis.disks.spoilSync(name)
}

// syncWatch learns which syncs the servers acknowledge, and who may trust bytes that a failed sync has dropped.
type syncWatch struct {
	// acknowledged has each kind of file that was synced. It is true once a handler has sent a
	// message after such a sync: the handler that synced, or the one that Env.Sync called.
	acknowledged    map[shape]bool
	anyAcknowledged bool
	// resynced has each server whose cache holds dropped bytes. It is true once a later sync has succeeded.
	resynced map[string]bool
	// filledPage has the files in which a write has reached the end of a page since their last sync. A log
	// never writes that page again, so what a failed sync drops of it stays dropped.
	filledPage map[serverFile]bool
}

type serverFile struct{ server, file string }

func newSyncWatch() syncWatch {
	return syncWatch{acknowledged: map[shape]bool{}, resynced: map[string]bool{}, filledPage: map[serverFile]bool{}}
}

// begin lists the cues that a sync gives. Without evidence to the contrary, a message may follow any sync.
func (w *syncWatch) begin(f serverFile, kind shape) (what []cue) {
	acknowledged, known := w.acknowledged[kind]
	w.acknowledged[kind] = acknowledged
	if acknowledged || !known || !w.anyAcknowledged {
		what = append(what, onAckSync)
	}
	if w.filledPage[f] {
		what = append(what, onPageSync)
	}
	return what
}

// acknowledge notes a message that follows some syncs.
func (w *syncWatch) acknowledge(kinds []shape) {
	for _, kind := range kinds {
		w.acknowledged[kind], w.anyAcknowledged = true, true
	}
}

func (w *syncWatch) dropped(server string) { w.resynced[server] = false }

// note sees each change of a disk, with the error that a fault gives it.
func (w *syncWatch) note(server string, op vfs.Op, fails error) {
	switch op.Kind {
	case vfs.OpWrite:
		if op.Off%vfs.PageSize+int64(op.Len) >= vfs.PageSize {
			w.filledPage[serverFile{server, op.Name}] = true
		}
	case vfs.OpSync:
		delete(w.filledPage, serverFile{server, op.Name})
		if _, dropped := w.resynced[server]; dropped && fails == nil {
			w.resynced[server] = true
		}
	}
}

func (w *syncWatch) lostCache(server string) { delete(w.resynced, server) }
