package keyindex

import (
	"bytes"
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
