package vfs

import (
	"bytes"
	"testing"
)

func TestDestroyedListsWhatAFaultTook(t *testing.T) {
	const name = "file"
	content := bytes.Repeat([]byte("0123456789abcdef"), 2*PageSize/16)
	for fault, c := range map[string]struct {
		strike   func(*Mem) error
		from, to int64
	}{
		"nothing":                 {func(*Mem) error { return nil }, 0, 0},
		"rot under a cached page": {func(m *Mem) error { return m.Rot(name, 700, 1) }, 700, 701},
		"a bad sector":            {func(m *Mem) error { return m.BadSector(name, 700) }, SectorSize, 2 * SectorSize},
		"a shorter file":          {func(m *Mem) error { return WriteAtomic(m, name, content[:PageSize]) }, PageSize, 2 * PageSize},
		"a missing file":          {func(m *Mem) error { return m.Remove(name) }, 0, 2 * PageSize},
	} {
		m := NewMem(MemOptions{})
		if err := WriteAtomic(m, name, content); err != nil {
			t.Fatal(err)
		}
		before := m.Clone()
		if err := c.strike(m); err != nil {
			t.Fatal(err)
		}
		next := c.from
		for _, x := range m.Destroyed(before) {
			if x.File != name || x.Off != next || !bytes.HasPrefix(content[x.Off:], x.Was) {
				t.Errorf("%s: %d bytes at %d of %s, want them at %d", fault, len(x.Was), x.Off, x.File, next)
			}
			next += int64(len(x.Was))
		}
		if next != c.to {
			t.Errorf("%s: the extents end at %d, want %d", fault, next, c.to)
		}
	}
}
