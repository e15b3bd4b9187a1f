package wire

import (
	"strconv"
	"strings"
	"time"
)

// Requests about users and their rules.
const (
	ReqCreateUser int32 = 3001 + iota
	ReqUpdateUser
	ReqDeleteUser
	ReqGetUser
	ReqListUsers
	ReqCreateACL
	ReqUpdateACL
	ReqDeleteACL
	ReqGetACL
	ReqListACLs
)

// Header fields of a signed request.
const (
	AccessKeyField     = "AccessKey"
	SignatureField     = "Signature"
	SecurityTokenField = "SecurityToken"
)

// Trust is what a peer's certificate has proved.
type Trust uint8

// The kinds of peer.
const (
	TrustNone  Trust = iota // a client
	TrustRelay              // a node that carries a client's requests
	TrustNode               // a node that speaks for itself
)

// Signed reports whether a request has a signature. Its fields and body must then not change.
func (f *Frame) Signed() bool {
	_, ok := f.Head.Ext.Get(SignatureField)
	return ok
}

// A relay writes what it adds to a signed request into the remark, which is not signed:
// the client's address, and for a delayed pull or a send these marks.
const (
	suspendMark = " suspend="
	repeatMark  = " repeated"
	tryMark     = " try="
	oneWayMark  = " one-way"
)

// RelayedFrom is the client's address in a signed request that came through a relay.
func (f *Frame) RelayedFrom() string {
	addr, _, _ := strings.Cut(f.Head.Remark, " ")
	return addr
}

// AmendPull shortens a signed pull's long poll. A repeated pull commits no offset.
func (f *Frame) AmendPull(suspend time.Duration, repeated bool) {
	f.Head.Remark += suspendMark + strconv.FormatInt(suspend.Milliseconds(), 10)
	if repeated {
		f.Head.Remark += repeatMark
	}
}

// SetTry gives a send the id that all its tries share, and says whether an earlier one may have been stored.
func (f *Frame) SetTry(id string, repeated bool) {
	f.Head.Remark = f.RelayedFrom() + tryMark + id
	if repeated {
		f.Head.Remark += repeatMark
	}
}

// AwaitOneWay turns a one-way send into one that is answered, so that its relay learns of a refusal. It follows SetTry.
func (f *Frame) AwaitOneWay() {
	from := f.RelayedFrom()
	f.Head.Remark = from + oneWayMark + f.Head.Remark[len(from):]
	f.Head.Flag &^= FlagOneway
}

// OneWaySend reports a send whose client learns no outcome: it has the one-way flag, or had it before AwaitOneWay.
func (f *Frame) OneWaySend() bool {
	return f.Head.Oneway() || strings.Contains(f.Head.Remark, oneWayMark)
}

// Try returns what SetTry wrote, or "". The id only matches sends that are otherwise equal, so the sender needs no trust.
func (f *Frame) Try() (id string, repeated bool) {
	_, id, _ = strings.Cut(f.Head.Remark, tryMark)
	return strings.CutSuffix(id, repeatMark)
}

// amend applies AmendPull. It only takes away, so the sender needs no trust.
func (h *PullRequest) amend(remark string) {
	_, text, ok := strings.Cut(remark, suspendMark)
	if !ok {
		return
	}
	text, repeated := strings.CutSuffix(text, repeatMark)
	if millis, err := strconv.ParseInt(text, 10, 64); err == nil {
		h.SuspendTimeoutMillis = min(h.SuspendTimeoutMillis, millis)
	}
	if repeated {
		h.SysFlag &^= PullCommitOffset
	}
}

// signedSend reads a signed send header without reflection, if it has nothing unusual.
func (f *Frame) signedSend() (h SendMessageRequest, ok bool) {
	var room [16]Field
	fields := room[:0]
	for _, field := range f.Head.Ext {
		if field.Key != AccessKeyField && field.Key != SignatureField {
			fields = append(fields, field)
		}
	}
	ok = fillSend(&h, fields, letterCode(f.Head.Code))
	return h, ok
}

// SendTopic is the topic of a send header in either form.
func (f *Frame) SendTopic() string {
	if f.Send != nil {
		return f.Send.Topic
	}
	key := "topic"
	if letterCode(f.Head.Code) {
		key = "b"
	}
	topic, _ := f.Head.Ext.Get(key)
	return topic
}

// UserInfo is the body of codes 3001 and 3002, and of the answer to 3004.
type UserInfo struct {
	Username   string `json:"username"`
	Password   string `json:"password,omitempty"`
	UserType   string `json:"userType"`   // Super or Normal
	UserStatus string `json:"userStatus"` // enable or disable
}

// ACLInfo is the body of codes 3006 and 3007, and of the answer to 3009.
type ACLInfo struct {
	Subject  string       `json:"subject"` // User:NAME
	Policies []PolicyInfo `json:"policies"`
}

// PolicyInfo is a user's Custom or Default rules.
type PolicyInfo struct {
	PolicyType string        `json:"policyType"`
	Entries    []PolicyEntry `json:"entries"`
}

// PolicyEntry is one rule.
type PolicyEntry struct {
	Resource  string   `json:"resource"`
	Actions   []string `json:"actions"`
	SourceIPs []string `json:"sourceIps"`
	Decision  string   `json:"decision"` // Allow or Deny
}
