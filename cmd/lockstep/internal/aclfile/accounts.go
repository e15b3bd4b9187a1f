package aclfile

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"lockstep/node/wire/acl"
)

// Accounts is the content of a plain_acl.yml.
type Accounts struct {
	Users acl.Users
	// Whitelists says that the file exempts addresses from signing, which has no effect.
	Whitelists bool
	// Warnings name the lines that allow more than they do in RocketMQ 4.9.
	Warnings []string
}

// traceRule lets every account send message traces, as in RocketMQ.
var traceRule = acl.Rule{Resource: acl.Resource{Kind: acl.TopicKind, Name: "RMQ_SYS_TRACE_TOPIC"}, Actions: acl.Pub, Default: true}

// ParseAccounts reads a plain_acl.yml.
func ParseAccounts(text []byte) (*Accounts, error) {
	doc, err := document(text)
	if err != nil {
		return nil, err
	}
	var list, whitelist []yaml.Node
	err = fields(doc, map[string]reader{"accounts": into(&list, aList), "globalWhiteRemoteAddresses": into(&whitelist, aList),
		"dataVersion": func(*yaml.Node) error { return nil }})
	if err != nil {
		return nil, err
	}
	if len(list) == 0 || len(list) > acl.MaxUsers {
		return nil, fmt.Errorf("the file has %d accounts: list 1 to %d under \"accounts:\"", len(list), acl.MaxUsers)
	}
	all := &Accounts{Users: acl.Users{}, Whitelists: len(whitelist) > 0}
	for i := range list {
		if err := all.add(&list[i]); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (all *Accounts) add(n *yaml.Node) error {
	var whitelist, topicDefault, groupDefault, cluster string
	var topics, groups []string
	u := &acl.User{}
	err := fields(n, map[string]reader{
		"accessKey": scalar(&u.Name), "secretKey": scalar((*string)(&u.Secret)), "admin": into(&u.Super, "true or false"), "whiteRemoteAddress": scalar(&whitelist),
		"defaultTopicPerm": scalar(&topicDefault), "defaultGroupPerm": scalar(&groupDefault), "clusterPerm": scalar(&cluster),
		"topicPerms": into(&topics, aList), "groupPerms": into(&groups, aList),
	})
	if err != nil {
		return err
	}
	u.Rules = []acl.Rule{traceRule}
	err = errors.Join(grant(u, acl.TopicKind, topicDefault, topics), grant(u, acl.GroupKind, groupDefault, groups), grant(u, acl.ClusterKind, cluster, nil), u.Check())
	if err == nil && all.Users[u.Name] != nil {
		err = fmt.Errorf("accessKey %s is listed twice: keep one", u.Name)
	}
	if err != nil {
		return fmt.Errorf("the account at line %d: %w", n.Line, err)
	}
	all.Users[u.Name], all.Whitelists = u, all.Whitelists || whitelist != ""
	if why := widerThanRocketMQ(u.Super, []string{topicDefault, groupDefault}, slices.Concat(topics, groups)); why != "" {
		all.Warnings = append(all.Warnings, fmt.Sprintf("account %s at line %d: %s", u.Name, n.Line, why))
	}
	return nil
}

// widerThanRocketMQ says how an account's permissions allow more than in RocketMQ 4.9, or "".
// That release reads any permission but PUB, SUB and their two joins as DENY, and limits an
// administrator who has a list of permissions.
func widerThanRocketMQ(admin bool, defaults, items []string) string {
	var unknown []string
	denies := len(items) > 0
	for _, item := range slices.Concat(defaults, items) {
		switch perm := strings.TrimSpace(item[strings.IndexByte(item, '=')+1:]); {
		case strings.EqualFold(perm, "DENY"):
			denies = true
		case !slices.Contains([]string{"", "PUB", "SUB", "PUB|SUB", "SUB|PUB"}, perm):
			unknown = append(unknown, item)
		}
	}
	switch {
	case admin && (denies || len(unknown) > 0):
		return "admin: true allows every topic and group, so a DENY or any other permission of this account has no effect, unlike in RocketMQ 4.9; to limit it, set admin: false"
	case len(unknown) > 0:
		return fmt.Sprintf("%.80q allows access here, but RocketMQ 4.9 reads it as DENY; if this file comes from there, write DENY, PUB, SUB or PUB|SUB", unknown[:min(len(unknown), 8)])
	}
	return ""
}

// grant adds the rules for one kind of resource. A "name=PERM" item replaces the default
// entirely, so it also denies what it does not name.
func grant(u *acl.User, kind acl.Kind, byDefault string, items []string) error {
	add := func(r acl.Rule) {
		if r.Actions != 0 {
			u.Rules = append(u.Rules, r)
		}
	}
	for _, item := range items[:min(len(items), acl.MaxRules)] { // with more, Check fails
		name, perm, _ := strings.Cut(item, "=")
		if strings.TrimSpace(perm) == "" {
			return fmt.Errorf("%.80q: write NAME=PERMISSION", item)
		}
		resource, resourceErr := acl.ParseResource(string(kind) + ":" + strings.TrimSpace(name))
		actions, err := permission(perm)
		if err := errors.Join(resourceErr, err); err != nil {
			return err
		}
		if slices.ContainsFunc(u.Rules, func(r acl.Rule) bool { return r.Resource == resource && !r.Default }) {
			return fmt.Errorf("%v is listed twice: keep one", resource)
		}
		add(acl.Rule{Resource: resource, Actions: actions})
		add(acl.Rule{Resource: resource, Actions: acl.All &^ actions, Deny: true})
	}
	actions, err := permission(byDefault)
	add(acl.Rule{Resource: acl.Resource{Kind: kind, Prefix: true}, Actions: actions, Default: true})
	return err
}

// permission reads DENY, ANY, or actions joined by "|". SUB includes Get, because ACL 1.0 does
// not restrict queries.
func permission(text string) (acl.Action, error) {
	switch strings.ToUpper(strings.TrimSpace(text)) {
	case "", "DENY":
		return 0, nil
	case "ANY":
		text = "PUB|SUB"
	}
	actions, err := acl.ParseActions(strings.Split(text, "|"))
	if err != nil {
		return 0, fmt.Errorf("%w, joined by |, or DENY", err)
	}
	if actions&acl.Sub != 0 {
		actions |= acl.Get
	}
	return actions, nil
}
