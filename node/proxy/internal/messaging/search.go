package messaging

import (
	"cmp"
	"slices"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/node/wire"
)

// search is a simple consumer's receive from a topic in several broker groups. Such a consumer has
// one receive open at a time. The search pops from the group that the client names, so that all get
// their turn. Then it waits for a notification from any group, and pops from that one.
type search struct {
	*receive
	ready   []string // groups to pop from, in this order
	idle    []string // groups to watch
	alive   int      // groups that have not failed
	popping bool
	timer   *timer
}

// watchKey is what a notification waits for.
type watchKey struct {
	subscription
	kind, expression string
}

// watch is a notification that the searches of a client share. It outlasts them, so a busy
// consumer leaves no more than one at an idle group.
type watch struct{ waiting []*search }

func (s *Service) search(r *receive) {
	se := &search{receive: r, alive: len(r.shards)}
	first := max(0, slices.IndexFunc(r.shards, func(sh shard) bool { return sh.Group == r.named() }))
	cannotWait := r.end.Sub(s.now.Mono) < patience
	for i := range r.shards {
		sh := r.shards[(first+i)%len(r.shards)]
		if s.responsive(sh.Target) && (i == 0 || cannotWait) {
			se.ready = append(se.ready, sh.Group)
		} else {
			se.idle = append(se.idle, sh.Group)
		}
	}
	s.advance(se)
}

// advance has one pop open at a time, unless a group keeps that waiting.
func (s *Service) advance(se *search) {
	switch {
	case se.gone(), se.popping:
	case len(se.ready) > 0:
		group := se.ready[0]
		se.ready, se.popping = se.ready[1:], true
		proceed := s.within(se.call, patience, func(late bool) {
			s.healthOf(group).silent = s.healthOf(group).silent || late
			se.popping = false
			s.advance(se)
		})
		s.pop(se.receive, group, 0, func(why *pb.Status) {
			s.passOver(se, group, why)
			proceed()
			s.advance(se)
		})
	case s.now.Mono >= se.end:
		s.fail(se.receive, se.start.emptyAnswer())
	default:
		for _, group := range se.idle {
			s.watch(se, group)
		}
		se.idle = nil
		if se.timer == nil {
			se.timer = s.after(se.call, se.end.Sub(s.now.Mono), func() { s.advance(se) })
		}
	}
}

// passOver takes a group's answer without messages. A receive fails if the named group finds
// fault with it, or if all groups fail.
func (s *Service) passOver(se *search, group string, why *pb.Status) {
	if why.GetCode() == pb.Code_MESSAGE_NOT_FOUND {
		se.idle = append(se.idle, group)
		return
	}
	se.alive--
	namedGroupObjects := group == se.named() && why.GetCode() < pb.Code_INTERNAL_ERROR
	if se.alive == 0 || namedGroupObjects {
		s.fail(se.receive, why)
	}
}

var tooManyPolls = status(pb.Code_TOO_MANY_REQUESTS, "too many receives wait at the broker (popPollingSize, maxHeldPulls)")

func (s *Service) watch(se *search, group string) {
	t, key := s.tunnelTo(se.client, group), watchKey{se.subscription(), se.header.ExpType, se.header.Exp}
	if w := t.watches[key]; w != nil {
		w.waiting = append(slices.DeleteFunc(w.waiting, (*search).gone), se)
		return
	}
	if t.watches == nil {
		t.watches = map[watchKey]*watch{}
	}
	w, header := &watch{[]*search{se}}, se.notification(maxPoll)
	t.watches[key] = w
	header.ExpType, header.Exp, header.Retries = key.kind, key.expression, true
	s.ask(se.background(), group, wire.NewRequest(wire.ReqNotification, 0, header, nil), func(f *wire.Frame) {
		delete(t.watches, key)
		var h wire.NotificationResponse
		var fault *pb.Status
		if f.Head.Code != wire.CodeSuccess {
			fault = statusOf(f)
		} else if err := f.Header(&h); err != nil {
			fault = unreadable(err)
		} else if h.PollingFull {
			fault = tooManyPolls
		}
		if h.StartedAt > 0 {
			se.start.stored = true
		}
		for _, waiting := range slices.DeleteFunc(w.waiting, (*search).gone) {
			if h.HasMsg {
				waiting.ready = append(waiting.ready, group)
			} else {
				s.passOver(waiting, group, cmp.Or(fault, noMessage))
			}
			s.advance(waiting)
		}
	})
}
