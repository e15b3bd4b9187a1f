package simtest

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"lockstep/sim"
)

// The settings of a plan, beside the world's own.
const (
	durationSetting   = "duration"
	lostSetting       = "lost-permille" // of messages
	lateSetting       = "late-permille"
	againSetting      = "again-permille"
	latestSetting     = "late-at-most"
	branchesSetting   = "buggify-permille"
	roundsSetting     = "rounds-permille"   // of the rounds of rivals, the share that is struck
	rivalsSetting     = "rivals"            // such rounds are looked for
	settingsSetting   = "settings-permille" // of Settings.Choose, the share that the seed draws
	choicesSetting    = "choices-permille"  // likewise of Env.Choose
	rolesSetting      = "declared-roles"    // followers are known by Env.Role; not in plans of earlier releases
	boundSetting      = "bound-steps"       // a storm ends the run
	unreliableSetting = "unreliable"        // message faults, in plans of earlier releases
)

var rateSettings = []string{lostSetting, lateSetting, againSetting, branchesSetting, roundsSetting}

var allRates = append([]string{settingsSetting, choicesSetting}, rateSettings...)

type settings struct {
	options          sim.Options
	duration, latest time.Duration
	rates            map[string]permille // by setting
	unreliable       bool
	declaredRoles    bool
	rivals           bool
	boundsSteps      bool
}

func readSettings(plan *sim.Plan, duration time.Duration) (settings, error) {
	s := settings{options: sim.DefaultOptions(), duration: duration, latest: usualLate, rates: map[string]permille{}}
	rest, err := s.options.Apply(plan.Settings)
	for _, x := range rest {
		d, noDuration := time.ParseDuration(x.Value)
		rate, noNumber := strconv.ParseUint(x.Value, 10, 64)
		isTime, isRate := noDuration == nil && d >= 0 && d <= maxDuration, noNumber == nil && rate <= 1000
		switch {
		case x.Name == durationSetting && isTime:
			s.duration = d
		case x.Name == latestSetting && isTime:
			s.latest = d
		case slices.Contains(allRates, x.Name) && isRate:
			s.rates[x.Name] = permille(rate)
		case x.Name == unreliableSetting && (x.Value == "true" || x.Value == "false"):
			s.unreliable = x.Value == "true"
		case x.Name == rolesSetting && (x.Value == "true" || x.Value == "false"):
			s.declaredRoles = x.Value == "true"
		case x.Name == rivalsSetting && (x.Value == "true" || x.Value == "false"):
			s.rivals = x.Value == "true"
		case x.Name == boundSetting && (x.Value == "true" || x.Value == "false"):
			s.boundsSteps = x.Value == "true"
		default:
			return s, fmt.Errorf("setting %s=%s: want %s or %s of at most %v, one of %q of at most 1000, or %s, %s, %s or %s as true or false",
				x.Name, x.Value, durationSetting, latestSetting, maxDuration, allRates, rolesSetting, rivalsSetting, boundSetting, unreliableSetting)
		}
	}
	return s, err
}

// changed lists the options that are not the defaults.
func changed(o sim.Options) []sim.Setting {
	defaults := sim.DefaultOptions()
	usual := defaults.Settings()
	return slices.DeleteFunc(o.Settings(), func(s sim.Setting) bool { return slices.Contains(usual, s) })
}

func without(list []sim.Setting, names ...string) []sim.Setting {
	return slices.DeleteFunc(slices.Clone(list), func(s sim.Setting) bool { return slices.Contains(names, s.Name) })
}
