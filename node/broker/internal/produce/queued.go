package produce

import (
	"strings"

	"lockstep/node"
	"lockstep/node/broker/internal/names"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/broker/internal/sendqueue"
	"lockstep/node/wire"
)

// QueueForwarded queues or refuses a send that must not be forwarded yet, and reports whether it did.
func (pr *Service) QueueForwarded(s node.SessionID, f *wire.Frame) bool {
	p, isSend := f.Prepared.(*preparedSend)
	return isSend && pr.queue.OfferForwarded(s, f, &p.ticket)
}

// KindOf returns the kind that a send's client has given it.
func (pr *Service) KindOf(f *wire.Frame) sendqueue.Kind {
	if p, prepared := f.Prepared.(*preparedSend); prepared {
		return p.ticket.KindOf(f)
	}
	return sendqueue.KindOf(f)
}

// AwaitsIndex implements sendqueue.Producer.
func (pr *Service) AwaitsIndex(f *wire.Frame) bool { return pr.awaitsIndex(f.Prepared.(*preparedSend)) }

// Sheddable implements sendqueue.Producer.
func (pr *Service) Sheddable(f *wire.Frame) bool {
	p := f.Prepared.(*preparedSend)
	_, retry := names.RetryGroup(p.topic)
	fromConsumer := retry || strings.HasPrefix(p.topic, names.DLQPrefix)
	awaitsProof := p.wait || !pr.o.AllowSendWithoutWait
	wellFormed := p.malformed == "" && p.illegal == nil
	if fromConsumer || !awaitsProof || !wellFormed {
		return false
	}
	return !pr.awaitsIndex(p) && !pr.repeats.Has(p.messages[0].mark, p.topic)
}

// AnswerEarly implements sendqueue.Producer.
func (pr *Service) AnswerEarly(s node.SessionID, f *wire.Frame) {
	pr.results.answeredEarly()
	pr.env.Reject(s, f, wire.CodeSystemError, wire.RemarkStillWaits)
}

// Refuse implements sendqueue.Producer.
func (pr *Service) Refuse(s node.SessionID, f *wire.Frame, r *replog.Refusal) {
	try, _ := f.Try()
	pr.broken.Break(try)
	pr.sent.SendsRefused++
	pr.results.refused(r)
	pr.env.Reject(s, f, r.Code, r.Remark)
}
