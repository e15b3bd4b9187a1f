package inspect

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/controller"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
	"lockstep/sim/testbed/causal"
)

// row is a node's own view of its state, as of its last step. For a controller, epoch is its Raft term
// and confirm the index that it has applied.
type row struct {
	node, id, role, epoch, set, lease string
	end, durable, confirm             string
	waits                             []string
}

// stateTable prints rows, and then the record of each group as the most advanced controller has it.
func (t *tracer) stateTable(rows []row) string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	head := row{"node", "id", "role", "epoch", "set", "lease", "end", "durable", "confirm", []string{"waits for"}}
	for _, r := range append([]row{head}, rows...) {
		cells := []string{"", r.node, r.id, r.role, r.epoch, r.set, r.lease, r.end, r.durable, r.confirm, strings.Join(r.waits, "; ")}
		_, _ = fmt.Fprintln(table, t.names.About(r.node, strings.Join(cells, "\t"))) // a Builder does not fail
	}
	_ = table.Flush()
	var text string
	for line := range strings.Lines(b.String()) {
		text += strings.TrimRight(line, " \n") + "\n"
	}
	return text + t.names.In(t.records())
}

func (t *tracer) records() (text string) {
	var newest uint64
	for _, n := range t.world.Nodes() {
		c, ok := n.Machine().(*controller.Controller)
		if !ok || c.Applied() <= newest {
			continue
		}
		state, applied := c.State()
		text, newest = "", applied
		for i := range state.Groups {
			g := &state.Groups[i]
			const format = "  %s's record of %s: master=%d epoch=%d set=%v set-epoch=%d retained=%v\n"
			text += fmt.Sprintf(format, n.Name(), g.Group, g.Master, g.Epoch, g.Set, g.SetEpoch, g.Retained)
		}
	}
	return text
}

// detailedState is the table of a query's nodes. A node that the query names also gets the cause of
// its last step, and a broker its replicated tables.
func (t *tracer) detailedState(at time.Duration, q *Query) string {
	var rows []row
	for _, n := range t.world.Nodes() {
		if q.selects(n.Name()) {
			rows = append(rows, t.rowOf(n, at))
		}
	}
	text := fmt.Sprintf("\nState at %.6fs:\n%s", at.Seconds(), t.stateTable(rows))
	for _, name := range q.Nodes {
		if n := t.node(name); n.cause != nil {
			text += fmt.Sprintf("\nWhat caused the last step of %s:\n%s\n", name, causal.Format(t.chainOf(name)))
		}
		if b, ok := t.world.Machine(name).(*broker.Broker); ok && b.Status().End > 0 {
			text += fmt.Sprintf("\nReplicated tables of %s:\n  %s\n", name, strings.Join(b.Derived(), "\n  "))
		}
	}
	return text + "\n"
}

func (t *tracer) rowOf(n sim.Node, at time.Duration) row {
	r := row{node: n.Name(), role: "up"}
	switch m := n.Machine().(type) {
	case nil:
		r.role, r.waits = "down", []string{"a start, after: " + cmp.Or(t.node(r.node).downBecause, "nothing")}
		return r
	case *broker.Broker:
		r.readBroker(m)
	case *controller.Controller:
		r.readController(m)
	}
	if n.Paused() {
		r.waits = slices.Insert(r.waits, 0, "the end of its pause")
	}
	r.waits = append(r.waits, t.node(r.node).pending(at)...)
	return r
}

func (r *row) readBroker(b *broker.Broker) {
	s := b.Status()
	r.id, r.role, r.epoch = fmt.Sprint(s.Self.Broker), s.Role, fmt.Sprint(s.Epoch)
	r.end, r.durable, r.confirm = fmt.Sprint(s.End), fmt.Sprint(s.Durable), fmt.Sprint(s.Confirm)
	if len(s.Set) > 0 {
		r.set = s.Set.String()
	}
	for _, c := range b.Conditions() {
		if c.Name == "lease" && s.Serving {
			r.lease = leaseState(c)
		}
		r.await(c, s.Serving)
	}
	if s.Serving && s.Confirm < s.End {
		for _, replica := range b.Health().Master.Replicas {
			if replica.InSync && replica.Acked < s.End {
				r.waits = append(r.waits, fmt.Sprintf("broker %d to acknowledge", replica.ID))
			}
		}
	}
}

func leaseState(c node.Condition) string {
	switch {
	case !c.OK:
		return "none"
	case strings.HasSuffix(c.Detail, broker.LeaseOff.String()):
		return "off"
	}
	return "held"
}

func (r *row) readController(c *controller.Controller) {
	leads, term := c.Leading()
	r.role, r.epoch, r.confirm = "follower", fmt.Sprint(term), fmt.Sprint(c.Applied())
	if leads {
		r.role = "leader"
	}
	for _, condition := range c.Conditions() {
		r.await(condition, leads)
	}
}

// await lists a condition that does not hold, unless only a leader needs it and the node is none.
func (r *row) await(c node.Condition, leads bool) {
	needed := leads || c.Ready || !c.Writable
	if !c.OK && needed {
		r.waits = append(r.waits, strings.TrimSuffix(c.Name+": "+c.Detail, ": "))
	}
}

// pending names a node's oldest disk operation, dial and unanswered request.
func (n *nodeTrace) pending(at time.Duration) (waits []string) {
	var requests []*causal.Input
	for _, f := range n.requests {
		requests = append(requests, &causal.Input{Text: f.To + " to answer " + f.name, Sent: f.Sent})
	}
	for _, list := range [][]*causal.Input{slices.Collect(maps.Values(n.diskOps)), slices.Collect(maps.Values(n.dials)), requests} {
		if len(list) == 0 {
			continue
		}
		oldest := slices.MinFunc(list, func(a, b *causal.Input) int {
			return cmp.Or(cmp.Compare(a.Sent, b.Sent), cmp.Compare(a.Text, b.Text))
		})
		text, _, _ := strings.Cut(oldest.Text, recordsOpening)
		text += fmt.Sprintf(" (%.3fs)", (at - oldest.Sent).Seconds())
		if len(list) > 1 {
			text += fmt.Sprintf(" and %d more", len(list)-1)
		}
		waits = append(waits, text)
	}
	return waits
}

// replicates reports whether a node is a broker or a controller that runs.
func replicates(n sim.Node) bool {
	_, isController := n.Machine().(*controller.Controller)
	return isController || harness.IsBroker(n.Name())
}
