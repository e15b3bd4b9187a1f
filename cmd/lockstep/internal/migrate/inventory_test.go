package migrate

import (
	"testing"

	"lockstep/node/wire"
)

func TestAGroupIsIdleOnItsFormerTopics(t *testing.T) {
	silent := wire.ConsumerConnection{ConnectionSet: make([]wire.Connection, 1)}
	announced := silent
	announced.SubscriptionTable = map[string]wire.SubscriptionData{"T": {}}
	if reads(announced, "former") || reads(wire.ConsumerConnection{}, "T") {
		t.Error("a backlog that nobody reads counts as draining")
	}
	if !reads(announced, "T") || !reads(announced, retryPrefix+"G_T") || !reads(silent, "T") {
		t.Error("a connected consumer counts as idle")
	}
}

func TestABroadcastingGroupIsKnownByItsOffsetRow(t *testing.T) {
	in := inventory{offsets: map[string]map[int32]int64{"T@G": {}, "T@G@broadcast": {}}, consumers: map[string]wire.ConsumerConnection{"G": {}}}
	in.indexReaders()
	if got := in.readersOf("T"); len(got) != 1 || got[0] != (reader{group: "G", broadcasting: true}) {
		t.Errorf("got %+v", got)
	}
}
