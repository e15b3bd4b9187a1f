package simtest

import (
	"strings"

	"lockstep/internal/decide"
	"lockstep/internal/invariant"
)

// The names of the sites of a test's own choices begin with these.
const (
	settingPrefix = "setting."
	choicePrefix  = "choice."
)

// always is the rate at which a seed draws a test's own choices. The others are 0.
const always permille = 1000

// Settings draws the settings of one world, for Test.DrawWorld.
type Settings struct {
	noise *noise // nil while the test is only checked
}

// Choose returns a number from 0 to n-1, which is the same for a name throughout the world.
// It becomes an entry of the plan, and shrinks to 0, so let 0 be the plainest setting.
func (s Settings) Choose(name string, n int) int {
	invariant.That(n > 0, "Choose(%q, %d) has nothing to choose from", name, n)
	if s.noise == nil {
		return 0
	}
	return s.noise.choose(settingPrefix+name, decide.Key{}, s.noise.rates[settingsSetting], n)
}

// Choose returns a number from 0 to n-1, such as a client's next operation. Unlike a draw from
// Rand, it becomes an entry of the plan and shrinks to 0, so let 0 do nothing. A plan counts the
// calls of each node and name: a call at each tick keeps its place when others are removed.
func (e *Env[M]) Choose(name string, n int) int {
	invariant.That(n > 0, "Choose(%q, %d) has nothing to choose from", name, n)
	noise, site := e.m.run.noise, choicePrefix+name
	return noise.choose(site, noise.nextCall(e.Name, site), noise.rates[choicesSetting], n)
}

func (n *noise) choose(name string, k decide.Key, rate permille, options int) int {
	d, most := n.world.Decider(), int64(options-1)
	site, gate := decide.NewSite(name, "", 0, most), k
	gate.Kind = 1 // other bits than those of the value
	var dist decide.Dist
	if permille(d.Bits(site, gate)%uint64(always)) < rate {
		dist.Hi = most
	}
	v := min(max(d.Decide(site, k, dist), 0), most)
	if v > 0 {
		n.drawn = append(n.drawn, decide.Choice{Site: site, Key: k, Value: v})
	}
	return int(v)
}

// drawKind tells apart what a seed draws during a run. Shrinking pins one kind after the other.
type drawKind string

const (
	drawnFaults   drawKind = "faults" // single messages and rare branches
	drawnSettings drawKind = "settings"
	drawnChoices  drawKind = "choices"
)

func kindOfSite(site string) drawKind {
	switch {
	case strings.HasPrefix(site, settingPrefix):
		return drawnSettings
	case strings.HasPrefix(site, choicePrefix):
		return drawnChoices
	}
	return drawnFaults
}

// options are those of a plan that make the seed draw this kind.
func (k drawKind) options() []string {
	switch k {
	case drawnSettings:
		return []string{settingsSetting}
	case drawnChoices:
		return []string{choicesSetting}
	}
	return append([]string{latestSetting}, rateSettings...)
}
