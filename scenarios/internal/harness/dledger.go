package harness

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/sim"
)

// fitDLedger states Raft's promise in the ledger's terms: durable copies on a majority.
func (s *Setup) fitDLedger() {
	if s.Mode == broker.ModeDLedger {
		majority := s.Replicas/2 + 1
		s.All, s.Count, s.Min, s.Flush, s.Class = false, majority, majority, broker.SyncFlush, ha.ClassDurable
	}
}

// dledgerOptions makes the broker a1 member n0 of its group, and so on.
func (s *Setup) dledgerOptions(o *broker.Options, g int, host string) {
	if s.Mode != broker.ModeDLedger {
		return
	}
	peers := Names(s.Replicas, func(i int) string { return fmt.Sprintf("n%d-%s", i, Addr(BrokerNode(g, i), HAPort)) })
	o.DLegerGroup, o.DLegerPeers, o.DLegerSelfID = GroupName(g), strings.Join(peers, ";"), fmt.Sprintf("n%d", nodeNumber(host)-1)
}

// dledgerCore is any majority of a group, or all of it if a member may have to recover its vote.
func (r *Run) dledgerCore(all []string) []string {
	if r.Setup.Reserved > 0 || slices.ContainsFunc(r.Judge.Struck, func(s Struck) bool { return s.Fault.Kind == sim.PowerLoss || s.Fault.Kind.Destructive() }) {
		return all
	}
	return r.some(all, r.Setup.Count)
}

// discardsExpired reports whether a truncation empties the log of a DLedger member that has
// announced its rebuild, and that a peer's retention has passed. It excuses no loss.
func (j *Judge) discardsExpired(e event.Event) bool {
	if j.truth.mode != broker.ModeDLedger || e.Off != j.truth.MinOffset(e.Group, j.truth.ID(e.Node)) {
		return false
	}
	if e.Off > e.Off2 {
		return true // the second half: the emptied log moves forward, and no byte is cut
	}
	_, announced := j.First(event.RebuildNeeded, func(x event.Event) bool { return x.Node == e.Node && x.Off == e.Off2 })
	return announced && slices.ContainsFunc(j.truth.Brokers(e.Group), func(id ha.BrokerID) bool { return j.truth.MinOffset(e.Group, id) > e.Off })
}

// contradictsMode reports a setting that the drawn mode would ignore.
func (s *Setup) contradictsMode(set []Option) bool {
	fixedByRaft := []string{"allAckInSyncStateSet", "inSyncReplicas", "minInSyncReplicas", "flushDiskType", "ackClass"}
	return given(set, "controllers") ||
		s.Mode == broker.ModeDLedger && slices.ContainsFunc(fixedByRaft, func(name string) bool { return given(set, name) })
}
