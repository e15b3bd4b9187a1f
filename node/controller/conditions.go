package controller

import (
	"lockstep/node"
	"lockstep/node/controller/internal/peers"
)

// Conditions are the lines of /readyz: in a cluster, a leader known (which takes a
// quorum), not stopping; to be writable it has to lead. Groups that need a master and
// cannot get one are listed with the reason; they do not make the controller unready.
func (c *Controller) Conditions() []node.Condition {
	out := []node.Condition{
		{Name: "initialised", Ready: true, Writable: true, OK: c.mesh.Local.Phase == peers.PhaseMember, Detail: c.raft.Why},
		{Name: "leader-known", Ready: true, Writable: true, OK: c.raft.Leader != 0 && !c.mesh.Removed(), Detail: c.raft.LeaderDetail()},
		{Name: "log-matches", Ready: true, OK: c.raft.Unmatched() == "", Detail: c.raft.Unmatched()},
		{Name: "leading", Writable: true, OK: c.raft.Ready(), Detail: c.raft.LeaderDetail()},
		c.diskSpeed(),
		{Name: "running", Ready: true, Writable: true, OK: !c.env.Stopping && c.env.Exit == nil},
	}
	for _, p := range c.mesh.Peers {
		if p.Refused.Reason != "" {
			out = append(out, node.Condition{Name: "peer-" + p.Node, Detail: p.Refused.Reason, Advisory: true})
		}
	}
	if !c.raft.Ready() {
		return out
	}
	for i := range c.state.Groups {
		if why := c.elections.BlockedBy(c.state.Groups[i].Key); why != "" {
			out = append(out, node.Condition{Name: "group-" + c.state.Groups[i].Group, Detail: why, Advisory: true})
		}
	}
	return append(out, c.levelConditions()...)
}

// Gauges reports the numbers for metrics.
func (c *Controller) Gauges(report func(name string, value float64)) {
	c.env.Guard.Gauges(report)
	flag := func(on bool) float64 {
		if on {
			return 1
		}
		return 0
	}
	report("controller_leader", flag(c.raft.Ready()))
	report("controller_feature_level", float64(c.state.Level))
	report("controller_groups", float64(len(c.state.Groups)))
	c.raft.RaftGauges(report)
	masterless, below := 0, 0
	for i := range c.state.Groups {
		rec := &c.state.Groups[i]
		if !rec.Elected() || rec.Lost {
			masterless++
		}
		if int32(len(rec.Set)) < rec.MinInSync {
			below++
		}
	}
	report("controller_groups_without_master", float64(masterless))
	report("controller_groups_below_min_in_sync", float64(below))
}

func (c *Controller) diskSpeed() node.Condition {
	if now := c.env.Settled; c.raft.SlowDisk(now) {
		return node.Condition{Name: "diskSpeed", Ready: true, Detail: "the store is too slow for this controller to lead: check the disk of controllerStorePath"}
	}
	return node.Condition{Name: "diskSpeed", Ready: true, OK: true}
}
