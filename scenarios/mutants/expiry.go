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
	Mutant{
		Name: "leaderless-member-is-up-to-date", Rule: "R14",
		Why:  "A cut-off DLedger follower deletes by a fileReservedTime that was raised since.",
		File: expiryPart + "judge.go",
		Old:  "&& j.replica.LeaderSilent()", New: "&& false",
		Drills: []string{"R"}, Plan: "cut-off-follower-outlasts-its-wait", Scope: "expiry-setting",
	},
	Mutant{
		Name: "wait-ends-before-an-election", Rule: "R14",
		Why:  "A cut-off DLedger follower deletes by its old setting before Raft has noticed the leader's silence.",
		File: expiryPart + "poll.go",
		Old:  "max(j.o.RetentionWait, j.leastWait)", New: "j.o.RetentionWait",
		Drills: []string{"R"}, Plan: "retention-wait-shorter-than-an-election",
	},
	Mutant{
		Name: "known-peers-are-all-members", Rule: "R14",
		Why:  "Cut-off DLedger members that lack the others' addresses delete by an old setting.",
		File: expiryPart + "rule.go",
		Old:  " && len(a.Poll.Peers) >= a.OtherMembers", New: "",
		Drills: []string{"R"}, Survivor: true, Scope: "expiry-setting",
	},
	Mutant{
		Name: "wait-runs-without-a-leader", Rule: "R14",
		Why:  "After a long cut, the first heartbeat lets a DLedger follower delete by its old setting.",
		File: expiryPart + "poll.go",
		Old:  " || j.leaderSilent() {", New: " {",
		Drills: []string{"R"}, Survivor: true, Scope: "expiry-setting",
	},
)

var _ = add(Mutant{
	Name: "lone-clock-is-believed", Rule: "R14",
	Why:  "A lone broker that starts with its clock ahead deletes unexpired messages an hour later.",
	File: expiryPart + "rule.go",
	Old:  " && !oldWithoutPause && mayWait:", New: " && !oldWithoutPause && false:",
	Plan: "lone-broker-starts-with-its-clock-ahead", Scope: "expiry-lone",
})
