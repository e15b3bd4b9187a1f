package state

import (
	"reflect"
	"testing"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node/wire"
)

func TestGroupLevelLosesRaceWithRegistration(t *testing.T) {
	b := newBook(t, 1, 1)
	b.must(&RaiseClusterLevel{feature.Supported})
	raise := &RaiseGroupLevel{gKey, feature.Supported, []ha.Incarnation{b.rec().Member(1).Incarnation()}}
	b.must(b.reg(1, "s", 2, ha.ClaimHolds))
	b.refused(raise, wire.CodeInvalidReplicas, "has not announced")
}

func TestLeveledFormatsRoundTrip(t *testing.T) {
	b := led(t, 2)
	for _, cmd := range []Command{
		&RaiseClusterLevel{feature.Supported},
		&RaiseGroupLevel{gKey, feature.Supported, b.alter(1, 2, 3).Members},
		b.alterUnder(2, 1, 2, 3),
		b.reg(2, "s", 2, ha.ClaimHolds, func(r *RegisterBroker) { r.Level = feature.Supported }),
	} {
		data := EncodeCommand(Origin{}, cmd)
		if _, got, err := DecodeCommand(data); err != nil || !reflect.DeepEqual(got, cmd) || data[0] == commandVersion {
			t.Errorf("%+v of version %d decodes as %+v, %v", cmd, data[0], got, err)
		}
		for n := range data {
			if _, _, err := DecodeCommand(data[:n]); err == nil {
				t.Errorf("%T decodes from %d of %d bytes", cmd, n, len(data))
			}
		}
		b.must(cmd)
		if got, err := DecodeState(b.s.Encode()); err != nil || !reflect.DeepEqual(got, b.s) {
			t.Errorf("after %T: %+v decodes as %+v, %v", cmd, b.s, got, err)
		}
	}
}
