package relay

import (
	"testing"
	"time"

	"lockstep/node"
	"lockstep/node/wire"
)

func TestWhichTriesNameTheirMember(t *testing.T) {
	member := wire.Member{Client: 1 << 63, Filter: 0xabc, Version: 7, Since: -1, Pushes: true}
	pull := &wire.PullRequest{ConsumerGroup: "G", Topic: "T", SysFlag: wire.PullSuspend | wire.PullCommitOffset, SuspendTimeoutMillis: 15000}
	for name, c := range map[string]struct {
		code  int32
		tries int
		named bool
	}{
		"a pull":            {wire.ReqPull, 0, true},
		"a repeated pull":   {wire.ReqPull, 1, true},
		"a commit":          {wire.ReqUpdateConsumerOffset, 0, true},
		"a repeated commit": {wire.ReqUpdateConsumerOffset, 1, false},
	} {
		for _, signed := range []bool{false, true} {
			var in, out wire.Frame
			in.Head.Code, in.Head.Ext = c.code, wire.EncodeExt(pull)
			if signed {
				in.Head.Ext.Set(wire.SignatureField, "s")
			}
			in.SetRelayed(wire.Relayed{Member: member})
			q := newRequest(&in, 0)
			q.tries = c.tries
			q.outgoing(&out, "10.0.0.1:5", node.Time(time.Second), true)
			if got := out.Member(); (got != nil) != c.named || c.named && *got != member {
				t.Errorf("%s, signed %v: the remark is %q", name, signed, out.Head.Remark)
			}
			if signed && out.Relayed().From != "10.0.0.1:5" {
				t.Errorf("%s: it comes from %q", name, out.Relayed().From)
			}
			h, err := out.PullRequest()
			if commits := h.SysFlag&wire.PullCommitOffset != 0; c.code == wire.ReqPull && (err != nil || h.SuspendTimeoutMillis != 14000 || commits != (c.tries == 0)) {
				t.Errorf("%s, signed %v: the header is %+v (%v)", name, signed, h, err)
			}
		}
	}
}
