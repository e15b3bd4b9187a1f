package mutants

const expiryPart = "node/broker/internal/expiry/"

// Bugs that delete by an outdated fileReservedTime. They need several faults at once, so the enumeration finds them.
var _ = add(
	Mutant{
		Name: "recovering-replica-has-no-setting", Rule: "R14",
		Why:  "A lagging replica deletes by its old setting while the replicas that know the new one recover, and they follow it.",
		File: expiryPart + "rule.go",
		Old:  "if mayKnowMore && ", New: "if mayKnowMore && false && ",
		Drills: []string{"R"}, Survivor: true, Scope: "expiry-setting",
	},
	Mutant{
		Name: "wait-for-the-master-used-up", Rule: "R14",
		Why:  "A follower that missed one poll days ago does not wait for its master's answer.",
		File: expiryPart + "poll.go",
		Old:  "if j.last != nil && now > ", New: "if false && now > ",
		Drills: []string{"R"}, Survivor: true, Scope: "expiry-setting",
	},
	Mutant{
		Name: "unasked-master-counts-as-heard", Rule: "R14",
		Why:  "A stalled follower deletes by an old setting if its master refuses the poll, or was not asked.",
		File: expiryPart + "poll.go",
		Old:  "return !p.masterHeard", New: "return !p.masterHeard && (len(p.silent) > 0 || p.asked == 0)",
		Drills: []string{"R"}, Survivor: true, Scope: "expiry-setting",
	},
)
