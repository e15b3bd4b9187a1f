package storage

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// touchFS counts the operations on the directories and files of queues.
type touchFS struct {
	vfs.FS
	touched int
}

func (f *touchFS) note(name string) string {
	if strings.HasPrefix(name, storefs.DirConsumeQueue) && strings.Count(name, "/") > 1 {
		f.touched++
	}
	return name
}

func (f *touchFS) Open(name string) (vfs.File, error)   { return f.FS.Open(f.note(name)) }
func (f *touchFS) Create(name string) (vfs.File, error) { return f.FS.Create(f.note(name)) }
func (f *touchFS) List(dir string) ([]string, error)    { return f.FS.List(f.note(dir)) }
func (f *touchFS) SyncDir(dir string) error             { return f.FS.SyncDir(f.note(dir)) }

// listQueuesNow syncs the queues and lists them, with the given confirm offset in the floor.
func (a *appender) listQueuesNow(confirm ha.LogOffset) {
	a.sync()
	a.file()
	a.must(Op{Kind: OpCheckpoint, Off: a.end, Confirm: confirm, Dispatched: a.end})
	if err := a.s.syncQueues(a.end, 1); err != nil {
		a.t.Fatal(err)
	}
}

// unexpired returns the stored records that a log from lo on holds.
func unexpired(stored [][]byte, lo ha.LogOffset) [][]byte {
	return slices.DeleteFunc(slices.Clone(stored), func(b []byte) bool { return physical(b) < lo })
}

// searchedBounds returns the bounds that a start finds when it opens every queue.
func searchedBounds(t *testing.T, fsys *vfs.Mem) []QueueBounds {
	t.Helper()
	other := fsys.Clone()
	succeed(t, other.Remove(consumequeue.NameQueues))
	return openStore(t, other, queueOptions(9)).rec.Queues
}

func TestStartOpensNoQueue(t *testing.T) {
	const queues = 300
	for name, before := range map[string]func(*appender, *vfs.Mem){
		"clean stop": func(a *appender, _ *vfs.Mem) { a.stop() },
		"kill":       func(a *appender, _ *vfs.Mem) { a.writeToQueues(queues + 10); succeed(t, a.s.Close()) },
		"power loss": func(a *appender, m *vfs.Mem) { a.writeToQueues(queues + 10); m.Crash(vfs.PowerLoss, vfs.KeepNothing) },
		"retention": func(a *appender, m *vfs.Mem) {
			a.must(Op{Kind: OpExpire, Off: 2 * testSegment, Confirm: a.end})
			m.Crash(vfs.PowerLoss, vfs.KeepNothing)
		},
	} {
		t.Run(name, func(t *testing.T) {
			mem := vfs.NewMem(vfs.MemOptions{})
			a := openStore(t, mem, queueOptions(1))
			a.writeToQueues(queues)
			a.listQueuesNow(a.end)
			before(a, mem)
			want, fsys := searchedBounds(t, mem), &touchFS{FS: mem}
			b := openStore(t, fsys, queueOptions(2))
			if fsys.touched != 0 || b.rec.UnopenedQueues == 0 || !slices.Equal(b.rec.Queues, want) {
				t.Fatalf("%d operations on queues, %d unopened; bounds\n%v, want\n%v", fsys.touched, b.rec.UnopenedQueues, b.rec.Queues, want)
			}
			b.checkContents(unexpired(a.stored, b.rec.Min))
			checkpoints := 1
			for b.checkpointHasMore() {
				checkpoints++
			}
			if want := b.rec.UnwrittenQueues/queueSyncBatch + 1; checkpoints != want {
				t.Errorf("%d checkpoints wrote %d queues, want %d", checkpoints, b.rec.UnwrittenQueues, want)
			}
			b.stop()
			if r := verifyStore(t, mem); len(r.Findings) > 0 {
				t.Errorf("%+v", r.Findings[0])
			}
		})
	}
}

func TestResumedQueuesShowOnlyWhatIsConfirmed(t *testing.T) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, queueOptions(1))
	a.writeToQueues(6)
	confirm := a.end
	a.writeToQueues(4)
	a.listQueuesNow(confirm)
	a.writeToQueues(2)
	fsys.Crash(vfs.PowerLoss, vfs.KeepNothing)
	b := openStore(t, fsys, queueOptions(2))
	for _, q := range b.rec.Queues {
		if want := 3 - int64(q.Queue)/2; q.Visible != 1 || q.Max != want {
			t.Errorf("%+v, want 1 of %d visible", q, want)
		}
	}
	if b.rec.UnopenedQueues != 6 {
		t.Errorf("%d queues are unopened, want 6", b.rec.UnopenedQueues)
	}
}

func queueFile(i int64) string {
	return storefs.SegmentName(consumequeue.Dir("A", 0), i*16*consumequeue.UnitBytes)
}

// fillFile replaces the units of a file of queue A/0 from the given one on.
func fillFile(m *vfs.Mem, file int64, from int, u consumequeue.Unit) error {
	b, err := vfs.ReadFile(m, queueFile(file))
	if err != nil {
		return err
	}
	for b = b[:from*consumequeue.UnitBytes]; len(b) < 16*consumequeue.UnitBytes; {
		b = u.Append(b)
	}
	return vfs.WriteAtomic(m, queueFile(file), b)
}

// queueHarms damage a queue of 56 units in four files, the first of which begins with expired ones.
var queueHarms = map[string]func(*vfs.Mem) error{
	"no file":        func(m *vfs.Mem) error { return storefs.RemoveTree(m, consumequeue.Dir("A", 0), 0) },
	"no first file":  func(m *vfs.Mem) error { return m.Remove(queueFile(0)) },
	"no middle file": func(m *vfs.Mem) error { return m.Remove(queueFile(2)) },
	"no last file":   func(m *vfs.Mem) error { return m.Remove(queueFile(3)) },
	"empty file":     func(m *vfs.Mem) error { return vfs.WriteAtomic(m, queueFile(1), nil) },
	"short file":     func(m *vfs.Mem) error { return vfs.WriteAtomic(m, queueFile(3), make([]byte, 30)) },
	"rolled back":    func(m *vfs.Mem) error { return fillFile(m, 3, 2, consumequeue.Unit{}) },
	"other history":  func(m *vfs.Mem) error { return fillFile(m, 3, 2, consumequeue.Unit{Log: 2 * testSegment, Size: 200}) },
	"later replica":  func(m *vfs.Mem) error { return fillFile(m, 1, 0, consumequeue.Unit{Size: 1<<31 - 1}) },
}

// Whatever happened to the files of an unopened queue, and whatever uses it first, no message is
// hidden and no offset is used again, in this run or the next.
func TestFirstUseOfAHarmedQueue(t *testing.T) {
	base := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, base, testOptions(1))
	for range 56 {
		a.append(message("A", 0, strings.Repeat("a", testSegment/16)), message("B", 0, "b"))
	}
	a.listQueuesNow(a.end)
	a.must(Op{Kind: OpExpire, Off: testSegment, Confirm: a.end})
	base.Crash(vfs.PowerLoss, vfs.KeepNothing)
	uses := map[string]func(*appender){
		"pull":     func(b *appender) { b.pullAll("A", 0, b.end) },
		"append":   func(b *appender) { b.writeToQueues(1); b.listQueuesNow(b.end) },
		"truncate": func(b *appender) { b.truncate(physical(a.stored[2*53])) },
		"expire":   func(b *appender) { b.must(Op{Kind: OpExpire, Off: 3 * testSegment, Confirm: b.end}) },
		"nothing":  func(*appender) {},
	}
	for harmName, harm := range queueHarms {
		for useName, use := range uses {
			for _, clean := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s, %s, clean=%v", harmName, useName, clean), func(t *testing.T) {
					fsys := base.Clone()
					succeed(t, harm(fsys))
					b := openStore(t, fsys, testOptions(2))
					if q := b.rec.Queues[0]; b.rec.UnopenedQueues != 2 || q.Min == 0 || q.Min > 15 || q.Max != 56 {
						t.Fatalf("%d unopened, %+v", b.rec.UnopenedQueues, q)
					}
					b.stored = unexpired(a.stored, b.rec.Min)
					if use(b); clean {
						b.stop()
					}
					fsys.Crash(vfs.PowerLoss, vfs.KeepNothing)
					c := openStore(t, fsys, testOptions(3))
					want := unexpired(b.stored, c.rec.Min)
					c.checkContents(want)
					if got, want := c.rec.Queues[0].Max, int64(len(b.stored)-len(unexpired(a.stored, b.rec.Min))+1)>>1+56; got != want {
						t.Errorf("the next offset is %d, want %d", got, want)
					}
				})
			}
		}
	}
}

// The log may skip offsets of a queue, or begin it again, as under a RocketMQ master.
func TestLostFileOfAnIrregularQueue(t *testing.T) {
	for name, next := range map[string]int64{"gap": 9, "created again": 0} {
		t.Run(name, func(t *testing.T) {
			fsys := vfs.NewMem(vfs.MemOptions{})
			a := openStore(t, fsys, testOptions(1))
			for i := range 8 {
				if i == 5 {
					a.next[consumequeue.Key{Topic: "A"}] = next
				}
				a.writeToQueues(1)
			}
			want := a.pullAll("A", 0, a.end)
			a.stop()
			succeed(t, fsys.Remove(queueFile(0)))
			b := openStore(t, fsys, testOptions(2))
			if got := b.pullAll("A", 0, b.end); b.rec.UnopenedQueues != 1 || !slices.EqualFunc(got, want, slices.Equal) {
				t.Errorf("%d unopened; the queue gives %d records, which are not the %d it gave", b.rec.UnopenedQueues, len(got), len(want))
			}
		})
	}
}

func TestResumedQueueGoesOnBelowTheList(t *testing.T) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, testOptions(1))
	a.append(message("A", 0, "kept"), message("B", 0, "cut"), message("B", 0, "cut"))
	a.listQueuesNow(a.end)
	a.stop()
	b := openStore(t, fsys, testOptions(2))
	b.stored, b.rec.Queues = a.stored, nil
	b.truncate(physical(a.stored[1]))
	b.writeToQueues(1)
	b.checkContents(b.stored)
}

// RocketMQ and earlier releases believe the files of a store that was stopped cleanly.
func TestCleanStopClearsUnopenedQueues(t *testing.T) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, testOptions(1))
	a.writeToQueues(1)
	a.listQueuesNow(a.end)
	a.append(message("A", 0, "lost"), message("New", 0, "lost"))
	a.file()
	succeed(t, a.s.queues.Sync())
	fsys.Crash(vfs.PowerLoss, vfs.KeepNothing)
	b := openStore(t, fsys, testOptions(2))
	if file, _ := fsys.CachedFile(queueFile(0)); b.rec.End != physical(a.stored[1]) || storefs.AllZero(file[consumequeue.UnitBytes:]) {
		t.Fatal("the crash left no entry without a record")
	}
	b.stop()
	fsys.Crash(vfs.PowerLoss, vfs.KeepNothing)
	file, _ := fsys.CachedFile(queueFile(0))
	if names, _ := fsys.List(consumequeue.Dir("New", 0)); len(names) > 0 || !storefs.AllZero(file[consumequeue.UnitBytes:]) {
		t.Errorf("entries without records are left: %v, %x", names, file)
	}
}

// A restored or emptied consumequeue folder is rebuilt in one pass.
func TestLostQueuesAreNoticedAtTheStart(t *testing.T) {
	for name, harm := range map[string]func(*vfs.Mem){
		"directory":      func(m *vfs.Mem) { succeed(t, m.Rename(consumequeue.Dir("A", 0), "aside")) },
		"metadata queue": func(m *vfs.Mem) { succeed(t, storefs.RemoveTree(m, consumequeue.Dir(MetaTopic, MetaQueue), 0)) },
	} {
		fsys := vfs.NewMem(vfs.MemOptions{})
		a := openStore(t, fsys, testOptions(1))
		a.append(delta("a"))
		a.writeToQueues(2)
		a.stop()
		harm(fsys)
		b := openStore(t, fsys, testOptions(2))
		if b.stop(); b.rec.UnopenedQueues != 0 || len(verifyStore(t, fsys).Findings) > 0 {
			t.Errorf("%s: %d queues were left unopened", name, b.rec.UnopenedQueues)
		}
	}
}
