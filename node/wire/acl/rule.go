package acl

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"lockstep/node/wire"
)

// Kind is a kind of resource.
type Kind string

// The kinds. AnyKind is the resource "*".
const (
	AnyKind     Kind = ""
	ClusterKind Kind = "Cluster"
	TopicKind   Kind = "Topic"
	GroupKind   Kind = "Group"
)

// Resource names one cluster, topic or group, or all whose names have a prefix.
type Resource struct {
	Kind   Kind
	Name   string
	Prefix bool
}

// ParseResource reads "*", "Topic:orders" or "Group:billing-*".
func ParseResource(text string) (Resource, error) {
	if text == "*" {
		return Resource{Prefix: true}, nil
	}
	kind, pattern, _ := strings.Cut(text, ":")
	name, prefix := strings.CutSuffix(pattern, "*")
	for _, k := range []Kind{ClusterKind, TopicKind, GroupKind} {
		if strings.EqualFold(kind, string(k)) && (pattern == "*" || plainName(name)) && !strings.ContainsAny(name, "*,") {
			if k == TopicKind && strings.HasPrefix(name, wire.RetryPrefix) {
				return Resource{}, fmt.Errorf("resource %.80q: a retry topic follows the rules of its group; write Group:NAME", text)
			}
			return Resource{k, name, prefix}, nil
		}
	}
	return Resource{}, fmt.Errorf("resource %.80q: write *, Cluster:NAME, Topic:NAME or Group:NAME; a name may end in *", text)
}

// String is the inverse of ParseResource.
func (r Resource) String() string {
	switch {
	case r.Kind == AnyKind:
		return "*"
	case r.Prefix:
		return string(r.Kind) + ":" + r.Name + "*"
	}
	return string(r.Kind) + ":" + r.Name
}

// Rule allows or denies actions on a resource.
type Rule struct {
	Resource Resource
	Actions  Action
	Deny     bool
	Default  bool           // applies only if no other rule matches
	Sources  []netip.Prefix // client addresses; empty for all
}

// matches reports whether the rule speaks about a request. The name "" stands for all names.
// That name and an unknown address match every denial.
func (r *Rule) matches(kind Kind, name string, a Action, from netip.Addr) bool {
	res := r.Resource
	otherKind := res.Kind != AnyKind && res.Kind != kind
	if r.Actions&a == 0 || otherKind {
		return false
	}
	named := name == res.Name || res.Prefix && strings.HasPrefix(name, res.Name) || name == "" && r.Deny
	deniesUnknown := r.Deny && !from.IsValid()
	anySource := len(r.Sources) == 0 || deniesUnknown
	return named && (anySource || slices.ContainsFunc(r.Sources, func(p netip.Prefix) bool { return p.Contains(from) }))
}

// rank is higher for the rule that takes precedence.
func (r *Rule) rank() int {
	rank := 0
	for _, better := range [...]bool{!r.Default, r.Resource.Kind != AnyKind, !r.Resource.Prefix} {
		rank *= 2
		if better {
			rank++
		}
	}
	return rank*(MaxNameBytes+1) + len(r.Resource.Name)
}

func parseRule(e wire.PolicyEntry, policyType string) (r Rule, err error) {
	var errs [4]error
	r.Resource, errs[0] = ParseResource(e.Resource)
	r.Actions, errs[1] = ParseActions(e.Actions)
	r.Deny, errs[2] = decisions.parse(e.Decision, false)
	r.Default, errs[3] = policyTypes.parse(policyType, false)
	if len(e.Actions) == 0 || e.Decision == "" || len(e.SourceIPs) > MaxSources {
		return r, fmt.Errorf("a rule needs an action and a decision, and has at most %d source addresses", MaxSources)
	}
	for _, text := range e.SourceIPs {
		p, err := netip.ParsePrefix(text)
		if addr, notAddr := netip.ParseAddr(text); notAddr == nil {
			p = netip.PrefixFrom(addr.Unmap(), addr.Unmap().BitLen())
		} else if err != nil || p.Addr().Is4In6() {
			return r, fmt.Errorf("source address %.60q: write an IP address or a range such as 10.0.0.0/8", text)
		}
		r.Sources = append(r.Sources, p)
	}
	return r, errors.Join(errs[:]...)
}

func (r *Rule) entry() wire.PolicyEntry {
	e := wire.PolicyEntry{Resource: r.Resource.String(), Actions: r.Actions.Names(), Decision: decisions.word(r.Deny)}
	for _, p := range r.Sources {
		e.SourceIPs = append(e.SourceIPs, p.String())
	}
	return e
}

// choice is how mqadmin spells a boolean.
type choice struct{ field, no, yes string }

var (
	decisions   = choice{"decision", "Allow", "Deny"}
	policyTypes = choice{"policyType", "Custom", "Default"}
	userTypes   = choice{"userType", "Normal", "Super"}
	userStates  = choice{"userStatus", "enable", "disable"}
)

func (c choice) parse(text string, ifEmpty bool) (bool, error) {
	if text == "" {
		return ifEmpty, nil
	}
	if yes := strings.EqualFold(text, c.yes); yes || strings.EqualFold(text, c.no) {
		return yes, nil
	}
	return false, fmt.Errorf("%s %.40q: write %s or %s", c.field, text, c.no, c.yes)
}

func (c choice) word(yes bool) string {
	if yes {
		return c.yes
	}
	return c.no
}
