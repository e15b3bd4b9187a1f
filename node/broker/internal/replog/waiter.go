package replog

import (
	"fmt"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/ack"
	"lockstep/node/wire"
)

// Busy is a refusal for load: nothing happened, another broker may be tried. The code is
// not SYSTEM_BUSY, which the Go and Java 4.9 clients never retry.
func Busy(reason Throttle, format string, arg int64) *Refusal {
	return &Refusal{Code: wire.CodeServiceNotAvailable, Throttle: reason, Remark: fmt.Sprintf(format, arg)}
}

// Refusal is an answer given before anything was appended: nothing happened.
type Refusal struct {
	Code     int32
	Throttle Throttle // set by Busy
	Remark   string
}

// WaitKind says which answer a waiter gets.
type WaitKind uint8

const (
	WaitSend       WaitKind = iota // SEND_OK or a time-out class, with queue offset and message id
	WaitCode                       // a bare response code: metadata writes (M5)
	WaitResult                     // success with the waiter's body, or a system error
	WaitSuccess                    // success, or no answer at all
	WaitRepeatable                 // the waiter's result and body, or a refusal that makes a relay repeat the request
)

// Waiter is a producer (or a metadata writer) waiting for confirmation up to end.
// Waiters are values in a FIFO ordered by end; no pointer per message.
type Waiter struct {
	End         ha.LogOffset
	Deadline    node.Time // slaveTimeout / syncFlushTimeout
	Arrived     node.Time // when a send was read
	Session     node.SessionID
	Opaque      int32
	Kind        WaitKind
	Epoch       ha.MasterEpoch // acks for records of an earlier epoch are never sent (P7)
	Queue       int32
	QueueOffset int64
	Log         ha.LogOffset
	Count       int32 // messages of a batch
	TxID        string
	Body        []byte         // of a waitResult
	IDs         string         // offset message ids of a batch or a repeat, joined with commas; "" for a new single message
	Held        int            // bytes of the budget for answers, which its end releases
	Result      *Result        // of a WaitRepeatable; nil for a bare success
	Recall      *Recall        // nil for a plain send
	SendBack    *SendBack      // nil unless its client commits the message whatever the answer is
	Sealed      bool           // the request carried an end-to-end checksum; so does the answer
	Durability  ack.Durability // what proven rests on; 0 where nothing was waited for
}

// Verdict is how a waiter ends.
type Verdict uint8

const (
	Proven       Verdict = iota // the policy is satisfied: SEND_OK
	DiskTimeout                 // FLUSH_DISK_TIMEOUT: appended, local durability unproven
	SlaveTimeout                // FLUSH_SLAVE_TIMEOUT: appended, replication unproven
)

// Recall is what an answer says about a timer message.
type Recall struct {
	Handle    string // to its send
	MessageID string // to its recall
}

// SendBack is a message that a consumer group has failed.
type SendBack struct {
	Group string
	Log   ha.LogOffset
	// Topic is empty until the record has been read.
	Topic       string
	Queue       int32
	QueueOffset int64
}

// Result is the head of an answer.
type Result struct {
	Code   int32
	Remark string
	Header wire.Ext
}
