package wire

import (
	"encoding/binary"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A host presents a gRPC connection to its machine as a session of remoting frames, whose opaque
// names the call. Simulated clients write these frames themselves.
const (
	// ReqCall begins a call. The body is its first protobuf message.
	ReqCall int32 = 19200
	// ReqCallMessage carries a further message of a client's stream.
	ReqCallMessage int32 = 19201
	// ReqCallEnd says that the client has cancelled a call or ended its stream. It follows the
	// call's last answer if that could not be written.
	ReqCallEnd int32 = 19202
)

// Method is a method of MessagingService.
type Method string

// The methods that a proxy serves.
const (
	MethodQueryRoute      Method = "QueryRoute"
	MethodHeartbeat       Method = "Heartbeat"
	MethodSendMessage     Method = "SendMessage"
	MethodQueryAssignment Method = "QueryAssignment"
	MethodReceiveMessage  Method = "ReceiveMessage"
	MethodAckMessage      Method = "AckMessage"
	MethodDeadLetter      Method = "ForwardMessageToDeadLetterQueue"
	MethodEndTransaction  Method = "EndTransaction"
	MethodTelemetry       Method = "Telemetry" // the only one with a stream from the client
	MethodTerminate       Method = "NotifyClientTermination"
	MethodChangeInvisible Method = "ChangeInvisibleDuration"
	MethodRecallMessage   Method = "RecallMessage"
	MethodSyncLite        Method = "SyncLiteSubscription"
)

// MessagingService precedes a method in the path of a call.
const MessagingService = "/apache.rocketmq.v2.MessagingService/"

// MaxSendBytes is the largest message that the gRPC port reads, whatever the method.
const MaxSendBytes = MaxBodyBytes + 1<<20

// MaxCallBytes bounds a gRPC client's send, unless the proxy's maxMessageSize needs more.
const MaxCallBytes = 8 << 20

// Call is the header of ReqCall: the method and the metadata.
type Call struct {
	Method                  Method
	ClientID, Language      string
	Authorization, DateTime string
	Timeout                 time.Duration // 0: none
}

var callFields = [...]string{"method", "clientId", "language", "authorization", "dateTime", "timeoutMillis"}

// Frame returns the frame that begins the call.
func (c *Call) Frame(id int32, message []byte) Frame {
	f := NewRequest(ReqCall, id, nil, message)
	values := [...]string{string(c.Method), c.ClientID, c.Language, c.Authorization, c.DateTime, strconv.FormatInt(c.Timeout.Milliseconds(), 10)}
	f.Head.Ext = make(Ext, len(values))
	for i, v := range values {
		f.Head.Ext[i] = Field{callFields[i], v}
	}
	return f
}

// End returns the frame that cancels the call. It repeats the header, because the machine has
// forgotten a call whose answer it has given.
func (c *Call) End(id int32) Frame {
	f := c.Frame(id, nil)
	f.Head.Code = ReqCallEnd
	return f
}

// Call reads the header of ReqCall or ReqCallEnd. Absent fields are empty.
func (f *Frame) Call() Call {
	var v [len(callFields)]string
	for i, key := range callFields {
		v[i], _ = f.Head.Ext.Get(key)
	}
	millis, _ := strconv.ParseUint(v[5], 10, 32) // too large a number reads as the largest
	return Call{Method(v[0]), v[1], v[2], v[3], v[4], time.Duration(millis) * time.Millisecond}
}

// IsCall reports whether a frame is a gRPC client's.
func (f *Frame) IsCall() bool {
	return f.Head.Code >= ReqCall && f.Head.Code <= ReqCallEnd && !f.Head.Response()
}

// CallStatus is gRPC's status code. RocketMQ reports most failures inside a successful call.
type CallStatus int32

// The status codes that a proxy uses.
const (
	CallOK              CallStatus = 0
	CallInvalidArgument CallStatus = 3
	CallExhausted       CallStatus = 8
	CallNotServed       CallStatus = 12
	CallUnavailable     CallStatus = 14
	CallUnauthenticated CallStatus = 16
	// CallOpen is no status: more answers follow.
	CallOpen CallStatus = 100
)

// NewCallAnswer answers a call. Each of the messages has been laid out by SealCallMessage.
func NewCallAnswer(id int32, status CallStatus, text string, messages []byte) Frame {
	f := NewResponse(&Head{Opaque: id}, int32(status), nil, messages)
	f.Head.Remark = text
	return f
}

// CallPrefix is the room that a message of an answer needs in front of it.
const CallPrefix = 4

// SealCallMessage fills the CallPrefix at the start of b with the length of the rest.
func SealCallMessage(b []byte) { binary.BigEndian.PutUint32(b, uint32(len(b)-CallPrefix)) }

var errCallMessage = errors.New("the answer to a call ends inside a message")

// NextCallMessage splits the first message off the body of an answer.
func NextCallMessage(body []byte) (message, rest []byte, err error) {
	if len(body) < CallPrefix || int64(binary.BigEndian.Uint32(body)) > int64(len(body)-CallPrefix) {
		return nil, nil, errCallMessage
	}
	end := CallPrefix + int(binary.BigEndian.Uint32(body))
	return body[CallPrefix:end], body[end:], nil
}

// Token is what a gRPC client shows in place of a request's signature: the HMAC of a date.
type Token struct {
	AccessKey string
	signature string // tokenScheme, the date, a space and the HMAC in hex
}

const tokenScheme = "MQv2 "

// Token reads a call's credentials. Without an access key it is the zero Token.
func (c *Call) Token() Token {
	_, key, _ := strings.Cut(c.Authorization, "Credential=")
	if i := strings.IndexAny(key, ",/ "); i >= 0 {
		key = key[:i]
	}
	if key == "" {
		return Token{}
	}
	_, sum, _ := strings.Cut(c.Authorization, "Signature=")
	sum, _, _ = strings.Cut(sum, ",")
	return Token{key, tokenScheme + c.DateTime + " " + strings.TrimSpace(sum)}
}

// Attach signs a request with the token. The zero Token does nothing.
func (t Token) Attach(f *Frame) {
	if t.AccessKey != "" {
		fields := f.ExtFields()
		f.SetHeader(nil)
		f.Head.Ext = slices.Concat(fields, Ext{{AccessKeyField, t.AccessKey}, {SignatureField, t.signature}})
	}
}

// ParseToken splits the signature of a request that Attach has signed.
func ParseToken(signature string) (date, sum string, ok bool) {
	rest, ok := strings.CutPrefix(signature, tokenScheme)
	date, sum, _ = strings.Cut(rest, " ")
	return date, sum, ok
}
