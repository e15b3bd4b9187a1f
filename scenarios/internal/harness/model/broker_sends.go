package model

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/promise"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

// sender is a host and a topic that it sends to.
type sender struct{ host, topic string }

func noteSend(x *Exchange) {
	from := sender{x.hostOf(x.name, x.id.session), x.Request.SendTopic()}
	if from.topic == setup.Topic {
		x.broker.traffic.offered += 1 + int64(len(splitBatch(x.Request.Body)))
	}
	x.overtaken = x.broker.overtakes(from, x.id.session)
}

// overtakes notes a send, and reports whether a newer connection of its sender has come first.
func (b *brokerState) overtakes(from sender, s node.SessionID) bool {
	newest := b.senders[from]
	if newest < s {
		b.senders[sender{from.host, strings.Clone(from.topic)}] = s
	}
	return newest > s
}

// sent is one message of a send.
type sent struct {
	flag       int32
	body       []byte
	properties string
}

// splitBatch returns nil for a body that is no batch. An entry has its size, magic, CRC, flag, body and properties.
func splitBatch(batch []byte) (all []sent) {
	const head = 20
	for len(batch) > 0 {
		if len(batch) < head {
			return nil
		}
		size, body := int(binary.BigEndian.Uint32(batch)), int(binary.BigEndian.Uint32(batch[head-4:]))
		if size > len(batch) || head+body+2 > size {
			return nil
		}
		all = append(all, sent{int32(binary.BigEndian.Uint32(batch[head-8:])), batch[head : head+body], string(batch[head+body+2 : size])})
		batch = batch[size:]
	}
	return all
}

var timerProperties = []string{"TIMER_DELAY_SEC", "TIMER_DELAY_MS", "TIMER_DELIVER_MS"}

// send is a send and what it asks for.
type send struct {
	*Exchange
	wire.SendMessageRequest
	messages           []sent
	timer, level, half bool
}

func (s *send) property(name string) string { return judge.Property(s.Properties, name) }

func allowsSend(x *Exchange) {
	h, err := x.Request.SendRequest()
	if err != nil {
		x.refusesMalformed()
		return
	}
	s := &send{Exchange: x, SendMessageRequest: h, messages: []sent{{h.Flag, x.Request.Body, h.Properties}}}
	if h.Batch {
		s.messages = splitBatch(x.Request.Body)
	}
	s.timer = strings.Contains(h.Properties, "TIMER_") && slices.ContainsFunc(timerProperties, func(name string) bool { return s.property(name) != "" })
	s.level, s.half = s.property(storage.PropDelay) != "", s.property("TRAN_MSG") == "true"
	x.writesAsMaster()
	s.refusesTarget()
	s.refusesMessage()
	if x.Succeeded() {
		s.stored()
	}
}

// isTemplate is the fact that a send may create a topic like this one.
func (x *Exchange) isTemplate(name string) Fact {
	return Holds(x.topic(name), func(t *wire.TopicConfig) bool { return t != nil && t.Perm&wire.PermInherit != 0 })
}

func (s *send) refusesTarget() {
	topic := s.topic(s.Topic)
	s.RefusesIf(Known(!isTopicName(s.Topic)), wire.CodeInvalidParameter, "the topic's name is illegal")
	s.RefusesIf(Known(slices.Contains(closedTopics, s.Topic) || isInternal(s.Topic)), wire.CodeNoPermission, "the topic takes no sends")
	s.RefusesIf(Maybe(s.setting(func(o *broker.Options) bool { return o.BrokerPermission&wire.PermWrite == 0 }).Ever), wire.CodeNoPermission, "")
	group, retries := strings.CutPrefix(s.Topic, wire.RetryPrefix)
	if retries {
		s.RefusesIf(absent(s.usableGroup(group)), wire.CodeGroupNotExist, "the group does not exist")
		s.RefusesIf(Known(s.Batch), wire.CodeMessageIllegal, "a retry is no batch")
	}
	if missing := absent(topic); missing.Ever {
		creates := s.isTemplate(s.DefaultTopic).And(Known(!strings.HasPrefix(s.Topic, wire.DLQPrefix))).Or(Known(retries))
		s.RefusesIf(missing.And(creates.Not()), wire.CodeTopicNotExist, "the topic does not exist")
		// It may have keys in another broker group, or meet maxTopics.
		s.RefusesIf(Maybe(s.setup.Groups > 1 || s.broker.limited), wire.CodeTopicNotExist, "")
	}
	// A send with a key may arrive after its producer's later ones. Storing it would break their order.
	if s.overtaken {
		keyed := Holds(topic, func(t *wire.TopicConfig) bool { return t != nil && (t.Order || t.TakesMessageGroups()) })
		s.RefusesIf(Maybe(keyed.Ever), wire.CodeSystemError, "")
	}
	beyond := Holds(topic, func(t *wire.TopicConfig) bool {
		return t != nil && (s.QueueID >= allQueues(t) || s.QueueID < 0 && t.WriteQueueNums == 0)
	})
	s.RefusesIf(beyond.Or(Maybe(absent(topic).Ever && s.QueueID > 0)), wire.CodeInvalidParameter, "the topic has no such queue")
}

func (s *send) refusesMessage() {
	o := s.options()
	illegal := len(s.messages) == 0 || s.property("__LITE_TOPIC") != "" || s.Batch && (s.timer || s.level || s.half)
	for _, m := range s.messages {
		illegal = illegal || len(m.body) == 0 || len(m.body) > o.MaxMessageSize
	}
	seconds, numeric := s.delay()
	illegal = illegal || !numeric
	large := int64(len(s.Request.Body)) > min(int64(o.MaxMessageSize), s.setup.SegmentBytes/2)
	s.RefusesIf(Known(illegal || seconds > o.TimerMaxDelaySec).Or(Maybe(large || s.guarded())), wire.CodeMessageIllegal, "the message is illegal")
	flag := s.SysFlag & storage.FlagTransactionMask
	decided := flag != 0 && (flag != storage.FlagPrepared || !s.half)
	s.RefusesIf(Known(decided).Or(Maybe(s.half && o.RejectTransactionMessage)), wire.CodeNoPermission, "it is no half message")
	s.RefusesIf(Maybe(s.timer && !o.TimerWheelEnable), wire.CodeSystemError, "")
	// Flow control looks at waits, and at the sends that a broker holds.
	crowded := s.broker.limited || s.setup.LoadPercent > 0 || s.guarded() || time.Duration(s.Answered-s.Asked) > 100*time.Millisecond
	s.RefusesIf(Maybe(crowded), wire.CodeServiceNotAvailable, "")
}

// delay returns the delay in seconds that a send asks for, and whether all its properties of time are numbers.
func (s *send) delay() (seconds int64, numeric bool) {
	if !s.timer && !s.level {
		return 0, true
	}
	numeric = true
	for _, name := range append([]string{storage.PropDelay}, timerProperties...) {
		n, err := strconv.ParseInt(cmp.Or(s.property(name), "0"), 10, 64)
		numeric = numeric && err == nil
		if name == timerProperties[0] {
			seconds = n
		}
	}
	return seconds, numeric
}

// stored compares the answer and the request with the records that the answer names.
func (s *send) stored() {
	got, err := s.Answer.SendResponse()
	ids, o := strings.Split(got.MsgID, ","), s.options()
	if err != nil || len(ids) != len(s.messages) {
		s.Wrong("it names %d of %d messages (%v)", len(ids), len(s.messages), err)
		return
	}
	Is(s.Exchange, "the region", got.Region, o.RegionID)
	Is(s.Exchange, "TRACE_ON", got.TraceOn, strconv.FormatBool(o.TraceOn))
	if got.Durability != "" { // the ledger demands the copies that it claims for the plain load
		OneOf(s.Exchange, "the durability", got.Durability, wire.DurabilityLocal, wire.DurabilityReceived, wire.DurabilityReplicated)
	}
	Is(s.Exchange, "batchUniqId", got.BatchUniqID, "")
	for i, text := range ids {
		id, err := wire.ParseOffsetMessageID(text)
		raw := s.log().Raw(ha.LogOffset(id.Offset))
		rec, damage := storage.DecodeRecord(raw)
		if err != nil || damage != "" {
			s.SkipIf(id.Offset < s.began() || len(s.broker.expiries) > 0) // a repeat's original may have expired
			s.Wrong("no message is stored under the id %s", text)
			return
		}
		if fresh := rec.Physical >= s.from; fresh {
			s.storedAsSent(&rec, s.messages[i], text)
		}
		if i == 0 {
			s.namesFirst(&got, &rec)
		}
	}
}

func (s *send) storedAsSent(rec *storage.Record, m sent, id string) {
	x := s.Exchange
	if _, repeated := x.Request.Try(); repeated || x.judge.HasWindow() { // the record may be another try's
		return
	}
	Is(x, "the message id", id, rec.MessageID())
	Is(x, "the equality of the stored body", bytes.Equal(rec.Body, m.body), true)
	Is(x, "the stored flag", rec.Flag, m.flag)
	Is(x, "the stored birth time", rec.BornMillis, s.BornTimestamp)
	Is(x, "the stored number of retries", rec.ReconsumeTimes, s.ReconsumeTimes)
	for _, name := range []string{"KEYS", "TAGS", "UNIQ_KEY", "__SHARDINGKEY"} {
		if value, _ := storage.Property(rec.Properties, name); judge.Property(m.properties, name) != "" {
			Is(x, "the stored property "+name, string(value), judge.Property(m.properties, name))
		}
	}
	if x.world.Now() != x.Answered || !x.steady {
		return
	}
	if s.Topic == setup.Topic && string(rec.Topic) == s.Topic {
		x.broker.traffic.stored++
	}
	if o := x.options(); o.Mode == broker.ModeDLedger || o.Mode == broker.ModeController && o.AllAckInSyncStateSet && s.property("WAIT") != "false" {
		x.broker.show(rec.End(), x.Answered)
	}
}

func (s *send) namesFirst(got *wire.SendMessageResponse, rec *storage.Record) {
	x, key := s.Exchange, s.property("UNIQ_KEY")
	if stored, _ := storage.Property(rec.Properties, "UNIQ_KEY"); key == "" && rec.Physical >= x.from {
		key = string(stored)
	}
	if s.Batch { // its messages go by their offset ids
		Is(x, "transactionId", got.TransactionID, "")
	} else if key != "" {
		Is(x, "transactionId", got.TransactionID, key)
	}
	held := string(rec.Topic) == storage.PendingTopic
	x.tells("the holding of the message", held, Known(s.half).Or(Maybe(s.timer || s.level)))
	x.tells("the presence of a recall handle", got.RecallHandle != "", Known(held && s.timer && !s.half))
	if got.RecallHandle != "" {
		words := handleWords(got.RecallHandle)
		Is(x, "the subject of the recall handle", len(words) == 7 && words[1] == s.Topic && words[2] == x.group() && words[4] == got.TransactionID, true)
	}
	topic, queue := string(rec.Topic), rec.QueueID
	if held {
		real, _ := storage.Property(rec.Properties, storage.PropRealTopic)
		id, _ := storage.Property(rec.Properties, "REAL_QID")
		n, _ := strconv.ParseInt(string(id), 10, 32)
		topic, queue = string(real), int32(n)
	} else {
		Is(x, "queueOffset", got.QueueOffset, rec.QueueOffset)
	}
	if rec.Physical < x.from || x.judge.HasWindow() { // a repeat keeps the place of its original
		return
	}
	Is(x, "queueId", got.QueueID, queue)
	if group, retries := strings.CutPrefix(s.Topic, wire.RetryPrefix); retries && s.givesUp(group, topic == wire.DLQPrefix+group) {
		return
	}
	Is(x, "the stored topic", topic, s.Topic)
	if _, repeated := x.Request.Try(); s.QueueID >= 0 && s.property("_SYS_MSG_PRIORITY_") == "" && !repeated {
		Is(x, "the stored queue", queue, s.QueueID)
	}
}

// givesUp demands that a retry becomes a dead letter once it is beyond its limit, or its group holds queue locks.
func (s *send) givesUp(group string, dead bool) bool {
	beyond := Holds(s.usableGroup(group), func(g *wire.SubscriptionGroupConfig) bool { return g != nil && s.ReconsumeTimes > g.RetryMaxTimes })
	if s.MaxReconsumeTimes > 0 {
		beyond = Known(s.ReconsumeTimes > s.MaxReconsumeTimes)
	}
	_, stated := s.Request.ExtFields().Get("maxReconsumeTimes")
	_, locks := s.names("lock " + group + " ")
	s.tells("the making of a dead letter", dead, beyond.Or(Maybe(len(locks) > 0 || s.MaxReconsumeTimes == 0 && (stated || s.ReconsumeTimes > 0))))
	return dead
}

// handleWords splits a recall handle: "v1 TOPIC GROUP DUE KEY OFFSET TICKET" in base64.
func handleWords(handle string) []string {
	raw, _ := base64.RawURLEncoding.DecodeString(strings.TrimRight(handle, "=")) // an error leaves too few words
	return strings.Fields(string(raw))
}

// allowsSendBack also judges the replay of a dead letter. Package promise demands a copy for the group.
func allowsSendBack(x *Exchange, h *wire.SendBackRequest) {
	x.writesAsMaster()
	k, m, found := x.messageAt(h.Offset)
	least, most := x.firstKept()
	gone := Fact{!found || m.At < most || m.At >= x.from, !found && !x.harmed() || found && m.At < least}
	x.RefusesIf(gone.Or(Known(isInternal(k.Topic))), wire.CodeSystemError, "there is no such message")
	x.RefusesIf(absent(x.usableGroup(h.Group)), wire.CodeGroupNotExist, "the group does not exist")
	x.RefusesIf(Maybe(x.broker.limited), wire.CodeTopicNotExist, "")
	x.RefusesIf(Maybe(x.broker.limited), wire.CodeServiceNotAvailable, "") // maxPendingMessages
	x.RefusesIf(Maybe(x.guarded()), wire.CodeNoPermission, "")
	replays := x.Request.Head.Code == wire.ReqReplayDeadLetter
	x.RefusesIf(Known(replays && found && k.Topic != wire.DLQPrefix+h.Group), wire.CodeInvalidParameter, "it is no dead letter of the group")
	if !x.Succeeded() {
		return
	}
	original, ok := x.record(m)
	if _, repeated := x.Request.Try(); !ok || !found || repeated || wire.CommitsWhateverFollows(&x.Request.Head) || original.Property(wire.PropPopOrigin) != nil {
		return
	}
	dead := Holds(x.usableGroup(h.Group), func(g *wire.SubscriptionGroupConfig) bool {
		limit := h.MaxReconsumeTimes
		if g == nil || replays {
			return false
		} else if limit == nil {
			limit = &g.RetryMaxTimes
		}
		return h.DelayLevel < 0 || original.ReconsumeTimes >= *limit || g.RetryQueueNums <= 0
	})
	sum := checker.Sum(original.Body)
	copied := slices.ContainsFunc(x.log().Records, func(r promise.Record) bool {
		isRetry := r.Topic == wire.RetryPrefix+h.Group || r.RealTopic == wire.RetryPrefix+h.Group && r.Topic == storage.PendingTopic
		return r.At > m.At && r.Sum == sum && (dead.Ever && r.Topic == wire.DLQPrefix+h.Group || !dead.Always && isRetry)
	})
	Is(x, "the presence of the copy in the right topic", copied, true)
}

// allowsDecision demands that a master ends an open transaction that is named rightly. Package promise demands the record.
func allowsDecision(x *Exchange, h *wire.EndTransactionRequest) {
	if h.CommitOrRollback == wire.TransactionUnknown {
		x.Succeeded()
		return
	}
	x.writesAsMaster()
	m, found := x.log().Queue(promise.QueueKey{Topic: storage.PendingTopic, ID: storage.HalfQueue}).At(h.TranStateTableOffset)
	rec, ok := x.record(m)
	named := found && ok && int64(m.At) == h.CommitLogOffset && string(rec.Property("PGROUP")) == h.ProducerGroup
	decides := h.CommitOrRollback == wire.TransactionCommit || h.CommitOrRollback == wire.TransactionRollback
	wrong := Fact{!named || string(rec.Property("UNIQ_KEY")) != h.MsgID, !decides || !found && x.began() == 0 && !x.harmed()}
	x.RefusesIf(wrong.Or(x.released(storage.HalfQueue, h.TranStateTableOffset)), wire.CodeSystemError, "there is no such open transaction")
	x.Succeeded()
}

func allowsRecall(x *Exchange, h *wire.RecallRequest) {
	x.writesAsMaster()
	x.RefusesIf(Known(!x.options().RecallMessageEnable), wire.CodeNoPermission, "recalls are switched off")
	words := handleWords(h.RecallHandle)
	invalid := Known(len(words) < 7 || words[1] != h.Topic || words[2] != x.group())
	if !invalid.Ever {
		offset, _ := strconv.ParseInt(words[len(words)-2], 10, 64)
		_, found := x.log().Queue(promise.QueueKey{Topic: storage.PendingTopic, ID: storage.TimerQueue}).At(offset)
		invalid.Ever = !found || x.released(storage.TimerQueue, offset).Ever || !x.AllCalm(x.started)
	}
	x.RefusesIf(invalid, wire.CodeIllegalOperation, "the handle is invalid")
	if got, ok := Header[wire.RecallResponse](x); ok && len(words) == 7 {
		Is(x, "msgId", got.MsgID, words[4])
	}
}

// unique returns a text that no earlier question has had.
func (d *Draw) unique() string {
	d.uniques++
	return "asked-" + strconv.Itoa(d.uniques)
}

func (d *Draw) properties() []byte {
	return storage.AppendProperty(storage.AppendProperty(nil, "UNIQ_KEY", d.unique()), "TAGS", setup.Pick(d.Rnd, ownTags...))
}

func (d *Draw) sendHeader() *wire.SendMessageRequest {
	return &wire.SendMessageRequest{
		ProducerGroup: d.ownGroup(), Topic: setup.Pick(d.Rnd, ownTopics[0], d.ownTopic()), DefaultTopic: templateTopic, DefaultTopicQueueNums: 2,
		QueueID: rarely[int32](d, 0, -1, 1, 3), Flag: int32(d.Rnd.Intn(3)), BornTimestamp: d.Rnd.Between(0, 1000), Properties: string(d.properties()),
	}
}

// drawSend sends to the client's own topics, and makes each mistake of a producer. The pending load sends what is held back.
func drawSend(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		h, body := d.sendHeader(), []byte(d.unique())
		with := func(name, value string) {
			h.Properties = string(storage.AppendProperty([]byte(h.Properties), name, value))
		}
		switch d.Rnd.Intn(20) {
		case 0:
			h.Topic, h.DefaultTopic = setup.Pick(d.Rnd, "a b", scheduleTopic, absentTopic), absentTopic
		case 1:
			body = nil
		case 2:
			with(setup.Pick(d.Rnd, storage.PropDelay, "__LITE_TOPIC", timerProperties[0], timerProperties[2]), "soon")
		case 3:
			with(timerProperties[0], "9000000000")
		case 4:
			h.SysFlag = storage.FlagCommit
		case 5:
			h.Batch = true
		case 6, 7, 8, 9:
			h.Topic, h.QueueID = wire.RetryPrefix+d.ownGroup(), 0
			h.ReconsumeTimes, h.MaxReconsumeTimes = int32(d.Rnd.Between(1, 4)), setup.Pick[int32](d.Rnd, 0, 2, 2)
		}
		return wire.NewRequest(code, 0, h, body)
	}
}

func drawBatch(d *Draw) wire.Frame {
	h := d.sendHeader()
	h.Batch = true
	var batch []byte
	for range d.Rnd.Between(1, 4) {
		const fixed = 22
		body, properties := d.unique(), d.properties()
		for _, n := range []int{fixed + len(body) + len(properties), 0, 0, d.Rnd.Intn(3), len(body)} {
			batch = binary.BigEndian.AppendUint32(batch, uint32(n))
		}
		batch = append(binary.BigEndian.AppendUint16(append(batch, body...), uint16(len(properties))), properties...)
	}
	return wire.NewRequest(wire.ReqSendBatch, 0, h, batch)
}

// drawSendBack makes dead letters, which leave no timer behind. It takes the client's own messages, whose copies no other judge counts.
func drawSendBack(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		h := wire.SendBackRequest{Group: d.ownGroup(), DelayLevel: -1, Offset: -1}
		topic := ownTopics[0]
		if code == wire.ReqReplayDeadLetter {
			topic = rarely(d, wire.DLQPrefix+h.Group, topic)
		}
		q := d.log().Queue(promise.QueueKey{Topic: topic})
		if m, found := q.At(d.offset(q)); found {
			h.Offset = int64(m.At) + rarely[int64](d, 0, 1)
			if m.Offset%2 == 0 && code == wire.ReqSendBack { // It has just used up its retries.
				h.DelayLevel, h.MaxReconsumeTimes = 0, new(int32(0))
			}
		}
		return ask(code, h)
	}
}

// drawDecision names no open transaction, because those belong to other workloads.
func drawDecision(d *Draw) wire.Frame {
	return ask(wire.ReqEndTransaction, wire.EndTransactionRequest{
		ProducerGroup: d.ownGroup(), MsgID: d.unique(), TranStateTableOffset: setup.Pick[int64](d.Rnd, 0, 1<<40),
		CommitOrRollback: setup.Pick[int32](d.Rnd, wire.TransactionUnknown, wire.TransactionCommit, wire.TransactionRollback, 5),
	})
}

func drawRecall(d *Draw) wire.Frame {
	return ask(wire.ReqRecallMessage, wire.RecallRequest{Topic: d.ownTopic(), RecallHandle: d.unique()})
}
