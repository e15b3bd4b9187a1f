package vfs

import "testing"

func TestUnlinked(t *testing.T) {
	for _, fsys := range []FS{OS(t.TempDir()), NewMem(MemOptions{})} {
		f, err := fsys.Create("a")
		must(t, err)
		must(t, fsys.Rename("a", "b"))
		renamed := f.(Unlinkable).Unlinked()
		must(t, fsys.Remove("b"))
		if removed := f.(Unlinkable).Unlinked(); renamed || !removed {
			t.Errorf("%T: unlinked after a rename: %t, after a removal: %t", fsys, renamed, removed)
		}
		must(t, f.Close())
	}
}

// BenchmarkUnlinked compares a small synced write with and without the look at the link count.
func BenchmarkUnlinked(b *testing.B) {
	f, err := OS(b.TempDir()).Create("a")
	must(b, err)
	b.Run("write and sync", func(b *testing.B) {
		for b.Loop() {
			_, err := f.WriteAt([]byte("message"), 0)
			must(b, err)
			must(b, f.Sync())
		}
	})
	b.Run("link count", func(b *testing.B) {
		for b.Loop() {
			f.(Unlinkable).Unlinked()
		}
	})
}
