package raftstore

import (
	"testing"

	pebblevfs "github.com/cockroachdb/pebble/v2/vfs"

	"lockstep/storage"
)

// Overlapping range deletions cost Pebble memory with their square.
func TestOnlyAReplacingAppendDeletesARange(t *testing.T) {
	s, _, err := OpenPebble("db", pebblevfs.NewMem(), pebbleIdentity)
	noError(t, err)
	for i, index := range []uint64{1, 2, 3, 3, 2, 3} {
		r := &Request{Kind: KindAppend, Entries: []Entry{{Index: index, Term: uint64(i + 1)}}}
		b := s.db.NewBatch()
		noError(t, s.fill(b, r))
		if deletes, replaces := b.Count() > 1, i == 3 || i == 4; deletes != replaces {
			t.Errorf("append %d, of entry %d, has %d operations", i, index, b.Count())
		}
		noError(t, b.Close())
		noError(t, storage.Do(s, storage.Op{Kind: storage.OpRaft, Raft: r}).Err)
	}
	noError(t, s.Close())
}
