package model

import (
	"cmp"
	"slices"
	"strings"

	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/scenarios/internal/harness/promise"
	"lockstep/scenarios/internal/harness/setup"
)

// Package promise demands the record behind a change of a user. The super user comes from the brokers' files.

func (x *Exchange) userName() string {
	return cmp.Or(x.field("username"), strings.TrimPrefix(x.field("subject"), acl.SubjectPrefix))
}

// user lists what a user has been during the exchange. Nil stands for its absence.
func (x *Exchange) user(name string) (all []*acl.User) {
	for _, text := range x.values(promise.UserRow(name)) {
		u, err := acl.DecodeUser([]byte(text))
		if err != nil {
			u = nil
		}
		all = append(all, u)
	}
	return all
}

// needsRoot reports whether the model knows the users. Only the super user may ask for them.
func (x *Exchange) needsRoot() bool {
	x.RefusesIf(Known(!x.setup.RootUser || !x.Request.Signed()), wire.CodeNoPermission, "the request is not the super user's")
	return !x.SkipIf(x.guarded() || x.userName() == setup.Root)
}

func allowsUserChange(x *Exchange) {
	x.needsRoot()
	x.writesAsMaster()
	user := x.user(x.userName())
	switch x.Request.Head.Code {
	case wire.ReqCreateUser:
		asked := promise.FromJSON[wire.UserInfo](string(x.Request.Body))
		differs := Holds(user, func(u *acl.User) bool {
			return u != nil && (string(u.Secret) != asked.Password || u.Info().UserStatus != cmp.Or(asked.UserStatus, "enable"))
		})
		x.RefusesIf(differs.Or(Known(asked.Password == "")), wire.CodeInvalidParameter, "the user exists, or has no password")
	case wire.ReqDeleteUser:
	default:
		x.RefusesIf(absent(user), wire.CodeUserNotExist, "the user does not exist")
	}
	x.Succeeded()
}

// showsUser demands one of a user's values. view returns "" where the answer has no body.
func (x *Exchange) showsUser(got string, name string, view func(*acl.User) string) {
	var allowed []string
	for _, u := range x.user(name) {
		if u == nil {
			allowed = append(allowed, "")
		} else {
			allowed = append(allowed, view(u))
		}
	}
	OneOf(x, "the user "+name, got, allowed...)
}

func text[T any](v T) string { return string(wire.MarshalBody(v)) }

func userInfo(u *acl.User) string { return text(u.Info()) }

func userRules(u *acl.User) string {
	if len(u.Rules) == 0 {
		return ""
	}
	return text(u.ACL(""))
}

// bodyAs encodes the answer's body anew, so that its spelling does not count.
func bodyAs[T any](x *Exchange) string {
	if len(x.Answer.Body) == 0 {
		return ""
	}
	return text(promise.FromJSON[T](string(x.Answer.Body)))
}

func allowsUser(x *Exchange) {
	if x.needsRoot() && x.Succeeded() {
		x.showsUser(bodyAs[wire.UserInfo](x), x.userName(), userInfo)
	}
}

func allowsRules(x *Exchange) {
	if x.needsRoot() && x.Succeeded() {
		x.showsUser(bodyAs[wire.ACLInfo](x), x.userName(), userRules)
	}
}

// listsUsers demands each stored user whose name contains a text. listed has what the answer says of each, by name.
func (x *Exchange) listsUsers(names, listed []string, filter string, view func(*acl.User) string) {
	_, stored := x.names("user ")
	stored = slices.DeleteFunc(stored, func(name string) bool { return !strings.Contains(name, filter) })
	Lists(x, "the list", names, nil, append(stored, setup.Root))
	for _, name := range stored {
		got := ""
		if i := slices.Index(names, name); i >= 0 {
			got = listed[i]
		}
		x.showsUser(got, name, view)
	}
}

func allowsAllUsers(x *Exchange) {
	if !x.needsRoot() {
		return
	}
	got, ok := Body[[]wire.UserDigest](x)
	if !ok {
		return
	}
	var names, listed []string
	for _, u := range got {
		names, listed = append(names, u.Username), append(listed, text(u))
	}
	filter, salt := x.field("filter"), x.field(wire.SaltField)
	if salt != "" {
		OneOf(x, "the protection", acl.Protection(x.answerField(wire.ProtectionField)), acl.ChecksNothing, acl.ChecksSignatures, acl.ChecksRules)
	}
	x.tells("the presence of the super user", slices.Contains(names, setup.Root), Known(strings.Contains(setup.Root, filter)))
	x.listsUsers(names, listed, filter, func(u *acl.User) string {
		d := wire.UserDigest{Username: u.Name, UserType: u.Info().UserType, UserStatus: u.Info().UserStatus}
		if salt != "" {
			d.Digest = u.Digest(salt)
		}
		return text(d)
	})
}

func allowsAllRules(x *Exchange) {
	if !x.needsRoot() {
		return
	}
	if got, ok := Body[[]wire.ACLInfo](x); ok {
		var names, listed []string
		for _, info := range got {
			names, listed = append(names, strings.TrimPrefix(info.Subject, acl.SubjectPrefix)), append(listed, text(info))
		}
		x.listsUsers(names, listed, x.field("subjectFilter"), userRules)
	}
}

// asRoot signs a request. Without a super user, only a few are made, and must be refused.
func (d *Draw) asRoot(code int32, body []byte, fields ...string) wire.Frame {
	if !d.setup.RootUser && !d.Rnd.Chance(1, 8) {
		return none
	}
	f := wire.NewRequest(code, 0, nil, body)
	for pair := range slices.Chunk(fields, 2) {
		f.Head.Ext.Set(pair[0], pair[1])
	}
	acl.NewSigner(setup.Root, setup.Root).Sign(&f)
	return f
}

func (d *Draw) ownUser() string { return setup.Pick(d.Rnd, "asker0", "asker0", "asker1") }

func drawUserChange(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		user := wire.UserInfo{Username: d.ownUser(), Password: setup.Pick(d.Rnd, "a-long-secret-0", "a-long-secret-1"), UserStatus: rarely(d, "enable", "disable")}
		if code == wire.ReqDeleteUser {
			user.Username = "asker1"
		}
		return d.asRoot(code, wire.MarshalBody(user), "username", user.Username)
	}
}

func drawRuleChange(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		subject := acl.SubjectPrefix + d.ownUser()
		rule := wire.PolicyEntry{Resource: "Topic:" + d.ownTopic(), Actions: []string{"Pub"}, SourceIPs: []string{"10.0.0.0/8"}, Decision: "Allow"}
		body := wire.ACLInfo{Subject: subject, Policies: []wire.PolicyInfo{{PolicyType: "Custom", Entries: []wire.PolicyEntry{rule}}}}
		return d.asRoot(code, wire.MarshalBody(body), "subject", subject, "resource", rule.Resource, "policyType", "Custom")
	}
}

func drawAboutUser(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		name := d.ownUser()
		if stored := d.row("user "); stored != nil && d.Rnd.Chance(1, 2) {
			name = stored[0]
		}
		fields := []string{"username", name, "filter", setup.Pick(d.Rnd, "", "ask")}
		if code == wire.ReqListUsers && d.Rnd.Chance(1, 2) {
			fields = append(fields, wire.SaltField, strings.Repeat("s", wire.SaltLength))
		}
		return d.asRoot(code, nil, fields...)
	}
}
