package relay

import (
	"testing"

	"lockstep/node/wire"
)

func TestUnprovenSendIsNeitherRepeatedNorMadeAStatus(t *testing.T) {
	for _, timeout := range []int32{wire.CodeFlushDiskTimeout, wire.CodeFlushSlaveTimeout} {
		answer := wire.Head{Code: wire.CodeSystemError, Remark: wire.UnprovenRemark(timeout)}
		send := newRequest(&wire.Frame{Head: wire.Head{Code: wire.ReqSendMessageV2}}, 0)
		if send.awaitsMaster(&answer) || !send.stored(&answer) {
			t.Errorf("%q passes for a refusal", answer.Remark)
		}
		asForStockClient(wire.ReqSendMessageV2, &answer)
		if answer.Code != wire.CodeSystemError {
			t.Errorf("a stock client gets code %d", answer.Code)
		}
	}
}
