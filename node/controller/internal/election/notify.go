package election

import (
	"cmp"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/controller/internal/config"
	"lockstep/node/controller/internal/env"
	"lockstep/node/controller/internal/group"
	"lockstep/node/wire"
)

// notice is the leader's duty to tell one broker of an election (code 1008). It is
// level-triggered: it is repeated with growing pauses until the broker's heartbeat
// shows the epoch, so a lost notice costs a pause and not a poll interval.
type notice struct {
	id      ha.BrokerID
	session node.SessionID // dialled to the broker, 0 none
	up      bool
	at      node.Time // next copy not before
	pause   time.Duration
	opaque  int32
}

func (w *watch) notice(id ha.BrokerID) *notice {
	i, ok := slices.BinarySearchFunc(w.notices, id, func(n *notice, id ha.BrokerID) int { return cmp.Compare(n.id, id) })
	if !ok {
		w.notices = slices.Insert(w.notices, i, &notice{id: id})
	}
	return w.notices[i]
}

// SettleNotices tells every live member whose heartbeat does not show the committed
// epoch yet, and ends the sessions of those who know.
func (el *Elections) SettleNotices(now node.Now) {
	for i := range el.state.Groups {
		rec := &el.state.Groups[i]
		if !rec.Elected() {
			continue
		}
		w := el.lead.watch(rec.Key)
		for j := range rec.Members {
			m := &rec.Members[j]
			o := el.brokers.RegisteredLife(rec.Key, m)
			if o == nil {
				continue
			}
			if !el.o.NotifyBrokerRoleChanged || o.Epoch >= rec.Epoch || rec.Lost || el.brokers.Silent(now.Mono, rec.Key, m) {
				w.endNotice(el.env, m.ID)
				continue
			}
			el.tell(now, rec, m, w.notice(m.ID))
		}
	}
}

// endNotice closes the session of a notice that is no longer due.
func (w *watch) endNotice(en *env.Env, id ha.BrokerID) {
	i, ok := slices.BinarySearchFunc(w.notices, id, func(n *notice, id ha.BrokerID) int { return cmp.Compare(n.id, id) })
	if !ok {
		return
	}
	if s := w.notices[i].session; s != 0 {
		en.HangUp(s)
	}
	w.notices = slices.Delete(w.notices, i, i+1)
}

// tell dials the broker, or sends it a copy when one is due.
func (el *Elections) tell(now node.Now, rec *group.Record, m *group.Member, n *notice) {
	if now.Mono < n.at {
		return
	}
	if n.session == 0 {
		n.session = el.env.Dial(wire.Remoting, m.Addr)
		return
	}
	if !n.up {
		return
	}
	n.pause = min(max(2*n.pause, el.o.NotifyInterval), config.MaxNotifyPause)
	n.at = now.Mono.Add(n.pause)
	n.opaque++
	h := wire.RoleChanged{
		MasterEpoch: rec.Epoch, SyncStateSetEpoch: rec.SetEpoch, MasterBrokerID: rec.Master, BrokerName: rec.Group, MasterView: el.MasterView(now.Mono, rec),
	}
	if master := rec.Member(rec.Master); master != nil {
		h.MasterAddress = master.Addr
	}
	el.env.Out.Send(n.session, wire.Frame{Link: wire.Remoting, Body: group.SetBody(rec), Head: wire.Head{
		Code: wire.ReqRoleChanged, Language: "GO", Version: env.ProtocolVersion, Opaque: n.opaque, Flag: wire.FlagOneway,
		Ext: wire.EncodeExt(h), Sealed: m.Store != "",
	}})
	el.env.Emit(event.Event{Kind: event.RoleNotified, Group: rec.Group, Broker: m.ID, Epoch: rec.Epoch, SetEpoch: rec.SetEpoch})
}

// askForReports keeps a hand-over from waiting for the slaves' next regular heartbeats.
func (el *Elections) askForReports(rec *group.Record) {
	for _, id := range rec.History().Without(rec.Master) {
		el.askForReport(rec, id)
	}
}

func (el *Elections) askForReport(rec *group.Record, id ha.BrokerID) {
	if o := el.brokers.RegisteredLife(rec.Key, rec.Member(id)); o != nil && o.ClosedAt == 0 && o.Level >= feature.EarlyElection {
		f := wire.NewRequest(wire.ReqReportNow, 0, nil, nil)
		f.Head.Flag, f.Head.Sealed = wire.FlagOneway, true
		el.env.Out.Send(o.Session, f)
	}
}
