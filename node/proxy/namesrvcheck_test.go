package proxy

import (
	"slices"
	"testing"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/node/wire"
)

// newNamesrvRig has two name servers that have just answered their watches. Lookups go to n1:1.
func newNamesrvRig(t *testing.T) *callRig {
	r := newCallRig(t)
	r.answers[wire.ReqGetClusterInfo] = func(f *wire.Frame) *wire.Frame {
		if f.Head.Opaque == pingOpaque {
			return success(f, nil, nil)
		}
		return nil
	}
	r.list("n2:1", 0, "a1:1", 1)
	return r
}

// serveFor lets the servers answer for a while, in small steps.
func (r *callRig) serveFor(d time.Duration) {
	const step = 10 * time.Millisecond
	for range d / step {
		r.run()
		r.wait(step)
	}
	r.run()
}

func fifoSend() *pb.SendMessageRequest {
	return &pb.SendMessageRequest{Messages: []*pb.Message{message("m", func(m *pb.Message) { m.SystemProperties.MessageGroup = new("key") })}}
}

// pauseProducer makes the route old, and keeps the watches alive meanwhile.
func (r *callRig) pauseProducer() {
	r.send(pb.Code_OK, fifoSend().GetMessages()...)
	watches := slices.Clone(r.p.namesrvs.watches)
	for range 10 {
		r.wait(2 * time.Second)
		for _, w := range watches {
			r.dialled[w.addr] = w.session
			r.list(w.addr, 0, "a1:1", 1)
		}
	}
	r.run()
}

func (r *callRig) wantSent() {
	r.Helper()
	got, _ := heard[pb.SendMessageResponse](r)
	if len(got) != 1 || got[0].GetStatus().GetCode() != pb.Code_OK {
		r.Fatalf("the send has the answers %v", got)
	}
}

func TestOrderedSendGetsItsRouteFromTheNameServerThatAnswers(t *testing.T) {
	r := newNamesrvRig(t)
	r.pauseProducer()
	r.frozen, r.queues[0].WriteQueueNums = "n1:1", 0
	r.begin(wire.MethodSendMessage, fifoSend())
	r.serveFor(500 * time.Millisecond)
	got, _ := heard[pb.SendMessageResponse](r)
	if len(got) != 1 || got[0].GetStatus().GetCode() != pb.Code_FORBIDDEN {
		t.Errorf("the new route has no writable queue, and the send has the answers %v", got)
	}
}

func TestFirstSendDoesNotWaitOutASilentNameServer(t *testing.T) {
	r := newNamesrvRig(t)
	r.frozen = "n1:1"
	r.begin(wire.MethodSendMessage, fifoSend())
	r.serveFor(500 * time.Millisecond)
	r.wantSent()
}

func TestOrderedSendKeepsItsRouteWhileNoNameServerAnswers(t *testing.T) {
	r := newNamesrvRig(t)
	r.pauseProducer()
	r.answers[wire.ReqGetRoute] = func(*wire.Frame) *wire.Frame { return nil }
	r.answers[wire.ReqGetClusterInfo] = r.answers[wire.ReqGetRoute]
	r.begin(wire.MethodSendMessage, fifoSend())
	r.serveFor(time.Second)
	r.wantSent()
	r.send(pb.Code_OK, fifoSend().GetMessages()...)
}

func TestRouteQueryDoesNotWaitOutASilentNameServer(t *testing.T) {
	r := newNamesrvRig(t)
	r.frozen = "n1:1"
	r.give(router, request(wire.ReqGetRoute))
	r.serveFor(500 * time.Millisecond)
	r.expect(router, wire.CodeSuccess)
}

func TestSlowLinkToAllNameServersMovesNoLookup(t *testing.T) {
	r := newNamesrvRig(t)
	watches := slices.Clone(r.p.namesrvs.watches)
	clear(r.sent)
	r.give(router, request(wire.ReqGetRoute))
	r.wait(time.Second)
	for _, w := range slices.Backward(watches) {
		ping := r.expect(w.session, wire.ReqGetClusterInfo)[0]
		r.give(w.session, *success(&ping, nil, nil))
		r.wait(lookupPatience / 10)
	}
	r.wait(time.Second)
	r.serve("n1:1", wire.ReqGetRoute, 0, []byte("{}"))
	r.expect(router, wire.CodeSuccess)
	if len(r.closed) > 0 {
		t.Errorf("closed %v", r.closed)
	}
}

func TestAnsweredLookupsCauseNoPing(t *testing.T) {
	r := newNamesrvRig(t)
	r.send(pb.Code_OK, message("m"))
	r.refuses(wire.ReqGetRoute, wire.CodeTopicNotExist, "")
	r.give(router, request(wire.ReqGetRoute), request(wire.ReqGetRoute))
	r.serveFor(time.Second)
	if slices.ContainsFunc(r.got, func(f wire.Frame) bool { return f.Head.Opaque == pingOpaque }) {
		t.Error("a name server was pinged")
	}
}
