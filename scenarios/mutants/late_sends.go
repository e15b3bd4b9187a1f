package mutants

const lateSends = "node/broker/internal/core/latesends.go"

var lateSendDrills = []string{"M-late-send"}

// What keeps a send that has timed out from being stored after later ones.
var _ = add(
	Mutant{
		Name: "replaced-master-forwards-late", Rule: "send order",
		Why:  "a master that was cut off forwards the sends that have timed out meanwhile",
		File: lateSends,
		Old:  "r.Stop() == role.StopNot && !b.mode.gaveWay()", New: "false",
		Drills: lateSendDrills,
	},
	Mutant{
		Name: "replaced-master-drops-go-one-way", Rule: "forwarding",
		Why:  "a master that was cut off drops Go's one-way sends to a topic without keys",
		File: lateSends,
		Old:  "return topic.IsFIFO() || topic.Order", New: "return topic.IsFIFO() || true",
		Drills: lateSendDrills,
	},
	Mutant{
		Name: "outdated-connection-stays-open", Rule: "forwarding",
		Why:  "a master that was cut off goes on refusing a producer whose route still names it",
		File: lateSends,
		Old:  "\t\tb.late.Refused(now, s)\n", New: "",
		Drills: lateSendDrills,
	},
	Mutant{
		Name: "old-connection-stores-late", Rule: "send order",
		Why:  "a send on a connection that its producer has left is stored after those of the next connection",
		File: "node/broker/internal/latesend/overtaken.go",
		Old:  "f.Head.Opaque-other.firstOpaque < 0", New: "false",
		Drills: lateSendDrills,
	},
	Mutant{
		Name: "old-tunnel-stores-late", Rule: "send order",
		Why:  "a send on a connection that a proxy has left is stored after those of the next connection",
		File: "node/broker/internal/latesend/overtaken.go",
		Old:  "other.relayedAt.Sub(relayedAt) >= silence", New: "false",
		Drills: lateSendDrills,
	},
)
