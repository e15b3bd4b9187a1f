package rehearse

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	testsample "lockstep/internal/sample"
	"lockstep/scenarios"
)

// seedsForALoss is how many seeds may pass before a loss that the contract names has to show.
const seedsForALoss = 20

// The default is no multiple of 2 or 3, so that the sample differs in zones, flush mode and class.

// durabilityFiles has every combination of the keys that say what an acknowledgement proves.
func durabilityFiles() (files []string) {
	policies := []string{
		controlled, controlled + "minInSyncReplicas=1 ", controlled + "totalReplicas=2 ", controlled + "totalReplicas=1 ",
		controlled + "writeLease=replicas ", controlled + "writeLease=off ", controlled + "enableElectUncleanMaster=true ",
		counted, counted + "writeLease=off ", counted + "enableElectUncleanMaster=true ",
		controlled + "allAckInSyncStateSet=false inSyncReplicas=1 minInSyncReplicas=1 ",
		controlled + "allAckInSyncStateSet=false inSyncReplicas=3 ",
		"brokerRole=ASYNC_MASTER ", "brokerRole=SYNC_MASTER ", "brokerRole=SYNC_MASTER totalReplicas=3 ",
	}
	for _, policy := range policies {
		for _, flush := range []string{"SYNC_FLUSH", "ASYNC_FLUSH"} {
			for _, class := range []string{"durable", "received"} {
				files = append(files, policy+"flushDiskType="+flush+" ackClass="+class)
			}
		}
	}
	return append(files, dledger, dledger+" flushDiskType=ASYNC_FLUSH")
}

func TestContractAgreesWithTheRuns(t *testing.T) {
	type placed struct{ lines, zones string }
	name := func(p placed) string { return strings.TrimPrefix(p.lines, controlled) + " zones=" + p.zones }
	var all []placed
	for _, lines := range durabilityFiles() {
		for zones := 1; zones <= 3; zones++ {
			all = append(all, placed{lines, strconv.Itoa(zones)})
		}
	}
	for _, p := range testsample.Of(t, 43, all, name) {
		t.Run(name(p), func(t *testing.T) { checkContract(t, review(t, p.lines, p.zones)) })
	}
}

// checkContract wants no loss where the contract promises none, and a loss where it says that page caches
// or lagging slaves cause one. A loss through an unclean election, a deposed master or the order of
// restarts needs a race that these runs do not force.
func checkContract(t *testing.T, r *Rehearsal) {
	faults := []scenarios.Variant{masterZone}
	switch r.setup.Zones {
	case 2:
		faults = append(faults, otherZone)
	case 3:
		faults = append(faults, masterExit, masterPowerLoss, masterDiskLost, controlPartition)
	}
	for _, f := range r.Measured() {
		if !slices.Contains(faults, f.ID) {
			continue
		}
		// The hosts of a zone restart at once. TestClassicMasterRestartsBeforeItsSlave forces an order.
		allRestart := r.setup.Zones == 1
		needsOrder := strings.Contains(f.CanLose, "before its slaves") || (allRestart && strings.Contains(f.CanLose, "slave"))
		needsRace := f.ID == controlPartition || strings.Contains(f.CanLose, "unclean") || needsOrder
		mustLose := f.CanLose != "" && !needsRace
		lost := runSeed(t, r, f, 1)
		for seed := uint64(2); mustLose && !lost && seed <= seedsForALoss; seed++ {
			lost = runSeed(t, r, f, seed)
		}
		if mustLose && !lost {
			t.Errorf("%s: no run loses %s", f.ID, f.CanLose)
		}
	}
	for _, b := range Summarize("", Requirement{}, r).Breaches {
		t.Errorf("%s: %s:%s", b.Fault, b.Why, b.Replay)
	}
}

func runSeed(t *testing.T, r *Rehearsal, f *Fault, seed uint64) (lost bool) {
	t.Helper()
	for _, job := range f.Jobs(seed) {
		_, rep, err := scenarios.Execute(job.Drill, seed, scenarios.RunOptions{Settings: job.Settings})
		if err != nil {
			t.Fatal(err)
		}
		r.Add(rep)
		lost = lost || rep.Lost > 0
	}
	return lost
}

func TestClassicMasterRestartsBeforeItsSlave(t *testing.T) {
	r := review(t, "brokerRole=SYNC_MASTER totalReplicas=3 flushDiskType=ASYNC_FLUSH ackClass=durable", "2")
	own := slices.IndexFunc(r.Faults, func(f *Fault) bool { return f.ID == masterZone })
	if got := r.Faults[own].CanLose; !strings.Contains(got, "before its slaves") {
		t.Errorf("the contract names the loss %q, and no order of restarts", got)
	}
	d, err := scenarios.Find("testdata/master-restarts-first.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for seed := uint64(1); seed <= seedsForALoss; seed++ { // unsynced writes can survive a power loss
		_, rep, err := scenarios.Execute(d, seed, scenarios.RunOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if rep.Lost == 0 {
			continue
		}
		if rep.Verdict != scenarios.Pass {
			t.Errorf("seed %d: %s: %s", seed, rep.Verdict, rep.Reason)
		}
		return
	}
	t.Error("no run loses the messages in the master's page cache")
}

func TestNoSeedChoosesTheZone(t *testing.T) {
	r := review(t, controlled+"namesrvAddr=n:1", "3")
	own := slices.IndexFunc(r.Faults, func(f *Fault) bool { return f.ID == masterZone })
	f := r.Faults[own]
	runSeed(t, r, f, 4)
	rep := Summarize("", Requirement{RTO: 45_000}, r)
	if f.Runs != 3 || f.Unwritable != 1 || rep.Passed || !strings.HasSuffix(f.Slowest, "masterZone=1 --set failedZone=1") {
		t.Errorf("writes must stop with the zone of the only name server, and with no other: %+v", f)
	}
	if jobs := r.Faults[own+1].Jobs(4); len(jobs) != 6 {
		t.Errorf("%d placements spare the master, want 6", len(jobs))
	}
}
