package messaging

import (
	"cmp"
	"encoding/binary"
	"errors"
	"strings"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/types/known/durationpb"

	"lockstep/node/wire"
	"lockstep/storage"
)

const (
	maxPoll = 20 * time.Second
	// pollMargin is what a long poll leaves of the call's deadline for the answer.
	pollMargin   = time.Second
	minInvisible = 10 * time.Second // of a receive
	maxInvisible = 12 * time.Hour
	// renewedInvisible is how long an auto-renewed message outlasts its client's last heartbeat.
	renewedInvisible = time.Minute
	// maxAnswerBytes ends an answer whose bodies have grown by inflating. The rest is given back.
	maxAnswerBytes = 7 << 20
	maxAttemptID   = 128
)

func receiveStatus(st *pb.Status) *pb.ReceiveMessageResponse {
	return &pb.ReceiveMessageResponse{Content: &pb.ReceiveMessageResponse_Status{Status: st}}
}

// receive needs no Settings: the request and the group's configuration say everything.
func (s *Service) receive(c *call, r *pb.ReceiveMessageRequest) {
	group := r.GetMessageQueue().GetBroker().GetName()
	header, fault := popOf(r, c.head.Timeout)
	if fault = cmp.Or(fault, s.checkBrokerGroup(group)); fault != nil {
		s.refuse(c, fault)
		return
	}
	t := s.tunnelTo(c.client, group)
	if header.BornTime = s.now.Wall; r.GetAutoRenew() {
		header.Owner = s.ownerOf(t)
	}
	c.client.consumes(header.ConsumerGroup, header.Topic, r.GetFilterExpression())
	s.ask(c, group, wire.NewRequest(wire.ReqPop, 0, header, nil), func(f *wire.Frame) {
		fault := statusOf(f)
		if f.Head.Code == wire.CodeSuccess {
			if fault = s.deliver(c, t, header, f); fault == nil {
				return
			}
		}
		if (fault.GetCode() >= pb.Code_INTERNAL_ERROR || c.cancelled && f.Head.Code == wire.CodeSuccess) && t.owner == header.Owner {
			t.owner = "" // the broker may have handed out messages that the client will never see
		}
		if s.draining {
			fault = noMessage // and no error for the application to log
		}
		s.refuse(c, fault)
	})
}

var noMessage = status(pb.Code_MESSAGE_NOT_FOUND, "no new message")

// popOf takes from all queues of the broker group, whichever the client names: simple consumers
// rely on that.
func popOf(r *pb.ReceiveMessageRequest, timeout time.Duration) (*wire.PopRequest, *pb.Status) {
	poll, invisible := maxPoll, r.GetInvisibleDuration().AsDuration()
	if asked := r.GetLongPollingTimeout(); asked != nil {
		poll = min(poll, asked.AsDuration())
	}
	if timeout > 0 {
		poll = min(poll, timeout-min(pollMargin, timeout/2))
	}
	if r.GetAutoRenew() {
		invisible = renewedInvisible
	}
	h := &wire.PopRequest{ConsumerGroup: r.GetGroup().GetName(), Topic: r.GetMessageQueue().GetTopic().GetName(), QueueID: wire.AllQueues,
		MaxMsgNums: min(r.GetBatchSize(), wire.MaxPopMessages), InvisibleTime: invisible.Milliseconds(), PollTime: max(poll, 0).Milliseconds(),
		InitMode: wire.PopFromLast, AttemptID: r.GetAttemptId()}
	h.ExpType, h.Exp = filterOf(r.GetFilterExpression())
	var fault *pb.Status
	switch {
	case invisible < minInvisible || invisible > maxInvisible:
		fault = status(pb.Code_ILLEGAL_INVISIBLE_TIME, "the invisible time is %v: it must be from %v to %v", invisible, minInvisible, maxInvisible)
	case h.MaxMsgNums < 1:
		fault = status(pb.Code_BAD_REQUEST, "the batch size is %d: it must be at least 1", h.MaxMsgNums)
	case len(h.AttemptID) > maxAttemptID:
		fault = status(pb.Code_BAD_REQUEST, "the attempt id exceeds %d bytes", maxAttemptID)
	case len(h.Exp) > maxFilter:
		fault = status(pb.Code_ILLEGAL_FILTER_EXPRESSION, "the filter exceeds %d bytes", maxFilter)
	}
	return h, cmp.Or(checkTopic(h.Topic), checkGroup(h.ConsumerGroup), fault)
}

// maxFilter keeps a pop's header below the limit of a frame, whatever the filter's characters.
const maxFilter = 32 << 10

func filterOf(f *pb.FilterExpression) (kind, expression string) {
	if f.GetType() == pb.FilterType_SQL {
		return wire.ExpressionSQL92, f.GetExpression()
	}
	return wire.ExpressionTag, cmp.Or(strings.TrimSpace(f.GetExpression()), "*")
}

var errRecords = errors.New("its records are damaged")

// deliver answers a receive with the records of a pop, or says why it has not.
func (s *Service) deliver(c *call, from *tunnel, asked *wire.PopRequest, f *wire.Frame) *pb.Status {
	var h wire.PopResponse
	if err := f.Header(&h); err != nil {
		return unreadable(err)
	}
	body := appendMessage(make([]byte, 0, len(f.Body)+len(f.Body)/2+64), receiveStatus(statusOK))
	invisible, delivered := durationpb.New(time.Duration(h.InvisibleTime)*time.Millisecond), 0
	for rest := f.Body; len(rest) > 0; {
		size := len(rest)
		if size >= storage.MinRecord {
			size = min(size, int(binary.BigEndian.Uint32(rest)))
		}
		record, wrong := storage.DecodeRecord(rest[:size])
		if rest = rest[size:]; wrong != "" || storage.CRC(record.Body) != record.BodyCRC {
			return unreadable(errRecords)
		}
		handle := h.Handle(from.target.Group, record.QueueID, record.QueueOffset)
		switch {
		case c.cancelled && asked.AttemptID != "": // the client's next try asks for this batch
		case c.cancelled, len(body) > maxAnswerBytes:
			back := handle.Change(asked.ConsumerGroup, asked.Topic, 0)
			back.Suspend = true
			s.tell(from, wire.NewRequest(wire.ReqChangeInvisible, 0, back, nil))
		default:
			m := messageOf(&record)
			m.SystemProperties.ReceiptHandle, m.SystemProperties.InvisibleDuration = new(text(handle.String())), invisible
			body = appendMessage(body, &pb.ReceiveMessageResponse{Content: &pb.ReceiveMessageResponse_Message{Message: m}})
			delivered++
		}
	}
	if delivered == 0 {
		return noMessage
	}
	s.end(c, wire.CallOK, "", appendMessage(body, &pb.ReceiveMessageResponse{Content: &pb.ReceiveMessageResponse_DeliveryTimestamp{DeliveryTimestamp: timestampOf(s.now.Wall)}}))
	return nil
}
