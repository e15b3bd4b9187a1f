package wire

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
