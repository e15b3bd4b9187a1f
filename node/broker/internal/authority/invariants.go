package authority

import (
	"slices"
	"time"

	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/role"
	"lockstep/node/wire"
	"lockstep/storage"
)

// Check asserts that the role is the one in the controllers' record, and that a lease belongs to it.
func (au *Authority) Check() {
	r, v, l := au.role, &au.view, &au.lease
	if l.deadline != 0 {
		invariant.That(l.authority == r.AuthorityOf(au.store.BrokerID()), "a %s of epoch %d has the lease of %v", r.String(), r.Epoch(), l.authority)
	}
	invariant.That(!r.Master() || r.Epoch() > au.fenced || r.Stop() >= role.StopHandover, "a master leads epoch %d, which it has given up", r.Epoch())
	invariant.That(!r.Serving() || au.store.Claim() == ha.ClaimHolds, "a master's claim is %v", au.store.Claim())
	for i := 1; i < len(au.unconfirmed); i++ {
		invariant.That(au.unconfirmed[i-1].arrived <= au.unconfirmed[i].arrived, "requests wait for a confirmation out of order")
	}
	for _, p := range au.link.probes.open {
		invariant.That(au.env.KindOf(p.session) == env.SessionProbe, "the probe of member %d outlives its connection", p.id)
	}
	if au.o.Mode != config.ModeController {
		return
	}
	invariant.That(r.Epoch() <= v.epoch && v.epoch <= au.store.Highest(), "epochs: role %d, record %d, highest %d", r.Epoch(), v.epoch, au.store.Highest())
	if r.Epoch() == v.epoch && r.Kind() != role.None {
		named := v.Master == au.store.BrokerID()
		invariant.That(r.Master() == named, "a %s, and the record names broker %d", r.String(), v.Master)
	}
}

// heartbeatsKept is how many heartbeats an audit remembers. That covers maxBeats for each controller.
const heartbeatsKept = 16 * maxBeats

// audit is a second record of the heartbeats and of the grants that have answered them.
type audit struct {
	beats []sentBeat // oldest first
	// granted is when the newest heartbeat that got a grant was sent, and grantsEnd is the latest end of any grant.
	granted, grantsEnd node.Time
	// longest is the longest grant, without its margin.
	longest time.Duration
	// told is the highest epoch in an answer that was awaited, and that this broker may act on.
	told ha.MasterEpoch
	// These are as of the step before.
	deadline node.Time
	view     View
	served   ha.MasterEpoch
	withheld bool
	freeing  node.Time // the last step that had room for records which free a full disk
}

type sentBeat struct {
	opaque int32
	at     node.Time
}

// BeginAudit has each request to a controller checked from now on.
func (au *Authority) BeginAudit() {
	au.audit = &audit{}
	au.env.Audit.OnRequest = append(au.env.Audit.OnRequest, au.auditRequest)
	au.env.Audit.OnAppend = au.auditAppend
}

// auditAppend asserts that a master writes only what it may acknowledge, once its promotion is over (P7).
// The exceptions are the last records of a stop, and those that free a full disk. These may end beyond
// the room that they began in, because a checkpoint or a release has several records.
func (au *Authority) auditAppend(topic string) {
	if au.audit.served != au.role.Epoch() || au.role.Stop() != role.StopNot {
		return
	}
	now := au.env.Now.Mono
	if why := au.Unwritable(now); why != nil {
		if au.log.FullWhilePinned() {
			au.audit.freeing = now
		}
		invariant.That(au.Leads(now) && au.audit.freeing == now, "a record of %s is appended, and sends are refused: %s", topic, why.Remark)
	}
}

// auditAnswer notes the epoch in a leader's answer to a nomination or a poll.
func (ln *Link) auditAnswer(s node.SessionID, f *wire.Frame) {
	g, a := &ln.reg, ln.authority.audit
	nominated := g.main.Answers(s, f) && g.asked == stepElect && g.step == stepElect
	var h wire.ReplicaInfoResponse
	if awaited := nominated || g.poll.Answers(s, f); !awaited || f.Head.Code != wire.CodeSuccess || f.Header(&h) != nil {
		return
	}
	outdated := h.MasterEpoch < ln.store.Highest()                       // P17
	doubted := h.MayBeDeposed && h.MasterBrokerID == ln.store.BrokerID() // P28
	if !outdated && !doubted {
		a.told = max(a.told, h.MasterEpoch)
	}
}

// auditRequest asserts that the controllers are told nothing that a crash could take back.
func (au *Authority) auditRequest(opaque int32, header any) {
	switch h := header.(type) {
	case wire.BrokerHeartbeat:
		au.auditReport(&h.ReplicaReport)
		invariant.That(!h.LeaseWanted || au.role.Master() && h.Fenced < h.Epoch, "a %s asks for a lease of epoch %d, fenced up to %d", au.role.String(), h.Epoch, h.Fenced)
		invariant.That(h.Fenced >= au.env.Audit.Fenced, "the fence goes back from epoch %d to %d", au.env.Audit.Fenced, h.Fenced)
		au.env.Audit.Fenced = h.Fenced
		beats := au.audit.beats
		au.audit.beats = append(beats[max(0, len(beats)-heartbeatsKept):], sentBeat{opaque, au.env.Now.Mono})
	case wire.RegisterToControllerRequest:
		au.auditReport(&h.ReplicaReport)
		invariant.That(!au.store.Saving(commitlog.SaveIdentity) && au.store.Raising() == 0, "broker %d registers before its identity is durable", h.BrokerID)
	case wire.ElectMasterRequest:
		au.auditReport(&h.ReplicaReport)
	}
}

// auditReport asserts that an election can rely on what this broker says of its log.
func (au *Authority) auditReport(r *wire.ReplicaReport) {
	invariant.That(r.Durable <= au.env.Audit.Durable, "a report of %d durable bytes, and the disk has synced %d", r.Durable, au.env.Audit.Durable)
	invariant.That(r.LastEpoch <= au.log.Epochs().Last().Epoch, "a report of epoch %d, and the log has %v", r.LastEpoch, au.log.Epochs())
	invariant.That(r.HighestEpoch >= au.role.Epoch(), "a report of the highest epoch %d in epoch %d", r.HighestEpoch, au.role.Epoch())
	unfit := au.store.Failed() || au.store.Suspect() != "" || au.log.Emptying() || au.role.Stop() != role.StopNot
	invariant.That(!unfit || r.Ready == wire.ReadyNo, "a store that fails, empties or stops is reported as ready")
}

// auditGrant notes the grant in the answer to a heartbeat.
func (au *Authority) auditGrant(opaque int32, g wire.LeaseGrant) {
	if !g.Granted() {
		return
	}
	a := au.audit
	i := slices.IndexFunc(a.beats, func(b sentBeat) bool { return b.opaque == opaque })
	if i < 0 {
		return // it is too old to be in force
	}
	sent, length := a.beats[i].at, time.Duration(g.DurationMillis-g.MarginMillis)*time.Millisecond
	a.granted, a.grantsEnd, a.longest = max(a.granted, sent), max(a.grantsEnd, sent.Add(length)), max(a.longest, length)
}

// AuditStep asserts that the lease has grown only on evidence, and that the role has followed the record.
// deadline is the broker's.
func (au *Authority) AuditStep(deadline node.Time) {
	au.auditLease(deadline)
	au.auditView()
	if a := au.audit; au.role.Serving() && a.served != au.role.Epoch() {
		a.served = au.role.Epoch()
		au.auditPromotion()
	}
	if p := &au.link.probes; p.until != 0 && au.role.Stop() == role.StopNot {
		invariant.That(au.env.Now.Mono < p.until && deadline <= p.until, "a round of probes lasts beyond its end")
	}
	if len(au.unconfirmed) > 0 {
		due := au.unconfirmed[0].arrived.Add(au.o.SlaveTimeout)
		invariant.That(au.env.Now.Mono < due && deadline <= due, "a request waits for a confirmation beyond its time-out")
	}
}

// auditLease asserts P12 and P27. A grant proves the authority only as of the heartbeat that it answers.
func (au *Authority) auditLease(deadline node.Time) {
	a, l, now := au.audit, &au.lease, au.env.Now.Mono
	invariant.That(max(l.granted, l.confirmed) <= a.granted, "the master counts as confirmed after the newest heartbeat that got a grant")
	if prolonged := l.deadline > max(a.deadline, a.grantsEnd); prolonged {
		invariant.That(l.mode == config.LeaseReplicas, "the lease ends %v after its grants", l.deadline.Sub(a.grantsEnd))
		invariant.That(!a.withheld || !au.link.Withholds(), "a master that is ordered to withhold prolongs its lease")
		invariant.That(l.deadline <= now.Add(a.longest), "the set prolongs the lease by %v, and the longest grant had %v", l.deadline.Sub(now), a.longest)
	}
	a.deadline, a.withheld = l.deadline, au.link.Withholds()
	if l.mode != config.LeaseOff {
		invariant.That(l.open == (now < l.deadline), "the lease is announced as held: %v, and ends in %v", l.open, l.deadline.Sub(now))
		invariant.That(!l.open || deadline <= l.deadline, "the broker sleeps beyond the end of its lease")
	}
}

// auditView asserts that the record never goes back, and that a newer one has ended the old role.
func (au *Authority) auditView() {
	was, v := &au.audit.view, &au.view
	invariant.That(v.epoch > was.epoch || v.epoch == was.epoch && v.SetEpoch >= was.SetEpoch,
		"the record goes back from epochs %d/%d to %d/%d", was.epoch, was.SetEpoch, v.epoch, v.SetEpoch)
	invariant.That(v.epoch >= au.audit.told, "the controllers have told of epoch %d, and the record has %d", au.audit.told, v.epoch)
	if v.epoch == was.epoch && was.Master > 0 {
		invariant.That(v.Master == was.Master, "epoch %d has had master %d, and now has %d", v.epoch, was.Master, v.Master)
	}
	was.epoch, was.SetEpoch, was.Master = v.epoch, v.SetEpoch, v.Master
	if v.epoch > au.role.Epoch() && v.Master != au.store.BrokerID() && au.role.Stop() < role.StopHandover {
		invariant.That(au.role.Kind() == role.None, "a %s of epoch %d knows of epoch %d", au.role.String(), au.role.Epoch(), v.epoch)
	}
}

// auditPromotion asserts what must be durable before a master serves (P7).
func (au *Authority) auditPromotion() {
	a, epoch := au.env.Audit, au.role.Epoch()
	invariant.That(a.Durable >= au.role.BarrierEnd(), "a master serves with its barrier at %d, and %d durable", au.role.BarrierEnd(), a.Durable)
	highest, _ := a.SavedEpoch()
	listed, _ := storage.DecodeEpochFile(a.Saved(storage.NameEpochFile)) // none without a file
	invariant.That(highest >= epoch && listed.Last().Epoch == epoch, "a master serves epoch %d, and its files have %d and %v", epoch, highest, listed)
}
