package storage

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"lockstep/storage/internal/checkpoint"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// violation runs do, and returns the text of its panic, or "".
func violation(do func()) (text string) {
	defer func() {
		if r := recover(); r != nil {
			text = fmt.Sprint(r)
		}
	}()
	do()
	return ""
}

func auditedStore(t *testing.T) *appender {
	a := openStore(t, vfs.NewMem(vfs.MemOptions{Audited: true}), testOptions(1))
	a.fill(200)
	a.sync()
	a.file()
	a.checkpoint()
	return a
}

func TestOrderAcceptsTheStoresOwnSteps(t *testing.T) {
	a := auditedStore(t)
	segment := storefs.LogOff(a.s.o.Segment)
	a.truncate(2 * segment)
	if got := a.must(Op{Kind: OpExpire, Off: segment}).Offset; got != int64(segment) {
		t.Errorf("the log begins at %d, want %d", got, segment)
	}
	a.stop()
}

func TestQueuesMayPassTheLogOnlyInTheMiddleOfACut(t *testing.T) {
	for _, marked := range []bool{true, false} {
		disk := vfs.NewMem(vfs.MemOptions{Audited: true})
		a := openStore(t, disk, testOptions(1))
		a.fill(10)
		cut := a.end
		a.fill(1)
		a.sync()
		a.file()
		disk.SetFaults(vfs.FaultFunc(func(op vfs.Op) vfs.Fault {
			if op.Kind == vfs.OpAllocate {
				return vfs.Fault{Err: vfs.ErrNoSpace}
			}
			return vfs.Fault{}
		}))
		if r := a.do(Op{Kind: OpTruncate, Off: cut}); !errors.Is(r.Err, ErrDiskFull) {
			t.Fatalf("a cut on a full disk: %v", r.Err)
		}
		a.s.order.marks = slices.DeleteFunc(a.s.order.marks, func(string) bool { return !marked })
		got := violation(func() { a.must(Op{Kind: OpSave, Name: NameEpochFile, Blob: EncodeEpochFile(nil)}) })
		if passes := !strings.Contains(got, "the queues have the record"); passes != marked || marked && got != "" {
			t.Errorf("with a cut under way %v: %q", marked, got)
		}
	}
}

func TestOrderRefusesAStepThatComesTooEarly(t *testing.T) {
	for _, c := range []struct {
		name string
		step func(a *appender) error
		want string
	}{
		{"a floor above unsynced bytes", func(a *appender) error {
			a.fill(1)
			return a.s.floor.Write(checkpoint.Floor{Durable: storefs.LogOff(a.s.log.EndOffset())})
		}, "It needs on the disk: commitlog/"},
		{"a cut without its mark", func(a *appender) error {
			return a.s.log.CutFiles(0)
		}, "comes too early"},
		{"a cut below the floor", func(a *appender) error {
			if err := vfs.WriteAtomic(a.s.fsys, storefs.NameCut, encodeCut(0)); err != nil {
				return err
			}
			return a.s.log.CutFiles(0)
		}, "a floor below the cut"},
		{"an expiry that the floor does not know", func(a *appender) error {
			_, err := a.s.log.Expire(a.s.o.Segment)
			return err
		}, "a floor by which the log begins"},
		{"a clean-stop mark beside the abort file", func(a *appender) error {
			return vfs.WriteAtomic(a.s.fsys, storefs.NameClean, nil)
		}, "the removal of abort"},
		{"a broken claim behind the cut", func(a *appender) error {
			if err := vfs.WriteAtomic(a.s.fsys, storefs.NameCut, encodeCut(0)); err != nil {
				return err
			}
			return saveClaim(a.s.fsys, "a loss")
		}, "the log was cut"},
		{"a name ahead of its bytes", func(a *appender) error {
			f, err := a.s.fsys.Create(NameDamage + vfs.AsideSuffix)
			if err == nil {
				_, err = f.WriteAt([]byte("x"), 0)
			}
			if err != nil {
				return err
			}
			return a.s.fsys.Rename(NameDamage+vfs.AsideSuffix, NameDamage)
		}, "before its new content is durable"},
		{"a success without a sync", func(a *appender) error {
			err := a.s.fsys.Remove(storefs.NameAbort)
			a.s.order.end(err)
			return err
		}, "its change of abort is not durable"},
	} {
		t.Run(c.name, func(t *testing.T) {
			a := auditedStore(t)
			var err error
			if got := violation(func() { err = c.step(a) }); !strings.Contains(got, c.want) {
				t.Errorf("the disk says %q, with the error %v; want %q", got, err, c.want)
			}
		})
	}
}
