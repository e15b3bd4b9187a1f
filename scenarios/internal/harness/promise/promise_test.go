package promise

import (
	"encoding/binary"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"lockstep/internal/ha"
	"lockstep/node/controller"
	"lockstep/storage"
)

func entry(kind entryKind, payload []byte) []byte {
	return append(binary.AppendUvarint([]byte{byte(kind)}, uint64(len(payload))), payload...)
}

// offsetEntry commits an offset of group g on queue 0 of topic T.
func offsetEntry(offset byte) []byte { return entry(5, []byte{1, 'g', 1, 'T', 0, offset}) }

func delta(entries ...[]byte) []byte {
	return append(storage.MetaHeader{Version: 1}.Append(nil), slices.Concat(entries...)...)
}

func checkpoint(part, parts uint32, entries ...[]byte) []byte {
	return append(storage.MetaHeader{Version: 1, Checkpoint: true, ID: 1, Part: part, Parts: parts}.Append(nil), slices.Concat(entries...)...)
}

var committedRow = QueueRow("offset", "g", "T", 0)

func TestCheckpointMustRepeatTheRows(t *testing.T) {
	for name, c := range map[string]struct {
		complete bool
		records  [][]byte
		want     string
		differs  bool
	}{
		"repeats":                 {true, [][]byte{delta(offsetEntry(4)), checkpoint(1, 2), checkpoint(2, 2, offsetEntry(4))}, "4", false},
		"forgets":                 {true, [][]byte{delta(offsetEntry(4)), checkpoint(1, 1)}, "", true},
		"revives":                 {true, [][]byte{delta(offsetEntry(4)), delta(entry(2, []byte("T"))), checkpoint(1, 1, offsetEntry(4))}, "4", true},
		"was cut off":             {true, [][]byte{delta(offsetEntry(4)), checkpoint(1, 2), delta(), checkpoint(2, 2)}, "4", false},
		"follows expired records": {false, [][]byte{checkpoint(1, 1, offsetEntry(7))}, "7", false},
	} {
		model, differs := tables{rows: map[Row]string{}, cache: newRowCache(), complete: c.complete}, false
		for i, body := range c.records {
			_, text := model.apply(ha.LogOffset(i), body)
			differs = differs || text != ""
		}
		if model.rows[committedRow] != c.want || differs != c.differs {
			t.Errorf("%s: offset %q, differs %v", name, model.rows[committedRow], differs)
		}
	}
}

func TestSetsFindsTheWitness(t *testing.T) {
	log := &Log{Changes: []Change{{10, "r", "a"}, {20, "r", "b"}, {25, "other", "c"}, {30, "r", "a"}}}
	for _, c := range []struct {
		from  ha.LogOffset
		value string
		want  []ha.LogOffset
		ok    bool
	}{
		{15, "a", []ha.LogOffset{10}, true}, // it had the value already
		{25, "a", []ha.LogOffset{30}, true}, // the old record proves nothing
		{15, "b", []ha.LogOffset{20}, true}, // overwritten since
		{5, "", nil, true},
		{35, "b", nil, false},
		{15, "", nil, false},
		{0, "c", nil, false},
	} {
		if at, ok := (View{Log: log, From: c.from}).Sets("r", is(c.value)); ok != c.ok || (ok && !slices.Equal(at, c.want)) {
			t.Errorf("%q from %d: %v, %v", c.value, c.from, at, ok)
		}
	}
}

func TestLeastOffset(t *testing.T) {
	answered := func(offset int64, epoch ha.MasterEpoch, record string) commit {
		return commit{offset: offset, epoch: epoch, record: record}
	}
	for name, c := range map[string]struct {
		list []commit
		want int64
	}{
		"nothing was answered":                  {[]commit{{offset: 5}}, -1},
		"an earlier try does not count":         {[]commit{{offset: 2}, answered(5, 1, "")}, 5},
		"a later try may set it back":           {[]commit{answered(5, 1, ""), {offset: 2}}, 2},
		"an excused loss leaves the one before": {[]commit{answered(5, 1, ""), answered(9, 1, "lost")}, 5},
		"a later master's commit is not owed":   {[]commit{answered(5, 1, ""), answered(9, 3, "")}, 5},
	} {
		if got := leastOffset(c.list, 2, is("lost")); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

func TestParseRaft(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		number := func(name string) uint64 { return rapid.Uint64().Draw(t, name) }
		want := raftMessage{number("kind"), number("to"), number("term"), number("index"), number("reject")}
		message := []byte{7<<3 | 2, 2, 0xff, 0xff} // entries are skipped
		for _, field := range [][2]uint64{{1, want.kind}, {2, want.to}, {4, want.term}, {6, want.index}, {10, want.reject}} {
			message = binary.AppendUvarint(append(message, byte(field[0]<<3)), field[1])
		}
		for _, head := range [][]byte{{controllerFrame, 0, 0, 0, 0}, {dledgerFrame, 0, 0, 0, 0, 1, 2, 3, byte(len(message))}} {
			if got := parseRaft(append(head, message...)); got != want {
				t.Fatalf("got %+v, want %+v", got, want)
			}
		}
	})
}

// FuzzReaders: the judge reads damaged disks and frames, and must not panic on them.
func FuzzReaders(f *testing.F) {
	f.Add(delta(offsetEntry(4), entry(14, []byte{1, 'P', 0, 1, 'T', 3, 0, 9}), entry(6, []byte("g"))))
	f.Add([]byte{dledgerFrame, 0, 0, 0, 0, 1, 2, 3, 2, 8, 4})
	f.Fuzz(func(_ *testing.T, raw []byte) {
		(&tables{rows: map[Row]string{}, cache: newRowCache()}).apply(0, raw)
		parseRaft(raw)
		batchSums(raw)
	})
}

func TestStatesDifferInAnyField(t *testing.T) {
	with := func(m ...controller.Member) string {
		return everyField(&controller.State{Groups: []controller.Record{{Members: m}}})
	}
	if with(controller.Member{Electable: true}) == with(controller.Member{}) || with() != with([]controller.Member{}...) {
		t.Errorf("a state prints as %s", with(controller.Member{}))
	}
}

func TestAcknowledgementOutlastsOnlyALaterFault(t *testing.T) {
	for name, c := range map[string]struct {
		log              raftCopy
		holders, damaged int
	}{
		"on its disk":                  {raftCopy{stored: 50}, 1, 0},
		"acknowledged before a fault":  {raftCopy{ack: raftAck{term: 2, index: 50}, losses: 1, damaged: true}, 1, 0},
		"acknowledged after a fault":   {raftCopy{ack: raftAck{term: 2, index: 50, losses: 1}, losses: 1, damaged: true}, 0, 1},
		"an earlier one acknowledged":  {raftCopy{ack: raftAck{term: 2, index: 49}, losses: 1, damaged: true}, 0, 1},
		"acknowledged in another term": {raftCopy{ack: raftAck{term: 1, index: 50}, losses: 1, damaged: true}, 0, 1},
		"gone without a fault":         {raftCopy{stored: 49, ack: raftAck{term: 2, index: 50}}, 0, 0},
	} {
		if holders, damaged := countHolders([]raftCopy{c.log}, 2, 50); holders != c.holders || damaged != c.damaged {
			t.Errorf("%s: %d holders, %d damaged", name, holders, damaged)
		}
	}
}
