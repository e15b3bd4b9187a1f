package storage

import (
	"testing"

	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// The record's queue entry is zeroed, or is that of the queue's first record.
func TestSkipKeepsTheOffsetOfARecordWithoutItsEntry(t *testing.T) {
	for i := 6; i < 24; i++ { // each has an earlier record in its queue
		for _, zeroed := range []bool{true, false} {
			fsys, a := wholeStore(t, 24)
			hit, _ := DecodeRecord(a.stored[i])
			file := storefs.SegmentName(consumequeue.Dir(string(hit.Topic), hit.QueueID), 0)
			first, _ := fsys.CachedAt(file, 0, consumequeue.UnitBytes)
			entry, _ := fsys.CachedAt(file, hit.QueueOffset*consumequeue.UnitBytes, consumequeue.UnitBytes)
			for at, mask := range entry {
				if !zeroed {
					mask ^= first[at]
				}
				if mask != 0 {
					spoil(t, fsys, file, hit.QueueOffset*consumequeue.UnitBytes+int64(at), mask)
				}
			}
			spoilLog(t, fsys, hit.Physical+2, 1)
			a.must(Op{Kind: OpSkip, Off: hit.Physical, Name: "gone"})
			got, _ := DecodeRecord(a.must(Op{Kind: OpCopy, Off: hit.Physical, Max: 1}).Bytes)
			if string(got.Topic) != string(hit.Topic) || got.QueueID != hit.QueueID || got.QueueOffset != hit.QueueOffset {
				t.Fatalf("record %d, zeroed %v: the placeholder is %s/%d at %d", i, zeroed, got.Topic, got.QueueID, got.QueueOffset)
			}
			pull := PullArgs{Topic: string(hit.Topic), Queue: hit.QueueID, Offset: hit.QueueOffset, MaxMsgs: 9, MaxBytes: 1 << 20, Limit: a.end}
			if r := a.must(Op{Kind: OpPull, Pull: pull}); r.Pull.Next != 4 {
				t.Fatalf("record %d, zeroed %v: the pull ends at %d", i, zeroed, r.Pull.Next)
			}
		}
	}
}

func TestSkipLeavesTheOffsetsOfOtherDamage(t *testing.T) {
	for _, order := range [][2]int{{7, 14}, {14, 7}} {
		fsys, a := wholeStore(t, 24)
		hit := physical(a.stored[order[0]])
		spoilLog(t, fsys, hit+2, 1)
		spoilLog(t, fsys, physical(a.stored[order[1]])+2, 1)
		if lost := a.s.queueGaps(nil, int64(hit), int64(physical(a.stored[order[0]+1])), 9); len(lost) > 0 {
			t.Errorf("the damage of record %d is given %v", order[0], lost)
		}
	}
}

func TestVerifyAcceptsACopiedPlaceholder(t *testing.T) {
	own, a := wholeStore(t, 24)
	other, peer := wholeStore(t, 24)
	at := physical(a.stored[9])
	for _, fsys := range []*vfs.Mem{own, other} {
		spoilLog(t, fsys, at+2, 1)
	}
	peer.must(Op{Kind: OpSkip, Off: at, Name: "gone"})
	_, err := a.repairFrom(peer, at)
	succeed(t, err)
	a.stop()
	o, err := OpenOffline(own, 0)
	succeed(t, err)
	if r, err := o.Verify(); err != nil || len(r.Findings) > 0 {
		t.Error(r.Findings, err)
	}
	succeed(t, o.Close())
}
