package storage

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// limitedFS counts open files and pauses.
type limitedFS struct {
	vfs.FS
	open, peak, pauses int
}

type limitedFile struct {
	vfs.File
	fs *limitedFS
}

func (l *limitedFS) FileLimit() int { return 64 }

func (l *limitedFS) AwaitFiles() { l.pauses++ }

func (l *limitedFS) Open(name string) (vfs.File, error) { return l.count(l.FS.Open(name)) }

func (l *limitedFS) Create(name string) (vfs.File, error) { return l.count(l.FS.Create(name)) }

func (l *limitedFS) count(f vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	l.open++
	l.peak = max(l.peak, l.open)
	return limitedFile{f, l}, nil
}

func (f limitedFile) Close() error {
	f.fs.open--
	return f.File.Close()
}

// fillQueues writes a third of a segment to each of n queues.
func (a *appender) fillQueues(n int32) {
	for q := range n {
		a.append(message("T", q, strings.Repeat("x", 5000)))
		a.sync()
		a.file()
	}
}

func TestStoreStaysWithinTheFileLimit(t *testing.T) {
	l, o := &limitedFS{FS: vfs.NewMem(vfs.MemOptions{})}, testOptions(1)
	o.OpenFiles = 0
	a := openStore(t, l, o)
	a.fillQueues(300)
	want := a.readLog()
	if err := a.s.Close(); err != nil {
		t.Fatal(err)
	}
	a = openStore(t, l, o)
	if !bytes.Equal(a.readLog(), want) {
		t.Error("the log changed")
	}
	a.stop()
	if l.peak > l.FileLimit()/2 || l.open != 0 {
		t.Errorf("%d files were open at once, %d still are", l.peak, l.open)
	}
}

func TestStoreWaitsForDescriptors(t *testing.T) {
	m := vfs.NewMem(vfs.MemOptions{})
	l := &limitedFS{FS: m}
	a := openStore(t, l, testOptions(1))
	calls := 0
	m.SetFaults(vfs.FaultFunc(func(op vfs.Op) vfs.Fault {
		switch op.Kind {
		case vfs.OpOpen, vfs.OpCreate, vfs.OpSyncDir, vfs.OpMkdir, vfs.OpRename, vfs.OpRemove, vfs.OpList, vfs.OpStat:
			if calls++; calls%3 != 0 {
				return vfs.Fault{Err: vfs.ErrTooManyFiles}
			}
		}
		return vfs.Fault{}
	}))
	a.fillQueues(20)
	a.checkpoint()
	a.must(Op{Kind: OpExpire, Off: testSegment})
	a.truncate(4 * testSegment)

	m.SetFaults(vfs.NewRules(vfs.Rule{Kind: vfs.OpOpen, Fault: vfs.Fault{Err: vfs.ErrTooManyFiles}}))
	l.pauses = 0
	r := a.do(Op{Kind: OpRead, Off: testSegment, Max: 1})
	if !errors.Is(r.Err, vfs.ErrTooManyFiles) || ProbeOf(&r) != "" || l.pauses != storefs.MaxFileWaits {
		t.Errorf("%v after %d pauses, damage %q", r.Err, l.pauses, ProbeOf(&r))
	}
	m.SetFaults(nil)
	a.stop()
}
