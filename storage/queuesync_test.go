package storage

import (
	"errors"
	"fmt"
	"testing"

	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/vfs"
)

func (a *appender) writeToQueues(n int32) {
	for id := range n {
		a.append(message("A", id, "x"))
	}
	a.sync()
	a.file()
}

func (a *appender) checkpointHasMore() bool {
	return a.must(Op{Kind: OpCheckpoint, Off: a.end, Confirm: a.end, Dispatched: a.filed}).More
}

func TestQueuesAreSyncedInBatches(t *testing.T) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, testOptions(1))
	a.writeToQueues(200)
	began, batches := a.end, 0
	for more := true; more && batches < 10; batches++ {
		more = a.checkpointHasMore()
		a.writeToQueues(10)
		crashed := fsys.CrashClone(vfs.PowerLoss, vfs.KeepNothing)
		if r := verifyStore(t, crashed); len(r.Findings) > 0 {
			t.Fatalf("batch %d vouches for entries that are not durable: %+v", batches, r.Findings[0])
		}
		openStore(t, crashed, testOptions(2)).checkContents(a.stored)
	}
	if got := a.s.floor.Mark().Dispatched; batches != 3 || got != began {
		t.Fatalf("%d batches synced the queues up to %d; want 3 and %d", batches, got, began)
	}
}

func TestDamagedEntryDoesNotShortenTheList(t *testing.T) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, testOptions(1))
	for range 20 {
		a.writeToQueues(1)
	}
	size, at := int64(a.s.o.QueueUnits)*consumequeue.UnitBytes, int64(10*consumequeue.UnitBytes) // the search looks here first
	f, err := fsys.Open(fmt.Sprintf("%s/%020d", consumequeue.Dir("A", 0), at/size*size))
	succeed(t, err)
	_, err = f.WriteAt([]byte{1}, at%size)
	succeed(t, errors.Join(err, f.Close()))
	succeed(t, a.s.syncQueues(physical(a.stored[19]), 1))
	if list, _, err := consumequeue.ReadList(fsys); err != nil || list.Queues[0].Max != 19 {
		t.Fatalf("the list is %+v (%v); the queue has 19 entries below that offset", list, err)
	}
}

func TestTruncationRestartsAQueueSync(t *testing.T) {
	a := openStore(t, vfs.NewMem(vfs.MemOptions{}), testOptions(1))
	a.writeToQueues(200)
	a.checkpointHasMore()
	a.truncate(physical(a.stored[150]))
	for range 3 {
		a.checkpointHasMore()
	}
	if got := a.s.floor.Mark().Dispatched; got != a.end {
		t.Fatalf("queues count as synced up to %d, the log ends at %d", got, a.end)
	}
}

// Real files take the concurrent paths, and from this many on the sync of the whole file system.
func TestManyQueuesOnRealFiles(t *testing.T) {
	fsys, o := vfs.OS(t.TempDir()), testOptions(1)
	a := openStore(t, fsys, o)
	a.writeToQueues(520)
	a.stop()
	b := openStore(t, fsys, o)
	b.writeToQueues(40)
	b.truncate(physical(b.stored[20]))
	succeed(t, b.s.Close())
	c := openStore(t, fsys, o)
	c.checkContents(append(a.stored, b.stored...))
	if u, err := c.s.queues.Lookup("A", 30).UnitAt(1); err != nil || u != (consumequeue.Unit{}) {
		t.Errorf("a truncated entry is still there: %+v, %v", u, err)
	}
	succeed(t, c.s.Close())
}
