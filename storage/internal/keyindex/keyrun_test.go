package keyindex

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"testing"

	"lockstep/storage/internal/storefs"
)

func sampleRun() []byte {
	entries := make([]keyEntry, 300)
	for i := range entries {
		entries[i] = keyEntry{keyHash(i * 7), uint32(i)}
	}
	return (&keyRun{to: 400, last: 299, keys: 300}).encode(entries)
}

func TestKeyRunChecksEveryByte(t *testing.T) {
	file := sampleRun()
	if err := new(keyRun).verify(bytes.NewReader(file)); err != nil {
		t.Fatal(err)
	}
	for i := range file {
		flipped := slices.Clone(file)
		flipped[i] ^= 1 << (i % 8)
		for _, b := range [][]byte{flipped, file[:i]} {
			if err := new(keyRun).verify(bytes.NewReader(b)); !errors.Is(err, storefs.ErrCorrupt) {
				t.Fatalf("byte %d of %d: %v", i, len(b), err)
			}
		}
	}
}

func FuzzKeyRun(f *testing.F) {
	f.Add(sampleRun())
	f.Fuzz(func(t *testing.T, file []byte) {
		if err := new(keyRun).verify(bytes.NewReader(file)); err != nil && !errors.Is(err, storefs.ErrCorrupt) {
			t.Fatal(err)
		}
	})
}

func sampleDirectory() []byte {
	d := newDirectory([]listedRun{{0, 400, 200}, {400, 900, 100}}, 800, 7)
	file, entries := d.header(), []byte(nil)
	for slot := range d.buckets() {
		entry := binary.BigEndian.AppendUint64(nil, keyEntry{keyHash(d.slotOf(slot)), 1}.pack())
		file = d.appendSlot(file, d.slotOf(slot), slot, entry)
		entries = append(entries, entry...)
	}
	return append(file, entries...)
}

func TestDirectoryChecksEveryByte(t *testing.T) {
	file := sampleDirectory()
	if err := verifyDirectory(bytes.NewReader(file), 0); err != nil {
		t.Fatal(err)
	}
	for i := range file {
		flipped := slices.Clone(file)
		flipped[i] ^= 1 << (i % 8)
		for _, b := range [][]byte{flipped, file[:i]} {
			if err := verifyDirectory(bytes.NewReader(b), 0); !errors.Is(err, storefs.ErrCorrupt) {
				t.Fatalf("byte %d of %d: %v", i, len(b), err)
			}
		}
	}
}
