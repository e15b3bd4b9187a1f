package service

import (
	"lockstep/node"
	"lockstep/node/controller/internal/env"
	"lockstep/node/controller/internal/state"
	"lockstep/node/wire"
)

// RegistersRequest serves the codes of registers: writes through the log, reads
// behind a barrier.
func (sv *Service) RegistersRequest(now node.Now, id node.SessionID, f *wire.Frame) {
	var h wire.RegisterRequest
	if !sv.env.Decode(id, f, &h) {
		return
	}
	if h.Name == "" || max(len(h.Name), len(h.Value), len(h.From)) > state.MaxRegister {
		sv.env.Refuse(id, f, wire.CodeInvalidRequest, "request %d: the name is empty, or a text is longer than %d bytes", f.Head.Code, state.MaxRegister)
		return
	}
	r := env.Requester(id, f)
	switch f.Head.Code {
	case wire.ReqReadRegister:
		sv.raft.QueueRead(now, r, func(node.Now) { sv.answerRegister(r, h.Name) }, nil)
	case wire.ReqWriteRegister:
		sv.raft.Propose(now, &state.WriteRegister{Name: h.Name, Value: h.Value}, r, nil)
	default:
		sv.raft.Propose(now, &state.SwapRegister{Name: h.Name, From: h.From, To: h.Value, Create: h.Create}, r, nil)
	}
}

func (sv *Service) answerRegister(r *env.Request, name string) {
	i, found := sv.state.FindRegister(name)
	if !found {
		sv.env.Reply(r.Session, r.Frame, env.Answer{Code: wire.CodeRegisterNotExist, Remark: "the register was never written"})
		return
	}
	sv.env.Reply(r.Session, r.Frame, env.Answer{Ext: wire.EncodeExt(wire.RegisterResponse{Value: sv.state.Registers[i].Value})})
}
