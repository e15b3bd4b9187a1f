package election

import (
	"time"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/controller/internal/election/ballot"
	"lockstep/node/controller/internal/group"
	"lockstep/node/wire"
)

// isolationDelay is how long a master must be without slaves before it is told to step down.
const isolationDelay = 20 * time.Second

// isolation is the leader's view of a master that none of its slaves reaches.
type isolation struct {
	epoch ha.MasterEpoch // of the isolated master; 0 while there is none
	since node.Time
	// advised is the epoch whose master was told to step down. No later master is told
	// until a set has reached the floor: the slaves may not reach each other either.
	advised ha.MasterEpoch
}

// due takes one observation of the group and reports whether its master should step down.
func (i *isolation) due(now node.Time, rec *group.Record, replaceable bool) bool {
	if int32(len(rec.Set)) >= rec.MinInSync {
		i.advised = 0
	}
	switch {
	case !replaceable:
		i.epoch = 0
	case i.epoch != rec.Epoch:
		i.epoch, i.since = rec.Epoch, now
	case now >= i.since.Add(isolationDelay) && (i.advised == 0 || i.advised == rec.Epoch):
		i.advised = rec.Epoch
		return true
	}
	return false
}

// adviseIsolated reports whether member id is a master that should step down for lack of slaves.
func (el *Elections) adviseIsolated(now node.Time, k group.Key, id ha.BrokerID) bool {
	rec := el.state.Group(k)
	if !el.raft.Ready() || rec == nil || rec.Lost || rec.Master != id {
		return false
	}
	return el.lead.watch(k).isolation.due(now, rec, el.writableWithoutMaster(now, rec))
}

// writableWithoutMaster reports whether no live slave has a stream from the master, the
// healthy ones satisfy floor and policy, and a slave would win a clean election.
func (el *Elections) writableWithoutMaster(now node.Time, rec *group.Record) bool {
	// Without a committed policy, a clean election does not prove the winner's log complete.
	if rec.MinInSync < 2 || rec.Level < feature.AckPolicy || rec.Policy == ha.AckUnknown && len(rec.Set) > 1 {
		return false
	}
	for i := range rec.Members {
		m := &rec.Members[i]
		if o := el.brokers.RegisteredLife(rec.Key, m); o != nil && !o.Detached && m.ID != rec.Master && !m.Learner && !el.brokers.Silent(now, rec.Key, m) {
			return false
		}
	}
	e := ballot.Ballot{Exclude: rec.Master, Designated: ha.NoBroker}
	e.Candidates, _, _ = el.candidates(now, rec, -node.Never, rec.Master)
	var healthy int32
	for _, x := range e.Pool(rec) {
		if el.brokers.HealthOf(rec, x.Life.Broker) == wire.HealthGood {
			healthy++
		}
	}
	ch := e.Choose(rec)
	return healthy >= max(rec.MinInSync, int32(rec.Policy)) && ch.Winner != nil && !ch.Unclean
}
