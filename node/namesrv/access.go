package namesrv

import (
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

// Protect sets the access policy. The first call must precede all sessions.
func (n *NameServer) Protect(p *acl.Policy) {
	if !n.protected {
		n.protected, n.verifiesNodes = true, p != nil && p.VerifyNodes
	}
	n.guard.Protect(p)
}

// Prepare implements node.Preparer: it decodes a large topic table off the loop, if the peer may register.
func (n *NameServer) Prepare(_ node.Now, f *wire.Frame, p node.Peer) {
	if n.prepares(f, p) {
		f.Prepared = decodeTable(f.Body)
	}
}

// Price implements node.Pricer.
func (n *NameServer) Price(f *wire.Frame, p node.Peer) int64 {
	if !n.prepares(f, p) {
		return 0
	}
	return wire.BodyPrice(len(f.Body))
}

func (n *NameServer) prepares(f *wire.Frame, p node.Peer) bool {
	registers := f.Link == wire.Remoting && !f.Head.Response() && f.Head.Code == wire.ReqRegisterBroker
	isNode := p.Trust == wire.TrustNode || p.Trust == wire.TrustNone && !n.verifiesNodes
	return registers && isNode && len(f.Body) > maxKeptTable
}

// Authenticated implements node.Authenticator.
func (n *NameServer) Authenticated(s node.SessionID) bool { return n.guard.Authenticated(s) }

// NodeRequests implements node.NodeServer. A proxy begins with its watch of the cluster.
func (*NameServer) NodeRequests() []int32 {
	return append(acl.NodeCodes(Requests()), wire.ReqGetClusterInfo)
}

// deny returns the refusal of a request that lacks the right of its row, which may be nil.
func (n *NameServer) deny(s *session, f *wire.Frame, h *handler) *answer {
	right := acl.AnyUser // to be answered as unsupported
	if h != nil {
		right = h.right
	}
	if err := n.guard.Check(s.id, f, right, nil); err != nil {
		return refuse(wire.CodeNoPermission, "%s", n.guard.Remark(s.id, err))
	}
	return nil
}
