package simtest

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"time"

	"lockstep/sim"
	"lockstep/storage/vfs"
)

type mute struct{}

func (mute) Receive(string, int) {}

// keeperFile has an "@", as the engine's entries have between a file and an offset.
const keeperFile = "data@1"

var keeperData = bytes.Repeat([]byte{2}, 1000)

// keepers write a file at their first start, and refuse to run if they do not find it as it was.
func keepers() Test[int] {
	return Test[int]{Servers: []string{"a", "b", "c"}, Duration: 2 * time.Second, Recovery: 4 * time.Second, NewWorld: func() World[int] {
		wrote := map[string]bool{}
		return World[int]{Start: func(env *Env[int]) (Node[int], error) {
			if !wrote[env.Name] {
				wrote[env.Name] = true
				return mute{}, vfs.WriteAtomic(env.Disk, keeperFile, keeperData)
			}
			data, err := vfs.ReadFile(env.Disk, keeperFile)
			if i := bytes.IndexByte(data, 3); i >= 0 {
				err = fmt.Errorf("byte %d is wrong", i)
			}
			return mute{}, err
		}}
	}}
}

// playEntries runs a plan of actions, each given as what follows "at".
func playEntries(t *testing.T, test Test[int], actions ...string) *run[int] {
	t.Helper()
	plan, err := sim.ParsePlan("lockstep plan 1\nnoise seed 1\nfault action - at " + strings.Join(actions, "\nfault action - at ") + "\nend\n")
	if err != nil {
		t.Fatal(err)
	}
	r, err := test.play(plan, func(*run[int]) {})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestDamageNamesTheBytesThatTheServerMisses(t *testing.T) {
	for _, c := range []struct{ action, harm, exit string }{
		{`arg 700000 text "changed-byte b"`, `b: the lowest bit of byte 700 of "data@1" changes`, "byte 700 is wrong"},
		{`arg 700000 text "bad-sector b"`, `b: a bad sector makes bytes 512 to 999 of "data@1" unreadable`, "512 of 1000 bytes"},
		{`for 1ms text "empty-disk b"`, `b: an empty disk replaces the one with "data@1" (1000 bytes)`, fs.ErrNotExist.Error()},
	} {
		r := playEntries(t, keepers(), "2s "+c.action, `2s for 1ms text "then crash @previous after=1s"`)
		if got := r.nemesis.disks.summary(r.now()); got != "  2.000000s "+c.harm || !strings.Contains(r.exits["b"], c.exit) {
			t.Errorf("%s: reports %q, and the server ends with %q", c.action, got, r.exits["b"])
		}
		if len(r.findings) > 0 {
			t.Errorf("%s: a damaged server may refuse to run, got %v", c.action, r.findings)
		}
	}
}

func TestDamageKeepsToWhatTheTestTolerates(t *testing.T) {
	for want, tolerates := range map[string]func([]string) bool{
		"b":   nil,
		"a b": func(damaged []string) bool { return len(damaged) < 3 },
		"c":   func(damaged []string) bool { return slices.Equal(damaged, []string{"c"}) },
		"":    func([]string) bool { return false },
	} {
		test := keepers()
		test.ToleratesDamage = tolerates
		r := playEntries(t, test, `2s text "changed-byte b,@all"`, `3s for 1ms text "empty-disk a"`)
		var harmed []string
		for _, h := range r.nemesis.disks.harms {
			harmed = union(harmed, []string{h.server})
		}
		refused := strings.Contains(strings.Join(r.nemesis.idle(), "\n"), `"empty-disk a": the test does not tolerate it`)
		if strings.Join(harmed, " ") != want || refused == strings.Contains(want, "a") {
			t.Errorf("want damage on %q, got it on %q; without effect: %q", want, harmed, r.nemesis.idle())
		}
	}
}

func TestOnlyADamagedServerIsExcused(t *testing.T) {
	test := keepers()
	test.Eventually = func(running map[string]Node[int]) error {
		if running["b"] == nil {
			return errors.New("b has not repaired itself")
		}
		return nil
	}
	r := playEntries(t, test, `2s for 1ms text "empty-disk b"`)
	if !strings.Contains(r.report.Reason, "b has not repaired itself") {
		t.Errorf("Eventually must be able to ask for the server, got %q", r.report.Reason)
	}
	world := keepers().NewWorld()
	test = keepers()
	test.NewWorld, test.Start = nil, func(env *Env[int]) (Node[int], error) {
		if env.Name == "c" {
			return nil, errors.New("broken")
		}
		return world.Start(env)
	}
	r = playEntries(t, test, `2s for 1ms text "empty-disk b"`, `3s text "bad-sector c"`)
	if !strings.Contains(r.report.Reason, "c does not stay up") {
		t.Errorf("got %q", r.report.Reason)
	}
}

func TestADamagedServerCountsAsAbsent(t *testing.T) {
	test := keepers()
	var asked []string
	test.Eventually = func(map[string]Node[int]) error { return nil }
	test.Tolerates = func(absent []string) bool {
		asked = absent
		return len(absent) < 2
	}
	r := playEntries(t, test, `2s text "changed-byte b"`, `3s text "stay crash a"`)
	if !slices.Equal(asked, []string{"a", "b"}) || len(r.nemesis.idle()) != 1 {
		t.Errorf("asked about %q; without effect: %q", asked, r.nemesis.idle())
	}
}

// twoFiles appends to "stats" every 10 ms in silence, and to "log" every 100 ms before a message. It repeats a failed sync.
func twoFiles(async bool) Test[int] {
	return Test[int]{Servers: []string{"a"}, Clients: []string{"c"}, Duration: 3 * time.Second, Recovery: coolDown,
		Start: func(env *Env[int]) (Node[int], error) {
			if env.Name == "a" {
				appendEvery(env, "stats", 10*time.Millisecond, async, func() {})
				appendEvery(env, "log", 100*time.Millisecond, async, func() { env.Send("c", 0) })
			}
			return mute{}, env.Disk.SyncDir(".")
		}}
}

func appendEvery(env *Env[int], name string, d time.Duration, async bool, done func()) {
	file, _ := env.Disk.Create(name) // these plans fail only syncs
	var size int64
	var next func()
	synced := func(err error) {
		if err == nil || file.Sync() == nil {
			done()
		}
		env.After(d, next)
	}
	next = func() {
		n, _ := file.WriteAt(keeperData[:100], size)
		size += int64(n)
		if async {
			env.Sync(file, synced)
		} else {
			synced(file.Sync())
		}
	}
	env.After(d, next)
}

func TestFailedSyncsAreAimed(t *testing.T) {
	for _, async := range []bool{false, true} {
		for cue, want := range map[cue]string{onAckSync: `of "log"`, onWrite: `of "stats"`, onPageSync: `8100 to 8199 of "stats"`} {
			r := playEntries(t, twoFiles(async), fmt.Sprintf(`720ms text "failed-sync @actor on=%s"`, cue),
				`720ms for 1ms text "then power-loss @actor on=resynced-send"`)
			got := r.nemesis.disks.summary(r.now())
			if !strings.HasSuffix(got, want) || r.applied[string(FailedSync)] != 1 || len(r.nemesis.idle()) > 0 {
				t.Errorf("on=%s, async %v: got %q; without effect: %q", cue, async, got, r.nemesis.idle())
			}
		}
	}
}

func TestALastingFailedSyncDropsEachWrite(t *testing.T) {
	r := playEntries(t, twoFiles(false), `5ms for 1h text "failed-sync a"`)
	file, found := r.world.Node("a").Disk().DurableAt("stats", 0, 1000)
	lines := strings.Split(r.nemesis.disks.summary(r.now()), "\n")
	if !found || len(lines) != maxHarms+1 || !strings.Contains(lines[maxHarms], "more, which") {
		t.Fatalf("the log is found: %v; the summary is %q", found, lines)
	}
	if !bytes.Equal(file, make([]byte, 1000)) {
		t.Errorf("the first records have reached the disk: %v", file)
	}
}

func TestASummaryPrefersBytesThatAFileStillHolds(t *testing.T) {
	r := playEntries(t, keepers(), `0s text "failed-sync a"`)
	if got := r.nemesis.disks.summary(r.now()); !strings.HasSuffix(got, `a: a failed sync drops bytes 0 to 999 of "data@1.tmp"`) {
		t.Errorf("alone: got %q", got)
	}
	r = playEntries(t, keepers(), `0s text "failed-sync a"`, `2s text "changed-byte b"`)
	if got := r.nemesis.disks.summary(r.now()); !strings.HasSuffix(got, "changes\n  and 1 more, which the replay prints") {
		t.Errorf("beside damage: got %q", got)
	}
}

func TestAFailedSyncThatMeetsNoSyncHasNoEffect(t *testing.T) {
	for name, c := range map[string]struct {
		test    Test[int]
		actions []string
	}{
		"no writes": {keepers(), []string{`2s text "failed-sync a"`}},
		"expired":   {twoFiles(false), []string{`5ms for 1ms text "failed-sync a"`}},
		"healed":    {twoFiles(false), []string{`5ms text "failed-sync a"`, `6ms for 1ms text "heal pause a"`}},
	} {
		idle := playEntries(t, c.test, c.actions...).nemesis.idle()
		if len(idle) != 1 || !strings.Contains(idle[0], "no sync of written bytes ran into it") {
			t.Errorf("%s: got %q", name, idle)
		}
	}
}

func TestPassNamesEachExtraKind(t *testing.T) {
	test := pingTest(new([]time.Duration), []Fault{})
	test.ExtraFaults = []Fault{BadSector} // these nodes have no files
	s, err := test.open(t)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.sweep(1, 3); err != nil || !strings.Contains(s.passed, "bad-sector 0") {
		t.Errorf("%q, %v", s.passed, err)
	}
}

func TestBadPlacesAreRefused(t *testing.T) {
	for _, f := range []sim.Fault{{Text: "changed-byte a", Arg: places}, {Text: "bad-sector a", Arg: -1}, {Text: "bad-sector a", For: 1},
		{Text: "failed-sync a", Arg: -1}, {Text: "stay empty-disk a"}, {Text: "empty-disk a|b"}} {
		if _, err := parseStrike(&f, someNames); err == nil {
			t.Errorf("%+v is accepted", f)
		}
	}
}

// The digests are those of release 0.6.0. A change that is meant to draw other faults updates them, and says so in the changelog.
func TestSeedsWithoutExtraFaultsDrawWhatTheyDid(t *testing.T) {
	digests := map[string][]Fault{"553e0a3aaadf2ff7": nil, "9a9c34c32a2180bb": {DiskErrors}, "987a0ab5c244cdbf": {DiskErrors, Crash, PowerLoss}}
	for want, faults := range digests {
		digest, same := sha256.New(), 0
		for seed := range uint64(300) {
			c := cast{servers: someNames[:1+seed%5], clients: someNames[5:], faults: faults, duration: 10 * time.Second, tolerant: seed%2 == 0}
			drawn := c.draw(seed)
			plan := drawn.Format()
			drawn.Faults = drawn.Faults[:len(drawn.Faults)-len(c.earlyAnswers(seed))] // they come on top
			digest.Write([]byte(drawn.Format()))
			c.extra = extraFaults
			if c.draw(seed).Format() == plan {
				same++
			}
		}
		if got := fmt.Sprintf("%x", digest.Sum(nil)[:8]); got != want || same < 120 || same > 180 {
			t.Errorf("%q: the digest is %s, want %s; ExtraFaults leave %d of 300 seeds alone, want about half", faults, got, want, same)
		}
	}
}
