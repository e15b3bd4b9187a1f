package controller

import (
	"testing"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node/wire"
)

func (b *book) electEarly(cs ...candidate) *elect {
	e := b.elect(cs...)
	e.early, e.exclude = true, b.rec().Master
	return e
}

// A set change can commit between an election's proposal and its own commit.
func TestEarlyElectionChecksThePolicyWhenApplied(t *testing.T) {
	for _, policy := range []ha.AckPolicy{ha.AckAll, ha.AckUnknown, 1, 2} {
		b := led(t, 2)
		b.must(b.elect(b.cand(2, 0)))
		e := b.electEarly(b.cand(1, 0), b.cand(3, 0))
		if ch := e.choose(b.rec()); ch.winner == nil {
			t.Fatalf("below the floor: %s", ch.why)
		}
		join := b.alter(1, 2, 3)
		join.policy = policy
		b.must(join)
		if policy == ha.AckAll {
			b.must(e)
		} else {
			b.refused(e, wire.CodeElectMasterFailed, "waiting for its lease")
		}
	}
}

func TestEarlyElectionIsNeverAllBack(t *testing.T) {
	b := led(t, 2)
	b.rec().Policy = ha.AckAll
	for _, id := range b.rec().Set {
		b.must(b.reg(id, "s", 2, ha.ClaimBroken))
	}
	all := []candidate{b.cand(1, 0), b.cand(2, 0), b.cand(3, 0)}
	b.refused(b.electEarly(all...), wire.CodeElectMasterFailed, "nobody")
	b.must(b.elect(all...))
}

func TestEarlyElectionSurvivesEncoding(t *testing.T) {
	b := led(t, 2)
	_, cmd, err := decodeCommand(encodeCommand(origin{}, b.electEarly(b.cand(2, 0))))
	if e, ok := cmd.(*elect); err != nil || !ok || !e.early {
		t.Errorf("decoded %+v: %v", cmd, err)
	}
}

func TestOlderBrokersPreventEarlyElections(t *testing.T) {
	c, rec := Controller{o: DefaultOptions()}, led(t, 2).rec()
	rec.Policy = ha.AckAll
	for _, level := range []feature.Level{feature.Base, feature.EarlyElection} {
		rec.Level = level
		if got := c.suspect(rec); got != (level != feature.Base) {
			t.Errorf("level %d: suspect is %v", level, got)
		}
	}
}
