package acl

import "slices"

// ruleKey is what a user has at most one rule for.
type ruleKey struct {
	resource  Resource
	isDefault bool
}

func (r *Rule) key() ruleKey { return ruleKey{r.Resource, r.Default} }

// ChangeTo says what turns u into next, which is u after one request. Both results have next's name,
// secret, type and status. put has the rules that are new or differ, and dropped those that are gone.
// Each is nil if it would change nothing.
func (u *User) ChangeTo(next *User) (put, dropped *User) {
	var changed, gone []Rule
	rest := next.Rules // a request keeps the order of the rules that stay, and appends new ones
	for _, old := range u.Rules {
		if len(rest) == 0 || rest[0].key() != old.key() {
			gone = append(gone, old)
			continue
		}
		r := rest[0]
		if r.Actions != old.Actions || r.Deny != old.Deny || !slices.Equal(r.Sources, old.Sources) {
			changed = append(changed, r)
		}
		rest = rest[1:]
	}
	changed = append(changed, rest...)
	if len(changed) > 0 || next.Info() != u.Info() || next.Secret != u.Secret {
		put = next.withOnly(changed)
	}
	if len(gone) > 0 {
		dropped = next.withOnly(gone)
	}
	return put, dropped
}

// Put returns a copy with the first result of ChangeTo applied.
func (u *User) Put(put *User) *User { return put.withOnly(merged(u.Rules, put.Rules)) }

// Drop returns a copy with the second result of ChangeTo applied.
func (u *User) Drop(dropped *User) *User {
	gone := lastByKey(dropped.Rules)
	return u.withOnly(slices.DeleteFunc(slices.Clone(u.Rules), func(r Rule) bool { return gone[r.key()] != nil }))
}

func (u *User) withOnly(rules []Rule) *User {
	next := *u
	next.Rules = rules
	return &next
}

func lastByKey(rules []Rule) map[ruleKey]*Rule {
	last := make(map[ruleKey]*Rule, len(rules))
	for i := range rules {
		last[rules[i].key()] = &rules[i]
	}
	return last
}

// merged returns old with more rules. Each replaces the earlier one for its key, in that one's place.
func merged(old, more []Rule) []Rule {
	if len(more) == 0 {
		return slices.Clip(old)
	}
	unplaced := lastByKey(more)
	out := make([]Rule, 0, len(old)+len(unplaced))
	for _, r := range old {
		if newer := unplaced[r.key()]; newer != nil {
			r = *newer
			delete(unplaced, r.key())
		}
		out = append(out, r)
	}
	for _, r := range more {
		if newest := unplaced[r.key()]; newest != nil {
			out = append(out, *newest)
			delete(unplaced, r.key())
		}
	}
	return out
}
