package proxy

import (
	"testing"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/types/known/durationpb"

	"lockstep/node/wire"
	"lockstep/storage"
)

func TestRetryIsShownUnderItsTopicAndEndedInTheRetryTopic(t *testing.T) {
	const retries = "%RETRY%G"
	p, err := storage.PrepareRecord(nil, &storage.Draft{Topic: retries, Body: []byte("m"), Properties: []byte("RETRY_TOPIC\x01T\x02")})
	if err != nil {
		t.Fatal(err)
	}
	p.Place(p.Bytes, 3, 0, 1)
	r := newCallRig(t)
	r.pops(p.Bytes)
	push := receiveRequest()
	push.AutoRenew = true
	r.begin(wire.MethodReceiveMessage, push)
	parts, _ := heard[pb.ReceiveMessageResponse](r)
	m := parts[1].GetMessage()
	handle := m.GetSystemProperties().GetReceiptHandle()
	if asks, _ := r.asked(wire.ReqPop)[0].Head.Ext.Get("lsRetries"); asks != "true" || m.GetTopic().GetName() != "T" {
		t.Fatalf("lsRetries is %q, and the message is %v", asks, m)
	}
	if _, err := wire.ParsePopHandle(handle); err == nil {
		t.Errorf("a proxy of an earlier release would take %q for a handle of T", handle)
	}

	r.answers[wire.ReqChangeInvisible] = func(f *wire.Frame) *wire.Frame { return success(f, &wire.ChangeInvisibleResponse{Token: 5}, nil) }
	change := &pb.ChangeInvisibleDurationRequest{Group: groupG, Topic: topicT, ReceiptHandle: handle, InvisibleDuration: durationpb.New(0)}
	handle = unary[pb.ChangeInvisibleDurationResponse](r, wire.MethodChangeInvisible, change, pb.Code_OK).GetReceiptHandle()
	unary[pb.AckMessageResponse](r, wire.MethodAckMessage, &pb.AckMessageRequest{Group: groupG, Topic: topicT,
		Entries: []*pb.AckMessageEntry{{ReceiptHandle: handle}}}, pb.Code_OK)
	unary[pb.ForwardMessageToDeadLetterQueueResponse](r, wire.MethodDeadLetter,
		&pb.ForwardMessageToDeadLetterQueueRequest{Group: groupG, Topic: topicT, ReceiptHandle: handle}, pb.Code_OK)
	r.pass(time.Second)
	for _, code := range []int32{wire.ReqHandOver, wire.ReqChangeInvisible, wire.ReqAck, wire.ReqDeadLetter} {
		if topic, _ := r.asked(code)[0].Head.Ext.Get("topic"); topic != retries {
			t.Errorf("code %d names the topic %q", code, topic)
		}
	}
}
