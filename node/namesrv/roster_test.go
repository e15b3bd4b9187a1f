package namesrv

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// savingServer is a name server whose saves end at once.
type savingServer struct {
	*rig
	file    files
	disk    Disk
	written int // bytes
}

// files are the contents of the KV file and its journal.
type files struct{ table, journal []byte }

func startSaving(t *testing.T, file files) *savingServer {
	return startSavingWith(t, file, nil)
}

func startSavingWith(t *testing.T, file files, change func(*Options)) *savingServer {
	s := &savingServer{rig: newRig(t, change), file: file, disk: Disk{FS: vfs.NewMem(vfs.MemOptions{}), Name: "kv"}}
	if err := s.n.PersistKV(file.table, file.journal); err != nil {
		t.Fatal(err)
	}
	s.up(1)
	return s
}

func (s *savingServer) serve(session node.SessionID, f wire.Frame) wire.Frame {
	var fx node.Effects
	s.n.Receive(s.now, session, &f)
	s.n.Settle(s.now, &fx)
	for i := 0; i < len(fx.Disk); i++ {
		r := storage.Result{Op: fx.Disk[i]}
		s.disk.Do(&r)
		s.written += len(r.Op.Blob)
		s.file.table, _ = vfs.ReadFile(s.disk.FS, "kv")
		s.file.journal, _ = vfs.ReadFile(s.disk.FS, "kv"+JournalSuffix)
		s.n.DiskDone(s.now, &r)
		s.n.Settle(s.now, &fx)
	}
	s.n.CheckInvariants()
	return fx.Sends[0].Frame
}

// join registers a group, whose store id consists of one repeated digit.
func (s *savingServer) join(session node.SessionID, group, digit string) {
	s.up(session)
	h, body := broker{group: group, addr: group + ":1", store: strings.Repeat(digit, 32), boot: 1}.request()
	s.serve(session, wire.NewRequest(wire.ReqRegisterBroker, 1, h, body))
}

func (s *savingServer) forget(group string) int32 {
	return s.serve(1, wire.NewRequest(wire.ReqForgetGroup, 1, wire.ForgetGroupRequest{BrokerName: group}, nil)).Head.Code
}

func (s *savingServer) want(groups ...string) {
	s.t.Helper()
	request := wire.NewRequest(wire.ReqGetClusterInfo, 1, nil, nil)
	request.Head.Ext.Set(wire.RosterField, "true")
	var info wire.ClusterInfo
	err := wire.UnmarshalBody(s.serve(1, request).Body, &info)
	if err != nil || !slices.Equal(slices.Sorted(maps.Keys(info.Roster)), groups) {
		s.t.Fatalf("the roster is %v, want %v: %v", info.Roster, groups, err)
	}
}

func (s *savingServer) partial() bool {
	request := wire.NewRequest(wire.ReqGetClusterInfo, 1, nil, nil)
	request.Head.Ext.Set(wire.RosterField, "true")
	answer := s.serve(1, request)
	value, _ := answer.Head.Ext.Get(wire.RosterField)
	return value == wire.RosterPartial
}

func TestARosterIsWholeOnlyIfItSawEachGroupBegin(t *testing.T) {
	register := func(s *savingServer, boot uint32, changes int64) {
		s.up(2)
		version := wire.DataVersion{Counter: changes, Timestamp: 1}
		h, body := broker{group: "a", addr: "a:1", store: strings.Repeat("1", 32), boot: boot, version: version}.request()
		s.serve(2, wire.NewRequest(wire.ReqRegisterBroker, 1, h, body))
	}
	for _, c := range []struct {
		boot    uint32
		changes int64
		partial bool
	}{{1, 1, false}, {2, 1, true}, {1, 2, true}} {
		s := startSaving(t, files{})
		if !s.partial() {
			t.Error("an empty roster is whole")
		}
		register(s, c.boot, c.changes)
		first := s.partial()
		s = startSaving(t, s.file)
		register(s, 3, 9)
		if first != c.partial || s.partial() != c.partial {
			t.Errorf("%+v: partial is %v, and %v after a restart", c, first, s.partial())
		}
	}
}

func TestOnlyAnOperatorRemovesAGroup(t *testing.T) {
	s := startSaving(t, files{})
	s.join(2, "a", "1")
	s.join(3, "b", "2")
	if s.forget("b") == wire.CodeSuccess {
		t.Error("a registered group was forgotten")
	}
	s.down(3)
	s.advance(time.Hour)
	s.want("a", "b")

	s = startSaving(t, s.file)
	s.n.OwnKVFile()
	s.want("a", "b")
	for range 2 {
		if code := s.forget("b"); code != wire.CodeSuccess {
			t.Errorf("code %d", code)
		}
	}
	s = startSaving(t, s.file)
	s.n.OwnKVFile()
	s.want("a")
}

func TestClustersThatShareAFileKeepTheirOwnRosters(t *testing.T) {
	s := startSaving(t, files{})
	s.join(2, "a", "1")
	s.join(3, "b", "2")
	s.join(4, "retired", "3")
	for range 2 * maxDormantRosters {
		s = startSaving(t, s.file)
		s.join(2, "a", "4")
		s.want("a")
	}
	s = startSaving(t, s.file)
	s.forget("retired")
	s.join(2, "c", "5")
	s.want("c")
	s.join(3, "a", "1")
	s.want("a", "b", "c")
}
