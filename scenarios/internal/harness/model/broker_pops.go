package model

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/promise"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

// Package promise demands the records behind pops and receipts, and that an invisible message does not return.

const longestInvisible = 7 * 24 * time.Hour

func notePoll(x *Exchange) {
	if h, err := x.Request.PopRequest(); err == nil && !parseFilter(h.ExpType, h.Exp).illegal {
		x.reading(h.ConsumerGroup, h.Topic).pops = true
		if h.AttemptID != "" {
			x.try = x.attempts[h.AttemptID] + 1
			x.attempts[strings.Clone(h.AttemptID)] = x.try
		}
		x.broker.lastPoll[strings.Clone(h.ConsumerGroup)] = x.Number
		if _, known := x.broker.firstPoll[subscription{h.ConsumerGroup, h.Topic}]; !known {
			x.broker.firstPoll[subscription{strings.Clone(h.ConsumerGroup), strings.Clone(h.Topic)}] = x.Asked
		}
		x.reading(h.ConsumerGroup, wire.RetryPrefix+h.ConsumerGroup).pops = true
		if x.Request.Head.Code == wire.ReqPop || h.Exp != "" {
			x.noteFilter(h.ConsumerGroup, h.Topic, h.ExpType, h.Exp)
		}
	}
}

// flight is a popped message that is not acknowledged.
type flight struct {
	queue    int32
	offset   int64
	token    wire.PopToken
	attempts int32
}

func flightPrefix(group, topic string) string { return "flight " + group + " " + topic + " " }

// parseFlight reads the rest of a row's name after flightPrefix, and its value. An absent row has the token 0.
func parseFlight(name, value string) (f flight) {
	queue, offset, _ := strings.Cut(name, " ")
	f.queue, f.offset = int32(number(queue)), number(offset)
	if words := strings.Fields(value); len(words) > 0 { // token, until, receive, attempts
		f.token, f.attempts = wire.PopToken(number(words[0])), int32(number(words[3]))
	}
	return f
}

// flightsOf lists the states that a message has had during the exchange.
func (x *Exchange) flightsOf(group, topic string, queue int32, offset int64) (all []flight) {
	name := fmt.Sprint(queue, " ", offset)
	for _, value := range x.values(promise.Row(flightPrefix(group, topic) + name)) {
		all = append(all, parseFlight(name, value))
	}
	return all
}

// poll is a pop, a peek or a notification.
type poll struct {
	*Exchange
	wire.PopRequest
	code   int32
	filter filter
}

func allowsPoll(x *Exchange) {
	h, err := x.Request.PopRequest()
	if err != nil {
		x.refusesMalformed()
		return
	}
	p := &poll{x, h, x.Request.Head.Code, parseFilter(h.ExpType, h.Exp)}
	x.writesAsMaster()
	x.refusesReader(h.ConsumerGroup, h.Topic, h.QueueID)
	x.refusesLiteTopic()
	x.refusesFilter(p.filter)
	illegal := p.code != wire.ReqNotification && !Span{1, wire.MaxPopMessages}.Has(int64(h.MaxMsgNums)) ||
		p.code == wire.ReqPop && !Span{1, longestInvisible.Milliseconds()}.Has(h.InvisibleTime)
	x.RefusesIf(Known(illegal), wire.CodeInvalidParameter, "the number of messages or the invisible time is illegal")
	x.RefusesIf(Maybe(x.fewPolls()), wire.CodePollingFull, "")
	// The batch of another try, also of a later one, was not read in time, or retention has deleted it.
	x.RefusesIf(Maybe(x.attempts[h.AttemptID] > 1 && (!x.AllCalm(x.Asked) || x.lastExpired() > 0)), wire.CodeSystemError, "")
	x.RefusesIf(Maybe(p.endsBeforeItsStart()), wire.CodeSystemError, "")
	switch code := x.Answer.Head.Code; {
	case code == wire.CodePollingTimeout && p.code == wire.ReqPop, code == wire.CodePullNotFound && p.code == wire.ReqPeek:
		p.foundNothing()
	case !x.Succeeded():
	case p.code == wire.ReqNotification:
		p.notified()
	default:
		p.found()
	}
}

// endsBeforeItsStart reports a pop from the end that a later try or its owner may have ended while its group's start was
// not confirmed. "No message" would promise all later messages, and a failover can still undo the start.
func (p *poll) endsBeforeItsStart() bool {
	if p.code != wire.ReqPop || p.InitMode != wire.PopFromLast || p.attempts[p.AttemptID] <= p.try && p.Owner == "" {
		return false
	}
	first := p.broker.firstPoll[subscription{p.ConsumerGroup, p.Topic}]
	return p.Answered-first < int64(writeDelay) || !p.AllCalm(first)
}

// fewPolls reports a broker that may have less room for waiting polls than by default.
func (x *Exchange) fewPolls() bool {
	return x.broker.limited || setup.HasFewPolls(x.options())
}

// available is the fact that the poll can get a message. It is certain only of queues with an offset and without messages in flight.
func (p *poll) available() (found Fact) {
	_, sole := p.reading(p.ConsumerGroup, p.Topic).soleFilter()
	if !sole || p.inFlight(p.ConsumerGroup, p.Topic) || p.Retries || p.harmed() {
		return Maybe(true)
	}
	queues := each(p.topic(p.Topic), readQueues)
	for id := range slices.Max(append(queues, 0)) {
		if p.QueueID >= 0 && id != p.QueueID {
			continue
		}
		q, stored := p.queue(p.Topic, id), p.offsetsOf(p.ConsumerGroup, p.Topic, id)
		certain := !stored.none().Ever && id < slices.Min(queues)
		for _, m := range q.Messages {
			if m.Offset < slices.Min(stored.values) && !stored.lowered || found.Always {
				continue
			}
			if rec, ok := p.record(m); ok {
				found = found.Or(q.visible(m).And(p.filter.selects(&rec)).And(Fact{true, certain && m.Offset >= slices.Max(stored.values)}))
			} else {
				found.Ever = true
			}
		}
	}
	return found
}

// hasTaken reports whether the log shows that the pop has put a message in flight: no other pop of its group was under way.
func (p *poll) hasTaken() bool {
	ofGroup := func(o *Exchange) bool {
		return o.Request.Head.Code == wire.ReqPop && o.field("consumerGroup") == p.ConsumerGroup
	}
	alone := p.broker.lastPoll[p.ConsumerGroup] == p.Number && p.broker.popBefore < p.Asked && !slices.ContainsFunc(p.open, ofGroup)
	if !alone || p.code != wire.ReqPop || !p.writable || p.groupTroubled(faultmodel.Lately(p.Asked)) {
		return false
	}
	prefix := flightPrefix(p.ConsumerGroup, p.Topic)
	return slices.ContainsFunc(p.log().Rows(prefix, p.from), func(row promise.Row) bool {
		name, values := strings.TrimPrefix(string(row), prefix), p.log().Values(row, p.from)
		token := parseFlight(name, values[len(values)-1]).token
		return token != 0 && token != parseFlight(name, values[0]).token
	})
}

func (p *poll) foundNothing() {
	p.atOnce(func() {
		if p.hasTaken() {
			p.Wrong("the log says that it has taken a message")
		}
	})
	// A later request may dismiss the poll of a proxy or an owner, and small limits hold messages back.
	if p.AttemptID != "" || p.Owner != "" || p.Client != "" || p.broker.limited || !p.AllCalm(p.Asked) || p.setup.LoadPercent > 0 {
		return
	}
	const longestHold = 30 * time.Second
	waited, asked := time.Duration(p.Answered-p.Asked), time.Duration(p.PollTime)*time.Millisecond
	if p.code != wire.ReqPeek && waited < min(asked, longestHold)*8/10 && !p.clockDisturbed() {
		p.Wrong("the poll was held for %v, and has asked for %v", waited, asked)
	}
	if p.available().Always {
		p.Wrong("a queue has a message that the group has not received")
	}
}

func (p *poll) notified() {
	got, _ := Header[wire.NotificationResponse](p.Exchange)
	_, stated := p.Answer.Head.Ext.Get("hasMsg")
	Is(p.Exchange, "the presence of hasMsg", stated, true)
	p.tells("pollingFull", got.PollingFull, Maybe(p.fewPolls() && !got.HasMsg))
	used, mayBeUsed := p.topicsOf(p.ConsumerGroup)
	started := Fact{slices.Contains(mayBeUsed, p.Topic), slices.Contains(used, p.Topic) && len(p.values(promise.QueueRow("offset", p.ConsumerGroup, p.Topic, 0))[0]) > 0}
	p.tells("the group's start", got.StartedAt != wire.NotStarted, started.Or(Maybe(p.Retries)))
	if got.StartedAt != wire.NotStarted && !p.Start { // a proxy may name the time of the start itself
		p.Within("the time of the group's start", got.StartedAt, Span{wire.StartedLongAgo, p.wall().Most + 2*p.setup.WallOffset().Milliseconds()})
	}
	if got.HasMsg {
		p.tells("hasMsg", true, p.available())
	} else if !got.PollingFull {
		p.foundNothing()
	}
}

func (p *poll) found() {
	x := p.Exchange
	got, _ := Header[wire.PopResponse](x)
	x.Within("popTime", got.PopTime, x.wall())
	Is(x, "invisibleTime", got.InvisibleTime, p.InvisibleTime)
	x.tells("the presence of a token", got.Token != 0, Known(p.code == wire.ReqPop))
	records, raw := x.records()
	x.Within("the number of messages", int64(len(records)), Span{1, int64(p.MaxMsgNums)})
	var listed []string
	topic := p.Topic
	for i := range records {
		rec := &records[i]
		if p.Retries && string(rec.Topic) == wire.RetryPrefix+p.ConsumerGroup {
			topic = string(rec.Topic)
		}
		listed = append(listed, fmt.Sprint(rec.Queue, " ", rec.QueueOffset))
		p.delivers(topic, rec, raw[i], got.Token)
	}
	// It must have each message that the log has put in flight under its token.
	var owed []string
	_, flights := x.names(flightPrefix(p.ConsumerGroup, topic))
	for _, name := range flights {
		values := x.values(promise.Row(flightPrefix(p.ConsumerGroup, topic) + name))
		if parseFlight(name, values[0]).token != got.Token && parseFlight(name, values[len(values)-1]).token == got.Token && got.Token != 0 && p.AttemptID == "" {
			owed = append(owed, name)
		}
	}
	Lists(x, "the list of queues and offsets", listed, owed, listed)
}

func (p *poll) delivers(topic string, rec *checker.Record, raw []byte, token wire.PopToken) {
	x, q := p.Exchange, p.queue(topic, rec.Queue)
	if readable := slices.Max(append(each(x.topic(topic), readQueues), 0)); p.QueueID >= 0 && rec.Queue < slices.Min(append(each(x.topic(topic), readQueues), readable)) {
		Is(x, "the queue of a message", rec.Queue, p.QueueID)
	}
	repeats := int32(0)
	if m, found := q.At(rec.QueueOffset); found {
		if stored, ok := x.record(m); ok {
			repeats = rec.ReconsumeTimes - stored.ReconsumeTimes
		} else {
			return
		}
	}
	x.serves(q, rec, raw, func(stored []byte) []byte {
		decoded, _ := storage.DecodeRecord(stored)
		return storage.AppendRedelivery(nil, &decoded, repeats)
	})
	states := x.flightsOf(p.ConsumerGroup, topic, rec.Queue, rec.QueueOffset)
	if p.code == wire.ReqPop && !slices.ContainsFunc(states, func(f flight) bool { return f.token == token && f.attempts == repeats+1 }) {
		x.Wrong("the message with offset %d has had %d attempts, and the log says %+v", rec.QueueOffset, repeats+1, states)
	}
	if p.code == wire.ReqPeek && repeats != 0 && !slices.ContainsFunc(states, func(f flight) bool { return f.attempts == repeats }) {
		x.Wrong("the message with offset %d has had %d attempts, and the log says %+v", rec.QueueOffset, repeats, states)
	}
	if fresh := states[0].token == 0 && len(states) <= 2 && repeats == 0; fresh && topic == p.Topic && !p.filter.selects(rec).Ever {
		x.Wrong("the filter rejects the message with offset %d", rec.QueueOffset)
	}
}

// allowsPollingInfo counts the pops that the broker holds, as far as they have a connection.
func allowsPollingInfo(x *Exchange, h *wire.PopRequest) {
	x.refusesReader(h.ConsumerGroup, h.Topic, wire.AllQueues)
	got, ok := Header[wire.PollingInfoResponse](x)
	if !ok || x.world.Now() != x.Answered {
		return
	}
	open := int64(0)
	for _, other := range x.open {
		if o, err := other.Request.PopRequest(); other.Request.Head.Code == wire.ReqPop && err == nil && o.ConsumerGroup == h.ConsumerGroup {
			open++
		}
	}
	x.SkipIf(x.broker.popAnswered == x.Answered || !x.AllCalm(x.Asked))
	x.Within("the number of pops", int64(got.PollingNum), Span{0, open})
}

// refusesHandle demands that a receipt is refused if its message was never popped, or has another token.
func (x *Exchange) refusesHandle(group, topic string, queue int32, offset int64, token wire.PopToken) {
	states := x.flightsOf(group, topic, queue, offset)
	invalid := Holds(states, func(f flight) bool { return f.token != token || token == 0 })
	another := Holds(states, func(f flight) bool { return f.token != token && f.token != 0 })
	unsent := offset < 0 || offset >= x.queue(topic, queue).stored.Most && !x.harmed()
	x.RefusesIf(Fact{invalid.Ever || x.queue(topic, queue).start.Most > offset, another.Always || unsent}, wire.CodeNoMessage, "the handle is not valid")
}

func allowsReceipt(x *Exchange, h *wire.AckRequest) {
	x.receives(h)
	x.RefusesIf(Maybe(x.Request.Head.Code == wire.ReqDeadLetter && x.broker.limited), wire.CodeTopicNotExist, "")
	x.Succeeded()
}

func (x *Exchange) receives(h *wire.AckRequest) wire.PopToken {
	x.writesAsMaster()
	handle, err := wire.ParsePopHandle(h.ExtraInfo)
	x.RefusesIf(Known(err != nil), wire.CodeNoMessage, "the handle does not parse")
	x.refusesHandle(h.ConsumerGroup, h.Topic, h.QueueID, h.Offset, handle.Token)
	return handle.Token
}

func allowsBatchAck(x *Exchange, body *wire.BatchAckRequest) {
	const mostAcks = 4096
	x.writesAsMaster()
	count := 0
	for _, a := range body.Acks {
		offsets, err := a.Offsets(mostAcks)
		x.RefusesIf(Known(err != nil), wire.CodeInvalidParameter, "a set of offsets is illegal")
		for _, offset := range offsets {
			x.refusesHandle(a.ConsumerGroup, a.Topic, a.QueueID, offset, a.Token)
		}
		count += len(offsets)
	}
	x.RefusesIf(Known(count == 0), wire.CodeNoMessage, "it acknowledges nothing")
	x.Succeeded()
}

func (x *Exchange) refusesInvisibleTime(millis int64) {
	x.RefusesIf(Known(!Span{0, longestInvisible.Milliseconds()}.Has(millis)), wire.CodeInvalidParameter, "the invisible time is illegal")
}

func allowsInvisibleTime(x *Exchange, h *wire.ChangeInvisibleRequest) {
	token := x.receives(&wire.AckRequest{ConsumerGroup: h.ConsumerGroup, Topic: h.Topic, QueueID: h.QueueID, ExtraInfo: h.ExtraInfo, Offset: h.Offset})
	x.refusesInvisibleTime(h.InvisibleTime)
	if got, ok := Header[wire.ChangeInvisibleResponse](x); ok {
		x.Within("popTime", got.PopTime, x.wall())
		Is(x, "the new handle", got, wire.ChangeInvisibleResponse{PopTime: got.PopTime, InvisibleTime: h.InvisibleTime, Token: token})
	}
}

func allowsOwnerRequest(x *Exchange, h *wire.OwnerRequest) {
	x.writesAsMaster()
	if x.Request.Head.Code == wire.ReqReleaseOwner {
		x.refusesInvisibleTime(h.InvisibleTime)
	}
	x.Succeeded()
}

func allowsHandOver(x *Exchange, h *wire.HandOverRequest) {
	x.writesAsMaster()
	_, err := wire.ParsePopPlaces(h.Places)
	x.RefusesIf(Known(err != nil), wire.CodeInvalidParameter, "the places do not parse")
	x.Succeeded()
}

func allowsModeUpdate(x *Exchange, m *wire.RequestMode) {
	x.writesAsMaster()
	legal := isGroupName(m.ConsumerGroup) && isTopicName(m.Topic) && (m.Mode == wire.RequestModePull || m.Mode == wire.RequestModePop)
	x.RefusesIf(Known(!legal), wire.CodeInvalidParameter, "the mode is illegal")
	x.RefusesIf(Known(strings.HasPrefix(m.Topic, wire.RetryPrefix)), wire.CodeNoPermission, "a retry topic has no mode")
	x.Succeeded()
}

func (x *Exchange) modes(group, topic string) (all []*wire.RequestMode) {
	for _, text := range x.values(promise.ModeRow(group, topic)) {
		all = append(all, decoded[wire.RequestMode](x.Model, text))
	}
	return all
}

func allowsAllModes(x *Exchange) {
	got, ok := Body[wire.RequestModes](x)
	if !ok {
		return
	}
	var listed []string
	for _, topic := range slices.Sorted(maps.Keys(got.Modes)) {
		x.Within("the number of groups of "+topic, int64(len(got.Modes[topic])), Span{1, mostQueues})
		for _, group := range slices.Sorted(maps.Keys(got.Modes[topic])) {
			listed = append(listed, group+" "+topic)
			OneOf(x, "the mode of "+group, got.Modes[topic][group], each(x.modes(group, topic), itself)...)
		}
	}
	must, may := x.names("mode ")
	Lists(x, "the table", listed, must, may)
}

const (
	byAverage = "AVG"
	byCircle  = "AVG_BY_CIRCLE"
)

// lostSince reports a lookup that was made since an instant, on a connection that has ended.
// That may have been dead since a fault long ago.
func (l routeLookup) lostSince(asked int64, connected bool) bool { return l.at >= asked && !connected }

// allowsAssignment judges the shares of the plain load's topic, whose queues never change. Its route may lack a broker group.
func allowsAssignment(x *Exchange, asked *wire.AssignmentRequest) {
	broadcasts := asked.MessageModel == wire.ModelBroadcasting
	illegal := !isName(asked.Topic, longestRetryTopic) || !broadcasts && asked.StrategyName != byAverage && asked.StrategyName != byCircle
	x.RefusesIf(Known(illegal), wire.CodeInvalidParameter, "the topic or the strategy is illegal")
	lost := x.broker.lookup.lostSince(x.Asked, x.connected(x.name, x.broker.lookup.session))
	unrouted := asked.Topic != setup.Topic || x.broker.unroutedAt >= x.Asked || !x.AllCalm(x.Asked) || lost
	x.RefusesIf(Fact{unrouted, asked.Topic == absentTopic}, wire.CodeTopicNotExist, "the topic has no route")
	must, may := x.consumers(asked.ConsumerGroup)
	x.RefusesIf(Maybe(!slices.Contains(clientIDs(must), asked.ClientID)), wire.CodeConsumerNotOnline, "")
	got, ok := Body[wire.Assignments](x)
	if !ok || x.SkipIf(asked.Topic != setup.Topic || !slices.Equal(clientIDs(must), clientIDs(may))) {
		return
	}
	var allowed []string
	for _, mode := range x.modes(asked.ConsumerGroup, asked.Topic) {
		if o := x.options(); mode == nil {
			mode = &wire.RequestMode{Mode: o.DefaultMessageRequestMode, PopShareQueueNum: o.DefaultPopShareQueueNum}
		}
		for routed := range 1 << x.setup.Groups { // each set of broker groups
			var queues []wire.MessageQueue
			for i := range x.setup.Groups * x.setup.Queues {
				if group := i / x.setup.Queues; routed&(1<<group) != 0 {
					queues = append(queues, wire.MessageQueue{BrokerName: setup.GroupName(group), Topic: asked.Topic, QueueID: int32(i % x.setup.Queues)})
				}
			}
			if len(queues) > 0 {
				allowed = append(allowed, fmt.Sprint(share(asked, mode, queues, clientIDs(must))))
			}
		}
	}
	OneOf(x, "the share", fmt.Sprint(got.Assignments), allowed...)
}

// share is what RocketMQ's broker assigns to a client. A pop consumer also gets the queues of the next members.
func share(asked *wire.AssignmentRequest, mode *wire.RequestMode, queues []wire.MessageQueue, members []string) (own []wire.Assignment) {
	self, neighbours, pops := slices.Index(members, asked.ClientID), int(mode.PopShareQueueNum), mode.Mode == wire.RequestModePop
	if !pops {
		neighbours = 0
	}
	holders := make([]int, 0, len(queues))
	for member := range members {
		for i := member; i < len(queues); i += len(members) {
			holders = append(holders, member)
		}
	}
	for i, q := range queues {
		a, gets := wire.Assignment{Queue: q, Mode: mode.Mode}, false
		switch {
		case asked.MessageModel == wire.ModelBroadcasting:
			a.Mode, gets = wire.RequestModePull, true
		case pops && (neighbours <= 0 || self >= 0 && neighbours >= len(members)-1):
			a.Queue.QueueID, gets = wire.AllQueues, q.QueueID == 0
		case self < 0:
		case pops && len(members) > len(queues):
			gets = i == self%len(queues)
		case asked.StrategyName == byCircle:
			gets = (i%len(members)-self+len(members))%len(members) <= neighbours
		default:
			gets = (holders[i]-self+len(members))%len(members) <= neighbours
		}
		if gets {
			own = append(own, a)
		}
	}
	return own
}

// popGroup is the client's group that pops. It has one filter for each topic.
const popGroup = "drill-asker-pop"

func drawPoll(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		k, _ := d.readTopic()
		s := rarely(d, d.filterOf(ownGroups[0], k.Topic), d.illegalFilter(k.Topic))
		return ask(code, wire.PopRequest{
			ConsumerGroup: rarely(d, popGroup, "a b", popGroup), Topic: k.Topic, QueueID: setup.Pick(d.Rnd, wire.AllQueues, k.ID), ExpType: s.ExpressionType, Exp: s.SubString,
			MaxMsgNums: rarely[int32](d, 2, 0, 1, wire.MaxPopMessages+1), InvisibleTime: rarely[int64](d, 2000, 0, 1, longestInvisible.Milliseconds()+1),
			PollTime: d.Rnd.Between(0, 400), InitMode: wire.PopFromFirst,
		})
	}
}

// handle draws that of a message which popGroup has in flight, or one next to it.
func (d *Draw) handle() (topic string, h wire.PopHandle) {
	topic, h = setup.Topic, wire.PopHandle{BrokerName: setup.GroupOf(d.Node), PopTime: 1, InvisibleTime: 1, Token: 1, Offset: 1 << 40}
	if words := d.row("flight " + popGroup + " "); words != nil {
		name := words[1] + " " + words[2]
		_, end := d.log().Range()
		f := parseFlight(name, d.log().Values(promise.Row(flightPrefix(popGroup, words[0])+name), end)[0])
		topic, h.QueueID, h.Offset, h.Token = words[0], f.queue, rarely(d, f.offset, -1, 1<<40), f.token+rarely[wire.PopToken](d, 0, 1)
	}
	return topic, h
}

// drawReceipt makes dead letters only of the client's own messages.
func drawReceipt(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		topic, h := d.handle()
		if code == wire.ReqDeadLetter && topic == setup.Topic {
			h.Offset = -1
		}
		return wire.NewRequest(code, 0, h.Ack(popGroup, topic), nil)
	}
}

func drawBatchAck(d *Draw) wire.Frame {
	topic, h := d.handle()
	bits := rarely(d, "AQ==", "", "!") // the first offset, none, and no base64
	return askWithBody(wire.ReqBatchAck, wire.BatchAckRequest{Acks: []wire.BatchAck{{
		ConsumerGroup: popGroup, Topic: topic, Retry: "0", QueueID: h.QueueID, Start: h.Offset, Token: h.Token, Bits: bits,
	}}})
}

func drawInvisibleTime(d *Draw) wire.Frame {
	topic, h := d.handle()
	a := h.Ack(popGroup, topic)
	return ask(wire.ReqChangeInvisible, wire.ChangeInvisibleRequest{
		ConsumerGroup: popGroup, Topic: topic, QueueID: a.QueueID, ExtraInfo: rarely(d, a.ExtraInfo, "none"), Offset: a.Offset,
		InvisibleTime: setup.Pick[int64](d.Rnd, -1, 0, 1000, 3000),
	})
}

func drawOwnerRequest(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		return ask(code, wire.OwnerRequest{ConsumerGroup: popGroup, Owner: d.ownClient(), InvisibleTime: d.Rnd.Between(-1, 2)})
	}
}

func drawHandOver(d *Draw) wire.Frame {
	topic, h := d.handle()
	places := rarely(d, "0:"+strconv.FormatInt(max(h.Offset, 0), 10), "none")
	return ask(wire.ReqHandOver, wire.HandOverRequest{ConsumerGroup: popGroup, Topic: topic, Token: h.Token, Places: places, From: d.ownClient(), To: d.ownClient()})
}

func drawModeUpdate(d *Draw) wire.Frame {
	return askWithBody(wire.ReqSetMessageRequestMode, wire.RequestMode{
		ConsumerGroup: d.ownGroup(), Topic: rarely(d, setup.Topic, ownTopics[1], wire.RetryPrefix+ownGroups[0]),
		Mode: setup.Pick(d.Rnd, wire.RequestModePull, wire.RequestModePop, rarely(d, wire.RequestModePop, "PUSH")), PopShareQueueNum: int32(d.Rnd.Intn(3)),
	})
}

func drawAssignment(d *Draw) wire.Frame {
	client, group := d.member()
	return askWithBody(wire.ReqQueryAssignment, wire.AssignmentRequest{
		Topic: rarely(d, setup.Topic, absentTopic), ConsumerGroup: group, ClientID: client,
		StrategyName: rarely(d, setup.Pick(d.Rnd, byAverage, byCircle), "NEAREST"), MessageModel: rarely(d, wire.ModelClustering, wire.ModelBroadcasting),
	})
}
