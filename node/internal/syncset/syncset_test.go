package syncset

import (
	"testing"

	"lockstep/internal/ha"
	"lockstep/node/wire"
)

var master = ha.Incarnation{Broker: 1, Store: "s1", Boot: 7}

// With as many proposals unresolved as are remembered, the one that is sent can be accepted whatever
// became of the slaves that the others name. Otherwise a refusal would repeat for ever.
func TestManyUnresolvedProposals(t *testing.T) {
	s := Start(master, nil, 1)
	for boot := range ha.Boot(3 * MaxProposals) {
		p := s.Propose(Proposal{Set: ha.NewIDs(1, 2), Members: wire.Members{master, {Broker: 2, Store: "s2", Boot: boot + 1}}})
		if len(s.Proposals) > MaxProposals {
			t.Fatalf("%d proposals remembered", len(s.Proposals))
		}
		if boot >= MaxProposals-1 && !p.Set.Equal(ha.NewIDs(1)) {
			t.Fatalf("with all places taken %v is proposed as %v", p.Set, p.Members)
		}
	}
}

func TestProposalCountsUntilEverySendIsRefused(t *testing.T) {
	s := Start(master, nil, 1)
	p := Proposal{Set: ha.NewIDs(1, 2), Members: wire.Members{master, {Broker: 2, Store: "s2", Boot: 1}}}
	s.Propose(p)
	s.Propose(p)
	for _, want := range []ha.IDs{{1, 2}, {1}} {
		s.Refused(p)
		if effective, certain := s.Bounds(nil); !effective.Equal(want) || !certain.Equal(ha.IDs{1}) {
			t.Errorf("%v must agree and %v are certain, want %v and the master", effective, certain, want)
		}
	}
}

// Broker 4 joins the set {1 2 3}, and may be the replacement of broker 3.
func TestRollCall(t *testing.T) {
	for name, c := range map[string]struct {
		call   RollCall
		needed int
		want   ha.IDs
	}{
		"all have answered":       {RollCall{}, 2, ha.IDs{1, 2, 3, 4}},
		"a member is awaited":     {RollCall{Awaited: ha.IDs{3}}, 2, ha.IDs{1, 2, 3}},
		"the joiner is awaited":   {RollCall{Awaited: ha.IDs{4}}, 2, ha.IDs{1, 2, 3}},
		"an outsider is awaited":  {RollCall{Awaited: ha.IDs{5}, Absent: ha.IDs{6}}, 4, ha.IDs{1, 2, 3, 4}},
		"a member is absent":      {RollCall{Absent: ha.IDs{3}}, 3, ha.IDs{1, 2, 4}},
		"absent and awaited":      {RollCall{Absent: ha.IDs{3}, Awaited: ha.IDs{2}}, 2, ha.IDs{1, 2, 3}},
		"too few would remain":    {RollCall{Absent: ha.IDs{2, 3}}, 3, ha.IDs{1, 2, 3}},
		"the joiner alone serves": {RollCall{Absent: ha.IDs{2, 3}}, 2, ha.IDs{1, 4}},
	} {
		s := Start(master, ha.NewIDs(1, 2, 3), 1)
		s.Proven = append(s.Proven, ha.Incarnation{Broker: 2}, ha.Incarnation{Broker: 3})
		joiner := Slave{Self: ha.Incarnation{Broker: 4}, Passed: true}
		p := s.Desired(&Standing{Floor: 2, Needed: c.needed, RollCall: c.call}, []Slave{joiner})
		if !p.Set.Equal(c.want) || len(p.Members) != len(c.want) {
			t.Errorf("%s: the set is %v with the members %v, want %v", name, p.Set, p.Members, c.want)
		}
	}
}
