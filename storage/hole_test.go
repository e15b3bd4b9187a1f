package storage

import (
	"testing"

	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

func TestStoreThatPassesABadSectorTakesWrites(t *testing.T) {
	whole, peer := wholeStore(t, 60)
	passed := 0
	for at := int64(0); at < int64(peer.end); at += vfs.SectorSize {
		fsys := whole.CrashClone(vfs.PowerLoss, vfs.KeepNothing)
		succeed(t, fsys.BadSector(storefs.SegmentName(storefs.DirCommitLog, at-at%testSegment), at%testSegment))
		s, rec, err := Open(fsys, repairOptions(2))
		succeed(t, err)
		if rec.Hole == nil {
			continue
		}
		res := Do(s, Op{Kind: OpReopen, Name: string(ReopenPassing)})
		succeed(t, res.Err)
		if res.Recovered.Hole == nil {
			passed++
			a := newAppender(t, s, *res.Recovered, repairOptions(2))
			a.fill(1)
			a.sync()
		}
	}
	if passed == 0 {
		t.Error("no bad sector was passed")
	}
}
