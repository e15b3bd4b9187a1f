package storage

import (
	"strings"
	"testing"

	"lockstep/storage/vfs"
)

// A truncation clears queue entries without a sync, so a power loss brings them back. They then describe
// other records than the log has. If one of those is unreadable, they must not say where it ends.
func TestEntriesOfATruncatedTailPassNoDamage(t *testing.T) {
	whole, a := wholeStore(t, 6)
	cut := a.end
	for range 8 {
		a.append(message("A", 0, "short"))
	}
	a.sync()
	a.file()
	succeed(t, a.s.queues.Sync())
	a.truncate(cut)
	a.append(message("B", 1, strings.Repeat("x", 1500)))
	a.fill(40)
	a.sync()
	a.checkpoint()

	fsys := whole.CrashClone(vfs.PowerLoss, vfs.KeepNothing)
	spoilLog(t, fsys, cut+2, 1)
	b := openStore(t, fsys, repairOptions(2))
	rec := b.must(Op{Kind: OpReopen, Name: string(ReopenPassing)}).Recovered
	if rec.Hole == nil || rec.Hole.Damage.Log != cut {
		t.Fatalf("recovery stops at %+v, want the record at %d, of which replicas have a copy", rec.Hole, cut)
	}
}
