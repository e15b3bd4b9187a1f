package migrate

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

// accounts are a broker group's users and their rules.
type accounts struct {
	users []wire.UserInfo
	rules []wire.ACLInfo
	kept  bool // the group can store users
}

// readAccounts reads none from a broker without access control, which answers with an error.
func (g *brokerGroup) readAccounts(in *inventory) (err error) {
	if in.open, err = g.admitsStrangers(); err != nil {
		return err
	}
	a := accounts{kept: !in.java || in.on(keyAuthentication)}
	if a.kept {
		a.users, err = list[wire.UserInfo](g.get(wire.ReqListUsers))
	}
	if err == nil && (!in.java || in.on("authorizationEnabled")) {
		a.rules, err = list[wire.ACLInfo](g.get(wire.ReqListACLs))
	}
	if remoting.Unsupported(err) || (in.open && remoting.HasCode(err, wire.CodeNoPermission)) {
		return nil
	}
	in.accounts = a
	return err
}

// list decodes a list, for which RocketMQ sends no body if it is empty.
func list[Row wire.UserInfo | wire.ACLInfo](f wire.Frame, err error) ([]Row, error) {
	if len(f.Body) == 0 {
		return nil, err
	}
	return remoting.Body[[]Row](f, err)
}

func (a *accounts) hasUser(name string) bool {
	return slices.ContainsFunc(a.users, func(u wire.UserInfo) bool { return u.Username == name })
}

func (a *accounts) hasRules(subject string) bool {
	return slices.ContainsFunc(a.rules, func(r wire.ACLInfo) bool { return r.Subject == subject })
}

// accountRequest is the header of the requests that create a user or its rules.
type accountRequest struct {
	Username string `ext:"username"`
	Subject  string `ext:"subject"`
}

// access copies users and rules. Those that the target has already are its own, and stay as they are.
func (p *planner) access() {
	p.compareProtection()
	from, to := p.source.accounts, p.target.accounts
	to.users = slices.Clone(to.users)
	if !to.kept && len(from.users) > 0 {
		p.refuse(KindSetting, nameAllUsers, p.To+" stores no users: turn authentication on there")
		return
	}
	for _, u := range from.users {
		_, invalid := (&acl.User{Name: u.Username}).WithInfo(u)
		switch {
		case to.hasUser(u.Username):
		case p.left[typeUser.of(u.Username)]:
			p.refuse(KindUser, u.Username, "it is not copied")
		case u.Password == "":
			p.refuse(KindUser, u.Username, p.From+" does not reveal its secret: create it on "+p.To+" with mqadmin createUser")
		case invalid != nil && !p.target.java:
			p.refuse(KindUser, u.Username, "Lockstep refuses it: "+invalid.Error())
		case len(to.users) >= acl.MaxUsers && !p.target.java:
			p.refuse(KindUser, u.Username, fmt.Sprintf("Lockstep stores at most %d users", acl.MaxUsers))
		default:
			to.users = append(to.users, u)
			create := wire.NewRequest(wire.ReqCreateUser, 0, accountRequest{Username: u.Username}, wire.MarshalBody(u))
			p.add(Item{Kind: KindUser, Name: u.Username, Detail: u.UserType, missing: "this user", requests: []wire.Frame{create}})
		}
	}
	for _, r := range from.rules {
		name := strings.TrimPrefix(r.Subject, acl.SubjectPrefix)
		if p.target.java {
			r.Policies = forRocketMQ(r.Policies)
		}
		if len(r.Policies) == 0 || to.hasRules(r.Subject) || !to.hasUser(name) || p.left[typeUser.of(name)] {
			continue
		}
		if _, err := (&acl.User{Name: name, Secret: "unknown"}).WithRules(r.Policies); err != nil && !p.target.java {
			p.refuse(KindRules, name, "Lockstep refuses them: "+err.Error())
			continue
		}
		create := wire.NewRequest(wire.ReqCreateACL, 0, accountRequest{Subject: r.Subject}, wire.MarshalBody(r))
		p.add(Item{Kind: KindRules, Name: name, Detail: "all policies", missing: "this user's rules", requests: []wire.Frame{create}})
	}
}

// forRocketMQ removes the action LoseData, which guards requests that only Lockstep has.
func forRocketMQ(policies []wire.PolicyInfo) (kept []wire.PolicyInfo) {
	for _, policy := range policies {
		var entries []wire.PolicyEntry
		for _, e := range policy.Entries {
			e.Actions = slices.DeleteFunc(slices.Clone(e.Actions), func(a string) bool { return a == acl.LoseData.String() })
			if len(e.Actions) > 0 {
				entries = append(entries, e)
			}
		}
		if len(entries) > 0 {
			kept = append(kept, wire.PolicyInfo{PolicyType: policy.PolicyType, Entries: entries})
		}
	}
	return kept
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
}
