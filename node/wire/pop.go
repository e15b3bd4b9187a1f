package wire

import (
	"encoding/base64"
	"fmt"
	"math/bits"
	"strconv"
	"strings"
)

// Lockstep's own requests of pop consumption. docs/operate/clients.md#pop has the rules.
const (
	ReqRenewOwner       int32 = 19170 // OwnerRequest: the owner of auto-renewed messages is alive
	ReqReleaseOwner     int32 = 19171 // OwnerRequest: it has gone, and its messages return after InvisibleTime
	ReqDeadLetter       int32 = 19172 // AckRequest: acknowledge a message and copy it to the dead-letter topic, as one step
	ReqGetGroupSettings int32 = 19173 // GroupSettingsRequest: the SubscriptionGroupConfig that a consumer would get
	ReqGetTopicSettings int32 = 19174 // TopicRequest: the TopicConfig, for whoever may send or receive
	ReqHandOver         int32 = 19175 // HandOverRequest: auto-renewed messages get another owner
	ReqDoubtAnswers     int32 = 19176 // OwnerRequest: its latest answers may have been lost, so their messages are not renewed
)

// Limits and values of pop requests.
const (
	MaxPopMessages       = 32
	AllQueues      int32 = -1
	PopFromFirst   int32 = 0 // PopRequest.InitMode
	PopFromLast    int32 = 1

	RequestModePull = "PULL"
	RequestModePop  = "POP"
	ConsumePop      = "CONSUME_POP"
)

// PropPopOrigin is the property of a dead letter that has the topic, queue and offset of the
// popped message, separated by spaces.
const PropPopOrigin = "__POP_ORIGIN"

// PopToken names one delivery of a message. It travels as RocketMQ's reviveQid, and a change
// of the invisible time keeps it. Tokens are positive.
type PopToken int32

// PopRequest is the header of codes 200050, 200052, 200054 and 200055. Times are milliseconds.
type PopRequest struct {
	ConsumerGroup string `ext:"consumerGroup,required"`
	Topic         string `ext:"topic,required"`
	QueueID       int32  `ext:"queueId,required"` // negative: all
	MaxMsgNums    int32  `ext:"maxMsgNums,always"`
	InvisibleTime int64  `ext:"invisibleTime,always"`
	PollTime      int64  `ext:"pollTime,always"`
	BornTime      int64  `ext:"bornTime,always"`
	InitMode      int32  `ext:"initMode,always"`
	ExpType       string `ext:"expType"`
	Exp           string `ext:"exp"`
	Order         bool   `ext:"order"`
	AttemptID     string `ext:"attemptId"`     // a pop with the same id gets the same messages, while they are held
	Owner         string `ext:"lsOwner"`       // InvisibleTime starts again whenever the master hears of this owner
	Client        string `ext:"lsClient"`      // the push consumer that the messages will be handed over to
	ClientQueue   int32  `ext:"lsClientQueue"` // the queue that it named. It has one receive open for each.
	Start         bool   `ext:"lsStart"`       // a notification starts a new group by InitMode, as a pop does
	Since         int64  `ext:"lsSince"`       // if positive, a new group also gets what was stored from this time on
	Retries       bool   `ext:"lsRetries"`     // the answer may instead have the topic's messages from the group's retry topic
}

// PopRequest decodes the header with what a relay has added: the rest of the long poll, and an
// attempt id if the client gave none.
func (f *Frame) PopRequest() (h PopRequest, err error) {
	err = f.Header(&h)
	relayed := f.Relayed()
	h.PollTime = relayed.Poll.shorten(h.PollTime)
	if h.AttemptID == "" {
		h.AttemptID = relayed.Try
	}
	return h, err
}

// PopResponse answers 200050 and 200052. The body has records as in a pull, ascending within
// each queue. Their reconsume times include earlier deliveries.
type PopResponse struct {
	PopTime       int64    `ext:"popTime,always"` // the master's wall clock
	InvisibleTime int64    `ext:"invisibleTime,always"`
	Token         PopToken `ext:"reviveQid,always"`
	RestNum       int64    `ext:"restNum,always"` // messages that the group has not received yet
}

// AckRequest is the header of codes 200051 and 19172.
type AckRequest struct {
	ConsumerGroup string `ext:"consumerGroup,required"`
	Topic         string `ext:"topic,required"`
	QueueID       int32  `ext:"queueId,required"`
	ExtraInfo     string `ext:"extraInfo,required"` // a PopHandle
	Offset        int64  `ext:"offset,required"`
}

// ChangeInvisibleRequest is the header of code 200053.
type ChangeInvisibleRequest struct {
	ConsumerGroup string `ext:"consumerGroup,required"`
	Topic         string `ext:"topic,required"`
	QueueID       int32  `ext:"queueId,required"`
	ExtraInfo     string `ext:"extraInfo,required"` // a PopHandle
	Offset        int64  `ext:"offset,required"`
	InvisibleTime int64  `ext:"invisibleTime,required"`
	Suspend       bool   `ext:"suspend"` // the next delivery counts as the same attempt
}

// ChangeInvisibleResponse answers 200053.
type ChangeInvisibleResponse struct {
	PopTime       int64    `ext:"popTime,always"`
	InvisibleTime int64    `ext:"invisibleTime,always"`
	Token         PopToken `ext:"reviveQid,always"`
}

// NotificationResponse answers 200054.
type NotificationResponse struct {
	HasMsg      bool `ext:"hasMsg,always"`
	PollingFull bool `ext:"pollingFull,always"`
	// StartedAt is when the consumer group got its position in the topic, in this broker group.
	// RocketMQ and earlier releases give 0.
	StartedAt int64 `ext:"lsStartedAt"`
}

// Values of NotificationResponse.StartedAt that are no time of the wall clock.
const (
	NotStarted     int64 = -1
	StartedLongAgo int64 = 1 // this master does not know when
)

// GroupSettingsRequest is the header of code 19173.
type GroupSettingsRequest struct {
	ConsumerGroup string `ext:"consumerGroup,required"`
	Topic         string `ext:"topic"` // if given, the sender needs the right to consume it
}

// PollingInfoResponse answers 200055.
type PollingInfoResponse struct {
	PollingNum int32 `ext:"pollingNum,always"`
}

// OwnerRequest is the header of codes 19170, 19171 and 19176.
type OwnerRequest struct {
	ConsumerGroup string `ext:"consumerGroup,required"`
	Owner         string `ext:"lsOwner,required"`
	InvisibleTime int64  `ext:"invisibleTime"` // of a release
}

// HandOverRequest is the header of code 19175.
type HandOverRequest struct {
	ConsumerGroup string   `ext:"consumerGroup,required"`
	Topic         string   `ext:"topic,required"`
	Token         PopToken `ext:"reviveQid,required"`
	Places        string   `ext:"lsPlaces,required"` // PopPlaces
	From          string   `ext:"lsOwner,required"`
	To            string   `ext:"lsNextOwner,required"`
}

// PopPlace is where a popped message lies in its topic.
type PopPlace struct {
	QueueID int32
	Offset  int64
}

// PopPlaces are the messages of one pop.
type PopPlaces []PopPlace

// String is "queue:offset" for each, separated by spaces.
func (all PopPlaces) String() string {
	var b []byte
	for _, p := range all {
		b = append(strconv.AppendInt(b, int64(p.QueueID), 10), ':')
		b = append(strconv.AppendInt(b, p.Offset, 10), ' ')
	}
	return strings.TrimSuffix(string(b), " ")
}

// ParsePopPlaces reads up to MaxPopMessages places.
func ParsePopPlaces(text string) (all PopPlaces, err error) {
	for pair := range strings.FieldsSeq(text) {
		first, second, _ := strings.Cut(pair, ":")
		queue, queueErr := strconv.ParseUint(first, 10, 31)
		offset, offsetErr := strconv.ParseUint(second, 10, 63)
		if queueErr != nil || offsetErr != nil || len(all) == MaxPopMessages {
			return nil, fmt.Errorf("%.80q is no list of up to %d pairs queue:offset", text, MaxPopMessages)
		}
		all = append(all, PopPlace{int32(queue), int64(offset)})
	}
	return all, nil
}

// PopHandle is a receipt handle in the form of RocketMQ's extraInfo. Brokers look only at the
// token. The rest lets a proxy without state address the message.
type PopHandle struct {
	PopTime       int64
	InvisibleTime int64
	Token         PopToken
	BrokerName    string
	QueueID       int32
	Offset        int64
}

// Handle returns the handle of a message in the answer.
func (r *PopResponse) Handle(brokerName string, queue int32, offset int64) PopHandle {
	return PopHandle{r.PopTime, r.InvisibleTime, r.Token, brokerName, queue, offset}
}

// String is "start popTime invisibleTime reviveQid retry brokerName queueId offset".
func (h PopHandle) String() string {
	b := make([]byte, 0, 64+len(h.BrokerName))
	for _, n := range [...]int64{h.Offset, h.PopTime, h.InvisibleTime, int64(h.Token), 0} {
		b = append(strconv.AppendInt(b, n, 10), ' ')
	}
	b = append(strconv.AppendInt(append(append(b, h.BrokerName...), ' '), int64(h.QueueID), 10), ' ')
	return string(strconv.AppendInt(b, h.Offset, 10))
}

// ParsePopHandle reads a handle. It ignores fields after the eighth.
func ParsePopHandle(text string) (PopHandle, error) {
	rest, good := text, true
	field := func() (f string) {
		f, rest, _ = strings.Cut(rest, " ")
		return f
	}
	number := func(size int) int64 {
		n, err := strconv.ParseUint(field(), 10, size-1)
		good = good && err == nil
		return int64(n)
	}
	var h PopHandle
	number(64)
	h.PopTime, h.InvisibleTime, h.Token = number(64), number(64), PopToken(number(32))
	number(32)
	h.BrokerName, h.QueueID, h.Offset = field(), int32(number(32)), number(64)
	if !good || h.BrokerName == "" {
		return PopHandle{}, fmt.Errorf("%.80q is no receipt handle: pass on the one that came with the message", text)
	}
	return h, nil
}

// Ack returns the header that acknowledges the message.
func (h PopHandle) Ack(group, topic string) *AckRequest {
	return &AckRequest{ConsumerGroup: group, Topic: topic, QueueID: h.QueueID, ExtraInfo: h.String(), Offset: h.Offset}
}

// Change returns the header that makes the message invisible for so many milliseconds from now.
func (h PopHandle) Change(group, topic string, invisible int64) *ChangeInvisibleRequest {
	return &ChangeInvisibleRequest{ConsumerGroup: group, Topic: topic, QueueID: h.QueueID, ExtraInfo: h.String(), Offset: h.Offset, InvisibleTime: invisible}
}

// BatchAckRequest is the body of code 200151.
type BatchAckRequest struct {
	BrokerName string     `json:"brokerName"`
	Acks       []BatchAck `json:"acks"`
}

// BatchAck acknowledges messages of one queue and one pop.
type BatchAck struct {
	ConsumerGroup string   `json:"c"`
	Topic         string   `json:"t"`
	Retry         string   `json:"r"`
	Start         int64    `json:"so"`
	QueueID       int32    `json:"q"`
	Token         PopToken `json:"rq"`
	PopTime       int64    `json:"pt"`
	InvisibleTime int64    `json:"it"`
	Bits          string   `json:"b"` // a little-endian bit set from Start, in base64
}

// BitSet is a set of small numbers, in little-endian order.
type BitSet []byte

// Len counts the numbers.
func (s BitSet) Len() (n int) {
	for _, b := range s {
		n += bits.OnesCount8(b)
	}
	return n
}

// All yields the numbers in ascending order.
func (s BitSet) All(yield func(int64) bool) {
	for i, b := range s {
		for ; b != 0; b &= b - 1 {
			if !yield(int64(8*i + bits.TrailingZeros8(b))) {
				return
			}
		}
	}
}

// Set returns the acknowledged offsets less Start, of which there may be at most limit.
func (a *BatchAck) Set(limit int) (BitSet, error) {
	set, err := base64.StdEncoding.DecodeString(a.Bits)
	if err != nil || a.Start < 0 || a.Start > 1<<62 {
		return nil, fmt.Errorf("so=%d and b=%.40q are no offset and bit set in base64", a.Start, a.Bits)
	}
	if BitSet(set).Len() > max(limit, 0) {
		return nil, fmt.Errorf("more than %d offsets: split the batch", limit)
	}
	return set, nil
}

// Offsets lists the acknowledged offsets, of which there may be at most limit.
func (a *BatchAck) Offsets(limit int) (offsets []int64, err error) {
	set, err := a.Set(limit)
	for distance := range set.All {
		offsets = append(offsets, a.Start+distance)
	}
	return offsets, err
}

// AssignmentRequest is the body of code 400.
type AssignmentRequest struct {
	Topic         string `json:"topic"`
	ConsumerGroup string `json:"consumerGroup"`
	ClientID      string `json:"clientId"`
	StrategyName  string `json:"strategyName"`
	MessageModel  string `json:"messageModel"`
}

// Assignments is the body of the answer to code 400.
type Assignments struct {
	Assignments []Assignment `json:"messageQueueAssignments"`
}

// Assignment gives a consumer a queue, to pull or to pop.
type Assignment struct {
	Queue MessageQueue `json:"messageQueue"`
	Mode  string       `json:"mode"`
}

// CustomizedRetryPolicy lists the pause before each retry, in milliseconds.
type CustomizedRetryPolicy struct {
	Next []int64 `json:"next"`
}

// ExponentialRetryPolicy multiplies the pause with each retry. Times are milliseconds.
type ExponentialRetryPolicy struct {
	Initial    int64 `json:"initial"`
	Max        int64 `json:"max"`
	Multiplier int64 `json:"multiplier"`
}

// Backoff returns the policy in force, with RocketMQ's defaults. One result is nil.
func (p GroupRetryPolicy) Backoff() (*CustomizedRetryPolicy, *ExponentialRetryPolicy) {
	const second, minute, hour = 1000, 60_000, 3_600_000
	switch {
	case p.Type == "EXPONENTIAL" && p.Exponential != nil:
		return nil, p.Exponential
	case p.Type == "EXPONENTIAL":
		return nil, &ExponentialRetryPolicy{Initial: 5 * second, Max: 2 * hour, Multiplier: 2}
	case p.Customized != nil && len(p.Customized.Next) > 0:
		return p.Customized, nil
	}
	return &CustomizedRetryPolicy{Next: []int64{second, 5 * second, 10 * second, 30 * second, minute, 2 * minute, 3 * minute, 4 * minute, 5 * minute,
		6 * minute, 7 * minute, 8 * minute, 9 * minute, 10 * minute, 20 * minute, 30 * minute, hour, 2 * hour}}, nil
}

// MaxAttempts is how often pop delivers a message to the group before it becomes a dead letter.
func (c *SubscriptionGroupConfig) MaxAttempts() int32 { return min(max(c.RetryMaxTimes, 0), 1<<30) + 1 }
