package raftstore

import (
	"path"
	"strings"

	"lockstep/internal/invariant"
	"lockstep/storage/vfs"
)

// This file states the order of the file store's durable steps. A simulated disk checks it before each change of
// a file (vfs.Audit). Every change is durable when its request succeeds, but that of the watermark.

// order follows the file store's changes of its files.
type order struct {
	store *File
	disk  *vfs.Audit
	// removed is the segment that went last.
	removed string
}

// audit makes the store use a disk that checks the order, if its disk can.
func (s *File) audit() {
	if disk := vfs.AuditOf(s.fs); disk != nil {
		s.fs, s.order = disk, &order{store: s, disk: disk}
		disk.Before = s.order.before
	}
}

// before says what must be durable before a change.
func (o *order) before(op vfs.Op, _ []byte) {
	s := o.store
	if len(s.segments) == 0 || s.out == nil {
		return // the store is being opened
	}
	newest, isSegment := s.path(s.segments[len(s.segments)-1].name), strings.HasPrefix(path.Base(op.Name), "log-")
	var needs []string
	switch {
	case op.Kind == vfs.OpRemove && isSegment: // its entries are in the snapshot, and no crash leaves a gap
		needs, o.removed = []string{s.path("snapshot"), newest, o.removed}, op.Name
	case op.Kind == vfs.OpCreate && isSegment: // its header continues the one before, or the snapshot
		needs = []string{s.path("snapshot"), newest}
	case op.Kind == vfs.OpWrite && op.Name == s.path(fileWatermark): // it is a lower bound of what is synced
		needs = []string{newest}
	}
	for _, name := range needs {
		invariant.That(name == "" || o.disk.Synced(name), "%s of %s comes too early. It needs on the disk: %s", op.Kind, op.Name, name)
	}
}

// end asserts what a request, or the opening of the store, promises by its success.
func (o *order) end(err error) {
	if err == nil {
		o.disk.Succeeded(func(string) bool { return false })
	}
	o.disk.Begin()
}
