package mutants

// Flow control under overload, and the hand-over that tries another master.

const (
	overloadRule    = "node/broker/internal/overload/rule.go"
	overloadMeter   = "node/broker/internal/overload/meter.go"
	overloadSamples = "node/broker/internal/overload/samples.go"
)

var _ = add(
	Mutant{
		Name: "overload-is-stored", Rule: "overload",
		Why:  "the master stores every send, and all of them time out",
		File: overloadRule,
		Old:  "if e.Capacity == 0 || ahead <= l.Batch {", New: "if true {",
		Drills: []string{"A22"},
	},
	Mutant{
		Name: "shedding-keeps-a-long-backlog", Rule: "overload",
		Why:  "the sends that are not refused still time out",
		File: overloadRule,
		Old:  "return wait > l.target()", New: "return wait > l.Timeout*6/5",
		Drills: []string{"A22"},
	},
	Mutant{
		Name: "burst-is-refused", Rule: "overload",
		Why:  "a burst is refused although all of it would be acknowledged",
		File: overloadRule,
		Old:  "> l.Timeout+margin", New: "> l.target()+0*margin",
		Drills: []string{"A23"},
	},
	Mutant{
		Name: "straggler-causes-refusals", Rule: "overload",
		Why:  "sends are refused for a slow slave that is about to leave the set",
		File: overloadRule,
		Old:  "case b.Essential < b.Unproven/2:", New: "case false:",
		Drills: []string{"A23"}, Plan: "straggler-causes-refusals",
	},
	Mutant{
		Name: "slow-syncs-are-overload", Rule: "overload",
		Why:  "sends are refused although that makes no sync quicker",
		File: overloadSamples,
		Old:  "e.gradual = e.creptUp(l) || x.efficient(l)", New: "e.gradual = true",
		Drills: []string{"A23"},
	},
	Mutant{
		Name: "throttled-disk-is-noticed-late", Rule: "overload",
		Why:  "a disk's backlog takes many time-outs to drain",
		File: overloadSamples,
		Old:  "case e.gradual && s.swelling(e.onset, l):", New: "case false:",
		Drills: []string{"A22"},
	},
	Mutant{
		Name: "prompt-write-hides-a-throttle", Rule: "overload",
		Why:  "a throttled disk is taken for slow syncs, because its first write was too quick to be measured",
		File: overloadSamples,
		Old:  "steepestStep*e.lastPrompt", New: "steepestStep*0",
		Drills: []string{"R"}, Plan: "prompt-write-hides-a-throttle",
	},
	Mutant{
		Name: "sample-ends-within-a-write", Rule: "overload",
		Why:  "the first of the proofs that one write brings looks like a stall",
		File: overloadMeter,
		Old:  "m.openUntil = now.Add(l.resolution())", New: "m.openUntil = now",
		Drills: []string{"A22"}, Plan: "sample-ends-within-a-write",
	},
	Mutant{
		Name: "send-queue-opens-before-the-sample", Rule: "overload",
		Why:  "seconds of sends are stored just before the proof that reveals the overload",
		File: "node/broker/internal/produce/sendqueue.go",
		Old:  "return suspects && roomy", New: "return false && suspects && roomy",
		Drills: []string{"A22"}, Plan: "send-queue-opens-before-the-sample",
	},
	Mutant{
		Name: "prompt-proof-ends-a-suspicion", Rule: "overload",
		Why:  "the first small write after a wait makes the master forget its samples",
		File: overloadMeter,
		Old:  "Shedding || suspects &&", New: "Shedding || false && suspects &&",
		Drills: []string{"A22"}, Plan: "prompt-proof-ends-a-suspicion",
	},
	Mutant{
		Name: "slow-samples-lower-the-capacity", Rule: "overload",
		Why:  "a burst is refused because three samples agreed while the slaves' disks fell behind",
		File: overloadSamples,
		Old:  "max(s.mean(2), s.mean(maxSamples))", New: "s.mean(2)",
		Drills: []string{"A23"}, Plan: "slow-samples-lower-the-capacity",
	},
	// TestDisksThatTakeTurnsCarryTheirMean
	Mutant{
		Name: "catch-up-is-the-capacity", Rule: "overload",
		Why:  "refusals begin late, because one sample was far above what the disks carry",
		File: overloadSamples,
		Old:  "if len(s) <= lasting {", New: "if true {",
		Drills: []string{"R"}, Survivor: true,
	},
	// TestTheLoadOnALongLinkIsNotItsCapacity
	Mutant{
		Name: "long-round-trip-is-measured", Rule: "overload",
		Why:  "a burst to distant slaves is refused, because the usual load was taken for the capacity",
		File: overloadMeter,
		Old:  "if !shedding && m.episode.samples.level(l) {", New: "if false {",
		Drills: []string{"A23"}, Survivor: true,
	},
	// TestABurstSoonAfterAnOverloadIsServed
	Mutant{
		Name: "shedding-outlasts-the-overload", Rule: "overload",
		Why:  "each of a series of bursts is refused because the last one was",
		File: overloadMeter,
		Old:  "if m.calm(now, l) {", New: "if false {",
		Drills: []string{"A23"}, Survivor: true,
	},
	// TestSuspects
	Mutant{
		Name: "slow-onset-raises-no-suspicion", Rule: "overload",
		Why:  "seconds of sends are stored because a throttled disk's first write looked like a slow sync",
		File: overloadMeter,
		Old:  "bound, e.samples[0].efficient(l)", New: "bound, false",
		Drills: []string{"A22"}, Survivor: true,
	},
	Mutant{
		Name: "exact-capacity-has-a-wide-margin", Rule: "overload",
		Why:  "under a mild overload, sends time out for seconds before the first refusal",
		File: overloadRule,
		Old:  "if e.Exact {", New: "if false {",
		Drills: []string{"R"}, Plan: "exact-capacity-has-a-wide-margin",
	},
	Mutant{
		Name: "lull-forgets-the-capacity", Rule: "overload",
		Why:  "clients pause during an overload, and the burst that follows is stored and times out",
		File: overloadSamples,
		Old:  "e.capacity > 0 && s.steady():", New: "false:",
		Plan: "lull-in-an-overload",
	},
	Mutant{
		Name: "small-write-hides-a-slow-disk", Rule: "P26",
		Why:  "a master hands over to a slave whose disk is just as throttled, and nothing is acknowledged for seconds",
		File: "node/broker/internal/env/diskdelay.go",
		Old:  "return max(delay, slowTrace)", New: "return delay",
		Plan: "equally-throttled-disks",
	},
	// TestASuspicionDelaysSendsAndRefusesNone
	Mutant{
		Name: "suspicion-refuses-sends", Rule: "overload",
		Why:  "a send is refused because it has waited for a sample during a stall",
		File: "node/broker/internal/produce/sendqueue.go",
		Old:  "if expired && !heldBack {", New: "if expired {",
		Drills: []string{"A23"}, Survivor: true,
	},
	// TestASuspicionDelaysSendsAndRefusesNone
	Mutant{
		Name: "held-send-is-too-old", Rule: "overload",
		Why:  "a send that has waited for a sample is refused if its timer fires a moment late",
		File: "node/broker/internal/produce/send.go",
		Old:  "waited-p.heldBack >", New: "waited >",
		Drills: []string{"A23"}, Survivor: true,
	},
	Mutant{
		Name: "suspicion-delays-a-refusal", Rule: "overload",
		Why:  "a master below its floor holds each send for seconds before it refuses it",
		File: "node/broker/internal/produce/sendqueue.go",
		Old:  " && pr.log.Admit(pr.env.Now) == nil", New: "",
		Plan: "below-the-floor-after-a-stall",
	},
	// TestAnOrdinaryDayRefusesNothing
	Mutant{
		Name: "long-stall-is-overload", Rule: "overload",
		Why:  "sends are refused while a group catches up after a stall",
		File: overloadSamples,
		Old:  "if s[0].busy > l.Patience {", New: "if false {",
		Drills: []string{"A23"}, Survivor: true,
	},
	Mutant{
		Name: "former-master-floods-its-link", Rule: "overload",
		Why:  "after a hand-over, the sends of stock clients time out on their way to the successor",
		File: "node/broker/internal/produce/shed.go",
		Old:  "if now >= c.until {", New: "if true {",
		Drills: []string{"A22"},
	},
	// TestAFormerMasterRefusesOnlyWhileTheOverloadLasts
	Mutant{
		Name: "former-master-refuses-a-later-burst", Rule: "overload",
		Why:  "a burst is refused long after the overload",
		File: "node/broker/internal/produce/shed.go",
		Old:  "c.until = min(now.Add(l.Memory()), c.latest)", New: "c.until = c.latest",
		Drills: []string{"A23"}, Survivor: true,
	},
	Mutant{
		Name: "join-stops-an-overloaded-group", Rule: "overload",
		Why:  "acknowledgements wait for a slave that cannot catch up",
		File: "node/broker/internal/replication/proven.go",
		Old:  "return prompt || level ||", New: "return true || prompt || level ||",
		Drills: []string{"A22"},
	},
	Mutant{
		Name: "overload-circles-the-master", Rule: "P26",
		Why:  "the mastership goes round among healthy brokers",
		File: "node/controller/internal/election/trial.go",
		Old:  "return st.trial.successor != 0 && now", New: "return false && now",
		Drills: []string{"A22"},
	},
	Mutant{
		Name: "thin-uplink-keeps-its-master", Rule: "P26",
		Why:  "a master whose own links alone are thin stays, and refuses half of the sends",
		File: "node/controller/internal/election/trial.go",
		Old:  "return st.trial.successor != 0 && now", New: "return now",
		Drills: []string{"A23"},
	},
)
