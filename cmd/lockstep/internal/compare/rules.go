package compare

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

const customPolicy = "Custom"

// RuleKey is what a stored user has at most one rule for.
type RuleKey struct{ Policy, Resource string }

// Covers reports whether the rule speaks about a topic or consumer group.
func (k RuleKey) Covers(kind acl.Kind, name string) bool { return k.CoversAny(kind, []string{name}) }

// CoversAny is Covers for any name of a sorted list.
func (k RuleKey) CoversAny(kind acl.Kind, sorted []string) bool {
	r, err := acl.ParseResource(k.Resource)
	i, exact := slices.BinarySearch(sorted, r.Name)
	named := exact || (r.Prefix && i < len(sorted) && strings.HasPrefix(sorted[i], r.Name))
	return err == nil && named && (r.Kind == kind || r.Kind == acl.AnyKind)
}

// OnlyFor reports whether the rule names exactly a topic that one group has and the other lacks.
func (k RuleKey) OnlyFor(has, lacks *State) bool {
	topic, isTopic := strings.CutPrefix(k.Resource, "Topic:")
	return isTopic && has.HasTopic(topic) && !lacks.HasTopic(topic)
}

// RuleKeys lists the keys of some users' rules, in order.
func RuleKeys(users ...*User) (keys []RuleKey) {
	for _, u := range users {
		keys = slices.AppendSeq(keys, maps.Keys(u.Rules))
	}
	slices.SortFunc(keys, func(a, b RuleKey) int {
		return cmp.Or(cmp.Compare(a.Policy, b.Policy), cmp.Compare(a.Resource, b.Resource))
	})
	return slices.Compact(keys)
}

// Allows reports whether the user has a rule with this key that allows something.
func (u *User) Allows(key RuleKey) bool { return u.decides(key, "Allow") }

// Denies reports whether the user has a rule with this key that denies something.
func (u *User) Denies(key RuleKey) bool { return u.decides(key, "Deny") }

func (u *User) decides(key RuleKey, decision string) bool {
	return slices.ContainsFunc(u.Rules[key], func(e wire.PolicyEntry) bool { return strings.EqualFold(e.Decision, decision) })
}

// LacksDenials lists the denials that cover a topic on one group, and that another would not apply in full.
// Both must have shown their accounts. A user that the other group lacks gets nothing there, unless it checks no rule.
func LacksDenials(from, to *State, topic string) (list []Difference) {
	if !from.ChecksRules() {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(from.Users)) {
		denied, there := from.Users[name], to.Users[name]
		if denied.Super() || (there == nil && to.Users != nil) {
			continue
		}
		for _, key := range RuleKeys(denied) {
			if !denied.Denies(key) || !key.Covers(acl.TopicKind, topic) {
				continue
			}
			applied := to.ChecksRules() && !there.Super() && there.deniesAll(key, denied.Rules[key])
			if !applied {
				detail := to.Name + " does not apply the rule of " + from.Name + " for " + key.Resource + ", " + rulesText(denied.Rules[key])
				list = append(list, Difference{Kind: KindRules, Name: name, Rule: key, Detail: detail, Harmful: true})
			}
		}
	}
	return list
}

// deniesAll reports whether each denial among some entries has one in the user's rules for at least its actions and addresses.
func (u *User) deniesAll(key RuleKey, entries []wire.PolicyEntry) bool {
	for _, e := range entries {
		actions, _ := acl.ParseActions(e.Actions) // a broker has stored them
		covers := func(own wire.PolicyEntry) bool {
			ownActions, _ := acl.ParseActions(own.Actions)
			unlisted := func(source string) bool { return !slices.Contains(own.SourceIPs, source) }
			allSources := len(own.SourceIPs) == 0 || (len(e.SourceIPs) > 0 && !slices.ContainsFunc(e.SourceIPs, unlisted))
			return strings.EqualFold(own.Decision, "Deny") && actions&^ownActions == 0 && allSources
		}
		if strings.EqualFold(e.Decision, "Deny") && !slices.ContainsFunc(u.Rules[key], covers) {
			return false
		}
	}
	return true
}

// rules compares a user's rules. One for a topic that only its own group has is harmless, because the other group
// has no use for it. It may have been deleted there, though, and topic create asks LacksDenials before it adds the topic.
func rules(a, b *State, name string) (list []Difference) {
	if !a.KeepsRules || !b.KeepsRules {
		return nil
	}
	java := a.Java || b.Java
	for _, key := range RuleKeys(a.Users[name], b.Users[name]) {
		onA, onB := rulesText(a.Users[name].entries(key, java)), rulesText(b.Users[name].entries(key, java))
		if onA == onB {
			continue
		}
		local := (onB == "" && key.OnlyFor(a, b)) || (onA == "" && key.OnlyFor(b, a))
		subject := "the rule for "
		if key.Policy != customPolicy {
			subject = "the default rule for "
		}
		detail := subject + key.Resource + " is " + contrast(a, b, onA, onB)
		if (onB == "" && a.Users[name].Allows(key)) || (onA == "" && b.Users[name].Allows(key)) {
			detail += "; the grant may have been revoked where it is absent"
		}
		list = append(list, Difference{Kind: KindRules, Name: name, Rule: key, Detail: detail, Harmful: !local})
	}
	return list
}

// entries returns the rules with a key. For RocketMQ they lack LoseData, which guards requests that only Lockstep has.
func (u *User) entries(key RuleKey, forRocketMQ bool) (list []wire.PolicyEntry) {
	for _, e := range u.Rules[key] {
		e.Actions = slices.DeleteFunc(slices.Clone(e.Actions), func(a string) bool { return forRocketMQ && a == acl.LoseData.String() })
		if len(e.Actions) > 0 {
			list = append(list, e)
		}
	}
	return list
}

// rulesText writes rules as Lockstep would store them, so that their spelling makes no difference.
func rulesText(entries []wire.PolicyEntry) string {
	var texts []string
	for _, e := range entries {
		blank := acl.User{Name: "any", Secret: "unknown"}
		if stored, err := blank.WithRules([]wire.PolicyInfo{{Entries: []wire.PolicyEntry{e}}}); err == nil {
			e = stored.ACL("").Policies[0].Entries[0]
		}
		text := e.Decision + " " + strings.Join(e.Actions, ",")
		if len(e.SourceIPs) > 0 {
			text += " from " + strings.Join(slices.Sorted(slices.Values(e.SourceIPs)), ",")
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, " then ")
}

// Policies returns some of the user's rules in the form of a request for a broker group.
func (u *User) Policies(keys []RuleKey, to *State) (policies []wire.PolicyInfo) {
	byType := map[string][]wire.PolicyEntry{}
	for _, key := range keys {
		byType[key.Policy] = append(byType[key.Policy], u.entries(key, to.Java)...)
	}
	for _, policy := range slices.Sorted(maps.Keys(byType)) {
		policies = append(policies, wire.PolicyInfo{PolicyType: policy, Entries: byType[policy]})
	}
	return policies
}

// PutRules returns the request that adds rules to a user. Each replaces the one with its key.
func PutRules(user string, policies []wire.PolicyInfo) wire.Frame {
	info := wire.ACLInfo{Subject: acl.SubjectPrefix + user, Policies: policies}
	return wire.NewRequest(wire.ReqCreateACL, 0, AccountRequest{Subject: info.Subject}, wire.MarshalBody(info))
}

func deleteRule(user string, key RuleKey) wire.Frame {
	header := AccountRequest{Subject: acl.SubjectPrefix + user, PolicyType: key.Policy, Resource: key.Resource}
	return wire.NewRequest(wire.ReqDeleteACL, 0, header, nil)
}
