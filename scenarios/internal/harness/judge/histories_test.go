package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/controller"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
	"lockstep/storage"
	"lockstep/storage/vfs"
	"lockstep/storage/vfs/spoil"
)

const group = "broker-a"

// history is a judge with three disks, to which a test does everything by hand.
type history struct {
	*Judge
	t      *testing.T
	clock  *int64
	disks  map[string]*vfs.Mem
	failed []string
}

func newHistory(t *testing.T) *history {
	j, now := testJudge()
	h := &history{Judge: j, t: t, clock: now, disks: map[string]*vfs.Mem{}}
	j.truth.disk = func(node string) *vfs.Mem {
		h.disks[node] = cmp.Or(h.disks[node], vfs.NewMem(vfs.MemOptions{}))
		return h.disks[node]
	}
	for id := range ha.BrokerID(3) {
		h.register(setup.BrokerNode(0, int(id)), id+1)
	}
	j.truth.Group(group).last = &controller.Record{Master: 1, Epoch: 1, Set: ha.NewIDs(1, 2)}
	j.Ledger.SetPolicy(group, checker.Policy{All: true, Min: 2, Class: ha.ClassDurable})
	h.wait(time.Minute)
	return h
}

func (h *history) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *history) wait(d time.Duration) { *h.clock += int64(d) }

func (h *history) register(node string, id ha.BrokerID) {
	h.must(vfs.WriteAtomic(h.truth.disk(node), storage.NameIdentity, fmt.Appendf(nil, "cluster#%s#%d#x", group, id)))
	h.OnEvent(event.Event{Kind: event.BrokerRegistered, Node: "c1", Group: group, Broker: id})
}

// fault begins and ends a fault. The caller does what it does to the disk.
func (h *history) fault(kind sim.FaultKind, node string, arg int64, effect func(*vfs.Mem)) {
	f := &sim.Fault{Kind: kind, Nodes: []string{node}, Arg: arg}
	h.OnFault(f, false)
	if effect != nil {
		effect(h.truth.disk(node))
	}
	h.OnFault(f, true)
}

// store gives nodes a log of one message.
func (h *history) store(nodes ...string) {
	p, err := storage.PrepareRecord(nil, &storage.Draft{Topic: setup.Topic, Body: []byte("body"), Properties: []byte("KEYS\x01k\x02")})
	h.must(err)
	record := make([]byte, p.Size())
	p.Place(record, 0, 0, 1)
	for _, node := range nodes {
		h.must(vfs.MkdirAllSync(h.disks[node], logDir))
		h.must(vfs.WriteAtomic(h.disks[node], h.truth.Segment(0), record))
	}
}

func (h *history) acknowledge() {
	h.Ledger.Acknowledged(checker.Ack{Key: "k", Group: group, Master: 1, Epoch: 1, At: h.now()})
}

func (h *history) rot(node string) {
	h.fault(sim.DiskRot, node, 0, func(d *vfs.Mem) { h.must(spoil.Apply(d, logDir, spoil.Zeroed, 0)) })
}

func (h *history) findings() string {
	for _, f := range slices.Concat(h.Ledger.Findings(), h.Invariants.Findings()) {
		h.failed = append(h.failed, f.Name)
	}
	return strings.Join(h.failed, " ")
}

// histories are played by name, and must end with just the given findings.
type histories map[string]struct {
	want string
	play func(*history)
}

func (all histories) run(t *testing.T, before, after func(*history)) {
	for name, c := range all {
		h := newHistory(t)
		before(h)
		c.play(h)
		if after(h); h.findings() != c.want {
			t.Errorf("%s: found %q, want %q", name, h.failed, c.want)
		}
	}
}

func nothing(*history) {}

func TestLedgerAsksALyingDiskAfterItsPowerLoss(t *testing.T) {
	cut := func(h *history) { h.askDisks(); h.Ledger.Cut(group, 2, 0, h.now()) }
	powerLoss := func(h *history) {
		h.fault(sim.PowerLoss, "a2", -1, func(d *vfs.Mem) {
			h.OnLife(sim.LifeChange{Node: "a2", Phase: sim.Down})
			d.Crash(vfs.PowerLoss, vfs.KeepNothing)
		})
	}
	acknowledge := func(h *history) { h.store("a1", "a2"); h.acknowledge() }
	histories{
		"an honest disk keeps its copy": {"cut-promised", func(h *history) { acknowledge(h); powerLoss(h) }},
		"a lying one loses it": {"", func(h *history) {
			h.disks["a2"].SetFaults(vfs.NewRules(vfs.Rule{Kind: vfs.OpSync, Count: 100, Fault: vfs.Fault{Lie: true}}))
			acknowledge(h)
			powerLoss(h)
		}},
	}.run(t, nothing, cut)
}

func TestLedgerAsksTheDisk(t *testing.T) {
	joinAs4 := func(h *history) {
		h.register("a2", 4)
		h.Ledger.Joined(group, 4, 1, h.now())
	}
	endOn1 := func(h *history) { h.Ledger.Final(checker.Promotion{Group: group, Master: 1}) }
	histories{
		"a damaged store joins under a new id": {"", func(h *history) { h.rot("a2"); joinAs4(h) }},
		"it joins without the damaged part": {"joined-lacking", func(h *history) {
			h.rot("a2")
			h.OnEvent(event.Event{Kind: event.Started, Node: "a2"})
			joinAs4(h)
		}},
		"it joins without what it has deleted": {"joined-lacking", func(h *history) {
			h.must(h.disks["a2"].Remove(h.truth.Segment(0)))
			h.must(h.disks["a2"].SyncDir(logDir))
			joinAs4(h)
		}},
		"a copy binds its disk under a new id": {"cut-promised", func(h *history) { h.register("a2", 4); h.Ledger.Cut(group, 4, 0, h.now()) }},
		"a damaged copy may be cut":            {"", func(h *history) { h.rot("a2"); h.Ledger.Cut(group, 2, 0, h.now()) }},
		"the last master has repaired it":      {"", func(h *history) { h.rot("a1"); h.store("a1"); endOn1(h) }},
		"the last master has not":              {"lost", func(h *history) { h.rot("a1"); endOn1(h) }},
		"no copy is left to repair it from":    {"", func(h *history) { h.rot("a1"); h.rot("a2"); endOn1(h) }},
	}.run(t, func(h *history) { h.store("a1", "a2"); h.acknowledge() }, nothing)
}

func TestCopyDiesBeforeItsAcknowledgement(t *testing.T) {
	wipe := func(h *history) {
		h.fault(sim.WipeDisk, "a2", 0, (*vfs.Mem).Wipe)
		h.OnLife(sim.LifeChange{Node: "a2", Phase: sim.Up})
	}
	histories{
		"by rot":            {"", func(h *history) { h.store("a2"); h.rot("a2") }},
		"with its disk":     {"", func(h *history) { h.store("a2"); wipe(h) }},
		"long before":       {"member-lacks-it", func(h *history) { h.store("a2"); wipe(h); h.wait(time.Minute) }},
		"it was never made": {"member-lacks-it", wipe},
	}.run(t, func(h *history) { h.store("a1") }, (*history).acknowledge)
}

func TestSecondFaultFindsATornCopy(t *testing.T) {
	for _, filler := range []byte{0, 0xa5} {
		tear := func(h *history) {
			record, err := vfs.ReadFile(h.disks["a2"], h.truth.Segment(0))
			h.must(err)
			for i := len(record) / 2; i < len(record); i++ {
				record[i] = filler
			}
			h.must(vfs.WriteAtomic(h.disks["a2"], h.truth.Segment(0), record))
		}
		losePower := func(h *history) { h.fault(sim.PowerLoss, "a2", 0, func(*vfs.Mem) { tear(h) }) }
		histories{
			"it was whole before": {"", func(h *history) { losePower(h); h.rot("a2") }},
			"it was copied again": {"", func(h *history) { tear(h); losePower(h); h.store("a2"); losePower(h) }},
			"it was never whole":  {"member-lacks-it", func(h *history) { tear(h); losePower(h); h.rot("a2") }},
		}.run(t, func(h *history) { h.store("a1", "a2") }, (*history).acknowledge)
	}
}

func TestElectionNeedsACause(t *testing.T) {
	complains := false
	elect := func(h *history) {
		m := &memberJudge{Judge: h.Judge, impaired: map[electionID]bool{}, complains: func(string) bool { return complains }}
		m.fail = func(_, name, _ string, _ ...any) { h.failed = append(h.failed, name) }
		for epoch := range ha.MasterEpoch(2) {
			h.wait(time.Minute)
			e := event.Event{Kind: event.Elected, Group: group, Broker: 1, Epoch: epoch + 1, At: h.now()}
			h.Events = append(h.Events, e)
			m.checkCause(e)
		}
	}
	damageQueue := func(h *history) {
		h.must(vfs.WriteAtomic(h.disks["a1"], "queue", []byte("entry")))
		h.must(h.disks["a1"].Rot("queue", 0, 1))
	}
	const needless = "needless-election"
	histories{
		"none":                        {needless, nothing},
		"earlier damage":              {"", damageQueue},
		"damage that was repaired":    {needless, func(h *history) { damageQueue(h); h.must(vfs.WriteAtomic(h.disks["a1"], "queue", nil)) }},
		"an earlier full disk":        {"", func(h *history) { h.fault(sim.DiskFull, "a1", 0, nil); complains = true }},
		"one that it has got over":    {needless, func(h *history) { h.fault(sim.DiskFull, "a1", 0, nil) }},
		"a complaint without a fault": {needless, func(*history) { complains = true }},
		"a pause of the master":       {"", func(h *history) { h.OnFault(&sim.Fault{Kind: sim.Pause, Nodes: []string{"a1"}}, false) }},
		"a pause of a slave":          {needless, func(h *history) { h.OnFault(&sim.Fault{Kind: sim.Pause, Nodes: []string{"a2"}}, false) }},
	}.run(t, func(h *history) { h.setup.Strict, complains = true, false }, elect)
}

func TestLeaseOutlastedByOneStep(t *testing.T) {
	writable := func(h *history, node string, epoch ha.MasterEpoch) {
		h.OnEvent(event.Event{Kind: event.Writable, Node: node, Group: group, Epoch: epoch})
	}
	replacedInAStep := func(h *history) {
		WatchSteps(h.Judge, func(node string) bool { return node == "a1" })
		writable(h, "a2", 2)
	}
	histories{
		"the old master is in a step": {"", replacedInAStep},
		"it is idle":                  {"lease-overlap", func(h *history) { writable(h, "a2", 2) }},
		"it acknowledges afterwards":  {"lease-overlap", func(h *history) { replacedInAStep(h); h.Invariants.Acknowledged("a1", group, 1, h.now()) }},
	}.run(t, func(h *history) { writable(h, "a1", 1) }, nothing)
}

func TestRepeatIsStoredAgain(t *testing.T) {
	restart := func(h *history) { h.OnLife(sim.LifeChange{Node: "a1", Phase: sim.Up, Ordinal: 2}) }
	expire := func(h *history) { h.OnEvent(event.Event{Kind: event.Expired, Node: "a1", At: h.now()}) }
	step := func(h *history, d time.Duration) { h.fault(sim.WallStep, "a1", d.Milliseconds(), nil) }
	firstTry := func(h *history) {
		h.setup.Proxies, h.setup.Reserved = 1, 4*time.Second
		h.wait(time.Second)
	}
	secondTry := func(h *history) {
		h.noteTry("k")
		ops := []checker.Op{{Kind: checker.Send, Key: "k", Status: checker.Done, Invoke: int64(time.Minute), Return: h.now()}}
		if h.AllowOneCopy(ops); ops[0].UnknownTries == 0 {
			h.failed = append(h.failed, "duplicated")
		}
	}
	histories{
		"after a restart":                  {"duplicated", restart},
		"after a step of the clock":        {"duplicated", func(h *history) { step(h, time.Hour) }},
		"after both":                       {"", func(h *history) { step(h, time.Hour); restart(h) }},
		"after a restart and a small step": {"duplicated", func(h *history) { step(h, time.Minute); restart(h) }},
		"after its original has expired":   {"", func(h *history) { h.wait(4 * time.Second); expire(h) }},
		"after older ones have":            {"duplicated", expire},
		"late, while nothing has":          {"duplicated", func(h *history) { h.wait(4 * time.Second) }},
	}.run(t, firstTry, secondTry)
}
