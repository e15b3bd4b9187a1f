package liveness

import (
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/controller/internal/group"
	"lockstep/node/wire"
)

// repairBelieved is for how long a broker counts as waiting for a repair after it has said so.
const repairBelieved = 10 * time.Second

// Repair is what a broker says of its log while its recovery waits for a copy of a record.
type Repair struct {
	Store     ha.StoreID
	Log       ha.StoreID
	LastEpoch ha.MasterEpoch
	End       ha.LogOffset
	At        node.Time
}

// NoteRepair records such a heartbeat of a member.
func (lv *View) NoteRepair(now node.Time, k group.Key, h *wire.BrokerHeartbeat) {
	lv.repairs[memberKey{k, h.BrokerID}] = Repair{Store: h.Store, Log: h.Log, LastEpoch: h.LastEpoch, End: h.Durable, At: now}
}

// Repairing returns a member's newest word, if that is recent and says that its registered store waits for a repair.
func (lv *View) Repairing(now node.Time, k group.Key, m *group.Member) (Repair, bool) {
	r, said := lv.repairs[memberKey{k, m.ID}]
	o := lv.Newest(k, m.ID)
	noLaterHeartbeat := o == nil || o.Arrived < r.At
	return r, said && r.Store == m.Store && now < r.At.Add(repairBelieved) && noLaterHeartbeat
}
