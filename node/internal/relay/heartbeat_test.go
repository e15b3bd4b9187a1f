package relay

import (
	"testing"

	"lockstep/node/wire"
)

func TestRequestsThatChangeAMembership(t *testing.T) {
	for _, c := range []struct {
		code, flag   int32
		signed, want bool
	}{
		{wire.ReqHeartbeat, 0, false, true},
		{wire.ReqHeartbeat, wire.FlagOneway, true, true},
		{wire.ReqUnregisterClient, 0, true, true},
		{wire.ReqUnregisterClient, wire.FlagOneway, false, true},
		{wire.ReqUnregisterClient, wire.FlagOneway, true, false},
		{wire.ReqPull, 0, false, false},
	} {
		f := wire.Frame{Head: wire.Head{Code: c.code, Flag: c.flag}}
		if c.signed {
			f.Head.Ext.Set(wire.SignatureField, "signature")
		}
		if got := changesMembership(&f); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
