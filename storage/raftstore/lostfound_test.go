package raftstore

import (
	"testing"

	"lockstep/storage/vfs"
)

func TestFileStoreOpensAtTheTopOfAVolume(t *testing.T) {
	disk := vfs.NewMem(vfs.MemOptions{})
	if err := vfs.MkdirAllSync(disk, "c/"+vfs.LostAndFound); err != nil {
		t.Fatal(err)
	}
	s, _, err := Open(StoreFile, disk, "c", Options{Node: "n0", NewStore: "0123456789abcdef"})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}
