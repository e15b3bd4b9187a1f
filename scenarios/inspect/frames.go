package inspect

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"lockstep/node/broker"
	"lockstep/node/controller"
	"lockstep/node/wire"
)

// frameRole is the part that a frame has in an exchange.
type frameRole uint8

const (
	tells frameRole = iota // no answer is due
	asks
	answers
)

// content is what a reader needs of a frame.
type content struct {
	name        string
	text        string // the name and the main fields
	role        frameRole
	moreFollows bool // the request may get another answer
	method      wire.Method
	records     []byte // of the commit log
}

// maxBodyText is how many characters of a JSON body a line shows.
const maxBodyText = 300

// describeFrame reads a frame. request is the one that it answers, if it is an answer; it may be nil.
func describeFrame(f *wire.Frame, request *frame) content {
	var c content
	switch {
	case f.Link == wire.Raft:
		c = describeRaft(f)
	case f.Replica != nil:
		c = content{text: describeReplica(f.Replica), records: f.Body}
	case f.IsCall():
		return describeCall(f)
	case f.Head.Response() && request != nil && request.method != "":
		return describeCallAnswer(f, request.method)
	default:
		return describeRemoting(f, request)
	}
	c.name, _, _ = strings.Cut(c.text, " ")
	c.text += describeRecords(c.records)
	switch c.name {
	case "hello":
		c.role = asks
	case "welcome", "refusal":
		c.role, c.moreFollows = answers, true // hellos may be repeated before the first is answered
	}
	return c
}

func describeRaft(f *wire.Frame) content {
	if text, err := controller.DescribeRaftFrame(f); err == nil {
		return content{text: text}
	}
	text, records, err := broker.DescribeRaftFrame(f)
	if err != nil {
		text = "unreadable Raft frame: " + err.Error()
	}
	return content{text: text, records: records}
}

func describeReplica(r *wire.Replica) string {
	text := r.Kind.String()
	switch r.Kind {
	case wire.ReplicaHello, wire.ReplicaWelcome:
		text += fmt.Sprintf(" self=%v epoch=%d min=%d end=%d confirm=%d epochs=%v", r.Self, r.Epoch, r.Min, r.Offset, r.Confirm, r.Epochs)
	case wire.ReplicaRefuse:
		text += field("reason", r.Reason)
	case wire.ReplicaStart:
		text += fmt.Sprintf(" epoch=%d offset=%d", r.Epoch, r.Offset)
	case wire.ReplicaAppend:
		text += fmt.Sprintf(" term=%d epoch=%d offset=%d confirm=%d member=%t", r.Term, r.Epoch, r.Offset, r.Confirm, r.Member)
	case wire.ReplicaAck:
		text += fmt.Sprintf(" term=%d offset=%d class=%v confirms=%t", r.Term, r.Offset, r.Class, r.Confirms)
	}
	return text
}

// minorFields are the same in every frame of a run, or explain nothing.
var minorFields = []string{
	"defaultTopic", "defaultTopicQueueNums", "bornTimestamp", "bornTime", "unitMode", "flag", "batch", "producerGroup", "bname",
	"clusterName", "subVersion", "expressionType", "maxMsgBytes", "MSG_REGION", "TRACE_ON", "msgId", "transactionId",
	"topicSysFlag", "groupSysFlag", "properties", "bodyCrc32", "invokeTime", "lsCluster", "compressed", wire.SignatureField,
}

// keysProperty finds the keys of messages in the properties of a send, and in the body of a batch.
var keysProperty = regexp.MustCompile("(KEYS|UNIQ_KEY)\x01([ -~]+)")

func describeRemoting(f *wire.Frame, request *frame) content {
	c := content{name: wire.RequestName(f.Head.Code), role: asks, records: f.Body}
	switch {
	case f.Head.Response():
		c.name, c.role = wire.ResponseName(f.Head.Code), answers
		if request != nil {
			c.name += " to " + request.name
		}
	case f.Head.Oneway():
		c.role = tells
	}
	c.text = fmt.Sprintf("%s #%d%s", c.name, f.Head.Opaque, field("remark", f.Head.Remark))
	fields, body := f.ExtFields(), describeBody(f.Body)
	if send, err := f.SendRequest(); err == nil && !f.Head.Response() {
		fields, body = wire.EncodeExt(&send), "" // the short form spells its fields as letters
		for _, match := range keysProperty.FindAllStringSubmatch(send.Properties+"\x02"+string(f.Body), -1) {
			c.text += field(match[1], match[2])
		}
	}
	c.text += describeRecords(f.Body)
	for _, x := range fields {
		if !slices.Contains(minorFields, x.Key) {
			c.text += field(x.Key, x.Value)
		}
	}
	c.text += body
	return c
}

// briefFields is how many fields of a frame a chain of causes shows at once.
const briefFields = 3

// fieldOrBody matches what field and describeBody print.
var fieldOrBody = regexp.MustCompile(` [\w.-]+=("(\\.|[^"\\])*"|\S*)| \{.*`)

// splitFields cuts the text of a frame after its first few fields, or else before its body.
func splitFields(text string) (brief, more string) {
	for i, at := range fieldOrBody.FindAllStringIndex(text, briefFields+1) {
		if i == briefFields || text[at[0]+1] == '{' {
			return text[:at[0]], text[at[0]:]
		}
	}
	return text, ""
}

func describeBody(body []byte) string {
	if len(body) == 0 || body[0] != '{' || !utf8.Valid(body) {
		return ""
	}
	text := strings.Trim(strconv.Quote(strings.ReplaceAll(string(body), `"`, "")), `"`)
	if utf8.RuneCountInString(text) > maxBodyText {
		return fmt.Sprintf(" %.*s…", maxBodyText, text)
	}
	return " " + text
}

// field prints " key=value", or nothing if the value is empty.
func field(key, value string) string {
	if value == "" {
		return ""
	}
	if strings.ContainsFunc(value, func(r rune) bool { return r <= ' ' || r > '~' }) {
		value = strconv.Quote(value)
	}
	return " " + key + "=" + value
}
