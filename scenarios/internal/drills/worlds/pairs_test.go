package worlds

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"lockstep/internal/prng"
	"lockstep/internal/sample"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/sim"
)

var (
	pairSeed = flag.Uint64("pair-seed", 1, "draws the targets and the timing of the pairs")
)

// unpaired are the verbs that are no fault, or only a part of one.
var unpaired = []sim.FaultKind{
	sim.Start, sim.Action, sim.DiskDamage, burst, idle, filter, elect, promote, updateTopic, deleteTopic, mend, repeat, snapshotDisk, propose,
	overload, surge, // a bandwidth or a disk-bandwidth
	blackout,                               // a power loss
	lateFounder,                            // a refusal from the start on
	rotTail,                                // rot-record behind a failover
	rotEverywhere, forkRecord, loseEntries, // each waits until the other faults are over, and ends a world
}

func pairedVerbs(mode broker.Mode) []sim.FaultKind {
	all := append(sim.Kinds(), slices.Sorted(maps.Keys(actions))...)
	return slices.DeleteFunc(all, func(verb sim.FaultKind) bool {
		ofControllers := verb == rotController || verb == wipeControllers
		return slices.Contains(unpaired, verb) || (ofControllers && mode != broker.ModeController)
	})
}

var pairArgs = map[sim.FaultKind]int64{
	sim.SlowCPU: 1000, sim.DiskSlow: 50, sim.Delay: int64(200 * time.Millisecond), sim.Loss: 200, sim.Corrupt: 20,
	sim.Bandwidth: 10_000, sim.DiskBandwidth: 2000, sim.WallStep: 3_600_000, sim.ClockDrift: 20_000,
}

// stepsOf is a fault at a broker, with the steps that it needs before it.
func stepsOf(rnd *prng.Source, verb sim.FaultKind, node string) []step {
	s := step{verb: verb, target: node, arg: pairArgs[verb], lasts: harness.Pick(rnd, 400*time.Millisecond, 3*time.Second)}
	if repairActions[verb] != nil || verb == damageFile {
		s.arg, s.lasts = rnd.Between(1, 1<<40), 0
	}
	if !verb.Lasts() || verb == gone {
		s.lasts = 0
	}
	switch verb {
	case damageFile, loseQueueFile, rotEpochFile:
		return []step{{verb: sim.CrashExit, target: node, lasts: 400 * time.Millisecond}, s}
	case remountDisk:
		s.after = 4 * time.Second
		return []step{{verb: unmountDisk, target: node, lasts: 100 * time.Millisecond}, s}
	case rotController:
		s.target = leader
	case wipeControllers:
		s.target = controllers
	case sim.DiskRot, sim.DiskBad:
		s.files = "commitlog"
	}
	if verb.Network() {
		s.target += "|" + servers
	}
	return []step{s}
}

// pair is two faults, of which the second comes while the first lasts or its node recovers.
type pair struct {
	mode    broker.Mode
	verbs   [2]sim.FaultKind
	oneNode bool
}

func (p pair) String() string {
	return fmt.Sprintf("%s,%s,%s,%s", p.mode, p.verbs[0], p.verbs[1], map[bool]string{true: "one", false: "two"}[p.oneNode])
}

func (p pair) has(match func(sim.FaultKind) bool) bool { return slices.ContainsFunc(p.verbs[:], match) }

// world is strict if that admits both faults. Two losses on two nodes need five replicas.
func (p pair) world(rnd *prng.Source) (settings string, nodes [2]string) {
	strict := !p.has(func(verb sim.FaultKind) bool { return !countable(step{verb: verb, target: master}.entry()) })
	harmless := p.has(func(verb sim.FaultKind) bool {
		return actions[verb] == nil && !verb.Destructive() && !faultmodel.Unaimed(verb)
	})
	replicas := 3
	if !p.oneNode && !harmless {
		replicas = 5
	}
	settings = fmt.Sprintf("mode=%s strict=%v replicas=%d inSyncReplicas=%[4]d minInSyncReplicas=%[4]d", p.mode, strict, replicas, replicas/2+1)
	if p.mode == broker.ModeController {
		lease := map[bool]string{true: "off", false: "required"}[slices.Contains(p.verbs[:], sim.ClockFreeze)]
		settings += " controllers=3 allAckInSyncStateSet=true enableElectUncleanMaster=false holdFeatureLevel=false writeLease=" + lease
	}
	first, second := rnd.Intn(replicas), 1+rnd.Intn(replicas-1)
	second = (first + second) % replicas
	if !strict { // only the last ones are victims
		first, second = replicas-1, replicas-2
		if !p.oneNode && countable(step{verb: p.verbs[0], target: master}.entry()) {
			first, second = second, first
		}
	}
	if p.oneNode {
		second = first
	}
	return settings, [2]string{harness.BrokerNode(0, first), harness.BrokerNode(0, second)}
}

// smallWorld keeps a pair cheap.
const smallWorld = "dense=true groups=1 learners=0 workloads= pendingRate=0 proxies=0 pebble=false spareController=false fileReservedTime=0 " +
	"flushDiskType=SYNC_FLUSH ackClass=durable clientProfile=lockstep bodyBytes=1024 checkAll=false "

func (p pair) plan(seed uint64) (*sim.Plan, error) {
	rnd := prng.New(seed)
	settings, nodes := p.world(rnd)
	drawn, err := harness.Drawn(randomWorld, seed, options(smallWorld+settings))
	plan := &sim.Plan{Drill: randomWorld.ID, Seed: seed}
	for _, o := range drawn {
		plan.Set(o.Name, o.Value)
	}
	all := []step{{verb: snapshotDisk, target: brokers}, {verb: burst, target: "@clients", after: 500 * time.Millisecond}}
	for i, verb := range p.verbs {
		steps := stepsOf(rnd, verb, nodes[i])
		steps[0].after = harness.Pick[time.Duration](rnd, 0, 2, 100, 450) * time.Millisecond
		all = append(all, steps...)
	}
	for _, s := range all {
		plan.Faults = append(plan.Faults, s.entry())
	}
	return plan, err
}

func allPairs() (all []pair) {
	for _, mode := range modes {
		verbs := pairedVerbs(mode)
		for _, first := range verbs {
			for _, second := range verbs {
				both := [2]sim.FaultKind{first, second}
				all = append(all, pair{mode, both, true}, pair{mode, both, false})
			}
		}
	}
	return all
}

// Each of these worlds seems at rest before its cluster has dealt with the second fault.
func TestPairsThatEndEarly(t *testing.T) {
	for seed, verbs := range map[uint64][2]sim.FaultKind{
		1034060293212: {sim.Pause, wipeControllers}, // the controllers still wait for the old lease
		870146839781:  {sim.DiskLies, damageFile},   // no scrub has run yet
	} {
		plan, err := pair{broker.ModeController, verbs, true}.plan(seed)
		if err != nil {
			t.Fatal(err)
		}
		_, rep, err := harness.Execute(randomWorld, seed, harness.RunOptions{Plan: plan})
		if err != nil {
			t.Fatal(err)
		}
		if rep.Verdict != harness.Pass {
			t.Errorf("%v: %s", verbs, rep.Reason)
		}
	}
}

func TestPairsOfFaults(t *testing.T) {
	ran, leftOut := 0, 0
	for _, p := range sample.Of(t, 200, allPairs(), pair.String) {
		seed := prng.Hash(*pairSeed, prng.HashString(p.String())) >> 24
		t.Run(p.String(), func(t *testing.T) {
			plan, err := p.plan(seed)
			if err != nil {
				t.Fatal(err)
			}
			_, rep, err := harness.Execute(randomWorld, seed, harness.RunOptions{Plan: plan})
			if err != nil {
				t.Fatal(err)
			}
			ran, leftOut = ran+1, leftOut+min(rep.Marks[sparedMark], 1)
			nothingAdmitted := rep.Verdict == harness.Vacuous && rep.Marks[sparedMark] >= len(p.verbs)
			if rep.Verdict != harness.Pass && !nothingAdmitted {
				t.Errorf("%s: %s\nplan for drill replay:\n%s", rep.Verdict, rep.Reason, plan.Format())
			}
		})
	}
	t.Logf("%d pairs; in %d, the fault model has left a fault out", ran, leftOut)
	if ran >= 30 && leftOut > ran/4 {
		t.Errorf("%d of %d pairs lack a fault", leftOut, ran)
	}
}
