package proxy

import (
	"testing"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/node/wire"
)

func TestStoppingProxyFindsNoMessageOnlyAfterAStart(t *testing.T) {
	for stored, want := range map[bool]pb.Code{true: pb.Code_MESSAGE_NOT_FOUND, false: pb.Code_HA_NOT_AVAILABLE} {
		r := newCallRig(t)
		r.signWith("20260101T000000Z", "right")
		r.now.Wall = 5000
		r.answers[wire.ReqPop] = func(*wire.Frame) *wire.Frame { return nil }
		r.answers[wire.ReqNotification] = r.answers[wire.ReqPop]
		if stored {
			r.notifies(map[string]int64{})
		}
		r.begin(wire.MethodReceiveMessage, receiveRequest())
		r.p.Stop(r.now)
		r.pass(0)
		r.wantReceived(want, 0)

		r.begin(wire.MethodReceiveMessage, receiveRequest())
		r.wantReceived(want, 0)

		r.signWith("20260101T000001Z", "right") // which no broker can be asked about
		r.begin(wire.MethodReceiveMessage, receiveRequest())
		r.wantReceived(want, 0)
	}
}

func TestFirstReceiveFailsIfNoGroupStartsIt(t *testing.T) {
	r := newTwoGroupRig(t)
	r.answers[wire.ReqPop] = func(*wire.Frame) *wire.Frame { return nil }
	r.answers[wire.ReqNotification] = r.answers[wire.ReqPop]
	r.begin(wire.MethodReceiveMessage, receiveRequest())
	r.pass(21 * time.Second)
	r.wantReceived(pb.Code_HA_NOT_AVAILABLE, 0)
}
