package workload

import (
	"strconv"
	"time"

	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/load"
	"lockstep/scenarios/internal/harness/setup"
)

// An operator asks the controllers for what may lose data, and does not accept that loss. Whatever state the
// cluster is in, no such request may succeed.
var _ = register(Workload{Name: "consent",
	SetUp: func(_ *prng.Source, s *setup.Setup) bool { return s.Mode == broker.ModeController },
	Start: func(c *Client) {
		if c.Setup.Controllers > 0 {
			c.Every(1500*time.Millisecond, func() { askWithoutConsent(c) })
		}
	},
})

func askWithoutConsent(c *Client) {
	addr, id := c.Controller(), strconv.Itoa(c.Rnd.Intn(c.Setup.Replicas+1))
	never := func(f wire.Frame) {
		c.askOnce(addr, sealed(f), func(answer *wire.Frame) {
			if answer.Head.Code == wire.CodeSuccess {
				c.Fail("consent", "not-refused", "%s serves %s %v, although nobody has accepted a loss", addr, wire.RequestName(f.Head.Code), f.Head.Ext)
			}
		})
	}
	aboutGroup := func(code int32, fields ...string) wire.Frame {
		return request(code, nil, append(fields, "clusterName", setup.ClusterName, "brokerName", setup.GroupName(0))...)
	}
	never(setup.Pick(c.Rnd,
		aboutGroup(wire.ReqRebuildReplica, "brokerId", id),
		aboutGroup(wire.ReqRebuildReplica),
		aboutGroup(wire.ReqCleanBrokerData, "brokerControllerIdsToClean", "all"),
		aboutGroup(wire.ReqElectMaster, "brokerId", "99", "designateElect", "true"),
		request(wire.ReqRecoverControllers, nil),
		request(wire.ReqRecoverControllers, []byte("no backup"))))
	if c.Rnd.Chance(1, 3) {
		c.askOnce(addr, sealed(request(wire.ReqBackupControllers, nil)), func(backup *wire.Frame) {
			never(request(wire.ReqRecoverControllers, load.KeepFrame(backup).Body))
		})
	}
}
