package namesrv

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"lockstep/node/wire"
)

// registerFIFO registers the master of group a at addr, with FIFO topics of so many queues.
func (s *savingServer) registerFIFO(addr string, version int64, queues map[string]int32) {
	s.t.Helper()
	h, _ := broker{group: "a", addr: addr}.request()
	table := map[string]wire.TopicConfig{}
	for name, n := range queues {
		table[name] = wire.TopicConfig{Perm: 6, ReadQueueNums: n, WriteQueueNums: n, Attributes: map[string]string{wire.TypeAttribute: wire.TypeFIFO}}
	}
	body := wire.RegisterBrokerBody{Topics: wire.TopicConfigWrapper{DataVersion: wire.DataVersion{Counter: version}, TopicConfigTable: table}}
	if f := s.serve(1, wire.NewRequest(wire.ReqRegisterBroker, 1, h, wire.MarshalBody(&body))); f.Head.Code != wire.CodeSuccess {
		s.t.Fatal(f.Head.Remark)
	}
}

func restoredEntry(t *testing.T, file files) rosterEntry {
	s := startSaving(t, file)
	s.n.OwnKVFile()
	return s.n.rosters.current["a"]
}

func sameEntry(a, b rosterEntry) bool { return a.Master == b.Master && maps.Equal(a.Keyed, b.Keyed) }

func fifoTopics(n int) map[string]int32 {
	topics := map[string]int32{}
	for i := range n {
		topics[fmt.Sprint("old", i)] = 4
	}
	return topics
}

func TestATopicCostsTheSameAmongTenTimesAsMany(t *testing.T) {
	cost := func(others int) (written int, allocations float64) {
		s := startSaving(t, files{})
		s.registerFIFO("a:1", 1, fifoTopics(others))
		before, version := s.written, int64(1)
		allocations = testing.AllocsPerRun(50, func() {
			version++
			s.registerFIFO("a:1", version, map[string]int32{fmt.Sprint("new", version): 4})
		})
		return s.written - before, allocations
	}
	fewBytes, fewAllocations := cost(400)
	manyBytes, manyAllocations := cost(4000)
	if fewBytes == 0 || manyBytes > fewBytes+10 {
		t.Errorf("bytes written: %d among few topics, and %d among many", fewBytes, manyBytes)
	}
	if manyAllocations > 1.1*fewAllocations {
		t.Errorf("allocations: %v among few topics, and %v among many", fewAllocations, manyAllocations)
	}
}

func TestARestartRestoresEveryChangeOfKeyedTopics(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	s := startSaving(t, files{})
	addr, shrunk := "a:1", 0
	s.registerFIFO(addr, 1, fifoTopics(2))
	for version := int64(2); version < 400; version++ {
		before := len(s.file.journal)
		switch topic := fmt.Sprint("old", 1+random.IntN(30)); random.IntN(8) {
		case 0:
			addr = fmt.Sprint("a:", 1+random.IntN(3))
			s.registerFIFO(addr, version, fifoTopics(2+random.IntN(30)))
		case 1:
			s.serve(1, wire.NewRequest(wire.ReqDeleteTopicInNamesrv, 1, &wire.DeleteTopicInNamesrvRequest{Topic: topic}, nil))
		default:
			s.registerFIFO(addr, version, map[string]int32{topic: random.Int32N(8)})
		}
		if len(s.file.journal) < before {
			shrunk++
		}
		if got, want := restoredEntry(t, s.file), s.n.rosters.current["a"]; !sameEntry(got, want) {
			t.Fatalf("change %d: restored %v, want %v", version, got, want)
		}
	}
	if shrunk != 1 {
		t.Errorf("the journal was merged into the file %d times, want once", shrunk)
	}
}

func TestATornJournalRestoresItsWholeLines(t *testing.T) {
	s := startSaving(t, files{})
	s.registerFIFO("a:1", 1, fifoTopics(2))
	s.registerFIFO("a:1", 2, fifoTopics(5))
	for end := range len(s.file.journal) {
		torn := s.file.journal[:end]
		want := 2 + max(0, bytes.Count(s.file.journal[:end+1], []byte("\n"))-1)
		if got := len(restoredEntry(t, files{s.file.table, torn}).Keyed); got != want {
			t.Fatalf("%d topics from %q, want %d", got, torn, want)
		}
	}
}

// releasedFile is in the format of 0.11.0, which knows no journal and no last master.
const releasedFile = `{"configTable":{},"lockstepBrokerGroups":[{"a":{"cluster":"C","stores":[],"keyed":{"T":{"queues":` +
	`{"brokerName":"a","perm":6,"readQueueNums":4,"topicSysFlag":0,"writeQueueNums":4},"fifo":true}}}}]}`

func TestAJournalDoesNotCountAfterAnEarlierReleaseHasSavedTheFile(t *testing.T) {
	s := startSaving(t, files{})
	s.registerFIFO("a:1", 1, fifoTopics(2))
	s.registerFIFO("a:1", 2, fifoTopics(3))
	got := restoredEntry(t, files{[]byte(releasedFile), s.file.journal})
	if len(got.Keyed) != 1 || !got.Keyed["T"].FIFO {
		t.Errorf("restored %v, want only the FIFO topic T", got.Keyed)
	}
}

func TestALostJournalIsMadeUpForAtTheNextChange(t *testing.T) {
	s := startSaving(t, files{})
	s.registerFIFO("a:1", 1, fifoTopics(2))
	s.registerFIFO("a:1", 2, fifoTopics(3))
	if err := s.disk.FS.Remove("kv" + JournalSuffix); err != nil {
		t.Fatal(err)
	}
	s.registerFIFO("a:1", 3, fifoTopics(4))
	if got := len(restoredEntry(t, s.file).Keyed); got != 4 {
		t.Errorf("%d topics are restored, want 4", got)
	}
}
