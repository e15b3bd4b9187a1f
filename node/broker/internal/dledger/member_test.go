package dledger_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"lockstep/internal/event"
	"lockstep/internal/feature"
	"lockstep/node/internal/raftnode"
	"lockstep/node/wire"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

var body = []byte("an order")

func TestNewGroupNeedsAllMembersOnce(t *testing.T) {
	g := newGroup(t, 1).start(0, 1)
	g.wantUnready(0, "n2 at h2:3: refused")
	g.send("orders", wire.CodeServiceNotAvailable, body)
	g.start(2).send("orders", wire.CodeSuccess, body)
	for i := range 3 {
		g.crash(i)
	}
	g.start(0, 1).send("orders", wire.CodeSuccess, body)
	g.members[0].broker.Gauges(func(name string, value float64) {
		if name == "broker_feature_level" && value != float64(feature.Supported) {
			t.Errorf("feature level %v while a member is absent", value)
		}
	})
}

func TestEntryLargerThanAFrame(t *testing.T) {
	g := newGroup(t, 1).start(0, 1, 2)
	g.tamper = func(f *wire.Frame) {
		if len(f.Body) > wire.MaxFrameBytes {
			t.Errorf("frame of %d bytes", len(f.Body))
		}
	}
	g.send("orders", wire.CodeSuccess, slices.Repeat([][]byte{make([]byte, 3<<20)}, 5)...)
	g.wantConverged()
}

func TestBatchIsOneEntry(t *testing.T) {
	g := newGroup(t, 1).start(0, 1, 2)
	_, before, _ := g.members[0].broker.ConsumerOffset("", storage.RaftTopic, 0)
	g.send("orders", wire.CodeSuccess, slices.Repeat([][]byte{body}, 50)...)
	if _, after, _ := g.members[0].broker.ConsumerOffset("", storage.RaftTopic, 0); after != before+1 {
		t.Errorf("50 sends made %d entries", after-before)
	}
}

func TestLagOfAFollowerIsReported(t *testing.T) {
	g := newGroup(t, 1).start(0, 1, 2)
	g.members[2].stalled = true
	g.send("orders", wire.CodeSuccess, body)
	gauges := map[string]float64{}
	g.members[0].broker.Gauges(func(name string, value float64) { gauges[name] = value })
	if gauges["broker_replica_lag_millis"] < 3000 || gauges["broker_replica_lag_bytes"] == 0 || gauges["broker_sync_state_set_size"] != 2 {
		t.Errorf("after 4 s of lag: %v", gauges)
	}
}

func TestClientsCannotWriteTrailers(t *testing.T) {
	newGroup(t, 1).start(0, 1, 2).send(storage.RaftTopic, wire.CodeNoPermission, body)
}

func TestDamagedRecordIsSentAgain(t *testing.T) {
	g, left := newGroup(t, 1).start(0, 1, 2), 2
	g.tamper = func(f *wire.Frame) {
		if i := bytes.Index(f.Body, body); i >= 0 && left > 0 {
			left--
			f.Body[i]++
			*f = raftnode.Seal(f.Body[0], f.Body)
		}
	}
	g.send("orders", wire.CodeSuccess, body)
	g.wantConverged()
	if !slices.ContainsFunc(g.events, func(e event.Event) bool { return e.Kind == event.ChunkRefused }) {
		t.Error("the damage was not reported")
	}
}

func TestStoreOfAnotherGroupStaysOut(t *testing.T) {
	g, other := newGroup(t, 1).start(0, 1, 2), newGroup(t, 2).start(0, 1, 2)
	g.crash(2)
	other.crash(2)
	g.members[2].disk = other.members[2].disk
	g.start(2).send("orders", wire.CodeSuccess, body)
	g.wantUnready(2, "began in another group")
}

func TestDifferingFilesAreNamed(t *testing.T) {
	g := newGroup(t, 1)
	g.members[2].options.DLegerGroup = "typo"
	g.start(0, 1, 2).wantUnready(0, "Raft group typo")
}

func TestDamagedVoteFileIsRecovered(t *testing.T) {
	g := newGroup(t, 1).start(0, 1, 2)
	g.crash(1)
	g.crash(2)
	if err := vfs.WriteAtomic(g.members[1].disk, storage.NameRaftVote, body); err != nil {
		t.Fatal(err)
	}
	g.start(1).wantUnready(1, "every member")
	g.start(2).redial().send("orders", wire.CodeSuccess, body)
	g.wantConverged()
}

func TestBadPeerLists(t *testing.T) {
	for peers, want := range map[string]string{
		"": "has 0 members", "n0": "like n0-host", "n0-h": "like n0-host", "n-h:3": "like n0-host", "n99999-h:3": "like n0-host",
		"n0-h:3;n00-h:4": "repeats", "n0-h:3;n1-h:3": "repeats", "n1-my-host:3;": "dLegerSelfId", "n0-h0:1": "port of its own",
	} {
		o := newGroup(t, 1).members[0].options
		o.DLegerPeers = peers
		if err := o.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", peers, err, want)
		}
	}
}

func TestLeaderDoesNotFloodAWipedFollower(t *testing.T) {
	g, copies := newGroup(t, 1).start(0, 1, 2), 0
	g.send("orders", wire.CodeSuccess, make([]byte, 2<<20), make([]byte, 2<<20))
	g.crash(2)
	g.members[2].disk, g.members[2].options.MaxHATransferByteInSecond = vfs.NewMem(vfs.MemOptions{}), 1
	g.start(2)
	g.tamper = func(f *wire.Frame) { copies += bytes.Count(f.Body, body) }
	g.send("orders", wire.CodeSuccess, body)
	if copies > 25 {
		t.Errorf("the entry was sent %d times within 20 heartbeats", copies)
	}
}
