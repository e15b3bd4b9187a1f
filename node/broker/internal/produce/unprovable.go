package produce

import (
	"lockstep/node"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
)

// tooFewConnected is worded like the refusal of a set below its floor, which clients and relays know.
var tooFewConnected = &replog.Refusal{Code: wire.CodeSystemError, Remark: wire.RemarkNotEnoughReplicas}

// wouldTimeOut reports a send whose client awaits an acknowledgement that too few replicas are connected to give.
func (pr *Service) wouldTimeOut(now node.Now, s node.SessionID, f *wire.Frame, p *preparedSend) bool {
	if !pr.log.Unprovable(now) {
		return false
	}
	// A relay up to 0.9.0 clears the flag of a one-way send to learn whether this broker is writable. It gives such a send no try id.
	mayBeOneWay := f.OneWaySend() || (p.try == "" && pr.env.Relayed(s))
	return !mayBeOneWay && (p.wait || !pr.o.AllowSendWithoutWait)
}
