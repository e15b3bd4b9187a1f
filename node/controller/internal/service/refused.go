package service

import (
	"slices"
	"time"

	"lockstep/internal/health"
	"lockstep/node"
	"lockstep/node/controller/internal/state"
)

// A refused broker is in no route and no record, so only the controller can tell doctor of it.
const (
	maxRefused = 32
	// refusedFor is many times the period at which a broker asks again.
	refusedFor = 10 * time.Second
)

type refusedBroker struct {
	health.Refusal
	at node.Time
}

// noteRegistration keeps the newest refusal of each address.
func (sv *Service) noteRegistration(now node.Time, cmd *state.RegisterBroker, out state.Outcome) {
	sv.refused = slices.DeleteFunc(sv.refused, func(r refusedBroker) bool { return r.Addr == cmd.Addr || now >= r.at.Add(refusedFor) })
	if !out.OK() && len(sv.refused) < maxRefused {
		sv.refused = append(sv.refused, refusedBroker{health.Refusal{Group: cmd.Key.Group, Addr: cmd.Addr, Reason: out.Remark}, now})
	}
}

// Refused lists the brokers whose registration failed lately.
func (sv *Service) Refused(now node.Time) (list []health.Refusal) {
	for _, r := range sv.refused {
		if now < r.at.Add(refusedFor) {
			list = append(list, r.Refusal)
		}
	}
	return list
}
