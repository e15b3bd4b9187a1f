package storage

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"lockstep/internal/prng"
	"lockstep/storage/internal/keyindex"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

func keyed(keys string, size int) Draft {
	d := message("A", 0, strings.Repeat("x", size))
	d.Properties = AppendProperty(d.Properties, PropKeys, keys)
	return d
}

func (a *appender) indexAll() {
	a.t.Helper()
	for range 1000 {
		if r := a.must(Op{Kind: OpIndex, Off: a.end, Max: 1 << 20}); r.Offset >= int64(a.end) && !r.More {
			return
		}
	}
	a.t.Fatal("the index does not reach the end of the log")
}

func (a *appender) lookUp(key string) Result {
	a.t.Helper()
	return a.must(Op{Kind: OpLookup, Off: a.end, Confirm: a.synced, Key: &KeyQuery{Topic: "A", Key: key, EndMillis: math.MaxInt64, MaxMsgs: 1000, MaxBytes: 1 << 20}})
}

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// flipByte damages a file on the device and in the cache.
func flipByte(t *testing.T, fsys vfs.FS, name string, at int64) {
	t.Helper()
	f, err := fsys.Open(name)
	succeed(t, err)
	b := []byte{0}
	succeed(t, storefs.ReadFullAt(f, b, at))
	b[0] ^= 0x10
	_, err = f.WriteAt(b, at)
	succeed(t, errors.Join(err, f.Sync(), f.Close()))
}

// Records have one size, so a truncated log grows back to the same boundaries. A truncation
// and a restart without indexing in between are what a program that knows no index leaves.
func TestKeyLookupsEqualTheLog(t *testing.T) {
	for seed := range uint64(12) {
		rnd, fsys := prng.New(seed), vfs.NewMem(vfs.MemOptions{})
		draw := func(n int) int { return int(rnd.Uint64() % uint64(n)) }
		a := openStore(t, fsys, testOptions(seed))
		for step := range 240 {
			lo, _, _ := a.s.log.Bounds()
			stored := records(t, a.readLog(), storefs.LogOff(lo), testSegment)
			files, err := storefs.ListDir(fsys, keyindex.Dir)
			succeed(t, err)
			switch n := draw(12); {
			case n < 4 || len(stored) < 2:
				for range draw(20) {
					a.append(keyed(fmt.Sprintf("k%03d k%03d", draw(10), draw(200)), 1000))
				}
				a.sync()
				a.file()
			case n == 4:
				a.truncate(physical(stored[1+draw(len(stored)-1)]))
			case n == 5:
				fsys.StopAfter(fsys.OpCount() + uint64(draw(20)))
				a.do(Op{Kind: OpIndex, Off: a.end, Max: testSegment})
				fsys.Crash(vfs.PowerLoss, vfs.KeepNothing)
				fsys.StopAfter(math.MaxUint64)
				wall := a.wall
				a = openStore(t, fsys, testOptions(seed))
				a.wall = wall
			case n == 6:
				a.rec.Min = storefs.LogOff(a.must(Op{Kind: OpExpire, Off: storefs.LogOff(lo + testSegment)}).Offset)
			case n == 7 && len(files) > 0 && !slices.ContainsFunc(files, vfs.IsAside):
				flipByte(t, fsys, keyindex.Dir+"/"+files[draw(len(files))], int64(draw(60+12)))
			case n < 10:
				a.indexAll()
			default:
				key := fmt.Sprintf("k%03d", draw(30))
				want := slices.DeleteFunc(stored, func(raw []byte) bool {
					r, _ := DecodeRecord(raw)
					return !bytes.Contains(r.Properties, []byte(key))
				})
				if r := a.lookUp(key); *r.Key != (KeyResult{}) || !bytes.Equal(r.Bytes, bytes.Join(want, nil)) {
					t.Fatalf("seed %d, step %d: %s has %d messages; got %d bytes, %+v", seed, step, key, len(want), len(r.Bytes), r.Key)
				}
			}
		}
		a.indexAll()
		lo, end, _ := a.s.log.Bounds()
		files, _ := storefs.ListDir(fsys, keyindex.Dir)
		if runs := slices.DeleteFunc(slices.Clone(files), isDirectory); int64(len(runs)) != (end-lo)/testSegment {
			t.Fatalf("seed %d: the log [%d, %d) has the index files %v", seed, lo, end, files)
		}
	}
}

func TestKeyLookupSaysWhatItCannotKnow(t *testing.T) {
	fsys, o := vfs.NewMem(vfs.MemOptions{}), testOptions(1)
	o.Segment, o.MaxRecord = 16<<20, 2<<20
	a := openStore(t, fsys, o)
	a.append(keyed("before", 100), keyed("damaged", 100), keyed("after", 100))
	for a.end <= MaxLookupScan {
		a.append(keyed("filler", 1<<20))
	}
	a.sync()
	a.append(keyed("unconfirmed", 100))
	segment, at := storefs.SegmentName(storefs.DirCommitLog, 0), int64(physical(a.stored[1]))+100
	flipByte(t, fsys, segment, at)
	if r := a.lookUp("before"); !strings.Contains(r.Key.Incomplete, "being built") {
		t.Fatalf("without an index: %+v", r.Key)
	}
	a.indexAll()
	for key, want := range map[string][]byte{"before": a.stored[0], "damaged": nil, "after": a.stored[2], "unconfirmed": nil} {
		if r := a.lookUp(key); !bytes.Equal(r.Bytes, want) || !strings.Contains(r.Key.Incomplete, segment) || r.Key.Unconfirmed != (key == "unconfirmed") {
			t.Errorf("%s: %d bytes, %+v", key, len(r.Bytes), r.Key)
		}
	}
	flipByte(t, fsys, segment, at)
	if r := a.lookUp("damaged"); !bytes.Equal(r.Bytes, a.stored[1]) || r.Key.Incomplete != "" {
		t.Errorf("after the log was restored: %d bytes, %+v", len(r.Bytes), r.Key)
	}
}

func TestKeyIndexBoundsItsMemory(t *testing.T) {
	o := testOptions(1)
	o.Segment, o.MaxRecord = 4<<20, 64<<10
	a := openStore(t, vfs.NewMem(vfs.MemOptions{}), o)
	for i := range 60 {
		a.append(keyed(strings.Repeat("a ", 10_000)+fmt.Sprint(i), 1))
	}
	a.sync()
	a.indexAll()
	if n := a.s.keys.Unwritten(); n != 10*10_001 {
		t.Errorf("%d keys are in memory, want those of the last 10 messages", n)
	}
	for i, want := range a.stored {
		if !bytes.Equal(a.lookUp(fmt.Sprint(i)).Bytes, want) {
			t.Errorf("message %d is not found", i)
		}
	}
}

func isDirectory(name string) bool { return strings.HasSuffix(name, ".runs") }

// keyedLog is a store whose log can grow by segments. Message n has the keys "all", "n-0", "n-1" and so on.
type keyedLog struct {
	*appender
	fsys     *vfs.Mem
	keysEach int
}

func newKeyedLog(t *testing.T, keysEach int, segment int64) *keyedLog {
	fsys, o := vfs.NewMem(vfs.MemOptions{}), testOptions(1)
	o.Segment, o.MaxRecord = segment, 32<<10
	return &keyedLog{openStore(t, fsys, o), fsys, keysEach}
}

func (l *keyedLog) growTo(segments int64) {
	for int64(l.end) <= segments*l.s.log.SegmentSize() {
		keys := []string{"all"}
		for i := range l.keysEach {
			keys = append(keys, fmt.Sprintf("%d-%d", len(l.stored), i))
		}
		l.append(keyed(strings.Join(keys, " "), 1000))
	}
	l.sync()
	l.file()
}

// mustFind looks message n up, and returns the calls of the file system that this took.
func (l *keyedLog) mustFind(n int) uint64 {
	l.t.Helper()
	before := l.fsys.OpCount()
	if r := l.lookUp(fmt.Sprintf("%d-%d", n, n%l.keysEach)); !bytes.Equal(r.Bytes, l.stored[n]) || r.Key.Incomplete != "" {
		l.t.Fatalf("message %d: %d bytes, %+v", n, len(r.Bytes), r.Key)
	}
	return l.fsys.OpCount() - before
}

func (l *keyedLog) directories() []string {
	files, err := storefs.ListDir(l.fsys, keyindex.Dir)
	succeed(l.t.(*testing.T), err)
	return slices.DeleteFunc(files, func(name string) bool { return !isDirectory(name) })
}

func TestTenTimesTheKeysCostAtMostThreeTimesTheReads(t *testing.T) {
	const mostRuns = 260
	l := newKeyedLog(t, 1, 64<<10)
	var calls [mostRuns]uint64
	for runs := 1; runs < mostRuns; runs++ {
		l.growTo(int64(runs))
		l.indexAll()
		calls[runs] = l.mustFind(0)
		if few := runs / 10; few >= 2 && calls[runs] > 3*calls[few] {
			t.Errorf("a query takes %d calls with %d runs, and %d with %d", calls[few], few, calls[runs], runs)
		}
	}
	for n := 0; n < len(l.stored); n += 7 {
		l.mustFind(n)
	}
}

// Directories of this size take several steps.
func TestQueriesAreRightDuringMerges(t *testing.T) {
	const segment = 512 << 10
	l := newKeyedLog(t, 1500, segment)
	l.growTo(9)
	for more := true; more; {
		r := l.must(Op{Kind: OpIndex, Off: l.end, Max: segment})
		more = r.More || r.Offset < int64(l.end)
		l.mustFind(int(r.Offset) % len(l.stored))
		l.s.keys.Check()
	}
	if got := l.directories(); len(got) != 1 {
		t.Fatalf("9 runs have the directories %v, want one", got)
	}
	// The directory's first seven runs expire, so the next one has fewer buckets than its source.
	first := slices.IndexFunc(l.stored, func(raw []byte) bool { return physical(raw) >= 7*segment })
	l.must(Op{Kind: OpExpire, Off: 7 * segment})
	l.growTo(12)
	l.indexAll()
	if got := l.directories(); len(got) != 1 || !strings.HasPrefix(got[0], fmt.Sprintf("%020d", 7*segment)) {
		t.Fatalf("after the expiry, the directories are %v", got)
	}
	for n := first; n < len(l.stored); n++ {
		l.mustFind(n)
	}
}

func TestDamagedDirectoryIsMadeAgain(t *testing.T) {
	l := newKeyedLog(t, 1, 64<<10)
	l.growTo(8)
	l.indexAll()
	name, sound := keyindex.Dir+"/"+l.directories()[0], l.mustFind(0)
	info, err := l.fsys.Stat(name)
	succeed(t, err)
	for _, notice := range []func(){
		func() {
			for n := range l.stored {
				l.mustFind(n)
			}
		},
		func() { l.s.keys.Scrub(0, int64(l.end), func(string) {}) },
	} {
		flipByte(t, l.fsys, name, info.Size()-1)
		notice()
		if got := l.directories(); len(got) != 0 {
			t.Fatalf("the damaged directory is kept: %v", got)
		}
		l.indexAll()
		if calls := l.mustFind(0); calls != sound {
			t.Errorf("a query takes %d calls, and took %d before the damage", calls, sound)
		}
	}
}
