package controller

import (
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"lockstep/internal/ha"
	"lockstep/internal/health"
	"lockstep/internal/invariant"
	"lockstep/internal/metric"
	"lockstep/node"
	"lockstep/node/wire"
)

// timings are measured for metrics only.
type timings struct {
	commits   metric.Histogram
	detection time.Duration // of the last election; 0 if there was none
}

// timeDetection notes how long the master had been unheard when its replacement was proposed.
func (c *Controller) timeDetection(now node.Time, rec *Record) {
	if o := c.seen[memberKey{rec.Key, rec.Master}]; o != nil {
		c.timings.detection = max(1, now.Sub(o.at))
	}
}

// adviseOnSet tells a master which members of its set are poor successors. It only
// affects the group state that the master reports.
func (c *Controller) adviseOnSet(now node.Time, k Key, id ha.BrokerID, advice *wire.HealthAdvice) {
	rec := c.state.group(k)
	if !advice.Advised || rec == nil || rec.Master != id {
		return
	}
	for i := range rec.Members {
		m := &rec.Members[i]
		if m.ID == id || !rec.Set.Has(m.ID) {
			continue
		}
		o := c.registeredLife(k, m)
		if !m.Electable || c.silent(now, k, m) || o != nil && o.report.ready == wire.ReadyNo {
			advice.Unelectable = advice.Unelectable.With(m.ID)
		}
		if o != nil && o.health.Health > wire.HealthGood {
			advice.Impaired = advice.Impaired.With(m.ID)
		}
	}
}

// healthRequest answers from local state, so that it works without a quorum.
func (c *Controller) healthRequest(_ node.Now, id node.SessionID, f *wire.Frame) {
	voters := c.conf.GetVoters()
	report := health.Controller{Voter: slices.Contains(voters, c.raftID) && !c.stopping, Voters: len(voters), Applied: c.applied}
	for i := range c.state.Groups {
		rec := &c.state.Groups[i]
		g := health.GroupRecord{Cluster: rec.Cluster, Name: rec.Group, Epoch: rec.Epoch, Members: map[ha.BrokerID]string{}}
		for j := range rec.Members {
			if m := &rec.Members[j]; m.Registered {
				g.Members[m.ID] = m.Addr
			}
		}
		if c.ready() {
			g.Blocked = c.lead.watch(rec.Key).blocked
		}
		if len(g.Members) > 0 {
			report.Groups = append(report.Groups, g)
		}
	}
	body, err := json.Marshal(report)
	invariant.That(err == nil, "encode the health report: %v", err)
	c.reply(id, f, answer{body: body})
}

// Metrics returns the series that have labels or buckets.
func (c *Controller) Metrics(now node.Now) (s metric.Samples) {
	s.AddBool("controller_has_leader", "Whether this controller knows a leader.", c.leader != 0)
	s.AddHistogram("controller_commit_duration_seconds", "Time from proposing a change to applying it.", c.timings.commits)
	if c.timings.detection > 0 {
		s.AddStage(metric.StageDetection, c.timings.detection)
	}
	if !c.ready() {
		return s
	}
	for i := range c.state.Groups {
		rec := &c.state.Groups[i]
		if rec.registered() == 0 {
			continue
		}
		group := metric.Group(rec.Cluster, rec.Group)
		s.Add("controller_group_master_epoch", "Committed master epoch.", float64(rec.Epoch), group...)
		s.Add("controller_group_sync_state_set_epoch", "Committed SyncStateSet epoch.", float64(rec.SetEpoch), group...)
		s.AddBool("controller_group_unclean", "Whether the master was elected without proof that it holds every acknowledged message.", rec.Unclean, group...)
		for j := range rec.Members {
			id := rec.Members[j].ID
			if o := c.seen[memberKey{rec.Key, id}]; o != nil {
				s.Add("controller_heartbeat_age_seconds", "Time since a broker's last heartbeat.", now.Mono.Sub(o.at).Seconds(),
					metric.Group(rec.Cluster, rec.Group, metric.Label{Name: "broker_id", Value: strconv.FormatInt(int64(id), 10)})...)
			}
		}
	}
	return s
}
