package judge

import (
	"testing"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/sim"
)

func (h *history) registerAtNamesrv(host string, role int64, epoch ha.MasterEpoch) {
	head := wire.RegisterBrokerRequest{
		BrokerName: group, BrokerAddr: host + ":10911", ClusterName: "cluster", HAServerAddr: host + ":10912",
		BrokerID: role, MasterEpoch: epoch,
	}
	h.OnDeliver("n1", 1, &wire.Frame{Link: wire.Remoting, Head: wire.Head{Code: wire.ReqRegisterBroker, Ext: wire.EncodeExt(&head)}})
}

func (h *history) nameMaster(host string, epoch ha.MasterEpoch) {
	h.OnEvent(event.Event{Kind: event.RouteChanged, At: h.now(), Node: "n1", Group: group, Epoch: epoch, Text: host + ":10911"})
}

func TestRouteMayGoBackOnlyAfterAFaultAndTheExpiry(t *testing.T) {
	const expiry = 3 * time.Second
	route := func(h *history, host string, epoch ha.MasterEpoch) {
		h.registerAtNamesrv(host, 0, epoch)
		h.nameMaster(host, epoch)
	}
	crash := func(h *history, node string, d time.Duration) {
		h.fault(sim.CrashExit, node, 0, nil)
		h.wait(d)
	}
	for name, c := range map[string]struct {
		between  func(*history)
		findings string
		exempt   int
	}{
		"the master is gone for the expiry": {func(h *history) { crash(h, "a1", expiry) }, "", 1},
		"it is gone for less":               {func(h *history) { crash(h, "a1", expiry*8/10) }, "route-epoch-down", 0},
		"no fault explains its silence":     {func(h *history) { h.wait(expiry) }, "route-epoch-down", 0},
		"the fault was at another broker":   {func(h *history) { crash(h, "a3", expiry) }, "route-epoch-down", 0},
		"a slave has kept its epoch alive": {func(h *history) {
			crash(h, "a1", expiry)
			h.registerAtNamesrv("a3", 3, 4)
		}, "route-epoch-down", 0},
		"a slave has only the earlier epoch": {func(h *history) {
			crash(h, "a1", expiry)
			h.registerAtNamesrv("a3", 3, 3)
		}, "", 1},
		"it has expired once, and returned": {func(h *history) {
			crash(h, "a1", expiry)
			route(h, "a2", 3)
			route(h, "a1", 4)
		}, "route-epoch-down", 1},
	} {
		h := newHistory(t)
		h.setup.NamesrvFiles = true
		h.setup.DrawPolicy("registerNameServerPeriod", "1000")
		route(h, "a2", 3)
		route(h, "a1", 4)
		c.between(h)
		route(h, "a2", 3)
		if got, exempt := h.findings(), h.Marks[string(ExpiredEpoch)]; got != c.findings || exempt != c.exempt {
			t.Errorf("%s: findings %q and %d exemptions, want %q and %d", name, got, exempt, c.findings, c.exempt)
		}
	}
}
