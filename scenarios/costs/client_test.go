package costs

import (
	"cmp"
	"fmt"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/proto"

	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

// outcome is what an answer says, for remoting and gRPC alike.
type outcome struct {
	code  int32 // RocketMQ's code, of either protocol
	text  string
	extra string // the start of what it has beside its status
}

// The outcomes that are no answer.
var (
	unanswered = outcome{code: -1}
	notAFrame  = outcome{code: -2}
)

// client is a connection that reads all its answers and keeps only the latest.
type client struct {
	cluster  *cluster
	end      *end
	grpc     bool
	secret   acl.Secret
	traced   *shape // learns what the daemon decodes; may be nil
	opaque   int32
	last     outcome
	answer   *wire.Frame // the latest, if it is wanted
	repeats  *wire.Frame // is sent again after each answer with a body; may be nil
	keeps    bool
	language string // "" is Java
	refusal  string // the first answer that was no success
}

func (c *cluster) connect(addr string) *client {
	k := &client{cluster: c, secret: userSecret}
	k.end = &end{client: k}
	if !c.accept(k.end, addr, wire.TrustNone) {
		c.t.Fatalf("nobody listens at %s", addr)
	}
	return k
}

func (k *client) close() { k.cluster.hangUp(k.end) }

// post sends a request, and reports whether the wire takes it. A gRPC call has its token already.
func (k *client) post(f wire.Frame) bool {
	k.opaque++
	f.Head.Opaque, f.Head.Language = k.opaque, cmp.Or(k.language, "JAVA")
	k.grpc = f.IsCall()
	isAboutUsers := f.Head.Code >= wire.ReqCreateUser && f.Head.Code <= wire.ReqListACLs
	if !k.grpc && (k.cluster.secure || isAboutUsers) {
		acl.NewSigner(userName, k.secret).Sign(&f)
	}
	size, err := k.cluster.transmit(k.end, &f)
	k.cluster.meter.received(size)
	return err == nil
}

// answerTime covers the interval in which offsets are committed.
const answerTime = 300 * time.Millisecond

// ask sends a request and waits for its answer.
func (k *client) ask(f wire.Frame) outcome {
	k.last = unanswered
	if !k.post(f) {
		return notAFrame
	}
	k.cluster.pass(0)
	for wait := time.Millisecond; k.last == unanswered && wait < answerTime; wait *= 4 {
		k.cluster.pass(wait)
	}
	return k.last
}

func (k *client) receive(f *wire.Frame, size int) {
	k.cluster.meter.answered += int64(size)
	if f.Head.Response() && !k.grpc && f.Head.Code != wire.CodeSuccess && k.refusal == "" {
		k.refusal = fmt.Sprint(f.Head.Code, " ", f.Head.Remark)
	}
	if k.repeats != nil && len(f.Body) > 0 {
		k.post(*k.repeats)
	}
	if !f.Head.Response() || f.Head.Opaque != k.opaque {
		return
	}
	if k.keeps {
		k.answer = f
	}
	switch {
	case !k.grpc:
		k.last = outcome{f.Head.Code, f.Head.Remark, extra(f.Body)}
		for _, field := range f.ExtFields() {
			k.last.extra += field.Key
		}
	case len(f.Body) > 0:
		k.last = callOutcome(f.Body)
	case k.last == unanswered:
		k.last = outcome{f.Head.Code, f.Head.Remark, ""}
	}
}

// callOutcome reads the status, which every answer of the protocol has as its first field.
func callOutcome(body []byte) outcome {
	message, rest, _ := wire.NextCallMessage(body) // a bad one has no status
	var answer pb.HeartbeatResponse
	if proto.Unmarshal(message, &answer) != nil {
		return outcome{code: -3}
	}
	st := answer.GetStatus()
	code := int32(st.GetCode())
	if st.GetCode() == pb.Code_OK {
		code = wire.CodeSuccess
	}
	return outcome{code, st.GetMessage(), extra(answer.ProtoReflect().GetUnknown()) + extra(rest)}
}

func extra(b []byte) string { return string(b[:min(len(b), kib)]) }
