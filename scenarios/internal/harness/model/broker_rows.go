package model

import "lockstep/node/wire"

// brokerRows has the order of the broker's dispatch table.
func brokerRows() []Row {
	return []Row{
		{wire.ReqGetMaxOffset, withHeader(allowsQueueEnd), drawQueueOffset(wire.ReqGetMaxOffset)},
		{wire.ReqGetMinOffset, withHeader(allowsQueueStart), drawQueueOffset(wire.ReqGetMinOffset)},
		{wire.ReqGetEarliestStoreTime, withHeader(allowsEarliestTime), drawQueueOffset(wire.ReqGetEarliestStoreTime)},
		{wire.ReqSearchOffset, withHeader(allowsSearch), drawSearch},
	}
}

func init() {
	brokers.declare(brokerRows())
	brokers.address, brokers.unable, brokers.patience = brokerAddress, brokerUnable, brokerPatience
}
