package exercises

import (
	"fmt"
	"time"

	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

// The fifth and the sixth exercise have two runs each.
var _ = harness.RegisterExercises(slaveExits.build(), masterDies.build(), leaderDies.build(), majorityLost.build(),
	masterCutOff.build(), brokersCutOff.build(), slowDisk.build(), fullDisk.build(), zoneFails.build())

func soon(c *harness.Cast) sim.Trigger { return c.Between(2*time.Second, 5*time.Second) }

// Words that the stand-ins share.
const (
	ifEnoughRemain = "Writes go on if enough replicas remain, and stop otherwise."
	copiesFirst    = "A master must not acknowledge a message with fewer copies than it promises. If too few replicas remain, the pause is intended."
)

var slaveExits = exercise{
	id: "E1", title: "A slave exits", drill: "A1",
	criterion: "Writes go on without it if enough replicas remain. It catches up after its restart.",
	why: "The in-sync set lists the brokers that keep up with the master, and that may succeed it. " +
		"A send waits for their copies, so a dead one must be taken out.",
	faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Strike(sim.CrashExit, soon(c), c.Setup.NotCatchup+c.Setup.CheckSet+8*time.Second, "@slave/a/0")}
	},
	assertions: []harness.Assertion{
		{Name: "set shrunk and committed", Text: "the controllers take the dead slave out of the in-sync set"},
		{Name: "shrink in time", Text: "they do so in time (haMaxTimeSlaveNotCatchup + checkSyncStateSetPeriod, by default 20 s)"},
		{Name: "waits on the old set", Text: "until then, no send is acknowledged without that slave"},
		{Name: "writes as the floor says", Text: "afterwards sends succeed if, and only if, enough brokers are left (minInSyncReplicas)"},
		{Name: "epoch unchanged", Text: "the master does not change"},
		{Name: "back in the set", Text: "the restarted slave catches up and rejoins the set"},
	},
	instead: &exercise{
		id: "E1x", title: "A slave's host dies", drill: "A0", variant: "slave-crash", criterion: ifEnoughRemain,
		why:        copiesFirst,
		assertions: []harness.Assertion{asPredicted, reportsState},
	},
}

var masterDies = exercise{
	id: "E2", title: "The master dies", drill: "A3",
	criterion: "With the defaults, an in-sync slave is master within 3 s. The old master returns as a slave.",
	why:       "A slave in the in-sync set has kept up with the master, so it can take over. Two masters would write two different logs.",
	faults: func(c *harness.Cast) []*sim.Fault {
		intoSend := c.Drawn(0, time.Millisecond)
		return []*sim.Fault{steps.MasterDiesInFlight(sim.CrashExit, soon(c), c.Outage(25*time.Second, 30*time.Second), intoSend)}
	},
	assertions: []harness.Assertion{
		oneNewMaster,
		{Name: "elected when due", Text: "a successor is elected within 2 s of the exit, or of the time-out if the settings require that wait"},
		{Name: "role and route in their windows", Text: "it has the role within 3 s and the route within 5 s; to take writes, it also needs enough replicas"},
		{Name: "first success in its window", Note: noSpareBroker,
			Text: "a send succeeds at most 15 s after the heartbeat time-out or lease, plus the client's own delay"},
		{Name: "clients succeed again", Text: "the new master acknowledges sends before the run ends"},
		{Name: "in-flight sends are sorted", Text: "of the sends in flight at the crash, acknowledged ones are stored and refused ones are not"},
		{Name: "old master returns fenced and follows", Text: "the old master takes no write after its restart, and follows the new one"},
		{Name: "old master re-enters", Text: "it drops what only it had, catches up and rejoins the in-sync set"},
	},
	instead: &exercise{
		id: "E2x", title: "The master dies", drill: "A0", variant: "master-exit",
		criterion:  "A remaining DLedger majority elects a leader. In classic mode writes wait for the master.",
		why:        "DLedger brokers elect a leader among themselves. In classic mode only an operator promotes a slave.",
		assertions: []harness.Assertion{asPredicted, reportsState},
	},
}

var leaderDies = exercise{
	id: "E3", title: "The controllers' leader dies", drill: "A7",
	criterion: "Another controller leads within 5 s. The master stays, and no send fails.",
	why:       "Controllers only decide who is master. Messages do not pass through them, so clients should notice nothing.",
	faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Strike(sim.PowerLoss, soon(c), 20*time.Second+c.Setup.Patience(), "@leader")}
	},
	assertions: []harness.Assertion{
		{Name: "new leader", Text: "another controller leads within 5 s"},
		{Name: "no broker demotes itself", Text: "the master does not step down"},
		{Name: "none is fenced", Text: "its lease does not run out"},
		{Name: "no needless election", Text: "the new leader does not replace it"},
		noSendFails,
	},
	instead: &exercise{
		id: "E3x", title: "The controllers' leader dies", drill: "A0", variant: "leader-crash",
		criterion:  "Another controller takes over. Without one, writes stop if they need the controllers' lease.",
		why:        "An only controller is a single point of failure: nobody else elects a master or renews its lease.",
		assertions: []harness.Assertion{asPredicted, reportsState},
	},
}

var majorityLost = exercise{
	id: "E4", title: "The controllers lose their majority", drill: "A8",
	criterion: "No second master appears. Writes pause on purpose if the master's lease runs out.",
	why: "A master that reaches no majority cannot know whether it has been replaced, so its pause is intended. " +
		"A minority must elect nobody, even if an operator asks. Both rules prevent a second master.",
	faults: func(c *harness.Cast) []*sim.Fault {
		majority := []string{"@leader"}
		for i := range c.Setup.Controllers / 2 {
			majority = append(majority, fmt.Sprint("@follower/", i))
		}
		lasts := 25*time.Second + c.Setup.Patience()
		return []*sim.Fault{harness.Isolate(soon(c), lasts, majority...), harness.Stage("ask-minority", harness.At(11*time.Second), 0, 0)}
	},
	assertions: []harness.Assertion{
		{Name: "nothing committed without quorum", Text: "without a majority, neither the master nor the in-sync set changes"},
		{Name: "the minority elects nobody", Text: "the operator's election is refused, and no second master appears"},
		{Name: "minority's answer says why", Text: "each refusal says that the quorum is missing"},
		{Name: "required: writes end by the deadline", Note: leaseNotRequired,
			Text: "under a lease (writeLease=required), the master acknowledges nothing after its lease has ended"},
		{Name: "lease off: writes go on", Note: leaseNotOff, Text: "without a lease (writeLease=off), the master goes on acknowledging"},
		{Name: "recovers by itself", Text: "when the majority is back, a controller leads and sends succeed, without an operator"},
	},
	instead: &exercise{
		id: "E4x", title: "The controllers lose their majority", drill: "A0", variant: "quorum-loss",
		criterion:  "Writes pause on purpose if the master's lease runs out.",
		why:        "With fewer than three controllers, one failure ends the majority. The master then cannot know whether it has been replaced.",
		assertions: []harness.Assertion{asPredicted, reportsState},
	},
}

var masterCutOff = exercise{
	id: "E5a", title: "The master is cut off from its slaves", drill: "A20", variant: "master-cut-from-slaves",
	criterion: "No send succeeds without its copies. With the defaults, a slave takes over within 3 s.",
	why: "A message that only the cut-off master has could be lost, so it must not count as replicated. " +
		"A slave can take over if it still reaches enough others.",
	assertions: []harness.Assertion{
		loneMasterIsSilent, backIn3s, noCircling,
		{Name: "consumers follow", Text: "consumers get messages from the new master within 5 s more", Note: notTheDefaults},
		allRejoin,
	},
	instead: &exercise{
		id: "E5ax", title: "The master is cut off from its slaves", drill: "A0", variant: "master-cut-from-slaves",
		criterion:  "A DLedger majority elects another leader. A classic master goes on only if it needs no slave.",
		why:        copiesFirst,
		assertions: []harness.Assertion{loneMasterIsSilent, asPredicted, reportsState, allRejoin},
	},
}

var brokersCutOff = exercise{
	id: "E5b", title: "All brokers are cut off from each other", drill: "A14", noProxies: true,
	criterion: "Writes that need a second copy pause on purpose, until the network is back.",
	why: "No broker can make a second copy, so no failover would help. " +
		"The pause is intended: it is better than an acknowledgement that breaks the promise.",
	assertions: []harness.Assertion{
		loneMasterIsSilent,
		{Name: "acknowledgements time out", Text: "at first the master answers every send with FLUSH_SLAVE_TIMEOUT, if its client still waits"},
		{Name: "the set shrinks to the master", Text: "the in-sync set shrinks to the master"},
		{Name: "the floor decides", Text: "after that sends are refused, unless one copy is enough (minInSyncReplicas=1)"},
		{Name: "no election", Text: "the controllers keep the master, because no other broker would do better"},
		allRejoin,
	},
	instead: &exercise{
		id: "E5bx", title: "All brokers are cut off from each other", drill: "A0", variant: "brokers-cut",
		criterion:  "Writes that need a second broker pause on purpose, until the network is back.",
		why:        copiesFirst,
		assertions: []harness.Assertion{loneMasterIsSilent, asPredicted, reportsState, allRejoin},
	},
}

var slowDisk = exercise{
	id: "E6a", title: "The master's disk is slow", drill: "A20", variant: "slow-master-disk",
	criterion:  "With the defaults, a slave takes over within 3 s. The master changes only once.",
	why:        "A master with a slow disk still sends heartbeats, yet holds up the sends. It has to notice that itself, and hand over.",
	assertions: []harness.Assertion{backIn3s, noCircling, raisesAlert(waitsForNoSync), allRejoin},
	instead: &exercise{
		id: "E6ax", title: "A slave's disk is slow", drill: "A11", variant: "disk-slow",
		criterion:  "Writes that can do without that slave go on. Others wait for it, and may time out.",
		why:        copiesFirst,
		assertions: []harness.Assertion{masterGoesOn, reportsState, raisesAlert(waitsForNoSync), allRejoin},
	},
}

// rollOften makes the log need a new segment every few seconds. Only then does a broker feel a full disk.
func rollOften(s *harness.Setup) { s.SegmentBytes, s.BodyBytes = 64<<10, 2048 }

var fullDisk = exercise{
	id: "E6b", title: "The master's disk is full", drill: "A10", pin: rollOften,
	criterion: "The master reports it, hands over to a slave, and recovers without a restart.",
	why: "A master must not acknowledge what it cannot store, and one full disk must not stop the whole group. " +
		"The old master may count as in sync until its next write fails.",
	faults: func(c *harness.Cast) []*sim.Fault {
		// The timers begin only when the segment is full, and the old master may rejoin the set once before it leaves.
		return []*sim.Fault{steps.MasterDiskFault(sim.DiskFull, soon(c), c.Outage(32*time.Second, 34*time.Second), false)}
	},
	assertions: []harness.Assertion{
		{Name: "a full disk refuses and resumes", Text: "the master reports its full disk, refuses or forwards sends, and recovers without a restart"},
		{Name: "a healthy replica takes over", Text: "another broker is master before the disk has room again", Note: staysByCleaning},
		{Name: "returns as a slave only", Text: "the old master follows the new one, and is not elected again", Note: staysByCleaning},
		makesRoom, raisesAlert(cleansBelowAlert),
	},
	instead: &exercise{
		id: "E6bx", title: "A slave's disk is full", drill: "A11", variant: "disk-full", pin: rollOften, criterion: ifEnoughRemain,
		why:        copiesFirst,
		assertions: []harness.Assertion{masterGoesOn, reportsState, makesRoom, raisesAlert(cleansBelowAlert), allRejoin},
	},
}

var zoneFails = exercise{
	id: "E7", title: "The master's zone loses power", drill: "A9", variant: "master-zone",
	criterion: "The other zones take over if they can elect a master. The zone rejoins when it is back.",
	why: "All servers of a zone fail together. Three of a kind in three zones keep their majority. " +
		"Classic mode has no election, and waits for the zone.",
	pin:    func(s *harness.Setup) { s.Zones = 3 },
	caveat: zonesDiffer,
	assertions: []harness.Assertion{
		{Name: "placement decides", Text: "writes resume if, and only if, the other zones can elect, and have a name server and enough replicas"},
		{Name: "the zone returns as followers", Text: "after a failover, the old master returns as a slave"},
		allRejoin, reportsState,
	},
}
