package compare

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"lockstep/node/broker"
	"lockstep/node/wire"
)

// Step is a difference and what sync does about it, or what the operator can do.
type Step struct {
	Difference
	Action string `json:"action"`
}

// Sync is how one broker group becomes like another. Rules are all that it deletes.
type Sync struct {
	Changes []Step `json:"changes"`
	Manual  []Step `json:"manual"`
	// Requests make the changes, in this order. Settings come first, because they may need a further right.
	Requests []wire.Frame `json:"-"`

	from, to *State
}

// ownKeys belong to one group's disks, or to its part in a migration.
var ownKeys = []string{"brokerPermission", "diskMaxUsedSpaceRatio", "brokerClusterName"}

// PlanSync sends no request.
func PlanSync(from, to *State, accepted Accepted) *Sync {
	s := &Sync{Changes: []Step{}, Manual: []Step{}, from: from, to: to}
	rulesOf := map[string][]Difference{}
	for _, d := range slices.DeleteFunc(Groups(from, s.afterSettings(accepted)), accepted.Has) {
		switch d.Kind {
		case KindSetting:
			if !slices.Contains(ownKeys, d.Name) {
				s.leave(d, "edit the brokers' files and restart them")
			}
		case KindUser:
			s.user(d)
		case KindRules:
			rulesOf[d.Name] = append(rulesOf[d.Name], d)
		case KindGroup:
			s.group(d)
		case KindMode:
			s.change(d, "set", PutMode(from.Mode(d.Topic, d.Name)))
		case KindTopic:
			s.leave(d, "change it with lockstep admin topic update")
		}
	}
	for _, user := range slices.Sorted(maps.Keys(rulesOf)) {
		s.rules(from.Users[user], to.Users[user], rulesOf[user])
	}
	return s
}

func (s *Sync) change(d Difference, action string, requests ...wire.Frame) {
	s.Changes = append(s.Changes, Step{d, action})
	s.Requests = append(s.Requests, requests...)
}

func (s *Sync) leave(d Difference, advice string) { s.Manual = append(s.Manual, Step{d, advice}) }

// afterSettings plans the run-time settings, and returns the target with them. They decide which consumer groups it lacks.
func (s *Sync) afterSettings(accepted Accepted) *State {
	after := *s.to
	after.Settings = maps.Clone(after.Settings)
	var lines []string
	for _, d := range slices.DeleteFunc(Settings(s.from, s.to), accepted.Has) {
		if slices.Contains(broker.RuntimeKeys(), d.Name) && !slices.Contains(ownKeys, d.Name) {
			after.Settings[d.Name] = s.from.Settings[d.Name]
			lines = append(lines, d.Name+"="+after.Settings[d.Name])
			s.change(d, "override")
		}
	}
	if len(lines) > 0 {
		s.Requests = append(s.Requests, wire.NewRequest(wire.ReqUpdateBrokerConfig, 0, nil, []byte(strings.Join(lines, "\n"))))
	}
	return &after
}

const editACLFile = "give both groups the same aclFile"

func (s *Sync) user(d Difference) {
	from, to := s.from.Users[d.Name], s.to.Users[d.Name]
	switch {
	case from != nil && from.FromFile, to != nil && to.FromFile:
		s.leave(d, editACLFile)
	case to == nil:
		s.leave(d, "create it on "+s.to.Name+" with mqadmin createUser, and repeat the sync for its rules")
	case from == nil:
		s.leave(d, "delete it on "+s.to.Name+" with mqadmin deleteUser")
	default:
		s.leave(d, "change it on "+s.to.Name+" with mqadmin updateUser")
	}
}

func (s *Sync) group(d Difference) {
	switch {
	case !s.from.HasGroup(d.Name):
		s.leave(d, "create it on "+s.from.Name+", or delete it with lockstep admin group delete")
	case s.to.HasGroup(d.Name):
		s.change(d, "replace", s.to.PutGroup(s.from.Groups[d.Name]))
	default:
		s.change(d, "create", s.to.PutGroup(s.from.Groups[d.Name]))
	}
}

// rules orders one user's changes so that no prefix of them allows what neither group allowed.
// Surplus denials go last. Surplus grants go first if a denial that may cover them is replaced,
// and otherwise after the new rules, so that no client is denied in between.
func (s *Sync) rules(from, to *User, differences []Difference) {
	var keys []RuleKey
	var put, dropGrants, dropDenials []wire.Frame
	for _, d := range differences {
		group, namesGroup := strings.CutPrefix(d.Rule.Resource, "Group:")
		switch {
		case from.FromFile || to.FromFile:
			s.leave(d, editACLFile)
		case len(from.Rules[d.Rule]) > 0:
			s.change(d, "set")
			keys = append(keys, d.Rule)
		case d.Rule.OnlyFor(s.to, s.from), namesGroup && s.to.HasGroup(group) && !s.from.HasGroup(group):
			s.leave(d, "it stays, because only "+s.to.Name+" has that resource; mqadmin deleteAcl deletes it")
		case to.Denies(d.Rule):
			s.change(d, "delete")
			dropDenials = append(dropDenials, deleteRule(d.Name, d.Rule))
		default:
			s.change(d, "delete")
			dropGrants = append(dropGrants, deleteRule(d.Name, d.Rule))
		}
	}
	if len(keys) > 0 {
		put = append(put, PutRules(from.Username, from.Policies(keys, s.to)))
	}
	if slices.ContainsFunc(keys, to.Denies) {
		s.Requests = append(s.Requests, slices.Concat(dropGrants, put, dropDenials)...)
	} else {
		s.Requests = append(s.Requests, slices.Concat(put, dropGrants, dropDenials)...)
	}
}

// Risk says what the changes can cost. The replicas of the target keep messages for these times,
// of which the longest counts until an override replaces them all.
func (s *Sync) Risk(replicasKeep []time.Duration) string {
	risk := "the listed values of " + s.to.Name + " are replaced; if " + s.from.Name +
		" is the outdated group, that can grant revoked rights, resume paused consumer groups and end FIFO order"
	var losses []string
	for _, c := range s.Changes {
		if c.Kind != KindSetting {
			continue
		}
		if loss := Loss(c.Name, s.to, s.from); loss != "" {
			losses = append(losses, loss)
		}
		before, after := slices.Max(append([]time.Duration{s.to.Retention()}, replicasKeep...)), s.from.Retention()
		if c.Name == keyRetention && after < before {
			const cut = "the retention falls from %s, and messages older than %s are deleted, consumed or not"
			losses = slices.Insert(losses, 0, fmt.Sprintf(cut, durationText(before), durationText(after)))
		}
	}
	return strings.Join(append(losses, risk), "; ")
}

// durationText writes a time in the largest unit that divides it.
func durationText(d time.Duration) string {
	for _, unit := range []struct {
		size time.Duration
		name string
	}{{time.Hour, "hour"}, {time.Minute, "minute"}, {time.Second, "second"}} {
		switch {
		case d == unit.size:
			return "1 " + unit.name
		case d%unit.size == 0:
			return fmt.Sprintf("%d %ss", d/unit.size, unit.name)
		}
	}
	return d.String()
}
