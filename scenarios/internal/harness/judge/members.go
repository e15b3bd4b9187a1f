package judge

import (
	"slices"
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/explain/script"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

// JudgeMembers checks whom the committed record trusts. It reports a wrong record at once,
// where the ledger would need further faults to turn it into a loss.
func (j *Judge) JudgeMembers(brokerAt func(node string) *broker.Broker, fail func(judge, name, format string, args ...any)) {
	m := &memberJudge{j, brokerAt, fail}
	if m.setup.Mode != broker.ModeController {
		return
	}
	m.hooks.EachCommit(event.SetAltered, m.checkProposedIncarnations)
	m.hooks.EachCommit(event.BrokerRegistered, m.checkUnelectable)
	m.hooks.EachCommit(event.Elected, m.checkCause)
	m.hooks.EachCommit(event.Elected, m.checkWitnessed)
	if m.setup.All {
		m.hooks.EachCommit(event.BrokerRegistered, m.checkElectable)
		m.hooks.EachCommit(event.Elected, m.checkAllBack)
	}
}

// checkElectable checks P1: a restarted member that stays electable holds what was acknowledged.
func (m *memberJudge) checkElectable(e event.Event) {
	rec, node := m.truth.Refresh(e.Group), m.truth.Node(e.Group, e.Broker)
	b := m.brokerAt(node)
	if b == nil || b.Status().Self.String() != e.Text || rec.Unclean || rec.Epoch > m.Led[e.Group] || m.silentlyDamaged(node) {
		return
	}
	for i := range rec.Members {
		if x := &rec.Members[i]; x.ID == e.Broker && x.Electable && rec.Set.Union(rec.Retained).Has(x.ID) {
			m.Ledger.StaysElectable(e.Group, x.ID, e.At)
		}
	}
}

// silentlyDamaged reports whether a node may have lost bytes without any way to know it.
func (m *memberJudge) silentlyDamaged(node string) bool {
	return m.truth.harmOf(node).restored || slices.ContainsFunc(m.Struck, func(s Struck) bool {
		return s.Fault.Kind.Destructive() && s.Fault.Kind != sim.WipeDisk && slices.Contains(s.Fault.Nodes, node)
	})
}

// checkProposedIncarnations checks P2: a set names no incarnation that started after it was last proposed.
func (m *memberJudge) checkProposedIncarnations(e event.Event) {
	var late *event.Event
	for i := range slices.Backward(m.Events) {
		switch x := &m.Events[i]; {
		case x.Group != e.Group:
		case x.Kind == event.Started && e.Set.Has(x.Broker) && strings.HasPrefix(x.Text, m.holding.lives[e.Group][x.Broker]+" "):
			lied := func(s Struck) bool { return s.Fault.Kind == sim.DiskLies && slices.Contains(s.Fault.Nodes, x.Node) }
			if !m.truth.harmOf(x.Node).restored && !slices.ContainsFunc(m.Struck, lied) { // an older disk repeats a boot number, as may one that lost a sync
				late = x
			}
		case x.Kind == event.AlterProposed && proposal(*x, x.SetEpoch) == proposal(e, e.SetEpoch-1):
			if late != nil {
				m.fail("members", "untested-incarnation", "set %v, proposed at %s, admits the incarnation of %s that started at %s", e.Set, script.Instant(x.At), late.Node, script.Instant(late.At))
			}
			return
		}
	}
}

// checkAllBack checks P16: a broken claim wins no election while a member with an intact one is away.
func (m *memberJudge) checkAllBack(e event.Event) {
	rec := m.truth.Refresh(e.Group)
	if e.Text != "all-back" || rec.SetEpoch != e.SetEpoch {
		return
	}
	for i := range rec.Members {
		x := &rec.Members[i]
		if node := m.truth.Node(e.Group, x.ID); x.Electable && rec.Retained.Has(x.ID) && !m.truth.up(node) && !m.silentlyDamaged(node) {
			m.fail("members", "not-all-back", "broker %d is elected as if all were back, but the electable broker %d is down", e.Broker, x.ID)
		}
	}
}

type memberJudge struct {
	*Judge
	brokerAt func(node string) *broker.Broker
	fail     func(judge, name, format string, args ...any)
}

// checkUnelectable demands a fault behind each member that loses its right to lead.
func (m *memberJudge) checkUnelectable(e event.Event) {
	rec := m.truth.Refresh(e.Group)
	node := m.truth.Node(e.Group, e.Broker)
	if at := m.truth.harmOf(node).joinedAt; at > 0 {
		heard := at + int64(time.Second)
		if m.truth.troubledBefore(node, at, heard) || m.truth.Held(node, at-settled) {
			heard += m.setup.RecoveryBound()
		}
		if e.At < heard {
			return // it repeats its broken claim until it hears that it has joined
		}
	}
	for i := range rec.Members {
		if x := &rec.Members[i]; x.ID == e.Broker && rec.Set.Has(x.ID) && !x.Electable && m.truth.Intact(e.Group, x) {
			m.fail("members", "unelectable-without-cause", "broker %d of set %v may not lead (%s), and no fault has touched its store", x.ID, rec.Set, x.Why)
		}
	}
}

// checkCause demands a reason to replace a master: a fault at it or at a controller, lost heartbeats, or an operator.
func (m *memberJudge) checkCause(e event.Event) {
	old, found := m.First(event.Elected, func(x event.Event) bool { return x.Group == e.Group && x.Epoch == e.Epoch-1 })
	if !found {
		return
	}
	name, since := m.truth.Node(e.Group, old.Broker), old.At-settled
	suspects := append(setup.Names(m.setup.Controllers+m.setup.Spares(), setup.ControllerNode), name)
	// The leader answers a master's heartbeat only when a majority has confirmed its lease.
	if lately := e.At - int64(m.setup.Replaced()); m.truth.Held(name, lately) || m.setup.Leased() && m.truth.Held(quorum, lately) {
		return
	}
	if m.truth.AtRisk(name) || m.switched > max(since, 0) || m.overruled || slices.ContainsFunc(suspects, func(n string) bool { return m.truth.Troubled(n, since) }) {
		return
	}
	m.fail("members", "needless-election", "epoch %d replaces %s, and no fault has touched it or a controller since its election at %s", e.Epoch, name, script.Instant(old.At))
}

// checkWitnessed checks P25: when a whole set has crashed, a clean election waits for those that are still down.
func (m *memberJudge) checkWitnessed(e event.Event) {
	var set event.Event
	for _, x := range m.Events {
		if x.Group == e.Group && x.Epoch == e.Epoch-1 && (x.Kind == event.SetAltered || x.Kind == event.Elected) && x.SetEpoch > set.SetEpoch {
			set = x
		}
	}
	since, away := e.At-int64(m.setup.ControllerOptions(0).RestartedElectionWait), ""
	if e.Text != "clean" || m.overruled || len(set.Set) < 2 {
		return
	}
	for _, id := range set.Set {
		node := m.truth.Node(e.Group, id)
		crashed, back := m.crashedOnce(node, max(set.At, since))
		if crashed == 0 || m.truth.troubledBefore(node, since, crashed) { // the wait for a sick master begins earlier
			return
		}
		registered := func(x event.Event) bool { return x.Group == e.Group && x.Broker == id && x.At > crashed }
		if id == e.Broker && m.Count(event.BrokerRegistered, registered) == 0 {
			return // an incarnation that has ended was elected, and never serves
		}
		if !back {
			away = node
		}
	}
	if away != "" {
		m.fail("members", "unwitnessed-election", "broker %d wins right after the whole set %v has crashed, without waiting for %s", e.Broker, set.Set, away)
	}
}

// crashedOnce is when a node crashed, if that is its only end since an instant, and whether it has begun to start.
func (m *memberJudge) crashedOnce(node string, since int64) (at int64, back bool) {
	if slices.ContainsFunc(m.Struck, func(s Struck) bool {
		return s.At > since && s.Fault.Kind == sim.Stop && slices.Contains(s.Fault.Nodes, node)
	}) {
		return 0, false // a master that was stopping has reported where its log ends
	}
	for i, l := range m.Lives {
		switch {
		case l.Node != node || m.LivesAt[i] <= since:
		case l.Phase != sim.Down:
			back = true
		case at != 0 || back || !slices.ContainsFunc(m.Struck, func(s Struck) bool { return s.At == m.LivesAt[i] && isCrash(s.Fault, node) }):
			return 0, false
		default:
			at = m.LivesAt[i]
		}
	}
	return at, back
}

func isCrash(f *sim.Fault, node string) bool {
	return (f.Kind == sim.CrashExit || f.Kind == sim.CrashSilent || f.Kind == sim.PowerLoss) && slices.Contains(f.Nodes, node)
}
