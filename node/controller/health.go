package controller

import (
	"cmp"
	"slices"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
)

// Store health is soft state from heartbeats. It ranks candidates in elections and tells a
// master when to step down. It never makes a member electable.

const (
	// sickBeats is for how many heartbeat intervals a master must be unhealthy before a
	// successor's report counts. Equal disks fill up at the same moment.
	sickBeats = 2
	// recoveryBeats is for how many heartbeat intervals a member that has recovered is no
	// successor. Retention frees equal disks a few seconds apart.
	recoveryBeats = 15
	// maxDamageText bounds the name of a failing read, in bytes.
	maxDamageText = 512
)

// memberHealth is a member's last health report and when its health changed.
type memberHealth struct {
	wire.HealthReport
	since     node.Time
	recovered bool // the last change was for the better
}

// after returns h as the report that follows old at now.
func (h memberHealth) after(old memberHealth, now node.Time) memberHealth {
	h.since, h.recovered = old.since, old.recovered
	if h.Health != old.Health {
		h.since, h.recovered = now, h.Health < old.Health
	}
	if max(len(h.Damage), len(h.Verified)) > maxDamageText {
		h.Damage, h.Verified = "", ""
	}
	return h
}

// healthOf is the health of a member. One that reports none counts as healthy.
func (c *Controller) healthOf(rec *Record, id ha.BrokerID) wire.Health {
	if o := c.registeredLife(rec.Key, rec.member(id)); o != nil {
		return max(o.health.Health, wire.HealthGood)
	}
	return wire.HealthGood
}

func (c *Controller) allHealthy(rec *Record) bool {
	for i := range rec.Members {
		if c.healthOf(rec, rec.Members[i].ID) != wire.HealthGood {
			return false
		}
	}
	return true
}

// rankByHealth replaces the candidates' priorities by their rank in (health, priority).
// The election command keeps its format, so every controller version applies it alike.
func (c *Controller) rankByHealth(rec *Record, candidates []candidate) {
	if c.allHealthy(rec) {
		return
	}
	ranked := slices.Clone(candidates)
	slices.SortStableFunc(ranked, func(x, y candidate) int {
		return cmp.Or(cmp.Compare(c.healthOf(rec, x.life.Broker), c.healthOf(rec, y.life.Broker)), cmp.Compare(x.priority, y.priority))
	})
	for i := range candidates {
		x := &candidates[i]
		x.priority = int32(slices.IndexFunc(ranked, func(y candidate) bool { return y.life == x.life }))
	}
}

// passOverSick returns e without its less healthy candidates, if a member of the set still
// wins. It needs all-in-sync: only then is a longer log sure to add nothing acknowledged.
func (c *Controller) passOverSick(rec *Record, e *elect) *elect {
	if rec.Policy != ha.AckAll || c.allHealthy(rec) {
		return e
	}
	for worst := wire.HealthGood; worst < wire.HealthFullAndDamaged; worst++ {
		healthier := *e
		healthier.candidates = slices.Clone(e.candidates)
		for i := range healthier.candidates {
			if x := &healthier.candidates[i]; c.healthOf(rec, x.life.Broker) > worst {
				x.ready = wire.ReadyNo
			}
		}
		if ch := healthier.choose(rec); ch.winner != nil && !ch.unclean && rec.Set.Has(ch.winner.life.Broker) {
			return &healthier
		}
	}
	return e
}

// advise answers the health report of member id.
func (c *Controller) advise(now node.Time, k Key, id ha.BrokerID) wire.HealthAdvice {
	advice := wire.HealthAdvice{Advised: c.ready()}
	rec := c.state.group(k)
	if !advice.Advised || rec == nil || rec.Lost || rec.member(rec.Master) == nil || c.allHealthy(rec) {
		return advice
	}
	master := c.registeredLife(k, rec.member(rec.Master))
	switch {
	case master == nil:
	case id != rec.Master:
		advice.Verify = master.health.Damage
	default:
		if next := c.healthiestSuccessor(now, rec); next != nil {
			advice.Successor, advice.StepDown = next.life.Broker, c.doesBetter(next, master)
		}
	}
	return advice
}

// healthiestSuccessor is the best member that a clean election could choose once the
// master has sent its whole log, or nil.
func (c *Controller) healthiestSuccessor(now node.Time, rec *Record) *observation {
	e := elect{exclude: rec.Master}
	e.candidates, _, _ = c.candidates(now, rec, -node.Never, rec.Master)
	pool := e.pool(rec)
	slices.SortStableFunc(pool, func(x, y *candidate) int { return cmp.Compare(x.priority, y.priority) })
	for _, ids := range []ha.IDs{rec.Set, rec.Retained} {
		for _, x := range pool {
			if m := rec.member(x.life.Broker); ids.Has(m.ID) && m.Electable && x.end >= rec.Floor {
				return c.registeredLife(rec.Key, m)
			}
		}
	}
	return nil
}

// doesBetter reports whether next has shown that it is healthier than the master.
func (c *Controller) doesBetter(next, master *observation) bool {
	n, m, beat := &next.health, &master.health, c.o.BrokerHeartbeatInterval
	switch {
	case n.Health <= wire.HealthUnknown || n.Health >= m.Health:
		return false
	case n.recovered && next.at < n.since.Add(recoveryBeats*beat):
		return false
	case m.Damage != "" && n.Damage == "" && n.Verified != m.Damage:
		return false
	}
	return next.at >= m.since.Add(sickBeats*beat)
}
