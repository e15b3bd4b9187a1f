package vfs

import "testing"

func TestDamageDoesNotChangeWhatCountsAsSynced(t *testing.T) {
	const name, size = "log", 100
	type action func(*Mem, File) error
	write := func(off int64) action {
		return func(_ *Mem, f File) error {
			_, err := f.WriteAt(make([]byte, size), off)
			return err
		}
	}
	sync := func(_ *Mem, f File) error { return f.Sync() }
	syncName := func(m *Mem, _ File) error { return m.SyncDir(".") }
	rot := func(m *Mem, _ File) error { return m.Rot(name, 1, 1) }
	badSector := func(m *Mem, _ File) error { return m.BadSector(name, 1) }
	for title, actions := range map[string][]action{
		"rot, then a write":          {rot, write(size)},
		"a write, then rot":          {write(size), rot},
		"a bad sector, then a write": {badSector, write(size)},
		"a write, then a bad sector": {write(size), badSector},
	} {
		t.Run(title, func(t *testing.T) {
			disk := NewMem(MemOptions{Audited: true})
			file, err := disk.Create(name)
			if err != nil {
				t.Fatal(err)
			}
			for _, do := range append([]action{write(0), write(size), sync, syncName}, actions...) {
				if err := do(disk, file); err != nil {
					t.Fatal(err)
				}
			}
			if !AuditOf(disk).SyncedRange(name, 0, size) {
				t.Error("the synced bytes count as unsynced")
			}
			if AuditOf(disk).SyncedRange(name, size, 2*size) {
				t.Error("the unsynced bytes count as synced")
			}
		})
	}
}
