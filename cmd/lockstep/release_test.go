package main

import (
	"archive/zip"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"lockstep/internal/ha"
	"lockstep/internal/sample"
	"lockstep/storage"
	"lockstep/storage/raftstore"
	"lockstep/storage/vfs"
)

// releasedFolders were written by the released binary (.ci/release/fixtures). The numbers
// here and in the tests are what that release reads from them.
var releasedFolders = []struct {
	store     string
	clean     bool
	hard      raftstore.HardState
	lastIndex uint64
}{
	{raftstore.StoreFile, false, raftstore.HardState{Term: 4, Vote: 1, Commit: 18}, 19},
	{raftstore.StorePebble, true, raftstore.HardState{Term: 3, Vote: 2, Commit: 17}, 18},
}

// fixturePort is the first port in a fixture's configuration.
const fixturePort = 11700

func unpackRelease(t *testing.T, store string) string {
	t.Helper()
	return unzip(t, "testdata/release/up-"+store+".zip")
}

func unzip(t *testing.T, path string) string {
	t.Helper()
	dir := t.TempDir()
	archive, err := zip.OpenReader(path)
	if err == nil {
		err = errors.Join(os.CopyFS(dir, archive), archive.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// relocate points an unpacked folder's configuration to its new path and to free ports.
func relocate(t *testing.T, dir string) {
	t.Helper()
	const count = 20
	pairs, base := []string{"@DATA@", dir}, ports(t, count)
	for i := range count {
		pairs = append(pairs, strconv.Itoa(fixturePort+i), strconv.Itoa(base+i))
	}
	files, _ := filepath.Glob(filepath.Join(dir, "*.conf"))
	for _, file := range append(files, filepath.Join(dir, "cluster.json")) {
		text, err := os.ReadFile(file)
		if err == nil {
			err = os.WriteFile(file, []byte(strings.NewReplacer(pairs...).Replace(string(text))), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// Stores are also opened alone, because a cluster would repair one from the others.
func TestReleasedBrokerStores(t *testing.T) {
	for _, f := range releasedFolders {
		dir := unpackRelease(t, f.store)
		for i := range 3 {
			path := fmt.Sprintf("%s/broker-a-%d/store", dir, i)
			s, r, err := storage.Open(vfs.OS(path), storage.Options{
				Cluster: "LocalCluster", Group: "broker-a", Segment: 65536, QueueUnits: 1000, MaxRecord: 32768, Entropy: rand.Reader})
			if err != nil {
				t.Fatal(err)
			}
			if r.Min != 0 || r.End != 142400 || len(r.Epochs) != 2 || r.Clean != f.clean || r.Claim != ha.ClaimHolds || r.Suspect != "" || len(r.Config) != 0 {
				t.Errorf("%s: %+v", path, r)
			}
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		}
	}
}

func TestReleasedControllerStores(t *testing.T) {
	for _, f := range releasedFolders {
		dir := unpackRelease(t, f.store)
		for _, id := range []string{"n0", "n1", "n2"} {
			path := filepath.Join(dir, "controller-"+id)
			s, r, err := raftstore.Open(f.store, vfs.OS(path), "raft", raftstore.Options{Node: id, PebbleDir: filepath.Join(path, "raft")})
			if err != nil {
				t.Fatal(err)
			}
			if r.Hard != f.hard || r.Snapshot == nil || r.Snapshot.Index != 11 || r.LastIndex() != f.lastIndex {
				t.Errorf("%s store of %s: %+v", f.store, id, r)
			}
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		}
	}
}

func TestReleasedUpFolders(t *testing.T) {
	sample.LeaveToCI(t)
	t.Parallel()
	for _, f := range releasedFolders {
		t.Run(f.store, func(t *testing.T) {
			t.Parallel()
			dir := unpackRelease(t, f.store)
			relocate(t, dir)
			text, err := os.ReadFile(filepath.Join(dir, "messages.txt"))
			all := slices.Sorted(strings.Lines(string(text)))
			if err != nil || len(all) != 60 {
				t.Fatalf("%d recorded messages: %v", len(all), err)
			}
			second := slices.DeleteFunc(slices.Clone(all), func(line string) bool { return strings.Contains(line, "first") })
			// The fixture ages, so retention is set to a century.
			c := startCluster(t, dir, "--set", "controllerStore="+f.store, "--set", "fileReservedTime=876000")
			for flag, want := range map[string][]string{"--from=first": all, "--group=readers": second, "--tags=second": second} {
				r := command(t, "consume", "-n", c.namesrv(), "-t", "orders", flag, "--count", strconv.Itoa(len(want)), "--timeout", "50s")
				if got := slices.Sorted(strings.Lines(r.stdout)); !slices.Equal(got, want) {
					t.Errorf("consume %s:\n got %.30q\nwant %.30q\n%s", flag, got, want, r.stderr)
				}
			}
			c.send("third", 30)
			c.consume(30, "first", "second", "third")
			until(t, "all three replicas are in sync", func() bool { _, set := c.master(); return set == 3 })
		})
	}
}
