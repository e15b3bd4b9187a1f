package raftstore

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	pebblevfs "github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"lockstep/storage"
	"lockstep/storage/vfs"
)

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// pebbleImage returns the files of a killed store with a table and a write-ahead log.
func pebbleImage(t *testing.T) map[string][]byte {
	files := pebblevfs.NewMem()
	s, _, err := OpenPebble("db", files, pebbleIdentity)
	noError(t, err)
	for i := uint64(1); i <= 10; i++ {
		r := &Request{Kind: KindAppend, Entries: []Entry{{Index: i, Term: i, Data: []byte("command")}}, Hard: hard(i, 1, 0)}
		noError(t, storage.Do(s, storage.Op{Kind: storage.OpRaft, Raft: r}).Err)
		if i == 5 {
			noError(t, s.db.Flush())
		}
	}
	names, err := files.List("db")
	noError(t, err)
	image := map[string][]byte{}
	for _, name := range names {
		f, err := files.Open("db/" + name)
		noError(t, err)
		image[name], err = io.ReadAll(f)
		noError(t, errors.Join(err, f.Close()))
	}
	noError(t, s.Close())
	return image
}

// openImage opens a copy of image in which one file has other content, or is missing if that is nil.
func openImage(t *testing.T, image map[string][]byte, changed string, content []byte) (Recovered, error) {
	files := pebblevfs.NewMem()
	noError(t, files.MkdirAll("db", 0o750))
	for name, data := range image {
		if name == changed {
			data = content
		}
		if data != nil {
			f, err := files.Create("db/"+name, pebblevfs.WriteCategoryUnspecified)
			noError(t, err)
			_, err = f.Write(bytes.Clone(data))
			noError(t, errors.Join(err, f.Close()))
		}
	}
	s, rec, err := OpenPebble("db", files, pebbleIdentity)
	if err == nil {
		err = s.Close()
	}
	return rec, err
}

// A store with a deleted, truncated or corrupted file opens whole or not at all.
func TestPebbleCorruption(t *testing.T) {
	image := pebbleImage(t)
	want, err := openImage(t, image, "", nil)
	if err != nil || want.LastIndex() != 10 {
		t.Fatalf("undamaged: %+v, %v", want, err)
	}
	byWatermark := 0
	for name, data := range image {
		variants := [][]byte{nil, {}, data[:len(data)/2]}
		for at := 0; at < len(data); at += 1 + len(data)/40 {
			flipped := bytes.Clone(data)
			flipped[at] ^= 1 << (at % 8)
			variants = append(variants, flipped)
		}
		for i, content := range variants {
			got, err := openImage(t, image, name, content)
			if err == nil && !reflect.DeepEqual(got, want) {
				t.Errorf("%s, damage %d: opened with %d entries and %+v", name, i, len(got.Entries), got.Hard)
			}
			if err != nil && strings.Contains(err.Error(), "acknowledged writes") {
				byWatermark++
			}
		}
	}
	t.Logf("%d losses were found by the watermark alone", byWatermark)
}

// Wherever the disk fills up, the store says so, and opens whole once there is room.
func TestPebbleFullDisk(t *testing.T) {
	for room := int64(0); room < 120; room += 3 {
		disk := NewPebbleDisk()
		var writes atomic.Int64
		s, _, err := OpenPebble("db", errorfs.Wrap(disk.files, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind.ReadOrWrite() == errorfs.OpIsWrite && writes.Add(1) > room {
				return syscall.ENOSPC
			}
			return nil
		})), pebbleIdentity)
		acked := uint64(0)
		for err == nil && acked < 500 {
			if err = appendLarge(s, acked+1); err == nil {
				acked++
			}
		}
		if err == nil || !strings.Contains(err.Error(), syscall.ENOSPC.Error()) || s == nil && !errors.Is(err, vfs.ErrNoSpace) {
			t.Fatalf("room for %d writes: %v", room, err)
		}
		again, rec, err := disk.Crash().Open(pebbleIdentity)
		if err != nil || rec.LastIndex() < acked {
			t.Fatalf("room for %d writes: %d of %d entries, %v", room, rec.LastIndex(), acked, err)
		}
		noError(t, errors.Join(appendLarge(again, acked+1), again.Close()))
	}
}

func TestDetect(t *testing.T) {
	for _, kind := range []string{StoreFile, StorePebble} {
		root, o := t.TempDir(), pebbleIdentity
		o.PebbleDir = filepath.Join(root, "raft")
		fresh := Detect(o.PebbleDir)
		s, _, err := Open(kind, vfs.OS(root), "raft", o)
		noError(t, err)
		noError(t, s.Close())
		if got := Detect(o.PebbleDir); fresh != StorePebble || got != kind {
			t.Errorf("%s when new, %s after %s wrote it", fresh, got, kind)
		}
	}
}

func TestPebbleLeavesJavaDirectoryAlone(t *testing.T) {
	dir := t.TempDir()
	noError(t, os.Mkdir(filepath.Join(dir, "dledger-n0"), 0o750))
	_, _, err := OpenPebble(dir, nil, pebbleIdentity)
	if names, _ := os.ReadDir(dir); err == nil || !strings.Contains(err.Error(), "dledger-n0") || len(names) != 1 {
		t.Errorf("error %v, files %v", err, names)
	}
}
