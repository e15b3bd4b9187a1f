package relay

import (
	"strings"
	"time"

	"lockstep/node"
	"lockstep/node/wire"
)

// A stock client's request has no checksum, so the relay seals it for the way to the broker.
//
// RocketMQ ignores the seal of an unsigned request, but its access control takes the seal for a signed
// field. A signed request is therefore sealed only on a connection that has returned a sealed answer,
// which only Lockstep does. The proof is per connection, because a migration may reuse an address.

// proofTime is how long signed requests wait for that proof. A broker that answers later, or never,
// gets them unsealed until then.
const proofTime = 500 * time.Millisecond

// sealProof is what a link knows about its broker's handling of seals.
type sealProof struct {
	asked    bool      // a sealed request for the proof was sent
	until    node.Time // end of the wait for its answer
	lockstep bool      // the broker has sealed an answer
}

// noteAnswer takes the proof from any answer. The answer to the hello ends the wait either way.
func (p *sealProof) noteAnswer(h *wire.Head) {
	p.lockstep = p.lockstep || h.Sealed
	if h.Opaque == helloOpaque {
		p.until = 0
	}
}

// seals reports whether a request goes upstream with a seal.
func (t *tunnel) seals(f *wire.Frame) bool {
	if f.Head.Sealed || t.target.Group == "" {
		return f.Head.Sealed
	}
	return t.relay.config.Seal || t.proof.lockstep || !f.Signed()
}

// awaitsProof reports whether a request waits to learn if it may be sealed. It asks once on each connection.
func (t *tunnel) awaitsProof(q *request) bool {
	if t.target.Group == "" || t.seals(q.frame) {
		return false
	}
	if !t.proof.asked {
		t.proof.asked, t.proof.until = true, t.relay.now.Add(proofTime)
		t.ask(helloOpaque)
	}
	return t.relay.now < t.proof.until
}

// asForStockClient changes an answer to the one that the request would have got without the relay's seal.
// A broker takes a sealed commit for a tool's, and refuses it if a reset has overtaken it. Stock clients
// get RocketMQ's answer, which is success.
func asForStockClient(request int32, answer *wire.Head) {
	overtaken := answer.Code == wire.CodeInvalidParameter && strings.HasPrefix(answer.Remark, wire.RemarkOffsetWasReset)
	if request == wire.ReqUpdateConsumerOffset && overtaken {
		answer.Code, answer.Remark = wire.CodeSuccess, wire.RemarkOffsetWasReset
	}
}
