package damage

import (
	"bytes"
	"cmp"
	"regexp"
	"slices"
	"strings"

	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
	"lockstep/storage"
	"lockstep/storage/vfs"
	"lockstep/storage/vfs/spoil"
)

// Remedy is something that a refusal tells an operator to do.
type Remedy string

// The remedies.
const (
	Restore    Remedy = "restore the file"
	OwnStore   Remedy = "use its own store"
	Skip       Remedy = "`skip-damaged`"
	StartEmpty Remedy = "start empty"
	Elect      Remedy = "`admin elect`"
	WriteID    Remedy = "write the broker id"
	RemoveID   Remedy = "remove the broker id"
	MakeRoom   Remedy = "make room"
	// ElectByDoctor is Elect, if only the controllers advise it.
	ElectByDoctor Remedy = "`admin elect`, as `doctor` advises"
)

// advice is how an operator recognises a remedy, and carries it out.
type advice struct {
	remedy Remedy
	words  *regexp.Regexp
	follow func(t *trial, name string, match []string)
}

var advices = []advice{
	{RemoveID, regexp.MustCompile(`garbled, remove brokerIdentity`), (*trial).removeID},
	{OwnStore, regexp.MustCompile(`own directory|correct .* or storePathRootDir`), (*trial).takeOwnStore},
	{MakeRoom, regexp.MustCompile(`make room and restart`), (*trial).makeRoom},
	{Restore, regexp.MustCompile(`restore that file`), (*trial).restore},
	{Skip, regexp.MustCompile(`lockstep admin skip-damaged`), (*trial).skip},
	{WriteID, regexp.MustCompile(`write (\S+) into that file`), (*trial).writeID},
	{StartEmpty, regexp.MustCompile(`(?i)move .*away.* start (empty|again)`), (*trial).startEmpty},
	{Elect, regexp.MustCompile(`lockstep admin elect`), (*trial).elect},
}

// maxRemedies bounds how often the operator acts: once for each damaged place.
const maxRemedies = 12

// complaint is all that a node's exit or /readyz says is wrong.
func (t *trial) complaint(name string) string {
	m := t.world.Machine(name)
	if m == nil {
		return t.exits[name]
	}
	var lines []string
	for _, x := range m.Conditions() {
		if !x.OK {
			lines = append(lines, x.Detail)
		}
	}
	return strings.Join(append(lines, t.refusedSkip), "; ")
}

// named reports whether a node names what is damaged.
func (t *trial) named(w wound) bool {
	said := t.complaint(w.node)
	if w.Structure == spoil.WholeStore {
		return regexp.MustCompile(`storePathRootDir|controllerStorePath|commitlog/|lockstep/`).MatchString(said)
	}
	if t.cell.ofControllers() && w.Kind == spoil.Missing { // nothing says which logs and snapshot there were
		return strings.Contains(said, setup.ControllerDir+"/")
	}
	return strings.Contains(said, w.path) || w.partner != "" && strings.Contains(said, w.partner)
}

// destroyed names a file of a node's log, or of a controller's store, in which readable data has
// changed to something that it never held. A cut may remove it, if all that it removes is salvaged.
func (t *trial) destroyed(name string) string {
	dir := "commitlog"
	if setup.IsController(name) {
		dir = setup.ControllerDir
	}
	files, _, _ := spoil.Files(t.damaged[name], dir) // a simulated disk lists its files
	for _, file := range files {
		was, readable := t.damaged[name].CachedFile(file)
		whole, _ := t.before[name].CachedFile(file)
		for i := 0; readable && i < len(was); i++ {
			if was[i] == 0 {
				continue
			}
			now, there := t.disk(name).CachedAt(file, int64(i), 1)
			if repaired := there && i < len(whole) && now[0] == whole[i]; !repaired && (!there || now[0] != was[i]) {
				if t.salvaged(name, was[i:]) {
					break
				}
				return file
			}
		}
	}
	return ""
}

// salvaged reports whether a node's newest cut has kept the rest of a file aside.
func (t *trial) salvaged(name string, rest []byte) bool {
	kept, _ := t.disk(name).CachedFile(storage.NameSalvaged) // none keeps nothing
	return bytes.Contains(kept, bytes.TrimRight(rest, "\x00"))
}

// judgeRefusal checks a cluster that has not healed, and follows its advice.
func (t *trial) judgeRefusal(lack string) Verdict {
	if !slices.ContainsFunc(t.wounds, t.named) {
		return broken(Refuses, "%s, and no damaged file is named: %s", lack, t.complaint(t.wounds[0].node))
	}
	if t.cell.Faults[0].Kind == Copied {
		if why := t.othersDisturbed(); why != "" {
			return broken(Refuses, "a copied store has disturbed the group: %s", why)
		}
	}
	if name := t.wounds[0].node; t.cell.Nodes == 1 && t.destroyed(name) != "" {
		return broken(Refuses, "%s has changed %s", name, t.destroyed(name))
	}
	verdict := Verdict{Outcome: Refused, Detail: t.complaint(t.wounds[0].node)}
	first := prng.Hash(t.cell.Seed, prng.HashString(t.cell.String()))
	if t.cell.Faults[0].Kind == Swapped {
		first = 0 // to empty two stores of three is no remedy
	}
	for turn := range uint64(maxRemedies) {
		followed := t.followAdvice(first + turn)
		if len(followed) == 0 {
			return broken(Refuses, "%s, and after %v no remedy is named: %s", lack, verdict.Remedies, t.complaint(t.wounds[0].node))
		}
		verdict.Remedies = append(verdict.Remedies, followed...)
		if t.gaveUp {
			t.acked = t.undamaged()
		}
		if lack = t.recover(); t.lost != "" {
			return broken(Refuses, "after %v: %s", verdict.Remedies, t.lost)
		} else if lack == "" {
			return verdict
		}
	}
	return broken(Refuses, "after %v: %s", verdict.Remedies, lack)
}

// othersDisturbed says what a refused node has done to the healthy ones, or is "".
func (t *trial) othersDisturbed() string {
	for _, name := range slices.Concat(t.brokers, t.controllers) {
		if why := t.unready(name); why != "" && name != t.wounds[0].node {
			return name + ": " + why
		}
	}
	if t.cell.Mode == broker.ModeClassic && t.wounds[0].Role == Master {
		return "" // nobody takes its place
	}
	reused, lack := t.send()
	return cmp.Or(reused, lack)
}

// followAdvice does for each damaged node one of the things that it says. key chooses among them.
// Nodes that have exited come first: the others advise a loss only if those are gone for good.
// A forced election comes last, because it would pass over a log that is just being repaired.
func (t *trial) followAdvice(key uint64) (followed []Remedy) {
	nodes := slices.DeleteFunc(t.victims(), func(name string) bool { return t.world.Machine(name) != nil })
	if len(nodes) == 0 {
		nodes = t.victims()
	}
	electionAdvised := false
	for _, name := range nodes {
		said := t.complaint(name)
		given := slices.DeleteFunc(slices.Clone(advices), func(a advice) bool { return !a.words.MatchString(said) })
		if len(given) > 0 {
			a := given[key%uint64(len(given))]
			if a.remedy == Elect {
				electionAdvised = true
				continue
			}
			a.follow(t, name, a.words.FindStringSubmatch(said))
			followed = append(followed, a.remedy)
		}
	}
	if len(followed) == 0 && electionAdvised {
		t.elect("", nil)
		return []Remedy{Elect}
	}
	// The controllers end the reason of any election without a quorum with this advice, also while a repair could bring one.
	if len(followed) == 0 && !slices.ContainsFunc(t.brokers, t.awaitsRepair) && strings.Contains(t.blocked, "lockstep admin elect") {
		t.elect("", nil)
		return []Remedy{ElectByDoctor}
	}
	return followed
}

func (t *trial) awaitsRepair(name string) bool {
	b := t.broker(name)
	return b != nil && b.Health().Recovering
}

// restart changes a node's disk while it is down.
func (t *trial) restart(name string, change func(disk *vfs.Mem)) {
	t.halt(false, name)
	change(t.disk(name))
	t.inject(sim.Start, name)
}

// restore puts the segments back as they were, except one to which the broker has appended since.
func (t *trial) restore(name string, _ []string) {
	t.restart(name, func(disk *vfs.Mem) {
		files, _, _ := spoil.Files(t.before[name], "commitlog") // a simulated disk lists its files
		for _, file := range files {
			was, _ := t.before[name].CachedFile(file)
			now, _ := disk.CachedFile(file)
			if len(bytes.TrimRight(now, "\x00")) <= len(bytes.TrimRight(was, "\x00")) {
				_ = spoil.Replace(disk, file, t.before[name]) // if it fails, the refusal stays
			}
		}
	})
}

func (t *trial) makeRoom(name string, _ []string) {
	t.restart(name, func(disk *vfs.Mem) { _ = spoil.Apply(disk, ballast, spoil.Missing, 0) }) // as above
}

func (t *trial) takeOwnStore(name string, _ []string) {
	t.restart(name, func(disk *vfs.Mem) { _ = spoil.Replace(disk, ".", t.before[name]) }) // as above
}

func (t *trial) writeID(name string, match []string) {
	t.restart(name, func(disk *vfs.Mem) { _ = vfs.WriteAtomic(disk, storage.NameIdentity, []byte(match[1])) }) // as above
}

func (t *trial) removeID(name string, _ []string) {
	t.restart(name, func(disk *vfs.Mem) { _ = spoil.Apply(disk, storage.NameIdentity, spoil.Missing, 0) }) // as above
}

func (t *trial) startEmpty(name string, _ []string) {
	t.gaveUp = t.gaveUp || !t.cell.ofControllers() && !t.mixedUp()
	t.refusedSkip = ""
	t.emptied = append(t.emptied, name)
	t.restart(name, (*vfs.Mem).Wipe)
}

var consent = wire.Consent{AcceptLoss: true, Reason: "no copy is left"}

// skip gives up each record that the broker names, until it names no more.
func (t *trial) skip(name string, _ []string) {
	const maxRecords = 64
	t.gaveUp = true
	for range maxRecords {
		b := t.broker(name)
		if b == nil || len(b.Health().Unrepaired) == 0 {
			return
		}
		if b.Health().Gap != "" {
			t.skippedGap = max(t.skippedGap, b.Status().Min)
		}
		h := &wire.SkipDamagedRequest{Offset: slices.Min(b.Health().Unrepaired), Consent: consent}
		if f := t.ask(name, wire.NewRequest(wire.ReqSkipDamaged, 0, h, nil)); f != nil && !succeeded(f) {
			t.refusedSkip = f.Head.Remark
			return
		}
		t.pass(scrubPause + floorPause)
	}
}

// elect lets the controllers choose among all replicas.
func (t *trial) elect(string, []string) {
	t.gaveUp = t.gaveUp || t.wounded(Fault.holdsLog)
	h := wire.ReplicaAction{BrokerName: setup.GroupName(0), Consent: consent}
	t.post.Post(setup.Addr(t.controllers[0], setup.ControllerPort), wire.NewRequest(wire.ReqForceElection, 0, h, nil), nil)
}
