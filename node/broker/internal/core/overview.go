package core

import (
	"lockstep/node"
	"lockstep/node/wire"
)

// overview tells the services what only the whole broker knows about itself and a connection.
// It implements consume.Overview and pop.Rights.
type overview struct{ b *broker }

func (v overview) IsCurrent() bool { return v.b.isCurrent() }

func (v overview) HasSeenLiveLog() bool { return v.b.currency.metMaster || v.b.currency.served }

func (v overview) KnowsCaller(caller wire.Caller) bool { return v.b.knowsCaller(caller) }

func (v overview) Revoked(s node.SessionID, user wire.Caller, group, topic string) string {
	if err := v.b.guard.CheckWaiting(user, group, topic, v.b.metadata.State().Users); err != nil {
		return v.b.guard.Remark(s, err)
	}
	return ""
}

func (v overview) ServeAgain(s node.SessionID, f *wire.Frame) { v.b.serve(v.b.env.Now, s, f) }
