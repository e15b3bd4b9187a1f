package healing

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/controller"
	"lockstep/scenarios/internal/harness/cluster"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/promise"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
	"lockstep/storage/vfs"
)

// Healing is the last phase of a run: it ends the faults of a core of the cluster, and judges whether that core converges.
type Healing struct {
	*cluster.Cluster
	// Strict also demands that every healed replica is in the set, and every healed controller up to date.
	Strict bool
	// ScrubsWithin is how long after the load's end the brokers may still find damage in their logs.
	ScrubsWithin time.Duration
	// HeldBack says what the first group's master still has to release, or "". It may be nil.
	HeldBack func(master *broker.Broker) string

	healed  []string              // the core
	repairs *prng.Source          // draws that core, alike whether the plan was drawn or read
	ends    map[string]*queueEnds // by group, see behind
}

// New returns the phase before it begins.
func New(c *cluster.Cluster, repairs *prng.Source) *Healing {
	return &Healing{Cluster: c, repairs: repairs, ends: map[string]*queueEnds{}}
}

// Begin heals all nodes, or a drawn core.
func (h *Healing) Begin(all bool) {
	h.Healing, h.Unattended, h.healed = true, true, h.core(all)
	h.World.Heal(h.healed)
	h.Judge.Healed(h.healed)
}

// core draws what the healed phase repairs: a majority of controllers, for each
// group an electable replica and enough others to be writable, one name server at
// least, and all clients. The rest stays as broken as it is.
func (h *Healing) core(all bool) []string {
	if h.repairs.Chance(1, 2) || all || h.Setup.Dense {
		return slices.DeleteFunc(slices.Clone(h.Nodes), func(n string) bool { return slices.Contains(h.Gone, n) })
	}
	out := append(setup.Names(h.Setup.Clients, setup.ProducerNode), setup.Names(setup.Watchers, setup.WatcherNode)...)
	out = append(out, h.some(setup.Names(h.Setup.Controllers, setup.ControllerNode), h.Setup.Controllers/2+1)...)
	out = append(out, h.some(setup.Names(h.Setup.Namesrvs, setup.NamesrvNode), 1)...)
	out = append(out, h.Setup.ProxyNodes()...)
	for g := range h.Setup.Groups {
		out = append(out, h.coreOf(g)...)
		for i := range h.Setup.Learners {
			out = append(out, setup.BrokerNode(g, h.Setup.Replicas+i))
		}
	}
	for i := range h.Setup.Spares() { // it may be a voter by now
		out = append(out, setup.ControllerNode(h.Setup.Controllers+i))
	}
	return out
}

// some draws at least n of the list.
func (h *Healing) some(list []string, n int) []string {
	list = slices.Clone(list)
	for len(list) > n && h.repairs.Chance(1, 2) {
		i := h.repairs.Intn(len(list))
		list = slices.Delete(list, i, i+1)
	}
	return list
}

// coreOf chooses by the committed record: without an intact member every replica
// is needed (P16), otherwise one that may lead and enough others for the floor.
func (h *Healing) coreOf(g int) []string {
	all := h.Resolve("@brokers/" + string(rune('a'+g)))
	if h.Setup.Mode == broker.ModeDLedger {
		return h.dledgerCore(all)
	}
	rec := h.Truth.Refresh(setup.GroupName(g))
	lead := ""
	for _, id := range rec.History() {
		if n := h.Truth.Node(setup.GroupName(g), id); !h.Truth.AtRisk(n) && (lead == "" || h.repairs.Chance(1, 2)) {
			lead = n
		}
	}
	if lead == "" || len(rec.Set) < len(all) && h.Setup.Min == 1 {
		return all
	}
	out := []string{lead}
	for _, n := range all {
		if n != lead && (len(out) < h.Setup.Min || h.repairs.Chance(1, 2)) {
			out = append(out, n)
		}
	}
	master := h.Truth.Node(setup.GroupName(g), rec.Master)
	if h.Setup.Mode == broker.ModeClassic && master != "" && !slices.Contains(out, master) { // no slave takes its place
		out = append(out, master)
	}
	return out
}

// Unsettled says what keeps the core from being quiet: "" when every group's
// confirm offset is its end on all healed members, the watchers have read everything,
// and all have derived the same from their logs.
func (h *Healing) Unsettled() string {
	var why []string
	for g := range h.Setup.Groups {
		if s := h.unsettledGroup(g); s != "" {
			why = append(why, setup.GroupName(g)+": "+s)
		}
	}
	if s := h.laggingController(); s != "" {
		why = append(why, s)
	}
	return strings.Join(why, "; ")
}

// laggingController names a healed controller that has not applied what the others have.
func (h *Healing) laggingController() string {
	_, most := h.MostApplied()
	for _, n := range setup.Names(h.Setup.Controllers, setup.ControllerNode) {
		if !h.Strict || !slices.Contains(h.healed, n) {
			continue
		}
		if c, _ := h.World.Machine(n).(*controller.Controller); c == nil || c.Applied() < most {
			return fmt.Sprintf("%s has not applied entry %d", n, most)
		}
	}
	return ""
}

func (h *Healing) unsettledGroup(g int) string {
	if h.NeedsOperator(g) {
		return ""
	}
	if h.Truth.UnelectedSinceWipe(setup.GroupName(g)) { // its master serves only until the old lease ends
		return "the wiped controllers have elected nobody"
	}
	rec := h.Truth.Refresh(setup.GroupName(g))
	node := h.Truth.Node(setup.GroupName(g), rec.Master)
	m := h.BrokerAt(node)
	if m == nil {
		return fmt.Sprintf("master %d is not up", rec.Master)
	}
	st := m.Status()
	if st.Confirm != st.End || st.Written != st.End {
		return fmt.Sprintf("master %s: confirm %d, end %d, set %v", node, st.Confirm, st.End, st.Set)
	}
	for _, n := range h.slaves(g, node) {
		b := h.BrokerAt(n)
		if b == nil {
			return n + " is not up"
		}
		if s := b.Status(); s.Durable != st.End || s.Confirm != st.End {
			return fmt.Sprintf("%s: durable %d, confirm %d, master's end %d", n, s.Durable, s.Confirm, st.End)
		}
		if h.Strict && h.Truth.Mode() == broker.ModeController && rec.Set.Has(h.Truth.ID(n)) != (int(setup.NodeNumber(n)) <= h.Setup.Replicas) {
			return fmt.Sprintf("%s has everything, and the set is %v", n, rec.Set)
		}
	}
	if s := h.behind(g); s != "" {
		return s
	}
	if g == 0 && h.HeldBack != nil {
		if s := h.HeldBack(m); s != "" {
			return s
		}
	}
	return h.underived(g, node, m.Derived())
}

// slaves are the healed brokers of a group, except its master.
func (h *Healing) slaves(g int, master string) []string {
	all := setup.Names(h.Setup.Brokers(), func(i int) string { return setup.BrokerNode(g, i) })
	if h.Retired != nil {
		all = slices.DeleteFunc(all, h.Retired)
	}
	return slices.DeleteFunc(all, func(n string) bool { return n == master || !slices.Contains(h.healed, n) })
}

// queueEnds is where the queues of a master's log end, as far as it was read.
type queueEnds struct {
	master ha.BrokerID
	life   int // lives seen when it was read: a new one may have cut the log
	off    ha.LogOffset
	next   map[string]int64
}

// behind compares the watchers' positions with the queues' ends. It is asked again
// and again, so each look reads only what is new.
func (h *Healing) behind(g int) string {
	group := setup.GroupName(g)
	master := h.Truth.Refresh(group).Master
	e := h.ends[group]
	if e == nil || e.master != master || e.life != len(h.Judge.Lives) {
		e = &queueEnds{master: master, life: len(h.Judge.Lives), off: h.Truth.MinOffset(group, master), next: map[string]int64{}}
		h.ends[group] = e
	}
	e.off = h.ScanLog(group, master, e.off, func(rec *checker.Record) {
		if int(rec.Queue) < h.Load.Queues { // a send creates the topic with more, if an unclean election has lost it
			e.next[h.Load.QueueName(group, setup.Topic, rec.Queue)] = rec.QueueOffset + 1
		}
	})
	for _, q := range slices.Sorted(maps.Keys(e.next)) {
		if at := h.Load.Position(q); at < e.next[q] {
			return fmt.Sprintf("watchers are at %d of %s, which ends at %d", at, q, e.next[q])
		}
	}
	return ""
}

// diverged compares the logs of the healed replicas byte for byte from the larger
// minimum offset; "" when they agree.
func (h *Healing) diverged(g int) string {
	group := setup.GroupName(g)
	rec := h.Truth.Refresh(group)
	master := h.Truth.Node(group, rec.Master)
	m := h.BrokerAt(master)
	if m == nil {
		return ""
	}
	end, seg, k := m.Status().End, ha.LogOffset(h.Setup.SegmentBytes), ha.LogOffset(0)
	for _, n := range h.slaves(g, master) {
		id := h.Truth.ID(n)
		for off := max(h.Truth.MinOffset(group, rec.Master), h.Truth.MinOffset(group, id)); off < end; off += k {
			k = min(vfs.PageSize, end-off, seg-off%seg)
			if theirs := h.Truth.Cached(group, rec.Master, off, int(k)); theirs == nil || !bytes.Equal(h.Truth.Cached(group, id, off, int(k)), theirs) {
				return fmt.Sprintf("%s differs from master %d within [%d, %d)", n, rec.Master, off, off+k)
			}
		}
	}
	return ""
}

// AwaitsScrub reports whether logs differ while one has damage that a scrub can still find.
func (h *Healing) AwaitsScrub(sinceLoad time.Duration) bool {
	if sinceLoad >= h.ScrubsWithin {
		return false
	}
	for g := range h.Setup.Groups {
		if h.diverged(g) != "" && h.lacksRepair(g) {
			return true
		}
	}
	return false
}

func (h *Healing) lacksRepair(g int) bool {
	unmended := func(s vfs.Scar) bool { return !s.Mended }
	damaged := func(n string) bool { return slices.ContainsFunc(judge.Written(h.Truth).Scars(n), unmended) }
	return slices.ContainsFunc(h.slaves(g, ""), damaged)
}

// WhoIsDown describes the groups that do not serve, for liveness findings.
func (h *Healing) WhoIsDown() string {
	var why []string
	for g := range h.Setup.Groups {
		rec := h.Truth.Refresh(setup.GroupName(g))
		node := h.Truth.Node(setup.GroupName(g), rec.Master)
		state := "down"
		if b := h.BrokerAt(node); b != nil {
			st := b.Status()
			state = fmt.Sprintf("%v epoch %d set %v end %d confirm %d", st.Role, st.Epoch, st.Set, st.End, st.Confirm)
			for _, c := range b.Conditions() {
				if c.Writable && !c.OK {
					state += ", " + c.Name + ": " + c.Detail
				}
			}
		}
		why = append(why, fmt.Sprintf("%s master %d (%s) epoch %d set %v retained %v: %s", setup.GroupName(g), rec.Master, node, rec.Epoch, rec.Set, rec.Retained, state))
	}
	return strings.Join(why, "; ")
}

// dledgerCore is any majority of a group, or all of it if a member may have to recover its vote.
func (h *Healing) dledgerCore(all []string) []string {
	if h.Setup.MayExpire() || h.Judge.Count(event.Expired, nil) > 0 || judge.Faults(h.Truth).Ever(faultmodel.Destroys) {
		return all
	}
	return h.some(all, h.Setup.Count)
}

// Converged compares the replicas once everything is quiet.
func (h *Healing) Converged() {
	h.Quiet = true
	for _, n := range h.healed {
		if setup.IsBroker(n) && h.World.Host() == "sim" && !h.Promises.CheckTables(n, promise.Derivations{}) {
			h.Judge.Checks.Skips(checker.Tables, true)
		}
	}
	for g := range h.Setup.Groups {
		compared := h.slaves(g, "")
		for _, n := range setup.Names(h.Setup.Brokers(), func(i int) string { return setup.BrokerNode(g, i) }) {
			h.Judge.Checks.Skips(checker.FinalReplica, h.NeedsOperator(g) || !slices.Contains(compared, n))
		}
		if d := h.diverged(g); d != "" && !h.NeedsOperator(g) {
			fail := h.Fail
			if h.lacksRepair(g) { // the wait for it has run out
				fail = h.Overdue
			}
			fail("convergence", "diverged", "%s", d)
		}
	}
}

// WasHealed reports whether the final healing covered every node of a fault.
func (h *Healing) WasHealed(f *sim.Fault) bool {
	return !slices.ContainsFunc(append(slices.Concat(f.Sides...), f.Nodes...), func(n string) bool { return !slices.Contains(h.healed, n) })
}
