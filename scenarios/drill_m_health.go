package scenarios

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/sim"
	"lockstep/storage"
)

var _ = register(fullMaster, fullSlave, allDisksFull, damagedMaster, allCopiesDamaged)

// sickFor is how long the faults of these drills last.
const sickFor = 30 * time.Second

// healthDrill completes a drill of three replicas whose only stage is fault.
func healthDrill(d Drill, fault func(r *Run)) *Drill {
	pin := d.Pin
	d.Pin = func(rnd *prng.Source, s *Setup) {
		trio(rnd, s, 3)
		s.SegmentBytes, s.Rate, s.BodyBytes, s.NotCatchup = 64<<10, 50, 512, 15*time.Second
		if pin != nil {
			pin(rnd, s)
		}
	}
	d.Broker = func(_ *Run, _ sim.Life, o *broker.Options) { o.MaxTailBytes = 64 << 10 } // old records come from the disk
	d.Begin = func(r *Run) {
		r.add(sim.NodeSpec{Name: lateNode, Late: true, Boot: r.bootClient(lateNode), App: func(sim.Life, node.Machine) sim.App {
			return r.Load.NewWatcher(lateWatcher, true)
		}})
		r.stage(d.Name, func(*sim.Fault) {
			r.note("sick")
			fault(r)
		})
	}
	d.Faults = func(c *Cast) []*sim.Fault {
		return []*sim.Fault{Stage(d.Name, c.Between(8*time.Second, 10*time.Second), sickFor, 0)}
	}
	d.Chaos, d.Least = int64(55*time.Second), checker.Activity{Before: 20, After: 20}
	d.Assertions = append(d.Assertions, Assertion{NoLoss, "no acknowledged message is lost, under any policy", func(r *Run) string {
		if lost := r.Judge.Ledger.Counts.Lost; lost > 0 {
			return fmt.Sprintf("%d lost", lost)
		}
		return ""
	}})
	return &d
}

var fullMaster = healthDrill(Drill{
	ID: "M-full-master", Name: "full-master",
	Story:      "The master's disk fills up while its slaves have room. It hands over once, without loss under any policy, and rejoins when it has room again.",
	Pin:        func(rnd *prng.Source, s *Setup) { s.All = pick(rnd, true, false) },
	Assertions: []Assertion{successorWrites, electionsAfterFault(1), victimRejoins},
}, func(r *Run) { r.strike(sim.DiskFull, sickFor, r.aim(r.one("@master/a"))) })

var fullSlave = healthDrill(Drill{
	ID: "M-full-slave", Name: "full-slave",
	Story: "A slave's disk fills up. It leaves the SyncStateSet at once instead of holding up sends, and rejoins when it has room again.",
	Assertions: []Assertion{
		{"leaves the set", "a set without the slave commits within 3 s of its first failed write", func(r *Run) string {
			full, _ := r.Judge.First(event.DiskFull, nil)
			e, ok := r.Judge.First(event.SetAltered, func(e event.Event) bool { return e.At > r.stamp("sick") && !e.Set.Has(r.victim) })
			if !ok || e.At > full.At+r.within(3*time.Second) {
				return "the slave stayed in the set after " + at(full.At)
			}
			return ""
		}},
		electionsAfterFault(0), victimRejoins,
	},
}, func(r *Run) { r.strike(sim.DiskFull, sickFor, r.aim(r.one("@slave/a/0"))) })

var allDisksFull = healthDrill(Drill{
	ID: "M-all-full", Name: "all-full",
	Story:      "All disks fill up, and the slaves get room a few seconds before the master. The master stays and resumes by itself.",
	Assertions: []Assertion{masterResumes, electionsAfterFault(0)},
}, func(r *Run) {
	m := r.one("@master/a")
	r.strike(sim.DiskFull, sickFor, m)
	r.strike(sim.DiskFull, sickFor-8*time.Second, others(r.resolve("@brokers/a"), m)...)
})

var damagedMaster = healthDrill(Drill{
	ID: "M-damaged-master", Name: "damaged-master",
	Story: "An old record rots on the master and on one slave, and a new consumer asks for it. The master hands over once, to the replica with the whole copy.",
	Assertions: []Assertion{successorWrites, electionsAfterFault(1),
		{"the whole copy leads", "the elected broker finds no damage", func(r *Run) string {
			elected, _ := r.electionAfter(r.stamp("sick"))
			if e, ok := r.Judge.First(event.DamageFound, ofBroker(elected.Broker)); ok {
				return e.Node + " was elected: " + e.Text
			}
			return ""
		}},
	},
}, func(r *Run) { r.rotFirstMessage(r.aim(r.one("@master/a")), r.one("@slave/a/0")) })

var allCopiesDamaged = healthDrill(Drill{
	ID: "M-all-damaged", Name: "all-damaged",
	Story:      "The same old record rots on every replica, and a new consumer asks for it. The slaves check their copies, so the master stays. All are healthy again once the files are restored.",
	Assertions: []Assertion{reportedByAll(event.DamageFound), reportedByAll(event.DamageGone), electionsAfterFault(0)},
}, func(r *Run) { r.rotFirstMessage(r.resolve("@brokers/a")...) })

var successorWrites = Assertion{"a successor takes writes", "another broker is writable within 15 s of the fault", func(r *Run) string {
	e, ok := r.Judge.First(event.Writable, func(e event.Event) bool { return e.At > r.stamp("sick") && e.Broker != r.victim })
	if !ok || e.At > r.stamp("sick")+r.within(15*time.Second) {
		return "no other broker became writable in time"
	}
	return ""
}}

var masterResumes = Assertion{"the master resumes", "the master is writable again within 5 s of having room", func(r *Run) string {
	room := r.stamp("sick") + int64(sickFor)
	if e, ok := r.Judge.First(event.Writable, func(e event.Event) bool { return e.At >= room }); !ok || e.At > room+r.within(5*time.Second) {
		return "it did not become writable in time"
	}
	return ""
}}

var victimRejoins = Assertion{"rejoins the set", "the broker is back in the set once it has room", func(r *Run) string {
	if r.Judge.Count(event.SetAltered, func(e event.Event) bool { return e.At >= r.stamp("sick")+int64(sickFor) && e.Set.Has(r.victim) }) == 0 {
		return "no later set names it"
	}
	return ""
}}

func electionsAfterFault(want int) Assertion {
	return Assertion{"mastership does not circle", fmt.Sprintf("the number of elections after the fault is %d", want), func(r *Run) string {
		first, ok := r.electionAfter(r.stamp("sick"))
		got := 0
		if last, _ := r.Truth.Newest(GroupName(0)); ok {
			got = int(last-first.Epoch) + 1
		}
		if got != want {
			return fmt.Sprintf("%d elections", got)
		}
		return ""
	}}
}

func reportedByAll(kind event.Kind) Assertion {
	return Assertion{"all report " + kind.String(), "every broker reports " + kind.String(), func(r *Run) string {
		for _, n := range r.resolve("@brokers/a") {
			if r.Judge.Count(kind, func(e event.Event) bool { return e.Node == n }) == 0 {
				return n + " does not"
			}
		}
		return ""
	}}
}

// rotFirstMessage flips a bit of the oldest message on the nodes for sickFor, and starts
// a consumer that reads from the beginning.
func (r *Run) rotFirstMessage(nodes ...string) {
	name := r.Truth.segment(0)
	log, _ := r.disk(nodes[0]).DurableAt(name, 0, int(r.Setup.SegmentBytes))
	check := storage.Check{MaxRecord: len(log), Segment: r.Setup.SegmentBytes}
	f := storage.Next(log, 0, check)
	for f.Kind == storage.FoundRecord && string(f.Record.Topic) != Topic {
		f = storage.Next(log[f.Record.End():], f.Record.End(), check)
	}
	if f.Kind != storage.FoundRecord {
		r.fail("plan", "stale", "no message in the first segment of %s", nodes[0])
		return
	}
	place := fmt.Sprintf("%s@%d", name, int(f.Record.Physical)+f.Size/2)
	flip := func() { r.inject(&sim.Fault{Kind: sim.DiskRot, Nodes: nodes, Text: place}) }
	flip()
	r.inject(&sim.Fault{Kind: sim.Start, Nodes: []string{lateNode}})
	r.after(sickFor, func() {
		r.operator("restores " + name)
		flip()
	})
}
