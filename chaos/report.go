package chaos

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/scenarios"
)

// The drill's clauses.
const (
	clauseLoss      = scenarios.NoLoss
	clauseSame      = "replicas agree"
	clauseAuthority = "epochs only rise and one broker writes"
	clauseEach      = "clients succeed after each fault"
	clauseBehind    = "killed while another replica was catching up"
)

// report writes the run in the schema of the simulator.
func (c *Cluster) report(h *checker.History, q checker.QueueReport, found []checker.Finding, events []event.Event, strikes []strike, began time.Time) *scenarios.Report {
	t := func(at int64) float64 { return float64((at-began.UnixNano())/1e6) / 1e3 }
	rep := c.o.newReport()
	rep.Events, rep.Options = uint64(len(events)), c.options()
	rep.Acknowledged, rep.Unknown, rep.Refused, rep.Lost, rep.Duplicates = q.Acknowledged, q.Unknown, q.Refused, q.Lost, q.Duplicates
	for i := range h.Ops {
		if h.Ops[i].Kind == checker.Send {
			rep.Sent++
		} else {
			rep.Consumed++
		}
	}
	phases := scenarios.Phases{}
	for _, s := range strikes {
		rep.Timeline = append(rep.Timeline, scenarios.TimelineEntry{At: t(s.at), What: s.what + " " + s.node})
	}
	if n := len(strikes); n > 0 { // the last one ends a fault, and clients have succeeded
		phases = scenarios.Phases{Fault: strikes[0].at, Back: strikes[n-1].at}
	}
	c.roles(rep, events, t)
	rep.RTOMillis = worst(h.Ops, events, strikes)
	rep.Marks = map[string]int{clauseBehind: behind(events, strikes)}
	rep.Measure(h.Ops, q.Sends, phases)
	c.conclude(rep, found, usualRate(h.Ops))
	rep.Answer(fmt.Sprintf("every member of the committed set, durable, floor %d", minInSync), lastSet(rep))
	return rep
}

// newReport is a report of a run with these options.
func (o Options) newReport() *scenarios.Report {
	rep := &scenarios.Report{Seed: o.Seed, Drill: "A3", Host: "process", ClientProfile: "go", Verdict: scenarios.Pass, Set: []scenarios.Option{
		{Name: "bin", Value: o.Bin}, {Name: "client", Value: o.Client}, {Name: "rounds", Value: fmt.Sprint(o.Rounds)}, {Name: "rate", Value: fmt.Sprint(o.Rate)}}}
	if o.Flush != "" {
		rep.Set = append(rep.Set, scenarios.Option{Name: "flush", Value: o.Flush})
	}
	return rep
}

// Failed is the report of a run that could not be carried to its end.
func Failed(o Options, err error) *scenarios.Report {
	rep := o.newReport()
	rep.Verdict, rep.Reason = scenarios.Fail, fmt.Sprintf("%v (logs and stores are in %s)", err, o.Data)
	rep.Findings = []string{rep.Reason}
	rep.Assertions = []scenarios.AssertionMade{{Name: clauseEach, Detail: err.Error()}}
	return rep
}

// usualRate is how many sends were acknowledged in a second: the median of those seconds
// that had any.
func usualRate(ops []checker.Op) int {
	acked := map[int64]int64{}
	for i := range ops {
		if op := &ops[i]; op.Kind == checker.Send && op.Status == checker.Done {
			acked[op.Return/1e9]++
		}
	}
	return int(checker.Percentile(slices.Collect(maps.Values(acked)), 50))
}

// conclude is the verdict by what was found, clause by clause, at the rate of the load.
func (c *Cluster) conclude(rep *scenarios.Report, found []checker.Finding, rate int) {
	first := map[string]string{} // by clause
	for _, f := range found {
		clause := map[string]string{"convergence": clauseSame, "invariant": clauseAuthority}[f.Judge]
		if clause == "" {
			clause = clauseLoss
		}
		if first[clause] == "" {
			first[clause] = f.String()
		}
		rep.Findings = append(rep.Findings, f.String())
	}
	for _, name := range []string{clauseLoss, clauseSame, clauseAuthority, clauseEach} {
		rep.Assertions = append(rep.Assertions, scenarios.AssertionMade{Name: name, Holds: first[name] == "", Detail: first[name]})
	}
	rep.Assertions = append(rep.Assertions, scenarios.AssertionMade{Name: clauseBehind, Holds: true, Moot: rep.Marks[clauseBehind] == 0})
	least := c.o.Rate * 5
	switch {
	case len(found) > 0:
		rep.Verdict, rep.Reason = scenarios.Fail, rep.Findings[0]
	case rep.Acknowledged < least || rep.Consumed < rep.Acknowledged:
		rep.Verdict = scenarios.Vacuous
		rep.Reason = fmt.Sprintf("%d acknowledged (at least %d), %d consumed", rep.Acknowledged, least, rep.Consumed)
	case rate < c.o.Rate*5/6: // 1000 of the usual 1200
		rep.Verdict = scenarios.Vacuous
		rep.Reason = fmt.Sprintf("%d messages a second were acknowledged, %d were to be sent", rate, c.o.Rate)
	case c.o.Rounds > 1 && rep.Marks[clauseBehind] == 0:
		rep.Verdict = scenarios.Vacuous
		rep.Reason = "no master was killed while another replica was catching up"
	}
}

// behind counts the kills at which the node that had been started again was in no
// committed set yet.
func behind(events []event.Event, strikes []strike) (n int) {
	ids := map[string]ha.BrokerID{}
	for _, e := range events {
		if e.Kind == event.Started && e.Broker > 0 {
			ids[e.Node] = e.Broker
		}
	}
	for _, s := range strikes {
		var set ha.IDs
		for _, e := range events {
			if (e.Kind == event.Elected || e.Kind == event.SetAltered) && e.At <= s.at {
				set = e.Set
			}
		}
		if id := ids[s.behind]; s.behind != "" && !set.Has(id) {
			n++
		}
	}
	return n
}

// lastSet is who could lead at the end.
func lastSet(rep *scenarios.Report) string {
	if n := len(rep.Roles); n > 0 {
		return group + ": set " + rep.Roles[n-1].Set
	}
	return ""
}

func (c *Cluster) options() []scenarios.Option {
	var out []scenarios.Option
	for _, line := range strings.Split(strings.TrimSpace(c.conf(c.of("broker")[0])), "\n") {
		k, v, _ := strings.Cut(line, "=")
		if !strings.Contains(v, "127.0.0.1") && k != "storePathRootDir" {
			out = append(out, scenarios.Option{Name: k, Value: v})
		}
	}
	return append(out, scenarios.Option{Name: "rate", Value: fmt.Sprint(c.o.Rate)})
}

func (c *Cluster) roles(rep *scenarios.Report, events []event.Event, t func(int64) float64) {
	seen := map[ha.SetEpoch]bool{}
	for _, e := range events {
		if e.Kind == event.Truncated {
			rep.TruncatedBytes += e.Count
		}
		if e.Kind != event.Elected && e.Kind != event.SetAltered || seen[e.SetEpoch] {
			continue
		}
		seen[e.SetEpoch] = true
		rep.Roles = append(rep.Roles, scenarios.RoleChange{At: t(e.At), Group: e.Group, Master: int64(e.Broker), Epoch: int32(e.Epoch),
			SetEpoch: int32(e.SetEpoch), Set: e.Set.String(), Why: e.Kind.String() + " " + e.Text})
	}
}

// worst is the slowest recovery of all strikes, by stage.
func worst(ops []checker.Op, events []event.Event, strikes []strike) map[string]int64 {
	out := map[string]int64{}
	for i, s := range strikes {
		if s.what == goOn {
			continue
		}
		end := int64(1<<63 - 1)
		if i+1 < len(strikes) && strikes[i+1].what != goOn {
			end = strikes[i+1].at
		}
		for stage, ms := range recovery(ops, events, s.at, end) {
			out[string(stage)] = max(out[string(stage)], ms)
		}
	}
	return out
}

func recovery(ops []checker.Op, events []event.Event, from, to int64) map[checker.Stage]int64 {
	epoch := ha.MasterEpoch(0)
	for _, e := range events {
		if e.Kind == event.Elected && e.At < from {
			epoch = max(epoch, e.Epoch)
		}
	}
	r := checker.NewRecovery(group, from, epoch, minInSync)
	served := int64(0)
	for _, e := range events {
		if e.At < from || e.At > to {
			continue
		}
		r.See(e)
		if e.Kind == event.Serving && e.Epoch > epoch && served == 0 {
			served = e.At
		}
	}
	if served == 0 {
		return r.Millis()
	}
	// Nothing that began after the new master served can be the old one's success.
	late := map[string]bool{}
	for i := range ops {
		if op := &ops[i]; op.Kind == checker.Send && op.Status == checker.Done && op.Invoke > served && op.Return < to {
			late[op.Key] = true
		}
	}
	sent, read := int64(0), int64(0)
	for i := range ops {
		op := &ops[i]
		switch {
		case !late[op.Key]:
		case op.Kind == checker.Send && (sent == 0 || op.Return < sent):
			sent = op.Return
		case op.Kind == checker.Read && (read == 0 || op.Return < read):
			read = op.Return
		}
	}
	if sent > 0 {
		r.Acknowledged(epoch+1, sent)
	}
	if read > 0 && read < to {
		r.Consumed(epoch+1, read)
	}
	return r.Millis()
}
