package worlds

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// scene is a healthy cluster that has come to rest. A test changes its disks by hand, and asks a judge.
type scene struct {
	*harness.Run
	t      *testing.T
	record stored // a message on a1
}

func (s scene) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s scene) rot() {
	file, offset := place(s.Run, s.record.end()-30)
	s.must(s.Disk("a1").Rot(file, offset, 1))
	s.Disk("a1").Crash(vfs.PowerLoss, nil)
}

// repair damages the record, and shows the judge a repair that writes some bytes.
func (s scene) repair(with []byte, sync bool) {
	s.rot()
	j := &repairJudge{run: s.Run, mending: map[string][]stored{}}
	op := storage.Op{Kind: storage.OpRepair, Off: s.record.at, Blob: s.record.bytes}
	j.OnIssue("a1", &op)
	name, offset := place(s.Run, s.record.at)
	file, err := s.Disk("a1").Open(name)
	s.must(err)
	_, err = file.WriteAt(with, offset)
	if s.must(err); sync {
		s.must(file.Sync())
	}
	j.OnDisk("a1", &storage.Result{Op: op, Offset: 1})
}

// forge gives a1 another valid record, which reaches its page cache.
func (s scene) forge() {
	overwrite(s.Run, stored{"a1", s.record.at, validTwin(s.record)})
	s.Disk("a1").Crash(vfs.PowerLoss, nil)
}

// copied reports what a follower would copy from a1 in place of the record.
func (s scene) copied() {
	if !bytes.Equal(s.Truth.Cached(harness.GroupName(0), s.IDOf("a1"), s.record.at, len(s.record.bytes)), s.record.bytes) {
		s.Fail("test", "forgery-copied", "")
	}
}

func TestJudgesOfDenseWorlds(t *testing.T) {
	r, rep, err := harness.Execute(randomWorld, 1, harness.RunOptions{Plan: strictPlan(t, defaults+" enabledAppendPropCRC=true", "crash p1")})
	if err != nil || rep.Verdict != harness.Pass {
		t.Fatal(err, rep)
	}
	s, image := scene{r, t, messagesOf(r, "a1")[1]}, r.Disk("a1").Snapshot()
	if early, last := pageStillOpen(r, s.record.end()), pageStillOpen(r, r.BrokerAt("a1").Status().Durable-1); early != "" || last == "" {
		t.Errorf("the page of an early record: %q; the log's last page: %q", early, last)
	}
	at := event.Event{Node: "a1", Count: 1, Off: s.record.at, Off2: s.record.end()}
	forkAt := func(node string, offset ha.LogOffset) {
		(&repairJudge{forked: node, forkedAt: offset}).checkFork(r, at)
	}
	for _, c := range []struct {
		name, want string
		play       func()
	}{
		{"a repair", "", func() { s.repair(s.record.bytes, true) }},
		{"a repair without a sync", "not-durable", func() { s.repair(s.record.bytes, false) }},
		{"a repair without a write", "not-durable", func() { s.repair(nil, true) }},
		{"a repair with another record", "other-record", func() { s.repair(validTwin(s.record), true) }},
		{"a repair whose sync the disk ignores", "", func() {
			r.Disk("a1").SetFaults(vfs.NewRules(vfs.Rule{Kind: vfs.OpSync, Count: 1, Fault: vfs.Fault{Lie: true}}))
			s.repair(s.record.bytes, true)
		}},
		{"the operator knows no damage that the broker has not named", "", func() {
			s.rot()
			if reported(r, s.record) {
				s.Fail("test", "reported", "")
			}
		}},
		{"derived files are repaired after damage", "", func() { s.rot(); checkCause(r, at) }},
		{"derived files are repaired without any", "no-cause", func() { checkCause(r, at) }},
		{"a fork at the forged record", "", func() { forkAt("a1", s.record.at) }},
		{"a fork elsewhere", "fork-misplaced", func() { forkAt("a1", 0) }},
		{"a fork without a forgery", "false-fork", func() { forkAt("", 0) }},
		{"a forgery is copied", "forgery-copied", func() { s.forge(); s.copied() }},
		{"a forgery is put back before that", "", func() { s.forge(); putBack(r, s.record); s.copied() }},
		{"a cut behind the last message", "", func() { checkSalvage(r, at, s.record.at-1) }},
		{"a cut that keeps nothing", "not-salvaged", func() { checkSalvage(r, at, s.record.at) }},
		{"a cut that keeps nothing behind damage", "not-salvaged", func() {
			s.rot()
			checkSalvage(r, event.Event{Node: "a1", Off: s.record.end(), Off2: ha.MaxLogOffset}, lastMessage(r, "a1"))
		}},
		{"a cut of a message that the disk does not hold", "", func() {
			messages := messagesOf(r, "a1")
			last := messages[len(messages)-1]
			scene{r, t, last}.rot()
			checkSalvage(r, event.Event{Node: "a1", Off: last.at, Off2: last.end()}, lastMessage(r, "a1"))
		}},
		{"a cut beside the torn file of an earlier one", "", func() {
			kept := fmt.Appendf(nil, "lockstep salvaged v1 offset=%d reason=test\n%s", s.record.at, s.record.bytes)
			s.must(vfs.WriteAtomic(r.Disk("a1"), storage.NameSalvaged+".1", nil))
			s.must(vfs.WriteAtomic(r.Disk("a1"), storage.NameSalvaged, kept))
			checkSalvage(r, at, s.record.at)
		}},
		{"a doubt without a loss", "needless-doubt", func() { checkDoubt(r, at) }},
		{"a doubt after one", "", func() { r.Judge.Restored("a1"); checkDoubt(r, at) }},
	} {
		r.Findings = nil
		r.Disk("a1").Restore(image)
		c.play()
		var names []string
		for _, f := range r.Findings {
			names = append(names, f.Name)
		}
		if strings.Join(names, " ") != c.want {
			t.Errorf("%s: found %v, want %q", c.name, r.Findings, c.want)
		}
	}
}

func TestOnlyARemovedControllerMayStayOut(t *testing.T) {
	var d dismissals
	d.note(event.Event{Text: "controller add n2 at c3:19876 by drill (unverified)"})
	d.note(event.Event{Text: "controller remove n3 by drill (unverified)"})
	if d.has("c3") || !d.has("c4") {
		t.Errorf("%v are removed, want only n3", d.ids)
	}
	if d.has("a4") {
		t.Error("the removal of the fourth controller excuses the fourth broker")
	}
}

func TestStrictPlanMayRaiseTheRetention(t *testing.T) {
	for stage, want := range map[string]bool{raiseStage: true, "repair": false} {
		if got := countable(harness.Stage(stage, harness.At(0), 0, 0)); got != want {
			t.Errorf("%s is countable: %v", stage, got)
		}
	}
}

func TestOnlyAReplacedSnapshotHidesItsDamage(t *testing.T) {
	const file = "controller/snapshot"
	disk := vfs.NewMem(vfs.MemOptions{})
	err := errors.Join(vfs.MkdirAllSync(disk, "controller"), vfs.WriteAtomic(disk, file, []byte("old")), vfs.WriteAtomic(disk, file+".new", []byte("new")))
	if err != nil || snapshotReplaced(disk, file) {
		t.Fatalf("%v; or the next start need not notice damage of the snapshot that it reads", err)
	}
	if err := disk.Rename(file+".new", file); err != nil || !snapshotReplaced(disk, file) {
		t.Fatalf("%v; or it must notice damage of a file that has no name any more", err)
	}
	if err := disk.SyncDir("controller"); err != nil || snapshotReplaced(disk, file) {
		t.Fatalf("%v; or it need not notice damage of the new snapshot", err)
	}
}

func TestFailedWaitIsNotRepeated(t *testing.T) {
	r, _, err := harness.Execute(randomWorld, 1, harness.RunOptions{Plan: strictPlan(t, defaults, "crash p1")})
	if err != nil {
		t.Fatal(err)
	}
	r.Fail("liveness", "unrepaired", "stuck")
	began := r.World.Now()
	if await(r, "unrepaired", func() string { return "still stuck" }) || r.World.Now() != began || len(r.Findings) != 1 {
		t.Errorf("it has waited %d ns, and found %v", r.World.Now()-began, r.Findings)
	}
	if !await(r, "not-healed", func() string { return "" }) {
		t.Error("another wait has failed too")
	}
}
