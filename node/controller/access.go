package controller

import (
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

// Protect sets the access policy. The first call must precede all sessions.
func (c *Controller) Protect(p *acl.Policy) { c.guard.Protect(p) }

// Authenticated implements node.Authenticator.
func (c *Controller) Authenticated(s node.SessionID) bool { return c.guard.Authenticated(s) }

// permit checks a request against its row, which may be nil, and refuses it if it fails.
func (c *Controller) permit(id node.SessionID, f *wire.Frame, h *handler) bool {
	right := acl.AnyUser // to be answered as unsupported
	if h != nil {
		right = h.right
	}
	err := c.guard.Check(id, f, right, nil)
	if err != nil {
		c.refuse(id, f, wire.CodeNoPermission, "%s", c.guard.Remark(id, err))
	}
	return err == nil
}
