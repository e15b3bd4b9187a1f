package client

import (
	"testing"
	"time"

	"lockstep/node/wire"
)

func TestMessagesFromAFormerMasterRenewTheRoute(t *testing.T) {
	ledBy := func(master string) wire.RouteData {
		d := routed(1, "ga", master)
		d.BrokerDatas[0].BrokerAddrs[1] = addrA
		return d
	}
	for name, c := range map[string]struct {
		learned    string // the master, while the pull waits at addrA
		nameServer bool
		want       string
	}{
		"the route has changed":       {addrB, true, addrC},
		"no name server answers then": {addrB, false, addrB},
		"the route has not changed":   {addrA, true, addrA},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, func(o *Options) { o.PollNameServerInterval, o.NamesrvAddrs = time.Second, []string{ns1, ns2} })
			r.routes["T"] = routed(1, "ga", addrA)
			if _, err := r.c.Subscribe(r.now, Subscription{Topic: "T", NoCommit: true}); err != nil {
				t.Fatal(err)
			}
			r.settle()
			r.answer(r.next(), 0, "", &wire.OffsetResponse{}, nil)
			held := r.next()
			r.routes["T"] = ledBy(c.learned)
			r.advance(1100 * time.Millisecond)
			r.routes[r.asked[len(r.asked)-1]] = ledBy(addrC) // the other name server lags
			if !c.nameServer {
				for _, addr := range r.c.opt.NamesrvAddrs {
					r.refuse[addr] = true
					r.down(addr)
				}
			}
			r.answer(held, 0, "", pullAnswer(1, 0, 1), stored(t, 0, 0, "", "m", 0))
			if got := r.outcome(); len(got.Messages) != 1 {
				t.Fatalf("the delivery is %+v", got)
			}
			if !c.nameServer {
				r.none()
				r.advance(routePatience)
			}
			f := r.next()
			if h, err := f.PullRequest(); err != nil || f.addr != c.want || h.QueueOffset != 1 {
				t.Errorf("the next pull is %+v at %s (%v), want offset 1 at %s", h, f.addr, err, c.want)
			}
		})
	}
}
