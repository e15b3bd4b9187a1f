package storage

import (
	"errors"
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/survey"
	"lockstep/storage/internal/verdict"
	"lockstep/storage/vfs"
)

// A store has only its identity file and one segment. If that has a record, it may be RocketMQ's.
func TestAllocatedSegmentIsNoData(t *testing.T) {
	for name, c := range map[string]struct {
		identity string
		records  int
		want     ha.BrokerID
	}{
		"zeroed":                        {"\x00\x00\x00\x00\x00", 0, ha.NoBroker},
		"another group":                 {"c#f#2", 0, ha.NoBroker},
		"perhaps a neighbour's":         {"c#g#3", 0, 3},
		"zeroed beside a record":        {identity: "\x00\x00\x00\x00\x00", records: 1},
		"another group beside a record": {identity: "c#f#2", records: 1},
	} {
		t.Run(name, func(t *testing.T) {
			fsys := vfs.NewMem(vfs.MemOptions{})
			a := openStore(t, fsys, testOptions(1))
			a.must(Op{Lane: LaneLog, Kind: OpPrepare})
			a.fill(c.records)
			a.sync()
			err := errors.Join(a.s.Close(),
				storefs.RemoveTree(fsys, storefs.DirLockstep, 0),
				vfs.WriteAtomic(fsys, NameIdentity, []byte(c.identity)))
			if err != nil {
				t.Fatal(err)
			}
			_, rec, err := Open(fsys, testOptions(2))
			if opened := err == nil; opened != (c.records == 0) {
				t.Fatalf("open with %d records: %v", c.records, err)
			}
			if err == nil && (rec.Identity.Broker != c.want || rec.BrokerIDUnproven != (c.want > 0)) {
				t.Errorf("broker %d, unproven %v", rec.Identity.Broker, rec.BrokerIDUnproven)
			}
		})
	}
}

func TestSystemQueuesShowThatAStoreHasRun(t *testing.T) {
	for topic, want := range map[string]bool{BarrierTopic: true, MetaTopic: true, "Orders": false} {
		fsys := vfs.NewMem(vfs.MemOptions{})
		if err := vfs.MkdirAllSync(fsys, storefs.DirConsumeQueue+"/"+topic); err != nil {
			t.Fatal(err)
		}
		if got := originOf(t, fsys); (got == verdict.Ours) != want {
			t.Errorf("a queue of %s: origin %v", topic, got)
		}
	}
}

func TestBytesBehindAZeroedPageAreData(t *testing.T) {
	for _, zeros := range []int{vfs.PageSize, 200_000} {
		fsys := vfs.NewMem(vfs.MemOptions{})
		segment := append(make([]byte, zeros), 1)
		err := errors.Join(vfs.MkdirAllSync(fsys, storefs.DirCommitLog),
			vfs.WriteAtomic(fsys, storefs.DirCommitLog+"/00000000000000000000", segment),
			vfs.WriteAtomic(fsys, NameIdentity, EncodeIdentity("c", "g", 1)))
		if err != nil || originOf(t, fsys) == verdict.Wiped {
			t.Errorf("a segment with data behind %d zeros counts as blank (%v)", zeros, err)
		}
	}
}

func originOf(t *testing.T, fsys vfs.FS) verdict.Origin {
	found, err := survey.Take(survey.ReadOnly(fsys), verdict.Setup{}, verdict.Earlier{})
	succeed(t, err)
	return verdict.OriginOf(&found.Facts)
}
