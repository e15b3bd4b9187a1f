package dledger

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"strings"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/internal/properties"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/storage"
	"lockstep/storage/raftstore"
	"lockstep/storage/vfs"
)

var _ = harness.Register(theme, &harness.Drill{
	ID: "F4", Name: "refusals", Brief: "A store is opened in the wrong mode",
	Story:      "A store is opened in another mode than the one that wrote it, or a file selects two modes. Each is refused before a byte is written, with the remedy.",
	Pure:       checkRefusals,
	Assertions: refusalAssertions(),
})

// action does something with a store directory.
type action func(disk *vfs.Mem, rnd *prng.Source) error

const member = "n0 of g {n0 n1 n2}"

var refusals = []struct {
	name        string
	write, open action
	remedy      string
}{
	{"raft log in controller mode", brokerStore(member), brokerStore(""), "set enableDLegerCommitLog=true"},
	{"plain log in raft mode", brokerStore(""), brokerStore(member), "remove enableDLegerCommitLog"},
	{"another member's log", brokerStore(member), brokerStore("n1 of g {n0 n1 n2}"), "correct dLegerSelfId"},
	{"changed members", brokerStore(member), brokerStore("n0 of g {n0}"), "members may not"},
	{"Java's DLedger log in raft mode", foreignFile("dledger-n0/data/00000000000000000000"), brokerStore(member), "empty storePathRootDir"},
	{"Java's DLedger log in controller mode", foreignFile("dledger-n1/data/00000000000000000000"), brokerStore(""), "empty storePathRootDir"},
	{"both switches", brokerStore(member), bothSwitches, "keep the one that wrote the store"},
	{"Java controller directory", foreignFile("raft/dledger-n0/data/00000000000000000000"), controllerStore, "choose an empty directory"},
	{"directory of controllerType=jRaft", foreignFile("raft/raft_meta/raft_meta"), controllerStore, "choose an empty directory"},
	{"controller store type changed", foreignFile("raft/MANIFEST-000001"), controllerStore, "choose an empty directory"},
}

func refusalAssertions() (out []harness.Assertion) {
	for _, c := range refusals {
		out = append(out, harness.Assertion{Name: c.name, Text: fmt.Sprintf("no file changes, and the error says %q", c.remedy)})
	}
	return out
}

func checkRefusals(rnd *prng.Source) (checked int, findings []checker.Finding) {
	for _, c := range refusals {
		fail := func(text string) {
			findings = append(findings, checker.Finding{Judge: "refusals", Name: c.name, Text: text})
		}
		disk := vfs.NewMem(vfs.MemOptions{})
		if err := c.write(disk, rnd); err != nil {
			fail("writing the store: " + err.Error())
		}
		before := contents(disk, ".")
		if err := c.open(disk, rnd); err == nil || !strings.Contains(err.Error(), c.remedy) {
			fail(fmt.Sprintf("the error is %v", err))
		}
		if !maps.Equal(before, contents(disk, ".")) {
			fail("the directory was changed")
		}
	}
	return len(refusals), findings
}

// brokerStore opens a store, gives it a segment, and stops cleanly or not.
func brokerStore(raftMember string) action {
	return func(disk *vfs.Mem, rnd *prng.Source) error {
		s, _, err := storage.Open(disk, storage.Options{Cluster: "c", Group: "g", Segment: storage.MinSegment, Entropy: rnd, RaftMember: raftMember})
		if err != nil {
			return err
		}
		err = storage.Do(s, storage.Op{Kind: storage.OpPrepare}).Err
		if err == nil && rnd.Chance(1, 2) {
			err = storage.Do(s, storage.Op{Kind: storage.OpCleanStop}).Err
		}
		return errors.Join(err, s.Close())
	}
}

func controllerStore(disk *vfs.Mem, _ *prng.Source) error {
	s, _, err := raftstore.OpenFile(disk, "raft", raftstore.Options{Node: "n0", NewStore: storage.NewStoreID([16]byte{1})})
	if err != nil {
		return err
	}
	return s.Close()
}

func foreignFile(name string) action {
	return func(disk *vfs.Mem, rnd *prng.Source) error {
		return errors.Join(disk.MkdirAll(path.Dir(name)), vfs.WriteAtomic(disk, name, make([]byte, rnd.Intn(100))))
	}
}

func bothSwitches(*vfs.Mem, *prng.Source) error {
	o := broker.DefaultOptions() // tidy:allow the drill has no cluster
	_, err := o.Configure(&properties.File{Name: "broker.conf", Entries: []*properties.Entry{{Key: "enableDLegerCommitLog", Value: "true"}, {Key: "enableControllerMode", Value: "true"}}})
	return err
}

// contents maps every path below dir to its bytes.
func contents(disk *vfs.Mem, dir string) map[string]string {
	data, _ := disk.CachedFile(dir)
	out := map[string]string{dir: string(data)}
	names, _ := disk.List(dir) // a file has none
	for _, name := range names {
		maps.Copy(out, contents(disk, path.Join(dir, name)))
	}
	return out
}
