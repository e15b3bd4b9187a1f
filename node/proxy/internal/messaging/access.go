package messaging

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/node/internal/relay"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

// A call is served only after a broker has accepted its token. Until then it belongs to no client,
// so a wrong secret changes nothing at the proxy and learns nothing. The proxy knows no secrets: it
// asks the brokers with a request that needs a valid signature and does nothing. Brokers still check
// every request that a call leads to.

const (
	// maxCredentials bounds the metadata authorization and x-mq-date-time together, in bytes.
	maxCredentials = 1 << 10
	// A connection may have begun so many open inquiries, or fewInquiries until it has authenticated.
	maxInquiries = 2048
	fewInquiries = 128
	// inquiryPause is how long one broker group is asked alone, and the pause after a round without a verdict.
	inquiryPause = 100 * time.Millisecond
)

// inquiry is the calls that wait for the verdict on one token, oldest first.
type inquiry struct {
	token   wire.Token
	waiting []*call
	begunBy *connection
}

func denied(f *wire.Frame) bool {
	return f.Head.Code == wire.CodeNoPermission && strings.HasPrefix(f.Head.Remark, acl.DeniedRemark)
}

var unverified = status(pb.Code_HA_NOT_AVAILABLE, "no broker has accepted the credentials in time: a broker group that may know them has no reachable master")

// verify keeps a call until the brokers' verdict on its token.
func (s *Service) verify(c *call) {
	wait := s.config.Hold
	switch c.head.Method {
	case wire.MethodTelemetry: // Go and Node never ask again
		wait *= maxHolds
	case wire.MethodHeartbeat:
		wait = heartbeatWait
	}
	c.began, c.verdictBy = s.now.Mono, s.after(c, wait, func() { s.giveUp(c) })
	if q := s.inquiries[c.token]; q != nil {
		if len(q.waiting) == cap(q.waiting) {
			q.waiting = slices.DeleteFunc(q.waiting, (*call).gone)
		}
		q.waiting = append(q.waiting, c)
		return
	}
	n := c.conn.inquiries
	strangerAtLimit := n >= fewInquiries && !c.conn.authenticated
	if n >= maxInquiries || strangerAtLimit {
		s.refuse(c, status(pb.Code_TOO_MANY_REQUESTS, "proxy busy: %d credentials from this connection wait to be checked", n))
		return
	}
	c.conn.inquiries++
	q := &inquiry{token: c.token, waiting: []*call{c}, begunBy: c.conn}
	s.inquiries[c.token] = q
	s.inquire(q)
}

// giveUp ends a call without a verdict.
func (s *Service) giveUp(c *call) {
	switch {
	case c.head.Method == wire.MethodHeartbeat: // a client would avoid this proxy for a broker's failure
		s.conclude(c, statusOK)
	case c.head.Method == wire.MethodReceiveMessage && s.draining:
		s.refuse(c, s.startOfUnverified(c).emptyAnswer())
	default:
		s.refuse(c, unverified)
	}
}

// closeInquiry ends an inquiry, and passes on the calls that still wait.
func (s *Service) closeInquiry(q *inquiry, each func(*call)) {
	delete(s.inquiries, q.token)
	q.begunBy.inquiries--
	for _, c := range q.waiting {
		c.verdictBy.stop()
		if !c.gone() {
			each(c)
		}
	}
	q.waiting = nil
}

// inquiryRound asks each broker group once. A replicated user may exist in one group alone, so
// the first acceptance by a group that checks signatures counts, and a denial only when all have answered.
type inquiryRound struct {
	*inquiry
	via     *call
	unasked []*relay.Target
	open    int
	denial  *pb.Status
	doubt   bool   // a group that may know the user has not answered
	passed  string // a group that checks nothing, and has let the token pass
}

// inquire begins a round with the group that last accepted the user.
func (s *Service) inquire(q *inquiry) {
	q.waiting = slices.DeleteFunc(q.waiting, (*call).gone)
	if len(q.waiting) == 0 || s.draining {
		s.closeInquiry(q, s.giveUp)
		return
	}
	r := &inquiryRound{inquiry: q, via: &call{client: s.courier(q.waiting[0].conn, ""), token: q.token}}
	if r.via.client == nil {
		s.closeInquiry(q, func(c *call) { s.refuse(c, tooManyClients) })
		return
	}
	r.unasked = s.groupsToAsk()
	usual := slices.IndexFunc(r.unasked, func(t *relay.Target) bool { return t.Group == s.tokens.groupOf[q.token.AccessKey] })
	if usual < 0 || len(r.unasked) == 1 || !s.responsive(r.unasked[usual]) {
		s.askTheRest(r)
		return
	}
	first := r.unasked[usual]
	r.unasked = slices.Delete(r.unasked, usual, usual+1)
	s.askAboutToken(r, first)
	s.after(&call{}, inquiryPause, func() {
		if len(r.unasked) > 0 {
			s.askTheRest(r)
		}
	})
}

// groupsToAsk leaves out the groups that have long had no master, unless no other is left.
func (s *Service) groupsToAsk() []*relay.Target {
	known := slices.DeleteFunc(slices.Clone(s.relay.FollowAll()), func(t *relay.Target) bool { return t.Addr == "" })
	if !slices.ContainsFunc(known, s.present) {
		return known
	}
	return slices.DeleteFunc(known, func(t *relay.Target) bool { return !s.present(t) })
}

func (s *Service) present(t *relay.Target) bool { return t.Listed || s.absent(t) }

// askTheRest asks the groups that the round has not asked, or ends the round.
func (s *Service) askTheRest(r *inquiryRound) {
	if len(r.waiting) == 0 {
		return
	}
	for _, t := range r.unasked {
		s.askAboutToken(r, t)
	}
	r.unasked = nil
	switch {
	case r.open > 0:
	case r.passed != "" && !s.anyGroupChecks():
		s.pass(r.inquiry, r.token.AccessKey, r.passed)
	case r.passed != "" && !r.doubt:
		s.pass(r.inquiry, "", r.passed)
	case r.denial != nil && !r.doubt:
		s.closeInquiry(r.inquiry, func(c *call) { s.refuse(c, r.denial) })
	case s.draining:
		s.closeInquiry(r.inquiry, s.giveUp)
	default:
		s.after(&call{}, inquiryPause, func() { s.inquire(r.inquiry) })
	}
}

// harmless unregisters a client from no group. Brokers of every release answer that.
func harmless() wire.Frame {
	return wire.NewRequest(wire.ReqUnregisterClient, 0, &wire.UnregisterClientRequest{ClientID: "proxy"}, nil)
}

// askAboutToken asks one group. Among several, an acceptance shows nothing unless the group denies
// an unsigned request, so that goes first.
func (s *Service) askAboutToken(r *inquiryRound, t *relay.Target) {
	r.open++
	anonymous, alone := r.token.AccessKey == "", len(s.relay.Groups()) == 1
	if known := s.tokens.groups[t.Group]; !anonymous && !alone && !known.checks && s.now.Mono >= known.openUntil {
		s.ask(&call{client: r.via.client}, t.Group, harmless(), func(f *wire.Frame) {
			if f.Head.Code == wire.CodeSuccess {
				s.tokens.groups[t.Group] = policy{openUntil: s.now.Mono.Add(verdictAge)}
			}
		})
	}
	s.ask(r.via, t.Group, harmless(), func(f *wire.Frame) {
		r.open--
		success := f.Head.Code == wire.CodeSuccess
		switch {
		case len(r.waiting) == 0:
			return
		case success && (anonymous || alone || s.tokens.groups[t.Group].checks || s.allGroupsOpen()):
			s.pass(r.inquiry, r.token.AccessKey, t.Group)
			return
		case success && s.tokens.groups[t.Group].openUntil != 0:
			r.passed = t.Group
		case denied(f):
			r.denial = cmp.Or(r.denial, statusOf(f))
		default:
			r.doubt = true
		}
		s.askTheRest(r)
	})
}

func (s *Service) anyGroupChecks() bool {
	return slices.ContainsFunc(s.relay.Groups(), func(t *relay.Target) bool { return s.tokens.groups[t.Group].checks })
}

// allGroupsOpen reports a cluster without authentication. What a silent group last showed still counts.
func (s *Service) allGroupsOpen() bool {
	return !s.anyGroupChecks() && !slices.ContainsFunc(s.groupsToAsk(), func(t *relay.Target) bool {
		until := s.tokens.groups[t.Group].openUntil
		return until == 0 || (s.now.Mono >= until && s.responsive(t))
	})
}

// pass serves the calls of an inquiry as those of a user.
func (s *Service) pass(q *inquiry, user, group string) {
	s.tokens.accept(q.token, user, group, s.now.Mono)
	s.closeInquiry(q, func(c *call) { s.serveVerified(c, user) })
}

// endUnverified ends the calls that a terminating client has made earlier with another token, and
// that still wait. They would bring the client back.
func (s *Service) endUnverified(last *call) {
	calls := last.conn.calls
	for _, id := range slices.Sorted(maps.Keys(calls)) { // tidy:allow the keys are sorted
		c := calls[id]
		sameClient := c.client == nil && c.head.ClientID == last.head.ClientID && c.token.AccessKey == last.token.AccessKey
		switch {
		case !sameClient:
		case c.head.Method == wire.MethodReceiveMessage:
			s.refuse(c, noMessage)
		case c.head.Method == wire.MethodHeartbeat:
			s.conclude(c, statusOK)
		}
	}
}

// serveVerified serves a call that has waited for its verdict.
func (s *Service) serveVerified(c *call, user string) {
	c.conn.authenticated = true
	if c.head.Timeout > 0 {
		c.head.Timeout = max(c.head.Timeout-s.now.Mono.Sub(c.began), time.Millisecond)
	}
	s.serve(c, user)
	if c.halfClosed && !c.gone() {
		s.endStream(c, wire.CallOK, "")
		s.review(c.client)
	}
}

// keepForVerdict takes a further frame of a stream that waits. Only its latest Settings matter.
func (s *Service) keepForVerdict(c *call, f *wire.Frame, r *request) {
	more := max(r.bytes-c.bytes, 0)
	switch command, _ := r.message.(*pb.TelemetryCommand); {
	case f.Head.Code == wire.ReqCallEnd:
		c.halfClosed = true
	case command.GetSettings() == nil:
	case !s.fits(c.conn, more):
		s.refuse(c, tooManyBytes)
	default:
		s.charge(c.conn, more)
		c.message, c.bytes = command, c.bytes+more
	}
}
