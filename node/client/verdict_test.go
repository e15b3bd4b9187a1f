package client

import (
	"testing"
	"time"

	"lockstep/node/wire"
)

func TestUnprovenSendIsRepeatedOnlyByStockProfiles(t *testing.T) {
	for _, timeout := range []int32{wire.CodeFlushDiskTimeout, wire.CodeFlushSlaveTimeout} {
		for _, profile := range []Profile{ProfileLockstep, ProfileJava, ProfileGo} {
			r := newRig(t, func(o *Options) { o.Profile = profile })
			r.routes["T"] = routed(1, "ga", addrA, "gb", addrB)
			r.send(Message{})
			r.answer(r.next(), wire.CodeSystemError, wire.UnprovenRemark(timeout), &wire.SendMessageResponse{QueueOffset: 7}, nil)
			if profile.Stock() {
				r.stored(r.next(), 0, 8)
				r.want(r.outcome(), Done, 0, TryDoubtful, TryDone)
				continue
			}
			r.advance(time.Second)
			r.none()
			r.want(r.outcome(), Unknown, wire.CodeSystemError, TryUnproven)
		}
	}
}
