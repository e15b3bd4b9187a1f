package vfs

import "bytes"

// Extent is a range of a file, with the bytes that it held.
type Extent struct {
	File string
	Off  int64
	Was  []byte
}

// Destroyed lists what a process could read of before, a clone from just before a fault, and cannot read of m:
// now, or once the page has left the cache. The extents are in the order of files and offsets, and none spans two sectors.
func (m *Mem) Destroyed(before *Mem) (all []Extent) {
	for _, name := range before.files() {
		info, err := before.Stat(name)
		for off := int64(0); err == nil && off < info.Size(); off += SectorSize {
			was, readable := before.CachedAt(name, off, int(min(SectorSize, info.Size()-off)))
			if !readable {
				continue
			}
			now, _ := m.CachedAt(name, off, len(was))
			if bytes.Equal(now, was) && before.DurableEqual(name, off, was) {
				now, _ = m.DurableAt(name, off, len(was))
			}
			if from, to := difference(was, now); from < to {
				all = append(all, Extent{name, off + int64(from), bytes.Clone(was[from:to])})
			}
		}
	}
	return all
}

// difference is the range of was that now lacks. An unreadable sector is nil.
func difference(was, now []byte) (from, to int) {
	to = len(was)
	if len(now) != len(was) {
		return 0, to
	}
	for from < to && was[from] == now[from] {
		from++
	}
	for from < to && was[to-1] == now[to-1] {
		to--
	}
	return from, to
}

// files names every file that a process sees.
func (m *Mem) files() (names []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var walk func(dir *inode, path string)
	walk = func(dir *inode, path string) {
		for _, name := range sortedNames(dir.live) {
			if ino := dir.live[name]; ino.isDir {
				walk(ino, joinName(path, name))
			} else {
				names = append(names, joinName(path, name))
			}
		}
	}
	walk(m.root, ".")
	return names
}
