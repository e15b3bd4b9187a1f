package compare

import (
	"strconv"
	"strings"

	"lockstep/node/wire/acl"
)

// Super reports whether the user needs no rules.
func (u *User) Super() bool { return strings.EqualFold(u.UserType, "Super") }

// Enabled reports whether the user can sign in.
func (u *User) Enabled() bool { return !strings.EqualFold(u.UserStatus, "disable") }

// MayUse reports whether a user can have a right on any of some topics, which must be sorted. Denials are not weighed.
func (a Accounts) MayUse(name string, topics ...string) bool {
	u := a.Users[name]
	if u == nil || !u.Enabled() || len(topics) == 0 {
		return false
	}
	for key := range u.Rules {
		if key.CoversAny(acl.TopicKind, topics) && u.Allows(key) {
			return true
		}
	}
	return u.Super() || !a.ChecksRules()
}

// ChecksRules reports whether the group's rules are in force, as far as it says.
func (a Accounts) ChecksRules() bool {
	return a.KeepsRules && (a.Protection == "" || a.Protection == acl.ChecksRules)
}

// Protection compares what the groups check, and whether both take the caller for an administrator.
func Protection(a, b *State) []Difference {
	const key = "aclEnable"
	if (a.Denial == nil) != (b.Denial == nil) {
		if a.Denial == nil {
			a, b = b, a
		}
		detail := "unlike " + b.Name + ", " + a.Name + " denies you the list of users, so their access control or your account differs"
		return []Difference{{Kind: KindSetting, Name: key, Detail: detail, Harmful: true}}
	}
	if a.Protection == "" || b.Protection == "" || a.Protection == b.Protection {
		return nil
	}
	detail := "brokers check " + contrast(a, b, string(a.Protection), string(b.Protection))
	return []Difference{{Kind: KindSetting, Name: key, Detail: detail, Harmful: true}}
}

// Users compares the users, and the rules of those that both groups have.
func Users(a, b *State) (list []Difference) {
	if a.Users == nil || b.Users == nil {
		return nil
	}
	for _, name := range keysOf(a.Users, b.Users) {
		onA, onB := a.Users[name], b.Users[name]
		if onA == nil || onB == nil {
			list = append(list, Difference{Kind: KindUser, Name: name, Detail: onlyOn(a, b, onA != nil), Harmful: true})
			continue
		}
		list = append(list, differ(KindUser, name, a, b, onA.fields(), onB.fields())...)
		if onA.Digest != "" && onB.Digest != "" && onA.Digest != onB.Digest {
			detail := "its secret on " + a.Name + " is not that on " + b.Name
			list = append(list, Difference{Kind: KindUser, Name: name, Detail: detail, Harmful: true})
		}
		list = append(list, rules(a, b, name)...)
	}
	return list
}

func (u *User) fields() []field {
	return []field{{"super", strconv.FormatBool(u.Super()), true}, {"enabled", strconv.FormatBool(u.Enabled()), true}}
}
