package liveness

import (
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/controller/internal/group"
	"lockstep/node/wire"
)

// maxDamageText bounds the name of a failing read, in bytes.
const maxDamageText = 512

// MemberHealth is a member's last health report and when its health changed.
type MemberHealth struct {
	wire.HealthReport
	Since     node.Time
	Recovered bool // the last change was for the better
}

// after returns h as the report that follows old at now.
func (h MemberHealth) after(old MemberHealth, now node.Time) MemberHealth {
	h.Since, h.Recovered = old.Since, old.Recovered
	if h.Health != old.Health {
		h.Since, h.Recovered = now, h.Health < old.Health
	}
	if max(len(h.Damage), len(h.Verified)) > maxDamageText {
		h.Damage, h.Verified = "", ""
	}
	return h
}

// HealthOf is the health of a member. One that reports none counts as healthy.
func (lv *View) HealthOf(rec *group.Record, id ha.BrokerID) wire.Health {
	if o := lv.RegisteredLife(rec.Key, rec.Member(id)); o != nil {
		return max(o.Health.Health, wire.HealthGood)
	}
	return wire.HealthGood
}

// AllHealthy reports whether no member reports a problem.
func (lv *View) AllHealthy(rec *group.Record) bool {
	for i := range rec.Members {
		if lv.HealthOf(rec, rec.Members[i].ID) != wire.HealthGood {
			return false
		}
	}
	return true
}
