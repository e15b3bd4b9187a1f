package messaging

import (
	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"lockstep/node/wire"
)

// Limits of a request. Decoding multiplies the size of one with many tiny fields.
const (
	maxEntries      = 1024 // messages of a send, or entries of an acknowledgement
	maxOtherRequest = 256 << 10
)

// request is a decoded message of a call.
type request struct {
	head    wire.Call
	method  *method // nil if it is not served
	message proto.Message
	drafts  []draft // of a send
	fault   *pb.Status
}

// method is a row of the dispatch table.
type method struct {
	empty func() proto.Message
	serve func(*Service, *call, *request)
	// failure is the answer that has only a status. The request may be incomplete.
	failure func(*pb.Status, proto.Message) proto.Message
}

// row builds a method from its typed parts.
func row[R any, P interface {
	*R
	proto.Message
}](serve func(*Service, *call, P), failure func(*pb.Status, P) proto.Message) *method {
	return &method{
		empty:   func() proto.Message { return P(new(R)) },
		serve:   func(s *Service, c *call, r *request) { serve(s, c, r.message.(P)) },
		failure: func(st *pb.Status, m proto.Message) proto.Message { return failure(st, m.(P)) },
	}
}

var (
	methods   map[wire.Method]*method
	telemetry *method
)

// The handlers refer to the table, so it cannot be a plain initialiser.
func init() {
	type answer = proto.Message
	telemetry = row((*Service).telemetry, func(st *pb.Status, _ *pb.TelemetryCommand) answer { return &pb.TelemetryCommand{Status: st} })
	methods = map[wire.Method]*method{
		wire.MethodTelemetry:   telemetry,
		wire.MethodQueryRoute:  row((*Service).queryRoute, func(st *pb.Status, _ *pb.QueryRouteRequest) answer { return &pb.QueryRouteResponse{Status: st} }),
		wire.MethodHeartbeat:   row((*Service).heartbeat, func(st *pb.Status, _ *pb.HeartbeatRequest) answer { return &pb.HeartbeatResponse{Status: st} }),
		wire.MethodSendMessage: row((*Service).send, func(st *pb.Status, _ *pb.SendMessageRequest) answer { return &pb.SendMessageResponse{Status: st} }),
		wire.MethodAckMessage:  row((*Service).ack, func(st *pb.Status, _ *pb.AckMessageRequest) answer { return &pb.AckMessageResponse{Status: st} }),
		wire.MethodQueryAssignment: row((*Service).queryAssignment, func(st *pb.Status, _ *pb.QueryAssignmentRequest) answer {
			return &pb.QueryAssignmentResponse{Status: st}
		}),
		wire.MethodReceiveMessage: row((*Service).receive, func(st *pb.Status, _ *pb.ReceiveMessageRequest) answer { return receiveStatus(st) }),
		wire.MethodChangeInvisible: row((*Service).changeInvisible, func(st *pb.Status, r *pb.ChangeInvisibleDurationRequest) answer {
			return &pb.ChangeInvisibleDurationResponse{Status: st, ReceiptHandle: text(r.GetReceiptHandle())} // clients overwrite theirs with it
		}),
		wire.MethodDeadLetter: row((*Service).deadLetter, func(st *pb.Status, _ *pb.ForwardMessageToDeadLetterQueueRequest) answer {
			return &pb.ForwardMessageToDeadLetterQueueResponse{Status: st}
		}),
		wire.MethodEndTransaction: row((*Service).endTransaction, func(st *pb.Status, _ *pb.EndTransactionRequest) answer {
			return &pb.EndTransactionResponse{Status: st}
		}),
		wire.MethodRecallMessage: row((*Service).recall, func(st *pb.Status, _ *pb.RecallMessageRequest) answer {
			return &pb.RecallMessageResponse{Status: st}
		}),
		wire.MethodTerminate: row((*Service).terminate, func(st *pb.Status, _ *pb.NotifyClientTerminationRequest) answer {
			return &pb.NotifyClientTerminationResponse{Status: st}
		}),
		wire.MethodSyncLite: row(func(s *Service, c *call, _ *pb.SyncLiteSubscriptionRequest) { s.refuse(c, noLiteTopics) },
			func(st *pb.Status, _ *pb.SyncLiteSubscriptionRequest) answer {
				return &pb.SyncLiteSubscriptionResponse{Status: st}
			}),
	}
}

// Prepare decodes and checks a frame for which IsCall holds. It needs no state.
func Prepare(f *wire.Frame) {
	r := &request{}
	switch f.Prepared = r; f.Head.Code {
	case wire.ReqCall:
		r.head = f.Call()
		r.method = methods[r.head.Method]
	case wire.ReqCallMessage:
		r.method = telemetry
	case wire.ReqCallEnd:
		r.head = f.Call()
	}
	if r.method == nil {
		return
	}
	r.message = r.method.empty()
	send, isSend := r.message.(*pb.SendMessageRequest)
	switch {
	case len(f.Body) > wire.MaxCallBytes, len(f.Body) > maxOtherRequest && !isSend:
		r.fault = status(pb.Code_PAYLOAD_TOO_LARGE, "a request of %d bytes is too large: a send may have %d, and others %d", len(f.Body), wire.MaxCallBytes, maxOtherRequest)
	case tooManyFields(f.Body):
		r.fault = status(pb.Code_PAYLOAD_TOO_LARGE, "a request may have %d messages or entries: split it", maxEntries)
	case proto.Unmarshal(f.Body, r.message) != nil:
		r.fault = status(pb.Code_BAD_REQUEST, "the request is no valid protobuf message of its method, or has text that is not UTF-8")
	case isSend:
		r.drafts, r.fault = draftsOf(send.GetMessages())
	}
}

// tooManyFields counts the top-level fields. An acknowledgement has two beside its entries.
func tooManyFields(b []byte) bool {
	for range maxEntries + 2 {
		_, _, n := protowire.ConsumeField(b)
		if n < 0 {
			return false
		}
		b = b[n:]
	}
	return len(b) > 0
}
