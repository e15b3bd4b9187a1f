package wire

import "testing"

func TestOutcomeOf(t *testing.T) {
	for _, c := range []struct {
		request, code int32
		remark        string
		want          Outcome
	}{
		{ReqSendMessageV2, CodeSuccess, "", OutcomeDone},
		{ReqSendMessageV2, CodeFlushDiskTimeout, "", OutcomeUnproven},
		{ReqSendMessageV2, CodeFlushSlaveTimeout, "", OutcomeUnproven},
		{ReqSendMessageV2, CodeSystemError, UnprovenRemark(CodeFlushDiskTimeout), OutcomeUnproven},
		{ReqSendBatch, CodeSystemError, UnprovenRemark(CodeFlushSlaveTimeout), OutcomeUnproven},
		{ReqSendMessage, CodeSlaveNotAvailable, "", OutcomeUnproven},
		{ReqUpdateConsumerOffset, CodeSlaveNotAvailable, "", OutcomeRefused},
		{ReqSendMessageV2, CodeServiceNotAvailable, "service not available: the disk is full", OutcomeRefused},
		{ReqUpdateConsumerOffset, CodeServiceNotAvailable, RemarkOffsetKept + "service not available: the disk is full", OutcomeUnknown},
		{ReqUpdateConsumerOffset, CodeSystemError, RemarkOffsetKept + RemarkNotEnoughReplicas, OutcomeUnknown},
		{ReqAck, CodeServiceNotAvailable, "service not available: FLUSH_SLAVE_TIMEOUT: " + RemarkRepeat, OutcomeUnproven},
		{ReqSendMessageV2, CodeSystemError, RemarkNotEnoughReplicas, OutcomeRefused},
		{ReqLockBatch, CodeSystemError, "this broker is no master, or is fenced", OutcomeRefused},
		{ReqSendMessageV2, CodeSystemError, "outcome unknown: the connection to the master broke", OutcomeUnknown},
		{ReqSendMessageV2, CodeSystemError, "java.lang.NullPointerException", OutcomeUnknown},
		{ReqSendMessageV2, CodeSystemBusy, "", OutcomeRefused},
		{ReqSendMessageV2, 777, "", OutcomeUnknown},
	} {
		if got := OutcomeOf(c.request, c.code, c.remark); got != c.want {
			t.Errorf("request %d, code %d, %q: outcome %d, want %d", c.request, c.code, c.remark, got, c.want)
		}
	}
}
