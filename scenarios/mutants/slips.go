package mutants

var _ = add(
	Mutant{
		Name: "unmounted-log-is-cut", Rule: "R13",
		Why:  "Brokers that start without the volumes of their logs cut them, and an empty master takes sends.",
		File: recoveryPart + "hole.go",
		Old:  "if logGone(e) {", New: "if false {",
		Drills: []string{"D9"}, Seeds: 100,
	},
	Mutant{
		Name: "removed-store-exits", Rule: "P5",
		Why:  "A broker whose store was removed exits, and closes the last copy of its newest messages.",
		File: "node/broker/internal/commitlog/disk.go",
		Old:  "if !st.Lingers() {", New: "if true {",
		Drills: []string{"D9"}, Seeds: 100,
	},
	Mutant{
		Name: "moved-store-unnoticed", Rule: "P5",
		Why:  "A master acknowledges sends into a folder that its next start does not open.",
		File: "node/broker/internal/commitlog/location.go",
		Old:  "l.moved = true", New: "l.moved = false",
		Drills: []string{"D9"}, Seeds: 100,
	},
	Mutant{
		Name: "moved-follower-acknowledges", Rule: "P5",
		Why:  "A follower counts for a majority with a copy that its next start does not find.",
		File: "node/broker/internal/dledger/follower.go",
		Old:  "blocked || f.store.Moved()", New: "blocked",
		Drills: []string{"D9"}, Seeds: 100,
	},
	Mutant{
		Name: "empty-log-keeps-queue-offsets", Rule: "R6",
		Why:  "A DLedger member that has given its log up crashes at its first entry, whose queue begins above 0.",
		File: "storage/apply.go",
		Old:  "lo == hi && hi > 0", New: "lo == hi && hi < 0",
		Drills: []string{"D9"}, Seeds: 100,
	},
	Mutant{
		Name: "unmarked-store-believes-queue-ends", Rule: "R6",
		Why:  "A broker that has lost lockstep/ believes a queue's misplaced last entries, and cannot start.",
		File: "storage/apply.go",
		Old:  "!r.ids.Foreign() || r.queuesShowOurLog() {", New: "!r.ids.Foreign() {",
		Drills: []string{"D9"}, Seeds: 100,
	},
)
