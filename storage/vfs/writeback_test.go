package vfs

import (
	"bytes"
	"reflect"
	"testing"
)

type dropList []FileRanges

func (l *dropList) Dropped(file string, ranges []Range) { *l = append(*l, FileRanges{file, ranges}) }

func writeOnes(t *testing.T, f File, ranges ...Range) {
	t.Helper()
	for _, r := range ranges {
		if _, err := f.WriteAt(bytes.Repeat([]byte{1}, int(r.End-r.Off)), r.Off); err != nil {
			t.Fatal(err)
		}
	}
}

func durableOnes(t *testing.T, m *Mem, name string, ranges ...Range) File {
	t.Helper()
	f, err := m.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	writeOnes(t, f, ranges...)
	if f.Sync() != nil || m.SyncDir(".") != nil {
		t.Fatal("a sync has failed")
	}
	return f
}

func TestAFailedSyncReportsWhatAPowerLossThenTakes(t *testing.T) {
	for pages, want := range [][]Range{{{100, 5000}, {9000, 9010}}, {{PageSize, 5000}, {9000, 9010}}, {{9000, 9010}}, nil} {
		m := NewMem(MemOptions{})
		f := durableOnes(t, m, "log", Range{0, 100})
		writeOnes(t, f, Range{9000, 9010}, Range{100, 5000})
		var got dropList
		m.SetFaults(NewRules(Rule{Kind: OpSync, Count: 1, Fault: Fault{Err: ErrIO, Drop: true, Pages: pages, Observer: &got}}))
		if f.Sync() == nil || f.Sync() != nil {
			t.Fatal("only the first sync must fail")
		}
		before, _ := ReadFile(m, "log")
		m.Crash(PowerLoss, nil)
		after, _ := ReadFile(m, "log")
		var lost []Range
		for i := range before {
			if before[i] != after[i] {
				lost = withRange(lost, int64(i), int64(i)+1)
			}
		}
		if !reflect.DeepEqual(got, dropList{{"log", want}}) || !reflect.DeepEqual(lost, want) {
			t.Errorf("after %d pages: reported %v and lost %v, want %v", pages, got, lost, want)
		}
	}
}

func TestWrittenBackLeavesOutWhatDamageWouldNotStickTo(t *testing.T) {
	m := NewMem(MemOptions{})
	log := durableOnes(t, m, "log", Range{0, 3 * PageSize}, Range{4 * PageSize, 5*PageSize + 10})
	durableOnes(t, m, "replaced", Range{0, 10})
	unnamed, err := m.Create("new")
	if err != nil {
		t.Fatal(err)
	}
	writeOnes(t, unnamed, Range{0, 10})
	writeOnes(t, log, Range{PageSize, PageSize + 1})
	if unnamed.Sync() != nil || m.Rename("new", "replaced") != nil || m.BadSector("log", 2*PageSize) != nil {
		t.Fatal("the set-up has failed")
	}
	want := []FileRanges{{"log", []Range{{0, PageSize}, {4 * PageSize, 5*PageSize + 10}}}}
	if got := m.WrittenBack(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
