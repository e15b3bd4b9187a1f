package raftstore

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	pebblevfs "github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"lockstep/storage"
)

var pebbleIdentity = Options{Node: "n0", NewStore: "store"}

// failWrites fails the writes to files whose names contain part, after the first healthy ones.
func failWrites(d PebbleDisk, part string, healthy int64) pebblevfs.FS {
	var writes atomic.Int64
	return errorfs.Wrap(d.files, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind.ReadOrWrite() == errorfs.OpIsWrite && strings.Contains(op.Path, part) && writes.Add(1) > healthy {
			return errorfs.ErrInjected
		}
		return nil
	}))
}

func appendLarge(s Store, index uint64) error {
	r := &Request{Kind: KindAppend, Entries: []Entry{{Index: index, Term: 1, Data: make([]byte, 100<<10)}}, Hard: hard(1, 0, 0)}
	return storage.Do(s, storage.Op{Kind: storage.OpRaft, Raft: r}).Err
}

// Wherever the disk fails, a request returns the error and no acknowledged entry is lost.
func TestPebbleDiskFailure(t *testing.T) {
	for part, steps := range map[string]int64{"": 100, ".log": 40, ".sst": 6, "MANIFEST": 10} {
		for healthy := range steps {
			disk := NewPebbleDisk()
			s, _, err := OpenPebble("db", failWrites(disk, part, healthy), pebbleIdentity)
			acked := uint64(0)
			for err == nil && acked < 500 {
				if err = appendLarge(s, acked+1); err == nil {
					acked++
				}
			}
			if err == nil || !strings.Contains(err.Error(), errorfs.ErrInjected.Error()) {
				t.Fatalf("%q after %d writes: error %v", part, healthy, err)
			}
			if s == nil {
				continue
			}
			if appendLarge(s, acked+1) == nil || s.Close() == nil {
				t.Errorf("%q after %d writes: the store forgot its failure", part, healthy)
			}
			again, rec, err := disk.Crash().Open(pebbleIdentity)
			if err != nil || rec.LastIndex() < acked {
				t.Fatalf("%q after %d writes: %d of %d entries recovered: %v", part, healthy, rec.LastIndex(), acked, err)
			}
			if err := again.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestPebbleReportsFailureWhileIdle(t *testing.T) {
	s, _, err := OpenPebble("db", failWrites(NewPebbleDisk(), ".sst", 0), pebbleIdentity)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.db.AsyncFlush(); err != nil {
		t.Fatal(err)
	}
	<-s.Failed()
	if !errors.Is(s.Err(), errorfs.ErrInjected) {
		t.Errorf("Err = %v", s.Err())
	}
}

func TestPebbleFormatIsPinned(t *testing.T) {
	s, _, err := OpenPebble("db", pebblevfs.NewMem(), pebbleIdentity)
	if err != nil {
		t.Fatal(err)
	}
	if got := s.db.FormatMajorVersion(); got != 24 {
		t.Errorf("format %d, but the released binary reads up to 24", got)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}
