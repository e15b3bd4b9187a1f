package authority

import (
	"lockstep/internal/event"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/role"
)

// settleDemotion takes up the role of a slave: the fence came first (loseRole),
// its waiters have been answered with "unknown", and what was appended under the
// old authority is settled on this disk before a byte of another master can land
// behind it (HA contracts trap 17). Then it follows; what the new master does not
// have is cut at the consistent point, durably.
func (au *Authority) settleDemotion() {
	r := au.role
	if r.Kind() != role.Slave || r.Phase() != role.Settling || au.store.Failed() {
		return
	}
	if au.quorum.Waiting() > 0 || au.log.Cutting() || !au.log.Quiet() || !au.store.Saved(commitlog.SaveHighest) {
		return
	}
	r.Enter(role.Following)
	au.env.Changed()
	au.slave.Follow()
	au.env.Emit(event.Event{Kind: event.RoleApplied, Broker: au.view.Master, Epoch: r.Epoch(), SetEpoch: au.view.SetEpoch, Text: "slave"})
	au.announceRole()
	au.tellAll()
}
