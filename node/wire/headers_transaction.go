package wire

// Values of EndTransactionRequest.CommitOrRollback.
const (
	TransactionUnknown  int32 = 0
	TransactionCommit   int32 = 8
	TransactionRollback int32 = 12
)

// EndTransactionRequest is the header of code 37. The offsets are the half message's.
type EndTransactionRequest struct {
	Topic                string `ext:"topic"`
	ProducerGroup        string `ext:"producerGroup,required"`
	TranStateTableOffset int64  `ext:"tranStateTableOffset,required"`
	CommitLogOffset      int64  `ext:"commitLogOffset,required"`
	CommitOrRollback     int32  `ext:"commitOrRollback,required"`
	FromTransactionCheck bool   `ext:"fromTransactionCheck"`
	MsgID                string `ext:"msgId"`
	TransactionID        string `ext:"transactionId"`
}

// CheckTransactionRequest is the header of code 39. The body is the half message.
type CheckTransactionRequest struct {
	Topic                string `ext:"topic"`
	TranStateTableOffset int64  `ext:"tranStateTableOffset,required"`
	CommitLogOffset      int64  `ext:"commitLogOffset,required"`
	MsgID                string `ext:"msgId"`
	TransactionID        string `ext:"transactionId"`
	OffsetMsgID          string `ext:"offsetMsgId"`
	BrokerName           string `ext:"bname"`
}

// RecallRequest is the header of code 370.
type RecallRequest struct {
	ProducerGroup string `ext:"producerGroup"`
	Topic         string `ext:"topic,required"`
	RecallHandle  string `ext:"recallHandle,required"`
}

// RecallResponse is the header of the answer to code 370.
type RecallResponse struct {
	MsgID string `ext:"msgId,required"`
}
