package namesrv

import (
	"slices"

	"lockstep/node/wire"
)

// routeData2PublishInfo in the Go client's internal/route.go calls sort.Slice on a route's queues, and compares their indexes.
// That reverses a short list in place. It runs twice for each producer of a client instance, in no fixed order. So of two
// producers either may get the reversed list, and a single one has it for a moment. Their keys then move.
//
// Such a sort is one fixed permutation for each length, and from 64 entries on it leaves most of them where they are. So the
// groups of a FIFO topic are put at those places of a list with 64 entries. The rest have no queues, and the client ignores them.
// A selector thus gets the groups by name, as in Java. Any order that is safe in a short list would differ from Java's.

const paddedLength = 64

// steadyPlaces are the indexes that the sort leaves alone. A test compares them with the Go release in use.
var steadyPlaces = [...]int{
	0, 1, 2, 3, 5, 6, 7, 8, 9, 11, 12, 13, 14, 15, 16, 17, 20, 21, 23, 24,
	30, 32, 33, 34, 35, 36, 39, 41, 42, 43, 44, 45, 46, 47, 48, 49, 50, 51, 52, 54,
}

// padQueues keeps a Go producer from changing the order of a FIFO topic's groups.
func (n *NameServer) padQueues(r *wire.RouteData, topic string) {
	if len(r.QueueDatas) < 2 || len(r.QueueDatas) > len(steadyPlaces) || !n.isFIFO(topic) {
		return
	}
	padded := make([]wire.QueueData, paddedLength)
	for i, q := range r.QueueDatas {
		padded[steadyPlaces[i]] = q
	}
	r.QueueDatas = padded
}

func (n *NameServer) isFIFO(topic string) bool {
	return slices.ContainsFunc(n.rosters.keyed().groups[topic], func(group string) bool { return n.rosters.current[group].Keyed[topic].FIFO })
}
