package storage

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// withBadPage opens an image of a store in which the page at a log offset cannot be read.
func withBadPage(t *testing.T, image *vfs.Mem, page ha.LogOffset) *appender {
	fsys := image.CrashClone(vfs.PowerLoss, vfs.KeepNothing)
	a := openStore(t, fsys, repairOptions(2))
	name := storefs.SegmentName(storefs.DirCommitLog, int64(page)/testSegment*testSegment)
	f, err := fsys.Open(name)
	succeed(t, err)
	succeed(t, errors.Join(f.Sync(), fsys.BadSector(name, int64(page)%testSegment), f.DropCache(0, testSegment), f.Close()))
	return a
}

// firstIn is the first of some records that ends behind an offset.
func firstIn(records [][]byte, at ha.LogOffset) []byte {
	return records[slices.IndexFunc(records, func(b []byte) bool { return physical(b)+ha.LogOffset(len(b)) > at })]
}

// A later record proves what a bad sector has taken. One in the next segment does not.
func TestSalvagedRecordsRepairABadSector(t *testing.T) {
	whole, peer := wholeStore(t, 150)
	image, records, end := whole.CrashClone(vfs.PowerLoss, vfs.KeepNothing), slices.Clone(peer.stored), peer.end
	if end < testSegment+2*vfs.PageSize {
		t.Fatalf("the log ends at %d, too early to cross a segment", end)
	}
	peer.truncate(physical(records[1]))
	for page := ha.LogOffset(vfs.PageSize); page+2*vfs.PageSize < end; page += vfs.PageSize {
		a, want := withBadPage(t, image, page), firstIn(records, page)
		at := physical(want)
		offer := func(limit int) error {
			kept := peer.must(Op{Kind: OpCopy, Off: at, Max: limit, Salvaged: true}).Bytes
			return a.do(Op{Kind: OpRepair, Off: at, Blob: kept, Dispatched: ha.MaxLogOffset, Salvaged: true}).Err
		}
		if err := offer(int(page+vfs.PageSize-at) - len(want)); err == nil {
			t.Fatalf("page %d: records are taken although none behind the damage proves them", page)
		}
		if (page+vfs.PageSize)%testSegment == 0 {
			if offer(1<<20) == nil {
				t.Fatalf("page %d: another segment proves the records", page)
			}
			continue
		}
		succeed(t, offer(1<<20))
		if got := a.must(Op{Kind: OpCopy, Off: at, Max: 1 << 20}).Bytes; !bytes.HasPrefix(got, want) {
			t.Fatalf("page %d is not repaired", page)
		}
	}
}

// The other branch has the same messages at the same offsets, but stored them at another time.
func TestSalvagedBranchRepairsNoBadSector(t *testing.T) {
	whole, own := wholeStore(t, 150)
	const page = 2 * vfs.PageSize
	at := physical(firstIn(own.stored, page))
	var branch []byte
	for _, raw := range own.stored {
		r, _ := DecodeRecord(raw)
		if r.Physical >= at && r.End() < testSegment {
			branch = append(branch, storedLater(t, r)...)
		}
	}
	a := withBadPage(t, whole, page)
	if err := a.do(Op{Kind: OpRepair, Off: at, Blob: branch, Dispatched: ha.MaxLogOffset, Salvaged: true}).Err; !errors.Is(err, ErrInvalid) {
		t.Fatalf("another branch is taken: %v", err)
	}
}

func TestSalvagedPlaceholderRepairsNoBadSector(t *testing.T) {
	whole, own := wholeStore(t, 150)
	const page = 2 * vfs.PageSize
	at, skipped := physical(firstIn(own.stored, page)), firstIn(own.stored, page+vfs.PageSize/2)
	kept := own.must(Op{Kind: OpCopy, Off: at, Max: 1 << 20}).Bytes
	placeholder, err := record.Placeholder(record.Place{Topic: "A", Log: physical(skipped), Size: len(skipped)}, 1)
	succeed(t, err)
	copy(kept[physical(skipped)-at:], placeholder)
	a := withBadPage(t, whole, page)
	if err := a.do(Op{Kind: OpRepair, Off: at, Blob: kept, Dispatched: ha.MaxLogOffset, Salvaged: true}).Err; !errors.Is(err, ErrInvalid) {
		t.Fatalf("a placeholder takes a message's place: %v", err)
	}
}

func TestCutMetadataIsKeptOnlyUnderABrokenClaim(t *testing.T) {
	for _, broken := range []bool{false, true} {
		fsys, a := wholeStore(t, 2)
		a.append(Draft{Topic: MetaTopic, Body: MetaHeader{Version: 1}.Append(nil)})
		entry := a.stored[len(a.stored)-1]
		if broken {
			succeed(t, saveClaim(fsys, "a test"))
		}
		if reported := a.truncate(physical(entry)).Salvaged; reported != nil {
			t.Errorf("broken %v: an operator is told of %+v", broken, reported)
		}
		kept := a.must(Op{Kind: OpCopy, Off: physical(entry), Salvaged: true}).Bytes
		if bytes.Equal(kept, entry) != broken {
			t.Errorf("broken %v: %d bytes are kept", broken, len(kept))
		}
	}
}

// storedLater is a record as a later master would store the same message.
func storedLater(t *testing.T, r Record) []byte {
	properties := r.Properties[:bytes.LastIndex(r.Properties, []byte(PropCRC))]
	prepared, err := PrepareRecord(nil, &Draft{Topic: string(r.Topic), QueueID: r.QueueID, Flag: r.Flag, SysFlag: r.SysFlag,
		BornMillis: r.BornMillis, BornHost: r.BornHost(), StoreHost: r.StoreHost(), Body: r.Body, Properties: properties, PropCRC: true})
	succeed(t, err)
	twin := make([]byte, len(r.Raw))
	prepared.Place(twin, r.QueueOffset, r.Physical, r.StoreMillis+1)
	return twin
}
