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
)
