package acl

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"lockstep/node/wire"
)

// Limits of users and rules.
const (
	MaxUsers       = 10_000
	MaxRules       = 1000 // of one user
	MaxSources     = 64   // of one rule
	MaxNameBytes   = 255  // of a user name, secret or resource name
	MinSecretBytes = 6
)

// SubjectPrefix precedes a user's name in requests about rules.
const SubjectPrefix = "User:"

// User is an account. It is immutable once a Guard can see it: changes make a copy.
type User struct {
	Name     string
	Secret   Secret
	Super    bool // needs no rules, except for LoseData
	Disabled bool
	Rules    []Rule
}

// Users are accounts by name.
type Users map[string]*User

func plainName(name string) bool {
	return name != "" && len(name) <= MaxNameBytes && utf8.ValidString(name) && !strings.ContainsFunc(name, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
}

// Check reports a broken limit.
func (u *User) Check() error {
	switch {
	case !plainName(u.Name):
		return fmt.Errorf("a user name has 1 to %d bytes, without spaces or control characters", MaxNameBytes)
	case u.Name == anonymousName || u.Name == nodeName:
		return fmt.Errorf("the user name %s is reserved for audit records: choose another", u.Name)
	case len(u.Secret) < MinSecretBytes || len(u.Secret) > MaxNameBytes:
		return fmt.Errorf("user %s needs a secret of %d to %d bytes", u.Name, MinSecretBytes, MaxNameBytes)
	case len(u.Rules) > MaxRules:
		return fmt.Errorf("user %s has more than %d rules: use name prefixes", u.Name, MaxRules)
	}
	return nil
}

// allows applies the most specific matching rule, and the first of equal ones.
func (u *User) allows(kind Kind, name string, a Action, from netip.Addr) bool {
	allowed, best := false, -1
	for i := range u.Rules {
		if r := &u.Rules[i]; r.matches(kind, name, a, from) && r.rank() > best {
			allowed, best = !r.Deny, r.rank()
		}
	}
	return allowed
}

// WithInfo returns a copy with the password, type and status that info gives.
func (u *User) WithInfo(info wire.UserInfo) (*User, error) {
	next := *u
	var errs [2]error
	next.Secret = cmp.Or(Secret(info.Password), u.Secret)
	next.Super, errs[0] = userTypes.parse(info.UserType, u.Super)
	next.Disabled, errs[1] = userStates.parse(info.UserStatus, u.Disabled)
	return &next, errors.Join(errs[0], errs[1], next.Check())
}

// WithRules returns a copy with more rules. Each replaces the one for the same resource.
func (u *User) WithRules(policies []wire.PolicyInfo) (*User, error) {
	var more []Rule
	for _, p := range policies {
		for _, e := range p.Entries {
			r, err := parseRule(e, p.PolicyType)
			if err != nil {
				return nil, err
			}
			more = append(more, r)
		}
	}
	next := *u
	next.Rules = merged(u.Rules, more)
	if err := next.Check(); err != nil {
		return nil, err
	}
	return &next, nil
}

// WithoutRule returns a copy without the rule for a resource, or without any if it is "".
func (u *User) WithoutRule(resource, policyType string) (*User, error) {
	next := *u
	if resource == "" {
		next.Rules = nil
		return &next, nil
	}
	res, resErr := ParseResource(resource)
	isDefault, err := policyTypes.parse(policyType, false)
	if i := u.ruleFor(res, isDefault); i >= 0 {
		next.Rules = slices.Concat(u.Rules[:i], u.Rules[i+1:])
	}
	return &next, errors.Join(resErr, err)
}

func (u *User) ruleFor(res Resource, isDefault bool) int {
	return slices.IndexFunc(u.Rules, func(r Rule) bool { return r.Resource == res && r.Default == isDefault })
}

// Info describes the user, without the secret.
func (u *User) Info() wire.UserInfo {
	return wire.UserInfo{Username: u.Name, UserType: userTypes.word(u.Super), UserStatus: userStates.word(u.Disabled)}
}

// ACL lists the rules whose resource contains filter.
func (u *User) ACL(filter string) wire.ACLInfo {
	info := wire.ACLInfo{Subject: SubjectPrefix + u.Name}
	for _, isDefault := range []bool{false, true} {
		p := wire.PolicyInfo{PolicyType: policyTypes.word(isDefault)}
		for _, r := range u.Rules {
			if r.Default == isDefault && strings.Contains(r.Resource.String(), filter) {
				p.Entries = append(p.Entries, r.entry())
			}
		}
		if len(p.Entries) > 0 {
			info.Policies = append(info.Policies, p)
		}
	}
	return info
}
