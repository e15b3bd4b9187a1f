package messaging

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/node/wire"
	"lockstep/storage"
)

// transaction is where a half message lies. Clients carry it as the transaction id, so any proxy
// can end the transaction at any time.
type transaction struct {
	group    string
	seq, log int64
}

// String is the transaction id.
func (t transaction) String() string { return text(fmt.Sprintf("%d-%d-%s", t.seq, t.log, t.group)) }

func parseTransaction(id string) (transaction, bool) {
	parts := strings.SplitN(id, "-", 3)
	if len(parts) < 3 {
		return transaction{}, false
	}
	seq, seqErr := strconv.ParseUint(parts[0], 10, 63)
	log, logErr := strconv.ParseUint(parts[1], 10, 63)
	return transaction{parts[2], int64(seq), int64(log)}, seqErr == nil && logErr == nil && parts[2] != ""
}

// committedBy returns the transaction whose commit has stored a record.
func committedBy(r *storage.Record, group string) (transaction, bool) {
	if r.SysFlag&storage.FlagTransactionMask != storage.FlagCommit {
		return transaction{}, false
	}
	value, _ := storage.Property(r.Properties, propHalfSeq)
	seq, err := strconv.ParseUint(string(value), 10, 63)
	return transaction{group, int64(seq), r.PreparedOffset}, err == nil
}

var resolutions = map[pb.TransactionResolution]int32{
	pb.TransactionResolution_COMMIT:   wire.TransactionCommit,
	pb.TransactionResolution_ROLLBACK: wire.TransactionRollback,
}

// endTransaction succeeds once the decision is replicated. Any other resolution decides nothing.
func (s *Service) endTransaction(c *call, r *pb.EndTransactionRequest) {
	name := r.GetTopic().GetName()
	t, ok := parseTransaction(r.GetTransactionId())
	var fault *pb.Status
	if !ok {
		fault = status(pb.Code_INVALID_TRANSACTION_ID, "%.80q is no transaction id: pass on the one from the send or the check", r.GetTransactionId())
	} else if len(r.GetMessageId()) > maxMessageID {
		fault = status(pb.Code_ILLEGAL_MESSAGE_ID, "the message id exceeds %d bytes", maxMessageID)
	}
	if fault = cmp.Or(checkTopic(name), fault, s.checkBrokerGroup(t.group)); fault != nil {
		s.refuse(c, fault)
		return
	}
	header := &wire.EndTransactionRequest{Topic: name, ProducerGroup: name, TranStateTableOffset: t.seq, CommitLogOffset: t.log,
		CommitOrRollback: resolutions[r.GetResolution()], FromTransactionCheck: r.GetSource() == pb.TransactionSource_SOURCE_SERVER_CHECK,
		MsgID: r.GetMessageId(), TransactionID: r.GetMessageId()}
	s.ask(c, t.group, wire.NewRequest(wire.ReqEndTransaction, 0, header, nil), func(f *wire.Frame) { s.conclude(c, statusOf(f)) })
}

// checkTransaction passes a broker's check on to a producer's telemetry stream.
func (s *Service) checkTransaction(from *tunnel, f *wire.Frame) {
	var h wire.CheckTransactionRequest
	records, _ := s.recordsOf(f) // the broker asks again
	if stream := from.client.stream(); stream != nil && len(records) == 1 && f.Header(&h) == nil {
		m := messageOf(&records[0], from.target.Group)
		m.SystemProperties.MessageType = pb.MessageType_TRANSACTION
		s.push(stream, &pb.TelemetryCommand{Status: statusOK, Command: &pb.TelemetryCommand_RecoverOrphanedTransactionCommand{
			RecoverOrphanedTransactionCommand: &pb.RecoverOrphanedTransactionCommand{
				Message: m, TransactionId: transaction{from.target.Group, h.TranStateTableOffset, h.CommitLogOffset}.String()}}})
	}
}

// recall goes to the group that the handle names: it is "v1 topic group ..." in base64.
func (s *Service) recall(c *call, r *pb.RecallMessageRequest) {
	name := r.GetTopic().GetName()
	raw, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(r.GetRecallHandle(), "="))
	words := strings.SplitN(string(raw), " ", 4)
	if err != nil || len(words) < 4 || len(raw) > maxHandle {
		s.refuse(c, status(pb.Code_BAD_REQUEST, "%.80q is no recall handle: pass on the one from the send of a delayed message", r.GetRecallHandle()))
		return
	}
	if fault := cmp.Or(checkTopic(name), s.checkBrokerGroup(words[2])); fault != nil {
		s.refuse(c, fault)
		return
	}
	header := &wire.RecallRequest{ProducerGroup: name, Topic: name, RecallHandle: r.GetRecallHandle()}
	s.ask(c, words[2], wire.NewRequest(wire.ReqRecallMessage, 0, header, nil), func(f *wire.Frame) {
		var h wire.RecallResponse
		if f.Head.Code != wire.CodeSuccess {
			s.refuse(c, statusOf(f))
		} else if err := f.Header(&h); err != nil {
			s.refuse(c, unreadable(err))
		} else {
			s.reply(c, &pb.RecallMessageResponse{Status: statusOK, MessageId: text(h.MsgID)})
		}
	})
}
