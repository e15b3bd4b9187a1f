// Package overload has the drills of flow control: a group keeps its throughput when it is offered more than it
// can carry, and refuses nothing otherwise.
//
// The daemons have their shipped defaults. To keep a run cheap, links and disks carry only 20 messages a second.
//
// # The guard
//
// A seed of drill A24 draws loaders or a burst, one-way senders, and a stall, a switch, a long link or slow syncs.
// The group carries 330 kB/s, so the window's floor is scaled down to 0.4 s of that. With one-way senders, the send
// queue and the sockets' buffers are scaled alike.
//
//	go run ./cmd/drill sweep --drill A24 --seeds 1..60 --fresh
//	go run ./cmd/drill run A24 --seed 18 --set refuseOverload=false
package overload

import "lockstep/scenarios/internal/harness"

const theme harness.Theme = "overload"
