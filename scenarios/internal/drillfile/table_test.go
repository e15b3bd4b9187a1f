package drillfile

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"lockstep/internal/sample"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

var (
	topologies = map[string]string{
		"controller": "mode: controller", "classic": "mode: classic", "dledger": "mode: dledger", "single": "replicas: 1, controllers: 1",
	}
	// targetKinds has one target for each pattern of parseTarget. plainRoles has the others.
	targetKinds  = []string{"master", "slave", "slaves", "brokers", "follower", "zone/master", "a1", "c1", "n1", "proxy1", "p1", "w1"}
	amountValues = map[string]string{"factor": "20", "permille": "300", "by": "200ms", "bytes-per-second": "20000", "ppm": "500"}
)

// faultCase is one cell of the table: a kind of fault on a kind of target, which runs or is down, once or twice.
type faultCase struct {
	kind             sim.FaultKind
	target, topology string
	down             bool
	times            int
}

func (c faultCase) String() string {
	return fmt.Sprintf("%s,%s,%s,down=%t,times=%d", c.kind, strings.ReplaceAll(c.target, "/", "-"), c.topology, c.down, c.times)
}

func allFaultCases() (all []faultCase) {
	targets := slices.Clone(targetKinds)
	for role := range plainRoles {
		targets = append(targets, role)
	}
	for _, kind := range faultKinds() {
		for _, target := range targets {
			for topology := range topologies {
				for times := 1; times <= 2; times++ {
					all = append(all, faultCase{kind, target, topology, false, times}, faultCase{kind, target, topology, true, times})
				}
			}
		}
	}
	slices.SortFunc(all, func(a, b faultCase) int { return strings.Compare(a.String(), b.String()) })
	return all
}

// file nests the faults in time: the crash outlasts the first, and the first the second. All begin at one
// instant, so that no role moves between them.
func (c faultCase) file() string {
	topology, trigger := topologies[c.topology], ""
	switch c.target {
	case "zone/master":
		topology += ", zones: 3"
	case "proxy1":
		topology += ", proxies: 2"
	case "subject":
		trigger = ", on: Started"
	}
	text := "topology: {" + topology + "}\nload: {rate: 4, queues: 1, clientProfile: lockstep}\nduration: 8s\n"
	if c.topology == "single" {
		text += "settings: {minInSyncReplicas: 1, inSyncReplicas: 1}\n"
	}
	text += "faults:\n"
	if trigger != "" {
		text += "- {crash: a1, for: 100ms}\n"
	}
	if c.down {
		text += fmt.Sprintf("- {crash: %s, for: 6s%s}\n", c.target, trigger)
	}
	for i := range c.times {
		keys := trigger
		if c.kind.Lasts() {
			keys += fmt.Sprintf(", for: %ds", 5-i)
		}
		if amount := amounts[c.kind]; amount != "" {
			keys += ", " + amount + ": " + amountValues[amount]
		}
		text += fmt.Sprintf("- {%s: %s%s}\n", c.kind, c.target, keys)
	}
	return text
}

// mustPass and mustBeStale say, without the engine's rule, what follows from the case alone. Where neither
// holds, the outcome depends on what the nodes were doing.
func (c faultCase) mustPass() bool {
	needsStore := strings.HasPrefix(string(c.kind), "disk-")
	switch {
	case c.times > 1 || c.kind.Spoils() || c.target == "subject":
		return false
	case c.down:
		return c.is(sim.Start, sim.WipeDisk)
	case c.is(sim.Loss, sim.Corrupt): // only a busy link is sure to have a frame hit
		return slices.Contains([]string{"master", "brokers", "zone/master", "clients", "producers"}, c.target)
	case needsStore:
		return !c.storeless() && c.kind != sim.DiskDamage
	}
	return c.kind != sim.Start
}

func (c faultCase) mustBeStale() bool {
	addsUp := c.is(sim.SlowCPU, sim.DiskSlow, sim.DiskSyncDrop, sim.DiskRot, sim.DiskBad, sim.DiskDamage,
		sim.Reset, sim.Delay, sim.Loss, sim.Corrupt, sim.WallStep, sim.ClockDrift)
	// A wiped slave has lost its id, so the role passes at once to the other member of the set.
	moves := c.kind == sim.WipeDisk && c.target == "slave" && c.topology == "controller"
	switch {
	case c.times > 1 && !addsUp && !moves:
		return true
	case strings.HasPrefix(string(c.kind), "disk-") && c.storeless():
		return true
	case c.down:
		return !c.is(sim.Start, sim.CrashSilent, sim.PowerLoss, sim.WipeDisk, sim.DiskRot, sim.DiskBad, sim.DiskDamage, sim.WallStep)
	}
	return c.is(sim.Start, sim.DiskDamage)
}

// mayNeedOperator is true of faults that take the only store, several stores, or that of a classic master.
func (c faultCase) mayNeedOperator() bool {
	several := slices.Contains([]string{"slaves", "brokers", "followers", "controllers"}, c.target)
	classicMaster := c.topology == "classic" && c.target != "slave"
	takesStore := c.kind.Destructive() || c.is(sim.DiskEIO, sim.DiskReadOnly)
	return takesStore && (several || classicMaster || c.topology == "single")
}

func (c faultCase) is(kinds ...sim.FaultKind) bool { return slices.Contains(kinds, c.kind) }

func (c faultCase) storeless() bool {
	return slices.Contains([]string{"n1", "proxy1", "p1", "w1", "namesrvs", "clients", "producers", "watchers"}, c.target)
}

// TestEveryFaultOnEveryTarget: each case is refused, has its effect, or is stale and says what to change.
// None blames the product.
func TestEveryFaultOnEveryTarget(t *testing.T) {
	for _, c := range sample.Of(t, 200, allFaultCases(), faultCase.String) {
		t.Run(c.String(), c.check)
	}
}

func (c faultCase) check(t *testing.T) {
	d, err := parse("x.yaml", []byte(c.file()))
	if err != nil {
		if c.target != "rest" && !strings.Contains(err.Error(), "or more for the") {
			t.Fatalf("refused, although the cluster has the target: %v", err)
		}
		return
	}
	run, rep, err := harness.Execute(d, 1, harness.RunOptions{})
	if err != nil {
		t.Fatal(err)
	}
	blamesFaults := rep.Signature() == "liveness/needs-operator" || rep.Signature() == "faults/no-store-left"
	missed := rep.MissedFaults()
	switch {
	case rep.Verdict == harness.Pass && (c.mustBeStale() || len(missed) > 0):
		t.Errorf("false pass: %v", rep.Faults)
	case rep.Verdict == harness.Pass:
		c.checkExits(t, run)
	case blamesFaults && c.mayNeedOperator():
	case rep.Verdict != harness.Stale:
		t.Errorf("false alarm: %s", rep.Reason)
	case len(missed) == 0:
		t.Errorf("stale without a missed fault: %s", rep.Reason)
	case c.mustPass():
		t.Errorf("a fault that happened is stale: %s", rep.Reason)
	case missed[0].Remedy == "" || missed[0].Line == 0:
		t.Errorf("no line or no remedy: %s", rep.Reason)
	}
}

// checkExits wants to have seen the end of each process that a fault of the run claims.
func (c faultCase) checkExits(t *testing.T, run *harness.Run) {
	t.Helper()
	if !c.kind.Kills() && c.kind != sim.Stop {
		return
	}
	for _, name := range run.Judge.Struck[len(run.Judge.Struck)-1].Fault.Nodes {
		if !slices.ContainsFunc(run.Judge.Lives, func(l sim.LifeChange) bool { return l.Node == name && l.Phase == sim.Down }) {
			t.Errorf("%s never went down", name)
		}
	}
}
