package messaging

import (
	"maps"
	"slices"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/proto"

	"lockstep/node/wire"
	"lockstep/node/wire/compression"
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
	bytes   int64   // that an open call is charged
	fault   *pb.Status
}

// method is a row of the dispatch table.
type method struct {
	empty func() proto.Message
	shape *shape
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
		shape:   shapeOf(P(nil).ProtoReflect().Descriptor()),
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

// Methods lists the rows of the dispatch table.
func Methods() []wire.Method { return slices.Sorted(maps.Keys(methods)) } // tidy:allow they are sorted

// methodOf is the row for a frame with a message, or nil.
func methodOf(f *wire.Frame) *method {
	switch f.Head.Code {
	case wire.ReqCall:
		return methods[f.Call().Method]
	case wire.ReqCallMessage:
		return telemetry
	}
	return nil
}

// check weighs a message, and says why it may not be decoded.
func (m *method) check(body []byte, checks *Checks) (weight, *pb.Status) {
	isSend := m == methods[wire.MethodSendMessage]
	tooLargeForMethod := len(body) > maxOtherRequest && !isSend
	if len(body) > checks.sendBytes() || tooLargeForMethod {
		return weight{}, status(pb.Code_PAYLOAD_TOO_LARGE, "a request of %d bytes is too large: a send may have %d (see maxMessageSize), and others %d",
			len(body), checks.sendBytes(), maxOtherRequest)
	}
	switch w := weigh(body, m.shape); {
	case w.tooManyEntries():
		return weight{}, status(pb.Code_PAYLOAD_TOO_LARGE, "a request may have %d messages or entries: split it", maxEntries)
	case w.fields > maxFields:
		return weight{}, status(pb.Code_PAYLOAD_TOO_LARGE, "a request may have %d fields at all depths: split it", maxFields)
	default:
		return w, nil
	}
}

// Price is about the most memory that Prepare holds for a frame.
func Price(f *wire.Frame, checks *Checks) int64 {
	m := methodOf(f)
	if m == nil {
		return 0
	}
	w, _ := m.check(f.Body, checks) // a request that is refused weighs nothing
	if !w.compressed {
		return w.decoded()
	}
	// Inflating holds a body twice while its buffer grows.
	return w.decoded() + 2*int64(compression.MostInflated(compression.Gzip, w.size, checks.sendBytes()))
}

// Prepare decodes and checks a frame for which IsCall holds. It needs no state.
func Prepare(f *wire.Frame, checks *Checks) {
	r := &request{method: methodOf(f)}
	f.Prepared = r
	if f.Head.Code != wire.ReqCallMessage {
		r.head = f.Call()
	}
	if r.method == nil {
		return
	}
	var w weight
	r.message = r.method.empty()
	w, r.fault = r.method.check(f.Body, checks)
	if r.fault != nil {
		return
	}
	if proto.Unmarshal(f.Body, r.message) != nil {
		r.fault = status(pb.Code_BAD_REQUEST, "the request is no valid protobuf message of its method, or has text that is not UTF-8")
		return
	}
	r.bytes = callOverhead + w.decoded()
	if send, ok := r.message.(*pb.SendMessageRequest); ok {
		r.drafts, r.fault = checks.draftsOf(send.GetMessages())
		r.message, r.bytes = r.method.empty(), 0 // the drafts have all that a send needs
		for i := range r.drafts {
			r.bytes += int64(callOverhead + len(r.drafts[i].body) + len(r.drafts[i].properties))
		}
	}
}
