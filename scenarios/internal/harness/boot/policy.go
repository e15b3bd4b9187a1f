package boot

import (
	"lockstep/node/wire/acl"
	"lockstep/scenarios/internal/harness/setup"
)

// nodesOnly demands a certificate for a node's request, and nothing of clients.
func nodesOnly() *acl.Policy { return &acl.Policy{VerifyNodes: true} }

func (ld *Loader) brokerPolicy() *acl.Policy {
	p := &acl.Policy{VerifyNodes: ld.Setup.Certificates}
	if ld.Setup.RootUser {
		p.Users = acl.Users{setup.Root: {Name: setup.Root, Secret: setup.Root, Super: true}}
	}
	return p
}
