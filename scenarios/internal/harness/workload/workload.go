package workload

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness/cluster"
	"lockstep/scenarios/internal/harness/setup"
)

// Workload is one feature under test. Random worlds draw each registered workload, and the option
// "workloads" names those of a run.
type Workload struct {
	Name string
	// Often puts it into half of the random worlds.
	Often bool
	// SetUp adjusts a drawn setup, and reports whether the workload fits it. It may be nil.
	SetUp func(rnd *prng.Source, s *setup.Setup) bool
	// Needs names a user's setting under which the workload cannot run or be judged. It is then left out, and the report
	// says so. Needs sees the final options, in which the user's files have overridden the keys of SetUp. It may be nil.
	Needs func(v *setup.View) setup.Setting
	// Topics are those that its sends create, with their numbers of queues. If the brokers create none, the harness does.
	Topics []Topic
	// Start begins the load. Package promise judges the brokers' answers, and the workload checks the rest itself.
	Start func(c *Client)
	// Probe makes one of each kind of its requests in a healed random world, where all must succeed. It is nil if Client.Drain demands that.
	Probe func(p *probe)
}

var registry []Workload

// register adds a workload. Its result lets a file call it from a variable declaration.
func register(w Workload) bool {
	registry = append(registry, w)
	return true
}

// Draw gives a setup each workload with probability 1/3, or 1/2. Adding a workload does not change which others a key draws.
func Draw(key uint64, s *setup.Setup) {
	for _, w := range registry {
		rnd := prng.New(prng.Hash(key, prng.HashString(w.Name)))
		if (rnd.Chance(1, 3) || w.Often && rnd.Chance(1, 4)) && (w.SetUp == nil || w.SetUp(rnd, s)) {
			s.Workloads = append(s.Workloads, w.Name)
		}
	}
}

// Names lists all workloads.
func Names() (all []string) {
	for _, w := range registry {
		all = append(all, w.Name)
	}
	return all
}

// retired are the workloads of earlier releases that "questions" has replaced. A plan may name them, and they do nothing.
var retired = []string{"assignment", "inspection", "mistakes", "names", "requests", "retries", "settings", "subscriptions", "support"}

// Check reports a name that no workload has.
func Check(names []string) error {
	known := Names()
	for _, name := range names {
		if !slices.Contains(known, name) && !slices.Contains(retired, name) {
			return fmt.Errorf("no workload is called %q; there are %s", name, strings.Join(known, ", "))
		}
	}
	return nil
}

func (w Workload) ruledOutBy(v *setup.View) setup.Setting {
	if w.Needs == nil {
		return v.SmallTables()
	}
	return cmp.Or(v.SmallTables(), w.Needs(v))
}

// Running are the workloads of a run.
type Running []*Client

// Start starts the workloads of the cluster's setup.
func Start(c *cluster.Cluster) (all Running) {
	for _, w := range registry {
		if !slices.Contains(c.Setup.Workloads, w.Name) {
			continue
		}
		if c.Setup.LeavesOut("the workload "+w.Name, w.ruledOutBy(c.Setup.View())) {
			continue
		}
		createTopics(c, w.Name, w.Topics...)
		client := newClient(c, w.Name)
		client.workload = w
		all = append(all, client)
		w.Start(client)
	}
	return all
}

// Probe runs each workload's probe, and reports whether the world found nothing.
func (all Running) Probe() bool {
	for _, c := range all {
		if c.workload.Probe != nil && !c.runProbe(c.workload.Name, c.workload.Probe) {
			return false
		}
	}
	return true
}

// Drain lets each workload complete, and reports whether the world found nothing.
func (all Running) Drain() bool {
	return !slices.ContainsFunc(all, func(c *Client) bool { return c.Drain != nil && !c.Drain() })
}

// Repeat makes each workload send its unanswered requests again.
func (all Running) Repeat() {
	for _, c := range all {
		c.repeat()
	}
}

// Finish lets each workload judge the end of the run, and report figures.
func (all Running) Finish(figure func(name string, value int64)) {
	for _, c := range all {
		if c.Finish != nil {
			c.Finish(figure)
		}
	}
}
