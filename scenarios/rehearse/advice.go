package rehearse

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/internal/properties"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/drills/matrix"
	"lockstep/scenarios/internal/harness/setup"
)

// Cost is what a setting gives up.
type Cost string

// The costs.
const (
	Safety   Cost = "safety"
	Downtime Cost = "time"
)

// Advice is one change that would make the configuration safer or quicker to recover.
type Advice struct {
	Costs  Cost   `json:"costs"`
	Why    string `json:"why"`
	Where  string `json:"where"`  // file and line, or the place that lacks the line
	Change string `json:"change"` // the line to write
}

// rule is advice with its condition.
type rule struct {
	applies     bool
	change, why string
}

func (r *Rehearsal) advise() []Advice {
	out := []Advice{}
	add := func(cost Cost, rules []rule) {
		for _, x := range rules {
			if key, _, _ := strings.Cut(x.change, "="); x.applies {
				out = append(out, Advice{cost, x.why, r.where(key), x.change})
			}
		}
	}
	add(Safety, r.safetyRules())
	add(Downtime, r.timeRules())
	s := &r.setup
	c, left := setup.ContractOf(s), matrix.LeftBy(s, masterZone)
	crowdsBrokers := c.SparesOne() && left.Slaves < c.Needs()
	crowdsControllers := s.Controllers >= 3 && left.Controllers <= s.Controllers/2
	if crowdsBrokers || crowdsControllers {
		out = append(out, Advice{Downtime, "One zone holds so many servers that writes stop without it.", "placement", "--zones a,b,c"})
	}
	if s.Profile.Stock() && s.Proxies > 0 && !s.Balancer {
		out = append(out, Advice{Downtime, "Stock clients keep a dead proxy's address for up to 30 s, and Java a silent one's for 60 s. These runs have no load balancer.", "proxies", "proxyHost=<one address for all of them>"})
	} else if s.Profile.Stock() && s.Proxies == 0 && s.Mode != broker.ModeClassic && s.Replicas > 1 {
		out = append(out, Advice{Downtime, "Stock clients keep a dead master's address for up to 30 s, however quick the election is. A proxy avoids that: see --proxies 2.", "Java clients", "setPollNameServerInterval(5000)"})
	}
	return out
}

func (r *Rehearsal) safetyRules() (rules []rule) {
	c := setup.ContractOf(&r.setup)
	for _, risk := range c.Risks() {
		why := fmt.Sprintf("With these settings, %s. This line prevents that. %s", risk, c.Remedy(risk).Price)
		for _, line := range setup.CureOf(&r.setup, risk) {
			rules = append(rules, rule{true, string(line), why})
			why = "The change before this one needs it too."
		}
	}
	return rules
}

func (r *Rehearsal) timeRules() []rule {
	s, usual := &r.setup, broker.DefaultOptions()
	usual.Chosen(func(string) bool { return false })
	c := setup.ContractOf(s)
	controlled, noSpare := s.Mode == broker.ModeController, !c.SparesOne()
	blocked := "deliveries"
	if c.AwaitsWholeSet() {
		blocked = "every send"
	}
	const addReplica = "Writes need every replica, so any broker's failure stops them. Add brokers."
	return []rule{
		{noSpare && s.Mode != broker.ModeDLedger, fmt.Sprintf("totalReplicas=%d", max(3, s.Replicas+1)), addReplica},
		{noSpare && s.Mode == broker.ModeDLedger, "dLegerPeers=<three members>", addReplica},
		{s.Mode == broker.ModeClassic, "controllerAddr=<three controllers>", "Classic mode has no automatic failover. docs/operate/configure.md describes the move to controller mode."},
		{controlled && s.Controllers < 3, "controllerAddr=<three controllers>", "One controller's failure stops elections and lease renewals."},
		{s.Namesrvs == 1, "namesrvAddr=<two or more name servers>", "While the only name server is down, clients cannot start or find a new master."},
		{controlled && (c.AwaitsWholeSet() || s.Leased()) && s.HeartbeatTimeout > usual.ControllerHeartBeatTimeout, fmt.Sprintf("controllerHeartBeatTimeoutMills=%d", usual.ControllerHeartBeatTimeout.Milliseconds()),
			fmt.Sprintf("A silent master is noticed only after %v.", s.HeartbeatTimeout)},
		{s.Leased() && !s.ElectsEarly() && s.LeaseDuration > usual.LeaseDuration, fmt.Sprintf("writeLeaseMillis=%d", usual.LeaseDuration.Milliseconds()),
			fmt.Sprintf("A silent master is replaced only after its lease of %v.", s.LeaseDuration)},
		{(c.AwaitsWholeSet() || controlled && s.Leased()) && !noSpare && s.SuspectAfter() == 0, fmt.Sprintf("haSuspectSlaveMillis=%d", usual.HASuspectSlave.Milliseconds()),
			fmt.Sprintf("One silent or slow slave blocks %s for %v or more. A shorter time also drops slaves that only stall briefly.", blocked, s.NotCatchup)},
	}
}

// masterFile is the name of the file that the first broker reads: in classic mode, the master's.
func (r *Rehearsal) masterFile() string {
	for _, o := range r.in.Settings {
		if o.Name == "broker1.file" && slices.ContainsFunc(r.in.Files, func(f *properties.File) bool { return f.Name == o.Value }) {
			return o.Value
		}
	}
	return r.Name
}

// fileWith is a file that sets a key, the master's before any other, or nil.
func (r *Rehearsal) fileWith(key string) (found *properties.File) {
	for _, f := range r.in.Files {
		ofSlave := strings.EqualFold(f.Value("brokerRole"), "SLAVE") && r.setup.Mode == broker.ModeClassic
		if f.Has(key) && !ofSlave && (found == nil || f.Name == r.masterFile()) {
			found = f
		}
	}
	return found
}

func (r *Rehearsal) where(key string) string {
	if len(r.setup.UnlikeMasters()) > 0 && slices.Contains(properties.Keys(&broker.Options{}), key) {
		return "every broker's file"
	}
	if f := r.fileWith(key); f != nil {
		return f.Where(f.Entry(key))
	}
	return "add to " + r.masterFile()
}
