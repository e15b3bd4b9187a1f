package wire

// IsSend reports the code of a producer's send.
func IsSend(code int32) bool {
	return code == ReqSendMessage || code == ReqSendMessageV2 || code == ReqSendBatch
}

// MayBeUnheard reports a send whose client may ignore the answer, so that a refusal would lose its message unnoticed.
// If a client sets no flag on a one-way send, all of its sends count.
func (f *Frame) MayBeUnheard() bool {
	return IsSend(f.Head.Code) && (f.OneWaySend() || ClientOf(&f.Head).OmitsOneWayFlag)
}

// CommitsWhateverFollows reports a send-back whose client commits the message whatever the answer is, and also without one.
func CommitsWhateverFollows(request *Head) bool {
	return request.Code == ReqSendBack && !request.Oneway() && ClientOf(request).CommitsAfterFailedSendBack
}

// SendBackMaySucceed reports a failure of a send-back that will pass, or whose copy is not confirmed.
func SendBackMaySucceed(code int32, remark string) bool {
	switch code {
	case CodeServiceNotAvailable, CodeSlaveNotAvailable, CodeSystemBusy, CodeFlowControl, CodeFlushDiskTimeout, CodeFlushSlaveTimeout:
		return true
	case CodeSystemError:
		unconfirmed := remark == ResponseName(CodeFlushDiskTimeout) || remark == ResponseName(CodeFlushSlaveTimeout)
		return unconfirmed || OutcomeOf(ReqSendBack, code, remark) != OutcomeUnknown
	}
	return false
}
