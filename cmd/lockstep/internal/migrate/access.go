package migrate

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/cmd/lockstep/internal/compare"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

// readAccounts reads none from a broker without access control, which answers with an error.
func (g *brokerGroup) readAccounts(in *inventory, salt compare.Salt) (err error) {
	if in.open, err = g.admitsStrangers(); err != nil {
		return err
	}
	in.accounts, err = compare.ReadAccounts(in.state(), g.call, salt)
	if err != nil || in.open {
		return err
	}
	return in.accounts.Denial
}

// access copies users and rules. It replaces and deletes none, because either group may be the outdated one.
func (p *planner) access() {
	p.compareProtection()
	from, to := p.source.accounts.Users, p.target.accounts.Users
	if to == nil && len(from) > 0 {
		p.refuse(KindSetting, nameAllUsers, p.To+" stores no users: turn authentication on there")
		return
	}
	stored := len(to)
	rules := map[string][]compare.RuleKey{} // to copy, by user
	old := resources{p.source.topicsThat(p.source.moves), sortedKeys(p.source.consumers)}
	served := p.target.resources(p.target.takesWrites)
	for _, d := range compare.Users(p.source.state(), p.target.state()) {
		switch {
		case from[d.Name] == nil:
			if p.target.accounts.MayUse(d.Name, old.topics...) {
				p.note("user " + d.Name + " exists only on " + p.To + ", and has rights there on topics that move")
			}
		case to[d.Name] == nil:
			if p.createUser(from[d.Name].UserInfo, stored) {
				stored++
				rules[d.Name] = compare.RuleKeys(from[d.Name])
			}
		case d.Kind == compare.KindUser:
			p.refuse(KindUser, d.Name, d.Detail+": make them equal with mqadmin updateUser")
		case !p.left[typeUser.of(d.Name)] && mayAdd(d.Rule, from[d.Name], to[d.Name], served):
			rules[d.Name] = append(rules[d.Name], d.Rule)
		case old.coveredBy(d.Rule) && !from[d.Name].Super():
			p.refuse(KindRules, d.Name, d.Detail+": make them equal with lockstep admin sync or mqadmin")
		case d.Harmful:
			p.note(d.String())
		}
	}
	for _, name := range sortedKeys(rules) {
		p.copyRules(name, from[name].Policies(rules[name], p.target.state()))
	}
}

// resources are topics, and consumer groups. Both lists are sorted.
type resources struct{ topics, groups []string }

// resources lists the producers' topics for which a condition holds, and their readers.
func (in *inventory) resources(holds func(topic string) bool) (r resources) {
	groups := map[string]bool{}
	for _, topic := range in.topicsThat(in.moves) {
		if holds(topic) {
			r.topics = append(r.topics, topic)
			for group := range in.readers[topic] {
				groups[group] = true
			}
		}
	}
	r.groups = sortedKeys(groups)
	return r
}

func (r resources) coveredBy(rule compare.RuleKey) bool {
	return rule.CoversAny(acl.TopicKind, r.topics) || rule.CoversAny(acl.GroupKind, r.groups)
}

// mayAdd reports whether a rule of the old group can be added without undoing a revocation on the new one.
// It must cover nothing that the new group serves already, and outrank no denial that only that group has.
func mayAdd(rule compare.RuleKey, from, to *compare.User, served resources) bool {
	if from.FromFile || to.FromFile || len(to.Rules[rule]) > 0 || served.coveredBy(rule) {
		return false
	}
	if strings.HasPrefix(rule.Resource, string(acl.ClusterKind)) && len(served.topics) > 0 {
		return false
	}
	return !slices.ContainsFunc(compare.RuleKeys(to), func(key compare.RuleKey) bool { return to.Denies(key) && !from.Denies(key) })
}

// createUser reports whether the new group, which has so many users, gets this one.
func (p *planner) createUser(u wire.UserInfo, stored int) bool {
	_, invalid := (&acl.User{Name: u.Username}).WithInfo(u)
	switch {
	case p.left[typeUser.of(u.Username)]:
		p.refuse(KindUser, u.Username, "it is not copied")
	case u.Password == "":
		remedy := "create it on " + p.To + " with mqadmin createUser or, if it was revoked there, delete it on " + p.From
		p.refuse(KindUser, u.Username, p.From+" does not reveal its secret: "+remedy)
	case invalid != nil && !p.target.java:
		p.refuse(KindUser, u.Username, "Lockstep refuses it: "+invalid.Error())
	case stored >= acl.MaxUsers && !p.target.java:
		p.refuse(KindUser, u.Username, fmt.Sprintf("Lockstep stores at most %d users", acl.MaxUsers))
	default:
		create := wire.NewRequest(wire.ReqCreateUser, 0, compare.AccountRequest{Username: u.Username}, wire.MarshalBody(u))
		p.add(Item{Kind: KindUser, Name: u.Username, Detail: u.UserType, missing: "this user", requests: []wire.Frame{create}})
		return true
	}
	return false
}

func (p *planner) copyRules(name string, policies []wire.PolicyInfo) {
	if len(policies) == 0 {
		return
	}
	if _, err := (&acl.User{Name: name, Secret: "unknown"}).WithRules(policies); err != nil && !p.target.java {
		p.refuse(KindRules, name, "Lockstep refuses them: "+err.Error())
		return
	}
	requests := []wire.Frame{compare.PutRules(name, policies)}
	p.add(Item{Kind: KindRules, Name: name, Detail: "those that " + p.To + " lacks", missing: "this user's rules", requests: requests})
}

// compareProtection keeps protected topics from moving to a group that anybody can use.
func (p *planner) compareProtection() {
	if p.source.java && p.source.on("aclEnable") {
		p.note("the accounts in the plain_acl.yml of " + p.From + " are not copied: give that file to the brokers of " + p.To)
	}
	protected := !p.source.open || p.source.on("aclEnable") || p.source.on(keyAuthentication)
	if protected && p.target.open && !p.target.on("aclEnable") {
		p.refuse(KindSetting, keyAuthentication, p.From+" checks signatures and "+p.To+" serves anybody: turn authentication on there")
	}
	from, to := p.source.accounts, p.target.accounts
	if to.Users != nil && from.ChecksRules() && !to.ChecksRules() && !p.target.open {
		p.refuse(KindSetting, keyAuthorization, p.From+" applies rules and "+p.To+" does not: turn authorization on there")
	}
}
