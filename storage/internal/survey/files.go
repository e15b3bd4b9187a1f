package survey

import (
	"errors"
	"io/fs"
	"strings"

	"lockstep/internal/ha"
	"lockstep/storage/internal/checkpoint"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/identity"
	"lockstep/storage/internal/sidefile"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/sysrecord"
	"lockstep/storage/internal/verdict"
)

// The keys and texts of side files that facts come from. Package storage writes them.
const (
	KeyReceivedBoot = "received-acks-boot"
	KeyIntact       = "intact"
	KeyFloorTerm    = "floor-term"
	KeyPeers        = "peers"

	// Rebuilding begins the reason of the broken claim that a reset leaves. It is a part of that file's format.
	Rebuilding = "rebuilding: "
)

// files says how each file is read.
var files = []struct {
	name string
	read func(s *Survey, name string)
}{
	{storefs.NameStore, readStore},
	{storefs.NameBoot, func(s *Survey, name string) { s.Boot = read(s, name, decodeBoot) }},
	{storefs.NameIdentity, func(s *Survey, name string) { s.BrokerIdentity = read(s, name, decodeIdentity) }},
	{storefs.NameClean, func(s *Survey, name string) { s.Clean = read(s, name, decodeClean) }},
	{storefs.NameFloor, readFloor},
	{consumequeue.NameQueues, readQueues},
	{storefs.NameCheckpoint, readCheckpoint},
	{storefs.NameEpochFile, func(s *Survey, name string) { s.EpochList = read(s, name, sysrecord.DecodeEpochFile) }},
	{storefs.NameEpochBackup, func(s *Survey, name string) { s.EpochBackup = read(s, name, sysrecord.DecodeEpochFile) }},
	{storefs.NameHighestEpoch, readHighestEpoch},
	{storefs.NameRaftVote, readVote},
	{storefs.NameRepairState, readRepair},
	{storefs.NameClassicRole, readClassicRole},
	{storefs.NameSuspect, func(s *Survey, name string) { s.Suspect = Mark(s.disk, name, "suspect") }},
	{storefs.NameBrokenClaim, readBrokenClaim},
	{storefs.NameTopicTable, tryTable}, {storefs.NameGroupTable, tryTable}, {storefs.NameOffsetTable, tryTable},
}

// tryTable only finds out whether a table can be read.
func tryTable(s *Survey, name string) {
	read(s, name, func([]byte) (struct{}, error) { return struct{}{}, nil })
}

func readStore(s *Survey, name string) {
	s.Whole.Store = identity.StoreFile{}
	s.Store = read(s, name, func(b []byte) (verdict.StoreFile, error) {
		file, cluster, group, err := identity.DecodeStoreFile(b)
		if err == nil {
			s.Whole.Store = file
		}
		return verdict.StoreFile{ID: file.ID, Cluster: cluster, Group: group, SegmentBytes: file.Segment}, err
	})
}

func decodeBoot(b []byte) (verdict.BootFile, error) {
	f, err := sidefile.Decode("boot", b)
	if err != nil {
		return verdict.BootFile{}, err
	}
	number, err := f.Number("boot")
	broker, _ := f.Number("broker") // 0 if it is absent
	return verdict.BootFile{Number: ha.Boot(number), Store: validID(f.Get("store")), Broker: ha.BrokerID(broker)}, err
}

func decodeIdentity(b []byte) (verdict.BrokerIdentity, error) {
	cluster, group, id, _, err := identity.DecodeIdentity(b)
	return verdict.BrokerIdentity{Cluster: cluster, Group: group, ID: id}, err
}

func decodeClean(b []byte) (verdict.CleanMark, error) {
	f, err := sidefile.Decode("clean", b)
	boot, noBoot := f.Number("boot")
	end, noEnd := f.Number("end")
	return verdict.CleanMark{Store: validID(f.Get("store")), Boot: ha.Boot(boot), End: ha.LogOffset(end)}, errors.Join(err, noBoot, noEnd)
}

// readFloor notes a problem only if the file is short or unreadable. One without a whole slot is left to the floor's writer.
func readFloor(s *Survey, name string) {
	s.Whole.Floor, s.Whole.FloorState = checkpoint.Floor{}, checkpoint.FloorAbsent
	s.Floor = read(s, name, func(b []byte) (verdict.Floor, error) {
		if err := checkpoint.CheckFloorSize(b); err != nil {
			return verdict.Floor{}, err
		}
		s.Whole.Floor, s.Whole.FloorState = checkpoint.DecodeSlots(b)
		m := s.Whole.Floor
		return verdict.Floor{Begin: m.Begin, Durable: m.Durable, Confirm: m.Confirm, Dispatched: m.Dispatched}, nil
	})
	if s.Floor.Good() && s.Whole.FloorState != checkpoint.FloorGood {
		s.Floor.State = verdict.Damaged
	}
}

func readQueues(s *Survey, name string) {
	list := read(s, name, consumequeue.DecodeList)
	s.Whole.Queues = list.Value
	s.Queues = verdict.File[verdict.QueueList]{State: list.State, Value: verdict.QueueList{Begin: list.Value.LogMin, Dispatched: list.Value.Dispatched}}
}

func readCheckpoint(s *Survey, name string) {
	s.Whole.Checkpoint = checkpoint.Native{}
	s.Checkpoint = read(s, name, func(b []byte) (verdict.Checkpoint, error) {
		s.Whole.Checkpoint, _ = checkpoint.DecodeNative(b) // a short one is the zero checkpoint, which trusts nothing
		if checkpoint.FlushedIsTorn(b) {
			return verdict.Checkpoint{}, nil
		}
		return verdict.Checkpoint{Flushed: s.Whole.Checkpoint.MasterFlushed}, nil
	})
}

func readFields(s *Survey, name, kind string) verdict.File[sidefile.Fields] {
	return read(s, name, func(b []byte) (sidefile.Fields, error) { return sidefile.Decode(kind, b) })
}

func readHighestEpoch(s *Survey, name string) {
	f := readFields(s, name, "epoch")
	boot, _ := f.Value.Number(KeyReceivedBoot) // 0 if it is absent
	s.Whole.Epoch = f.Value
	s.Epoch = verdict.File[verdict.HighestEpoch]{State: f.State, Value: verdict.HighestEpoch{ReceivedBoot: ha.Boot(boot)}}
}

func readVote(s *Survey, name string) {
	f := readFields(s, name, "vote")
	floorTerm, _ := f.Value.Number(KeyFloorTerm) // 0 if it is absent
	s.Whole.Vote = f.Value
	s.Vote = verdict.File[verdict.Vote]{State: f.State, Value: verdict.Vote{HasFloor: floorTerm != 0 && f.Value.Get(KeyIntact) != "true"}}
}

func readRepair(s *Survey, name string) {
	s.Whole.Repair = readFields(s, name, "repair").Value
	s.HasPeers = strings.TrimSpace(s.Whole.Repair.Get(KeyPeers)) != ""
}

func readClassicRole(s *Survey, name string) {
	s.Whole.ClassicRole = identity.ClassicRoleOf(s.disk.ReadFile(name))
	s.ClassicMaster = s.Whole.ClassicRole == identity.ClassicMaster
}

func readBrokenClaim(s *Survey, name string) {
	s.BrokenClaim = Mark(s.disk, name, "claim")
	s.Rebuilding = strings.HasPrefix(s.BrokenClaim, Rebuilding)
}

// Mark returns the reason in a mark file, or "" if there is none. A mark that cannot be read still is a mark.
func Mark(disk Disk, name, kind string) string {
	b, err := disk.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return ""
	}
	if err != nil {
		return name + " is damaged: read " + name + ": " + err.Error()
	}
	f, err := sidefile.Decode(kind, b)
	switch {
	case err != nil:
		return name + " is damaged: " + err.Error()
	case f.Get("reason") == "":
		return name + " is set"
	}
	return f.Get("reason")
}
