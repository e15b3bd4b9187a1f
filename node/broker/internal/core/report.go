package core

import (
	"cmp"
	"encoding/json"
	"strings"

	"lockstep/internal/health"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/broker/internal/ack"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/monitor"
	"lockstep/node/broker/internal/traffic"
	"lockstep/node/wire"
)

// monitoring is state that only reports and metrics read.
type monitoring struct {
	timeline monitor.Timeline
	term     monitor.Term
	usage    monitor.Usage
	unread   monitor.Unread
	warnings []string // see ShowWarnings
}

func (b *broker) settleMonitoring() {
	b.monitor.timeline.Note(b.env.Now.Mono, b.log.End())
	if b.role.Serving() {
		b.monitor.term.Note(b.env.Now, b.role.Epoch(), len(b.quorum.Members()), b.produce.Acknowledged())
	}
}

// Health returns the broker's report as of its last fact.
func (b *broker) Health() *health.Broker { return b.report(b.env.Now.Mono) }

var diskProblems = map[wire.Health]string{
	wire.HealthDamaged: health.DiskDamaged, wire.HealthFull: health.DiskFull, wire.HealthFullAndDamaged: health.DiskFullAndDamaged,
}

func (b *broker) report(now node.Time) *health.Broker {
	disk := b.store.Usage()
	r := &health.Broker{Group: b.o.BrokerName, ID: b.store.BrokerID(), Mode: health.Mode(b.o.Mode.String()), Epoch: b.role.Epoch(), End: b.log.End(), Learner: b.o.AsyncLearner,
		DiskProblem: diskProblems[b.store.Health()], DiskUsedPercent: 100 * (disk.Total - disk.Free) / max(1, disk.Total)}
	r.Damage, r.Unreached = b.store.DamageCause(), b.routes.Troubles()
	r.Unlinked, r.Moved = b.store.Unlinked(), b.store.Moved()
	r.MissesFiles, r.Suspect = b.store.MissesFiles(), b.store.Suspect() != ""
	if b.store.OutOfInodes() {
		r.DiskProblem = health.NoInodes
	}
	if b.o.Mode == config.ModeController {
		r.Controllers, r.Unreached = b.o.ControllerAddr, append(r.Unreached, b.link.Troubles()...)
	}
	for _, c := range b.Conditions() {
		if c.Ready && !c.OK {
			r.Unready = cmp.Or(r.Unready, strings.TrimSuffix(c.Name+": "+c.Detail, ": "))
		}
	}
	b.repair.Report(r)
	if !b.role.Serving() {
		return r
	}
	m := b.mode.report(now)
	m.Since, m.OutOfSpace = health.UnixMillis(b.monitor.term.Began.Wall), b.store.OutOfSpace()
	m.DiskWait, m.Timeout = health.MillisOf(b.log.Stuck()), health.MillisOf(b.o.WaitTimeout())
	m.OverloadedAt = health.BytesPerSecond(b.sends.OverloadedAt(now))
	m.Expected = max(m.Expected, 1+m.Count(func(x health.Replica) bool { return x.InSync || x.Connected && !x.Learner }))
	for i := range m.Replicas {
		if x := &m.Replicas[i]; x.Connected {
			x.LagBytes, x.Lag = int64(r.End-x.Acked), health.MillisOf(b.monitor.timeline.Age(now, x.Acked))
		}
	}
	r.Master = &m
	return r
}

func (m masterSlave) report(now node.Time) health.Master {
	b := m.b
	r := health.Master{Expected: b.o.TotalReplicas, Floor: b.authority.Floor(), Replicas: b.master.Replicas(),
		AllAck: b.env.Policy.Kind == ack.AllInSyncSet, Acks: max(1, b.env.Policy.Count)}
	if why := b.authority.Unwritable(now); why != nil {
		r.Refusal = why.Remark
	}
	return r
}

func (m controllerMode) report(now node.Time) health.Master {
	r := m.masterSlave.report(now)
	m.b.authority.AddAdvice(now, &r)
	if r.Expected == 1 { // RocketMQ's default, which says nothing of the group
		r.Expected += r.Count(func(x health.Replica) bool { return !x.Learner })
	}
	return r
}

// report expects the slaves that have been in sync, because a classic master has no member list.
func (m *classicMode) report(now node.Time) health.Master {
	r := m.masterSlave.report(now)
	if m.b.o.TotalReplicasUnset {
		r.Expected = r.Needed()
	}
	r.Expected = max(r.Expected, m.b.monitor.term.PeakSet)
	return r
}

func (m *dledgerMode) report(node.Time) health.Master { return m.member.Report() }

func (b *broker) usageSource() monitor.Source {
	return monitor.Source{Budget: &b.env.Budget, Log: &b.log, Tables: &b.metadata, Readers: b.consumers()}
}

// countUnread runs on the master alone, because a slave's consumer offsets may be old.
func (b *broker) countUnread(expired map[commitlog.QueueKey]commitlog.OffsetRange) {
	if b.role.Master() {
		b.monitor.unread.Count(&b.env, b.usageSource(), expired)
	}
}

// forgetSeries drops the series of a deleted group or topic. Every replica does, because any may have been master.
func (b *broker) forgetDeleted(deleted traffic.Deletion) {
	b.peers.Deleted(deleted)
	b.monitor.unread.Forget(deleted)
	b.monitor.usage.Forget(deleted)
	b.env.Totals.Forget(deleted)
	b.env.Traffic.Dead.Forget(deleted)
}

func (b *broker) usage(now node.Time) health.Usage { return b.monitor.usage.Get(now, b.usageSource()) }

func (b *broker) serveHealth(now node.Now, s node.SessionID, f *wire.Frame) {
	b.env.Reply(s, f, wire.CodeSuccess, "", nil, encodeReport(b.report(now.Mono)))
}

func (b *broker) serveUsage(now node.Now, s node.SessionID, f *wire.Frame) {
	request := wire.Frame{Head: f.Head}
	b.monitor.usage.Await(now.Mono, b.usageSource(), func(u health.Usage) {
		u.Traffic = &health.Traffic{Sent: b.env.Traffic.In.Messages, Consumed: b.env.Traffic.Out.Messages}
		b.env.Reply(s, &request, wire.CodeSuccess, "", nil, encodeReport(u))
	})
}

func encodeReport[Report *health.Broker | health.Usage](r Report) []byte {
	body, err := json.Marshal(r)
	invariant.That(err == nil, "encode a report: %v", err)
	return body
}
