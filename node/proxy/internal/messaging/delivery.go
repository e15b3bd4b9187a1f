package messaging

import (
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"lockstep/node"
	"lockstep/node/wire"
)

// A push consumer's heartbeats may reach any proxy, so brokers renew its messages under its client
// id. But a message must not be renewed for a client that never got it. Each pop therefore has a
// holder of its own, which nobody renews, and the proxy hands the messages over to the client once
// the answer has left it. If a proxy dies before that, they return after their invisible time.
//
// The machine does not see an answer leave: gRPC and the kernel buffer it, and a hand-over that was
// sent with it could overtake it. So the proxy waits for the client's next receive from that queue,
// for the orderly end of the connection, or for leaveTime.
//
// Some SDKs cancel a call at a message above sdkReceiveLimit. Such an oversize message travels alone, so that it
// takes no other with it, and each try costs it an attempt. It is handed over only to an SDK with a larger limit:
// a gateway can hide the cancellation, and heartbeats would then renew a message that the client has rejected.

const (
	// maxAnswerBytes ends an answer whose bodies have grown by inflating. The rest is given back.
	maxAnswerBytes = 7 << 20
	// fullAnswerBytes is what fits a frame. One body of the largest size is less.
	fullAnswerBytes = 15 << 20
	// sdkReceiveLimit is gRPC's default limit for one encoded message of a stream.
	sdkReceiveLimit = 4 << 20
	// maxUnconfirmed bounds the deliveries that a connection remembers.
	maxUnconfirmed = 256
	// transitTime is longer than a dead connection takes to be noticed.
	transitTime = time.Minute
	// leaveTime is ample for an answer to leave the buffers. It is no longer, because a consumer's
	// shutdown at another proxy may miss the messages that wait for it.
	leaveTime = time.Second
)

// delivery is the messages of one pop.
type delivery struct {
	receive *receive
	group   string
	topic   string // the receive's, or its group's retry topic
	head    wire.PopResponse
	places  wire.PopPlaces
	at      node.Time
	doubted bool
	leaving *timer // runs while a push consumer's messages wait for their hand-over

	oversize bool // its only message exceeds sdkReceiveLimit
}

// newHolder differs from the holders of all other pops, at all proxies.
func (s *Service) newHolder(c *client) string {
	s.serial++
	return fmt.Sprintf("receive %d %d %d %d", crc32.ChecksumIEEE([]byte(c.id)), s.now.Wall, s.now.Mono, s.serial)
}

// deliver answers a receive with the records of a pop, or says why it has not.
func (s *Service) deliver(r *receive, group string, f *wire.Frame) *pb.Status {
	d := &delivery{receive: r, group: group, at: s.now.Mono}
	records, err := s.recordsOf(f)
	if err == nil {
		err = f.Header(&d.head)
	}
	if err != nil {
		return unreadable(err)
	}
	if !r.gone() && s.now.Mono > r.lastAnswer { // A client that times out during the answer would hold messages that it lacks.
		s.refuse(r.call, noMessage)
	}
	if r.gone() && r.holder != "" {
		s.abandon(r)
		return noMessage
	}
	if len(records) > 0 {
		d.topic = string(records[0].Topic)
	}
	body := appendMessage(make([]byte, 0, answerSize(records)), receiveStatus(statusOK))
	invisible := durationpb.New(time.Duration(d.head.InvisibleTime) * time.Millisecond)
	full := false // an answer is a prefix of the records, which keeps FIFO order
	for i := range records {
		at := wire.PopPlace{QueueID: records[i].QueueID, Offset: records[i].QueueOffset}
		if r.gone() || full || records[i].surplus {
			s.giveBack(d, at)
			continue
		}
		m := messageOf(&records[i], group)
		m.Topic.Name = r.header.Topic
		m.SystemProperties.ReceiptHandle, m.SystemProperties.InvisibleDuration = new(d.receipt(at).handle()), invisible
		part := &pb.ReceiveMessageResponse{Content: &pb.ReceiveMessageResponse_Message{Message: m}}
		if exceedsSDKLimit(part) {
			full = true
			if len(d.places) > 0 {
				s.giveBack(d, at)
				continue
			}
			d.oversize = true
		}
		body = appendMessage(body, part)
		d.places = append(d.places, at)
	}
	if len(d.places) == 0 {
		return noMessage
	}
	s.end(r.call, wire.CallOK, "", appendMessage(body, &pb.ReceiveMessageResponse{Content: &pb.ReceiveMessageResponse_DeliveryTimestamp{DeliveryTimestamp: timestampOf(s.now.Wall)}}))
	if r.holder != "" && (!d.oversize || r.client.sdk.TakesLargeAnswers) {
		d.leaving = s.after(r.background(), leaveTime, func() { s.entrust(d) })
		r.client.leaving++
	}
	r.dropRequest()
	r.conn.expect(d)
	return statusOK
}

// exceedsSDKLimit measures only messages with a large body. Properties are far smaller than half the limit.
func exceedsSDKLimit(part *pb.ReceiveMessageResponse) bool {
	return len(part.GetMessage().GetBody()) > sdkReceiveLimit/2 && proto.Size(part) > sdkReceiveLimit
}

// entrust gives a delivery that waits for its hand-over to the client, unless it is doubted.
func (s *Service) entrust(d *delivery) {
	if d.leaving == nil {
		return
	}
	r := d.receive
	d.leaving.stop()
	d.leaving = nil
	r.client.leaving--
	if !d.doubted {
		s.handOver(d, r.holder, r.client.id, func() bool { return !d.doubted })
	}
}

// entrustAll is for a connection that ends in order.
func (s *Service) entrustAll(conn *connection) {
	for _, d := range conn.unconfirmed {
		s.entrust(d)
	}
}

func (d *delivery) receipt(at wire.PopPlace) receipt {
	return receipt{d.head.Handle(d.group, at.QueueID, at.Offset), d.topic, d.topic != d.receive.header.Topic}
}

// answerSize is enough for most answers with these records.
func answerSize(records []stored) int {
	const perAnswer, perMessage = 64, 384
	size := perAnswer
	for i := range records {
		size += perMessage + len(records[i].body) + len(records[i].Properties)
	}
	return size
}

// handOver changes the owner of a push consumer's delivery.
func (s *Service) handOver(d *delivery, from, to string, wanted func() bool) {
	if r := d.receive; r.holder != "" {
		h := &wire.HandOverRequest{ConsumerGroup: r.header.ConsumerGroup, Topic: d.topic, Token: d.head.Token, Places: d.places.String(), From: from, To: to}
		s.insist(r.call, d.group, wire.NewRequest(wire.ReqHandOver, 0, h, nil), wanted)
	}
}

// giveBack makes a message that its client has not got visible, with no attempt counted.
func (s *Service) giveBack(d *delivery, at wire.PopPlace) {
	back := d.receipt(at).Change(d.receive.header.ConsumerGroup, d.topic, 0)
	back.Suspend = true
	s.insist(d.receive.call, d.group, wire.NewRequest(wire.ReqChangeInvisible, 0, back, nil), always)
}

// retryLater keeps a message's attempt counted. The pause lets other messages pass, and other members ask.
func (s *Service) retryLater(d *delivery, at wire.PopPlace) {
	later := d.receipt(at).Change(d.receive.header.ConsumerGroup, d.topic, minInvisible.Milliseconds())
	s.insist(d.receive.call, d.group, wire.NewRequest(wire.ReqChangeInvisible, 0, later, nil), always)
}

// abandon ends a push consumer's waiting pop, and gives back what it has taken. A later try of the
// receive has another holder, and keeps what it has got.
func (s *Service) abandon(r *receive) {
	if r.holder != "" {
		release := &wire.OwnerRequest{ConsumerGroup: r.header.ConsumerGroup, Owner: r.holder}
		s.insist(r.call, r.named(), wire.NewRequest(wire.ReqReleaseOwner, 0, release, nil), always)
	}
}

// expect remembers a delivery until it must have reached the client.
func (conn *connection) expect(d *delivery) {
	conn.unconfirmed = slices.DeleteFunc(conn.unconfirmed, func(old *delivery) bool { return d.at.Sub(old.at) >= transitTime })
	if len(conn.unconfirmed) == maxUnconfirmed {
		conn.unconfirmed = slices.Delete(conn.unconfirmed, 0, 1)
	}
	conn.unconfirmed = append(conn.unconfirmed, d)
}

// confirm takes a receive as proof that the previous answer for its queue has arrived: a consumer
// waits for that. A receive that repeats an attempt id proves nothing, and gets that batch again.
func (s *Service) confirm(r *receive) {
	r.conn.unconfirmed = slices.DeleteFunc(r.conn.unconfirmed, func(d *delivery) bool {
		old := d.receive
		sameQueue := old.named() == r.named() && old.asked.GetMessageQueue().GetId() == r.asked.GetMessageQueue().GetId()
		if old.client != r.client || old.subscription() != r.subscription() || !sameQueue {
			return false
		}
		if id := r.header.AttemptID; id != "" && id == old.header.AttemptID {
			d.doubted = true
		}
		s.entrust(d)
		return true
	})
}

// takeBack gives back the messages of a call whose answer the host could not write.
func (s *Service) takeBack(conn *connection, call int32) {
	conn.unconfirmed = slices.DeleteFunc(conn.unconfirmed, func(d *delivery) bool {
		d.doubted = d.receive.id == call && !d.receive.client.dropped
		for i := 0; d.doubted && i < len(d.places); i++ {
			if d.oversize {
				s.retryLater(d, d.places[i])
			} else {
				s.giveBack(d, d.places[i])
			}
		}
		return d.doubted
	})
}

// doubt ends the renewal of the deliveries that may have died with a connection. The client may
// have them, so they stay invisible for the rest of their time.
func (s *Service) doubt(conn *connection) {
	for _, d := range conn.unconfirmed {
		if r := d.receive; s.now.Mono.Sub(d.at) < transitTime && !r.client.dropped {
			d.doubted = true
			if d.leaving == nil {
				s.handOver(d, r.client.id, r.holder, always)
			}
		}
	}
}

// reportLostCall tells the brokers that a push consumer's connection to a gateway may have broken,
// with answers that any proxy has written. Calls that end together are reported once.
func (s *Service) reportLostCall(c *call, group string) {
	if s.now.Mono < c.client.reportAt {
		return
	}
	c.client.reportAt = s.now.Mono + 1
	s.askEverywhere(c, wire.NewRequest(wire.ReqDoubtAnswers, 0, &wire.OwnerRequest{ConsumerGroup: group, Owner: c.client.id}, nil), nil)
}
