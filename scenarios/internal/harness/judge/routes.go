package judge

import (
	"maps"
	"slices"
	"strings"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/faultmodel"
)

// routeID names a group at one name server.
type routeID struct{ namesrv, group string }

// registrant is what the network has brought from one broker to a name server.
type registrant struct {
	host  string
	epoch ha.MasterEpoch     // the highest that it has registered with
	at    faultmodel.Instant // when it last did so
	// outlasted is set if the name server could have forgotten all higher epochs when its last registration came.
	outlasted bool
}

// registrants has the brokers that have registered in each name server's present life.
type registrants map[routeID][]registrant

func (r registrants) down(node string) {
	maps.DeleteFunc(r, func(id routeID, _ []registrant) bool { return id.namesrv == node })
}

func indexOfHost(brokers []registrant, addr string) (index int, host string) {
	host, _, _ = strings.Cut(addr, ":")
	return slices.IndexFunc(brokers, func(b registrant) bool { return b.host == host }), host
}

// noteRegistration takes a registration as it arrives. Whether it may win is decided now, because a
// higher epoch may arrive behind it in the same batch.
func (j *Judge) noteRegistration(namesrv string, f *wire.Frame) {
	var h wire.RegisterBrokerRequest
	if f.Header(&h) != nil || h.MasterEpoch == 0 {
		return
	}
	id := routeID{namesrv, strings.Clone(h.BrokerName)}
	i, host := indexOfHost(j.registrants[id], h.BrokerAddr)
	if i < 0 {
		i = len(j.registrants[id])
		j.registrants[id] = append(j.registrants[id], registrant{host: strings.Clone(host)})
	}
	b := &j.registrants[id][i]
	b.outlasted = j.higherEpochsExpired(id, h.MasterEpoch)
	if h.MasterEpoch >= b.epoch {
		b.epoch, b.at = h.MasterEpoch, j.now()
	}
}

// higherEpochsExpired reports whether brokers have registered above an epoch, and faults have since
// kept each of them away for brokerExpiryMillis.
func (j *Judge) higherEpochsExpired(id routeID, epoch ha.MasterEpoch) bool {
	const driftShare = 10 // the name server's clock may be fast by a tenth
	expired := false
	for _, b := range j.registrants[id] {
		if b.epoch <= epoch {
			continue
		}
		expiry, since := int64(j.setup.BrokerExpiry()), faultmodel.Lately(b.at)
		explained := j.truth.Troubled(b.host, since) || j.truth.Troubled(id.namesrv, since)
		if !explained || j.now()-b.at < expiry-expiry/driftShare {
			return false
		}
		expired = true
	}
	return expired
}

// forgetExpiredRoute lets a name server name an earlier master once the later epochs have expired there.
func (j *Judge) forgetExpiredRoute(e event.Event) {
	if e.Kind != event.RouteChanged {
		return
	}
	if !j.setup.HasGroup(e.Group) { // package model follows the brokers that it has made up
		j.Invariants.LowerRoute(e)
		return
	}
	brokers := j.registrants[routeID{e.Node, e.Group}]
	if i, _ := indexOfHost(brokers, e.Text); i >= 0 && brokers[i].outlasted && j.Invariants.LowerRoute(e) {
		Exempt(j, ExpiredEpoch)
		return
	}
	j.Checks.Made(checker.RouteEpoch)
}
