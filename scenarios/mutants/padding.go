package mutants

var _ = add(Mutant{
	Name: "padding-over-a-record", Rule: "P24",
	Why:  "a new master pads a segment where the old one holds a small record: both count to the old epoch, so the handshake keeps different bytes",
	File: "node/broker/internal/commitlog/barrier_room.go",
	Old:  "return rest < BarrierRoom &&",
	New:  "return rest < 0 &&",
	Edits: []Edit{{
		File: "node/broker/internal/authority/promotion.go",
		Old:  "if n == 0 {",
		New:  "if n >= 0 {",
	}},
	Drills: []string{"M-users"},
	Plan:   "padding-over-a-record",
	Seeds:  100,
})
