package exercises

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/internal/health"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
)

const (
	scrapeEvery = time.Second
	// alertWindow is the end of a fault during which a rule's condition must hold. No exercise lasts the rule's minutes.
	alertWindow = 5 * time.Second

	// The thresholds of the rules.
	fillingRatio = 0.85
	calmChanges  = 4

	alertIsDue = "an alert is due"
)

// scrape is what monitoring sees at an instant.
type scrape struct {
	at       int64
	state    health.State
	diskUsed float64 // the ratio of the broker with the fault
}

type scrapes struct{ all []scrape }

// alertRule is a rule of deploy/monitoring/alerts.yml, with the part of its expression that holds restates.
type alertRule struct {
	name, expression, after string
	holds                   func(during []scrape) bool
}

var alertRules = []alertRule{
	{"LockstepDiskFilling", fmt.Sprint("lockstep_broker_disk_used_ratio > ", fillingRatio), "5m",
		lasting(func(s scrape) bool { return s.diskUsed > fillingRatio })},
	{"LockstepGroupUnwritable", "lockstep:group_state == 4", "1m", stateStays(health.Unwritable)},
	{"LockstepGroupDegraded", "lockstep:group_state == 2 or lockstep:group_state == 3", "5m", stateStays(health.Degraded, health.NoSafeSuccessor)},
	{"LockstepGroupSlow", "lockstep:group_state == 1", "5m", stateStays(health.Slow)},
	{"LockstepGroupSlow", fmt.Sprint("changes(lockstep:group_state[5m]) > ", calmChanges), "5m", keepsChanging},
}

// keepsChanging reports a group that has changed its state too often already, or will if the fault goes on.
// That is one whose trouble has come back, or that goes from one trouble to another as the fault ends.
func keepsChanging(during []scrape) bool {
	states := statesOf(during)
	troubles := slices.DeleteFunc(slices.Clone(states), func(s health.State) bool { return s == health.Healthy })
	recurs := len(slices.Compact(slices.Sorted(slices.Values(troubles)))) < len(troubles)
	endsTroubled := lasting(func(s scrape) bool { return s.state != health.Healthy })(during)
	wavers := endsTroubled && !stateStays(states[len(states)-1])(during)
	return len(states)-1 > calmChanges || recurs || wavers
}

// lasting demands a condition of each scrape in the alertWindow.
func lasting(condition func(scrape) bool) func([]scrape) bool {
	return func(during []scrape) bool {
		first := len(during) - int(alertWindow/scrapeEvery)
		return first >= 0 && !slices.ContainsFunc(during[first:], func(s scrape) bool { return !condition(s) })
	}
}

func stateStays(states ...health.State) func([]scrape) bool {
	return lasting(func(s scrape) bool { return slices.Contains(states, s.state) })
}

// statesOf lists the states in turn, each once for as long as it lasts.
func statesOf(during []scrape) (states []health.State) {
	for _, s := range during {
		states = append(states, s.state)
	}
	return slices.Compact(states)
}

// startScraping looks at the brokers until the cluster is healed.
func startScraping(r *harness.Run) {
	if r.Healed > 0 {
		return
	}
	seen := scrape{at: r.World.Now()}
	var reports []*health.Broker
	for _, name := range r.Resolve("@brokers/a") {
		if b := r.BrokerAt(name); b != nil {
			reports = append(reports, b.Health())
		}
	}
	seen.state = health.Assess(reports...).State
	if b := r.BrokerAt(r.VictimNode); b != nil {
		seen.diskUsed = diskUsedRatio(b)
	}
	log := harness.State[scrapes](r)
	log.all = append(log.all, seen)
	r.After(scrapeEvery, func() { startScraping(r) })
}

func diskUsedRatio(b *broker.Broker) (ratio float64) {
	b.Gauges(func(name string, value float64) {
		if name == "broker_disk_used_ratio" {
			ratio = value
		}
	})
	return ratio
}

// duringFault lists the scrapes from the beginning of the run's fault to its repair.
func duringFault(r *harness.Run) []scrape {
	if len(r.Judge.Struck) == 0 {
		return nil
	}
	fault := r.Judge.Struck[0]
	return slices.DeleteFunc(slices.Clone(harness.State[scrapes](r).all), func(s scrape) bool {
		return s.at <= fault.At || s.at >= fault.At+fault.Fault.For
	})
}

// firing tells which rules would fire if the fault went on.
func firing(during []scrape) (alerts []string) {
	for _, rule := range alertRules {
		if rule.holds(during) {
			alerts = append(alerts, fmt.Sprintf("%s fires after %s of %s", rule.name, rule.after, rule.expression))
		}
	}
	return alerts
}

// raisesAlert is the assertion for a fault of a disk. unnoticed names the settings under which no alert need come.
func raisesAlert(unnoticed func(*harness.Setup) string) harness.Assertion {
	return harness.Assertion{
		Name:  alertIsDue,
		Text:  "until the repair, monitoring shows what a shipped alert fires from",
		Note:  unnoticed,
		Shows: func(r *harness.Run) string { return strings.Join(firing(duringFault(r)), "; ") },
		Check: func(r *harness.Run) string {
			during := duringFault(r)
			switch {
			case len(firing(during)) > 0:
				return ""
			case len(during) == 0 || unnoticed(&r.Setup) != "":
				return harness.Moot
			}
			return fmt.Sprint("no rule's condition lasts; the group's states were ", statesOf(during))
		},
	}
}
