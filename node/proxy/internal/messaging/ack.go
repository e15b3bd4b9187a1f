package messaging

import (
	"cmp"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/node/wire"
)

// maxHandle is far above any handle that a proxy gives out.
const maxHandle = 1 << 10

// handleOf reads a receipt handle, which names the broker group.
func (s *Service) handleOf(group, topic *pb.Resource, handle string) (receipt, *pb.Status) {
	if fault := cmp.Or(checkTopic(topic.GetName()), checkGroup(group.GetName())); fault != nil {
		return receipt{}, fault
	}
	h, err := parseReceipt(handle[:min(len(handle), maxHandle)], group.GetName(), topic.GetName())
	if err != nil {
		return h, status(pb.Code_INVALID_RECEIPT_HANDLE, "%v", err)
	}
	return h, s.checkBrokerGroup(h.BrokerName)
}

// ack answers when every entry is replicated or has failed.
func (s *Service) ack(c *call, r *pb.AckMessageRequest) {
	if len(r.GetEntries()) == 0 {
		s.refuse(c, status(pb.Code_BAD_REQUEST, "the request has no entry"))
		return
	}
	answer, open := &pb.AckMessageResponse{Entries: make([]*pb.AckMessageResultEntry, len(r.GetEntries()))}, len(r.GetEntries())
	for i, e := range r.GetEntries() {
		result := func(st *pb.Status) {
			answer.Entries[i] = &pb.AckMessageResultEntry{MessageId: e.GetMessageId(), ReceiptHandle: e.GetReceiptHandle(), Status: st}
			open--
			if open == 0 {
				answer.Status = overall(answer.Entries)
				s.count(answer.Status)
				s.reply(c, answer)
			}
		}
		h, fault := s.handleOf(r.GetGroup(), r.GetTopic(), e.GetReceiptHandle())
		if fault != nil {
			result(fault)
			continue
		}
		s.ask(c, h.BrokerName, wire.NewRequest(wire.ReqAck, 0, h.Ack(r.GetGroup().GetName(), h.topic), nil), func(f *wire.Frame) { result(statusOf(f)) })
	}
}

func (s *Service) changeInvisible(c *call, r *pb.ChangeInvisibleDurationRequest) {
	h, fault := s.handleOf(r.GetGroup(), r.GetTopic(), r.GetReceiptHandle())
	invisible := r.GetInvisibleDuration().AsDuration()
	if invisible < 0 || invisible > maxInvisible {
		fault = invisibleFault(invisible, 0)
	}
	if fault != nil {
		s.refuse(c, fault)
		return
	}
	header := h.Change(r.GetGroup().GetName(), h.topic, invisible.Milliseconds())
	header.Suspend = r.GetSuspend()
	s.ask(c, h.BrokerName, wire.NewRequest(wire.ReqChangeInvisible, 0, header, nil), func(f *wire.Frame) {
		var changed wire.ChangeInvisibleResponse
		if f.Head.Code != wire.CodeSuccess {
			s.refuse(c, statusOf(f))
		} else if err := f.Header(&changed); err != nil {
			s.refuse(c, unreadable(err))
		} else {
			h.PopTime, h.InvisibleTime, h.Token = changed.PopTime, changed.InvisibleTime, changed.Token
			s.reply(c, &pb.ChangeInvisibleDurationResponse{Status: statusOK, ReceiptHandle: h.handle()})
		}
	})
}

// deadLetter reports success for a stale handle, because push consumers repeat this call after any
// failure and block their queue meanwhile. The message then has another holder, or has ended.
func (s *Service) deadLetter(c *call, r *pb.ForwardMessageToDeadLetterQueueRequest) {
	h, fault := s.handleOf(r.GetGroup(), r.GetTopic(), r.GetReceiptHandle())
	if fault != nil {
		s.refuse(c, fault)
		return
	}
	s.ask(c, h.BrokerName, wire.NewRequest(wire.ReqDeadLetter, 0, h.Ack(r.GetGroup().GetName(), h.topic), nil), func(f *wire.Frame) {
		if f.Head.Code == wire.CodeNoMessage {
			s.conclude(c, status(pb.Code_OK, "nothing was done: the message has been delivered again, or has ended"))
			return
		}
		s.conclude(c, statusOf(f))
	})
}
