package replication

import (
	"testing"

	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/storage"
)

// TestManyUnresolvedProposals: with as many proposals unresolved as are remembered, the
// one that is sent can be accepted whatever became of the slaves that the others name:
// otherwise a refusal would repeat for ever and the set never change again.
func TestManyUnresolvedProposals(t *testing.T) {
	qm := &Quorum{store: newSlave(storage.Recovered{Identity: storage.Identity{Broker: 1, Store: "s1", Boot: 7}}).store}
	for boot := range ha.Boot(3 * maxProposals) {
		p := qm.proposalFor(ha.NewIDs(1, 2), wire.Members{qm.store.Self(), {Broker: 2, Store: "s2", Boot: boot + 1}})
		p.open++
		if len(qm.set.proposals) > maxProposals {
			t.Fatalf("%d proposals remembered", len(qm.set.proposals))
		}
		if boot >= maxProposals-1 && !p.set.Equal(ha.NewIDs(1)) {
			t.Fatalf("with all places taken %v is proposed as %v", p.set, p.members)
		}
	}
}
