package acl

import (
	"cmp"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"net/netip"

	"lockstep/node/wire"
)

// Policy is the access control that a node is configured with. It is immutable.
type Policy struct {
	Authenticate bool // clients must sign
	Authorize    bool // rules apply
	VerifyNodes  bool // nodes must show a certificate
	Cluster      string
	Users        Users // from files; they take precedence over replicated users
	// NoSignatures refuses what needs a signature, because this process may not compute HMAC-SHA1.
	// The log can hold users although the node's own file has none.
	NoSignatures bool
}

// MayMonitor checks a password on the admin port, which needs Get on the cluster.
func (p *Policy) MayMonitor(name string, password Secret) bool {
	u := p.Users[name]
	if u == nil || u.Disabled {
		return false
	}
	want, given := sha256.Sum256([]byte(u.Secret)), sha256.Sum256([]byte(password))
	return subtle.ConstantTimeCompare(want[:], given[:]) == 1 && (&caller{user: u, policy: p}).on(ClusterKind, p.Cluster, Get) == nil
}

// Guard checks the requests of one machine's sessions, which S identifies. The zero value
// is an unprotected node.
type Guard[S comparable] struct {
	policy   *Policy
	sessions map[S]*session
	denied   int64
}

type session struct {
	addr   string
	trust  wire.Trust
	node   bool    // it has passed as a node
	caller *caller // of the last valid signature
	signer *Signer // of that caller
}

// Protect sets the policy. The first call must precede all sessions.
func (g *Guard[S]) Protect(p *Policy) {
	g.policy = p
	if g.sessions == nil {
		g.sessions = map[S]*session{}
	}
}

// Configured returns the users from files.
func (g *Guard[S]) Configured() Users {
	if g.policy == nil {
		return nil
	}
	return g.policy.Users
}

// Open records a new session.
func (g *Guard[S]) Open(id S, addr string, trust wire.Trust) {
	if g.policy != nil {
		g.sessions[id] = &session{addr: addr, trust: trust}
	}
}

// Close forgets a session.
func (g *Guard[S]) Close(id S) { delete(g.sessions, id) }

// Addr is the far end of a session, or "" on an unprotected node.
func (g *Guard[S]) Addr(id S) string {
	if s := g.sessions[id]; s != nil {
		return s.addr
	}
	return ""
}

// Authenticated reports whether a session has sent a valid signature or passed as a node.
func (g *Guard[S]) Authenticated(id S) bool {
	s := g.sessions[id]
	return s != nil && (s.caller != nil || s.node)
}

// Gauges reports the metrics of a protected node.
func (g *Guard[S]) Gauges(report func(string, float64)) {
	if g.policy != nil {
		report("access_denied_total", float64(g.denied))
	}
}

var (
	errUnsigned  = errors.New("the request is not signed: give the client an access key and a secret key")
	errSignature = errors.New("the access key is unknown or disabled on this node, or the signature is wrong")
	errNoSHA1    = errors.New("this node cannot check signatures, because it runs with GODEBUG=fips140=only")
	errNoUsers   = errors.New("only super users may do this, and this node has none: set initAuthenticationUser or aclFile")
)

// Check returns why a request is refused, or sets its Caller.
func (g *Guard[S]) Check(id S, f *wire.Frame, r Right, replicated Users) (err error) {
	f.Caller = nil
	switch {
	case r.holder == nobody:
		err = errNoRight
	case g.policy != nil:
		err = g.check(g.sessions[id], f, r, replicated)
	case r.holder == superUsers: // or anyone could plant a user before security is turned on
		err = errNoUsers
	}
	if err != nil {
		g.denied++
	}
	return err
}

func (g *Guard[S]) check(s *session, f *wire.Frame, r Right, replicated Users) error {
	if s == nil {
		return errNoRight
	}
	p := g.policy
	node := s.trust == wire.TrustNode || s.trust == wire.TrustNone && !p.VerifyNodes
	switch {
	case r.holder == everyone:
		return nil
	case r.holder == relays && (node || s.trust == wire.TrustRelay):
		s.trust = wire.TrustRelay
		return nil
	case r.holder == relays, r.holder == nodes && !node:
		return errNoNode
	case !p.Authenticate && r.holder != superUsers:
		return nil
	case r.holder == nodes, r.holder == usersAndNodes && node && !f.Signed():
		f.Caller, s.node = nodeCaller, true
		return nil
	}
	if err := s.authenticate(f, p, replicated); err != nil {
		return err
	}
	f.Caller = s.caller
	return s.caller.check(f, r)
}

// authenticate verifies every request: trusting a session after one signature would turn one
// replayed request into all of a user's rights.
func (s *session) authenticate(f *wire.Frame, p *Policy, replicated Users) error {
	if p.NoSignatures {
		return errNoSHA1
	}
	name, ok := f.Head.Ext.Get(wire.AccessKeyField)
	if !ok {
		return errUnsigned
	}
	u := p.Users[name]
	if u == nil {
		u = replicated[name]
	}
	if u == nil || u.Disabled {
		return errSignature
	}
	signer := s.signer
	if s.caller == nil || s.caller.user != u || s.caller.policy != p {
		signer = NewSigner(u.Name, u.Secret)
	}
	if !signer.verify(f) {
		return errSignature
	}
	if signer != s.signer {
		addr := s.addr
		if s.trust == wire.TrustRelay {
			addr = f.Relayed().From
		}
		from, _ := netip.ParseAddrPort(addr) // rules handle an unknown address
		s.signer, s.caller = signer, &caller{u, from.Addr().Unmap().WithZone(""), p}
	}
	return nil
}

// CheckWaiting returns why a pull or pop that has passed Check earlier may not get messages now.
// Its user may have been deleted or disabled since, or have another secret or other rules.
func (g *Guard[S]) CheckWaiting(sender wire.Caller, group, topic string, replicated Users) error {
	then, verified := sender.(*caller)
	if !verified || then.user == nil || g.policy == nil || !g.policy.Authenticate {
		return nil
	}
	u := cmp.Or(g.policy.Users[then.user.Name], replicated[then.user.Name])
	if u == then.user && g.policy == then.policy { // a change replaces the whole value
		return nil
	}
	err := errSignature
	if u != nil && !u.Disabled && u.Secret == then.user.Secret {
		now := caller{u, then.from, g.policy}
		err = cmp.Or(now.onTopic(topic, Consume.topic), now.on(GroupKind, group, Consume.group))
	}
	if err != nil {
		g.denied++
	}
	return err
}

// DeniedRemark starts the text of every refusal.
const DeniedRemark = "access denied"

// Remark is the text of a refusal.
func (g *Guard[S]) Remark(id S, err error) string {
	if addr := g.Addr(id); addr != "" {
		return DeniedRemark + " for " + addr + ": " + err.Error()
	}
	return DeniedRemark + ": " + err.Error()
}
