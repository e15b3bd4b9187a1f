package proxy

import (
	"strconv"
	"strings"
	"testing"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/node/wire"
)

func TestSendChecksFollowTheirKeys(t *testing.T) {
	body := func(bytes int) func(*pb.Message) { return func(m *pb.Message) { m.Body = make([]byte, bytes) } }
	properties := func(count, bytes int) func(*pb.Message) {
		return func(m *pb.Message) {
			m.UserProperties = map[string]string{}
			for i := range count {
				m.UserProperties["p"+strconv.Itoa(i)] = strings.Repeat("v", bytes)
			}
		}
	}
	group := func(m *pb.Message) { m.SystemProperties.MessageGroup = new(strings.Repeat("g", 64)) }
	for _, c := range []struct {
		kind    string
		change  func(*pb.Message)
		refusal pb.Code
		allow   func(*Options)
	}{
		{"MIXED", body(5 << 20), pb.Code_MESSAGE_BODY_TOO_LARGE, func(o *Options) { o.MaxMessageSize = 5 << 20 }},
		{"MIXED", body(wire.MaxBodyBytes), pb.Code_PAYLOAD_TOO_LARGE, func(o *Options) { o.MaxMessageSize = 0 }},
		{"MIXED", properties(129, 1), pb.Code_MESSAGE_PROPERTIES_TOO_LARGE, func(o *Options) { o.UserPropertyMaxNum = 129 }},
		{"MIXED", properties(1, 25<<10), pb.Code_MESSAGE_PROPERTIES_TOO_LARGE, func(o *Options) { o.MaxUserPropertySize = 26 << 10 }},
		{"MIXED", group, pb.Code_ILLEGAL_MESSAGE_GROUP, func(o *Options) { o.MaxMessageGroupSize = 65 }},
		{"FIFO", body(1), pb.Code_MESSAGE_PROPERTY_CONFLICT_WITH_TYPE, func(o *Options) { o.TopicMessageTypeCheck = false }},
	} {
		strict, lenient := newCallRig(t), newCallRig(t, c.allow)
		strict.kind, lenient.kind = c.kind, c.kind
		strict.send(c.refusal, message("m", c.change))
		lenient.send(pb.Code_OK, message("m", c.change))
	}
	r := newCallRig(t, func(o *Options) { o.MaxMessageSize = 100 << 20 })
	r.send(pb.Code_MESSAGE_BODY_TOO_LARGE, message("m", body(wire.MaxBodyBytes+1)))
}
