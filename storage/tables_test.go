package storage

import (
	"errors"
	"fmt"
	"testing"

	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/tables"
	"lockstep/storage/vfs"
)

// leaveTable is what a Java broker does to a table while Lockstep is stopped; "" removes it.
func leaveTable(t *testing.T, fsys *vfs.Mem, name, text string) {
	t.Helper()
	err := fsys.MkdirAll(storefs.DirConfig)
	if text == "" {
		err = errors.Join(err, fsys.Remove(name))
	} else {
		err = errors.Join(err, vfs.WriteAtomic(fsys, name, []byte(text)))
	}
	if err != nil {
		t.Fatal(err)
	}
}

// TestChangedTables: a table is news when another broker wrote it, and stays so, with
// the epoch in which it was found, until it is replaced.
func TestChangedTables(t *testing.T) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, testOptions(1))
	save := func(name, text string) { t.Helper(); a.must(Op{Kind: OpSave, Name: name, Blob: []byte(text)}) }
	again := func(want string) {
		t.Helper()
		if err := a.s.Close(); err != nil {
			t.Fatal(err)
		}
		fsys.Crash(vfs.PowerLoss, vfs.KeepNothing)
		a = openStore(t, fsys, testOptions(2))
		got := ""
		for _, f := range a.rec.Config {
			got += fmt.Sprintf("%s %s in %d;", f.Name, f.Text, a.rec.ConfigEpoch)
		}
		if got != want {
			t.Fatalf("found %q, want %q", got, want)
		}
	}
	h := &history{}
	h.change(a, 3)
	save(NameTopicTable, "{ours}")
	save(NameOffsetTable, "{ours}")
	again("")
	leaveTable(t, fsys, NameOffsetTable, "{java}")
	leaveTable(t, fsys, NameOffsetTable+tables.Backup, "{ours}")
	again("config/consumerOffset.json {java} in 3;")
	h.change(a, 4)
	again("config/consumerOffset.json {java} in 3;") // the same content is no new find
	save(NameTopicTable, "{ours again}")
	again("config/consumerOffset.json {java} in 3;")
	leaveTable(t, fsys, NameOffsetTable, "{java again}")
	again("config/consumerOffset.json {java again} in 4;")
	save(NameOffsetTable, "{ours}")
	again("")
	leaveTable(t, fsys, NameOffsetTable+tables.Backup, "{old}")
	save(NameOffsetTable, "{new}")
	leaveTable(t, fsys, NameOffsetTable, "")
	again("") // neither the table nor an old backup of it
}

// TestTablesWithoutMark: beside a log with metadata records they are caches that an
// older Lockstep wrote; the first table that is written marks the others too.
func TestTablesWithoutMark(t *testing.T) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, testOptions(1))
	leaveTable(t, fsys, NameTopicTable, "{old}")
	a.append(Draft{Topic: MetaTopic, Body: MetaHeader{Version: 1}.Append(nil)})
	a.stop()
	a = openStore(t, fsys, testOptions(2))
	if len(a.rec.Meta) != 1 || len(a.rec.Config) != 0 {
		t.Fatalf("%d metadata records, tables %v", len(a.rec.Meta), a.rec.Config)
	}
	a.must(Op{Kind: OpSave, Name: NameGroupTable, Blob: []byte("{}")})
	a.stop()
	if a = openStore(t, fsys, testOptions(3)); len(a.rec.Config) != 0 {
		t.Errorf("tables %v", a.rec.Config)
	}
}

// TestTablesOnAFullDisk: a table that finds no room leaves the old one, which is no news.
func TestTablesOnAFullDisk(t *testing.T) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, testOptions(1))
	a.must(Op{Kind: OpSave, Name: NameTopicTable, Blob: []byte("{ours}")})
	u, err := fsys.Usage(".")
	if err != nil {
		t.Fatal(err)
	}
	// A page is enough for the mark and not for the table.
	for room, fits := range []bool{false, false, true} {
		fsys.SetCapacity(u.Total - u.Free + int64(room)*2*4096)
		r := a.do(Op{Kind: OpSave, Name: NameTopicTable, Blob: fmt.Appendf(nil, "%12000d", room)})
		if fits && r.Err != nil || !fits && !errors.Is(r.Err, ErrDiskFull) {
			t.Fatalf("with room for %d pages: %v", 2*room, r.Err)
		}
		fsys.SetCapacity(1 << 30)
		if b := openStore(t, fsys.Clone(), testOptions(2)); len(b.rec.Config) != 0 {
			t.Fatalf("with room for %d pages: %v", 2*room, b.rec.Config)
		}
	}
}
