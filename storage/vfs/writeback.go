package vfs

import "slices"

// DropObserver learns which written bytes a failing Sync has left off the platter for good.
// It is called with the lock of the Mem held, and must not call back into it.
type DropObserver interface {
	// Dropped gets ascending ranges, and none if the sync had nothing to drop.
	Dropped(file string, ranges []Range)
}

// reportDrop tells the observer of a failing sync what it is about to drop.
func (ino *inode) reportDrop(fault Fault) {
	if !fault.Drop || fault.Observer == nil {
		return
	}
	var ranges []Range
	for i, no := range slices.Sorted(slices.Values(ino.dirty)) {
		if i >= fault.Pages {
			written := ino.at(no).written
			ranges = withRange(ranges, no*PageSize+int64(written.lo), min(no*PageSize+int64(written.hi), ino.size))
		}
	}
	fault.Observer.Dropped(ino.path, ranges)
}

// withRange appends [off, end) to ascending ranges, unless it is empty, and joins it to the last if they touch.
func withRange(ranges []Range, off, end int64) []Range {
	last := len(ranges) - 1
	switch {
	case off >= end:
	case last >= 0 && ranges[last].End == off:
		ranges[last].End = end
	default:
		ranges = append(ranges, Range{off, end})
	}
	return ranges
}

// FileRanges are ascending ranges of one file.
type FileRanges struct {
	File   string
	Ranges []Range
}

// WrittenBack lists, by file name, the readable pages that were written and are now the same in the cache and
// on the platter, in files whose names are durable. Damage to them lasts, because no pending write covers it.
// Like DurableAt, it asks no fault and counts for none.
func (m *Mem) WrittenBack() (all []FileRanges) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, name := range m.files() {
		ino, _ := m.file(name) // it was just listed
		durable, err := m.lookup(name, onPlatter)
		if err != nil || durable != ino {
			continue
		}
		var ranges []Range
		ino.each(0, func(no int64, pg *page) {
			if pg.plat != nil && pg.hi == 0 && !pg.stale && pg.bad == 0 {
				ranges = withRange(ranges, no*PageSize, min((no+1)*PageSize, ino.size, ino.platSize))
			}
		})
		if len(ranges) > 0 {
			all = append(all, FileRanges{name, ranges})
		}
	}
	return all
}
