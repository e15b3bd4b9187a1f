package storage

import (
	"errors"
	"testing"

	"lockstep/internal/prng"
	"lockstep/storage/vfs"
)

func TestLostAndFoundSurvivesAStartAndARebuild(t *testing.T) {
	disk := vfs.NewMem(vfs.MemOptions{})
	folders := []string{"", "commitlog/", "config/", "consumequeue/", "consumequeue/T/", "consumequeue/T/0/", "lockstep/", "lockstep/index/"}
	for _, dir := range folders {
		if err := errors.Join(vfs.MkdirAllSync(disk, dir+"lost+found"), vfs.WriteAtomic(disk, dir+"lost+found/#12", []byte("x"))); err != nil {
			t.Fatal(err)
		}
	}
	s, _, err := Open(disk, Options{Cluster: "c", Group: "g", Segment: 1 << 16, Entropy: prng.New(1)})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(Do(s, Op{ID: 1, Kind: OpReset, Name: "rebuild"}).Err, s.Close()); err != nil {
		t.Fatal(err)
	}
	offline, err := OpenOffline(disk, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := offline.Rebuild(); errors.Join(err, offline.Close()) != nil {
		t.Fatal(err)
	}
	for _, dir := range folders {
		if _, err := disk.Stat(dir + "lost+found/#12"); err != nil {
			t.Error(err)
		}
	}
}
