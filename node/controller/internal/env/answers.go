package env

import (
	"fmt"
	"strings"

	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/node/controller/internal/codec"
	"lockstep/node/controller/internal/group"
	"lockstep/node/wire"
)

// ProtocolVersion is the version in answers: V5_3_3.
const ProtocolVersion = 479

// Answer is what goes into a response.
type Answer struct {
	Code   int32
	Remark string
	Ext    wire.Ext
	Body   []byte
}

// Request is a request whose answer may come later.
type Request struct {
	Session node.SessionID
	Frame   *wire.Frame
}

// Requester returns request f of a session.
func Requester(id node.SessionID, f *wire.Frame) *Request { return &Request{id, f} }

// Reply sends the answer to request f; a one-way request gets none.
func (en *Env) Reply(id node.SessionID, f *wire.Frame, a Answer) {
	if _, open := en.Far[id]; f.Head.Oneway() || !open {
		return
	}
	en.Out.Send(id, wire.Frame{Link: wire.Remoting, Body: a.Body, Head: wire.Head{
		Code: a.Code, Language: "GO", Version: ProtocolVersion, Opaque: f.Head.Opaque,
		Flag: wire.FlagResponse, Remark: a.Remark, Ext: a.Ext, Sealed: f.Head.Sealed,
	}})
}

// Refuse answers with a code and says so in an event.
func (en *Env) Refuse(id node.SessionID, f *wire.Frame, code int32, format string, args ...any) {
	a := Answer{Code: code, Remark: fmt.Sprintf(format, args...)}
	en.Emit(event.Event{Kind: event.RequestRefused, Code: code, Count: int64(f.Head.Code), Text: a.Remark})
	en.Reply(id, f, a)
}

// Decode reads the typed header of a request, or answers what is wrong with it.
func (en *Env) Decode(id node.SessionID, f *wire.Frame, header any) bool {
	if err := wire.DecodeExt(f.Head.Ext, header); err != nil {
		en.Refuse(id, f, wire.CodeSystemError, "request %d: %v", f.Head.Code, err)
		return false
	}
	return true
}

// CheckNames refuses names and addresses that are empty or too long.
func (en *Env) CheckNames(id node.SessionID, f *wire.Frame, names ...string) bool {
	for _, n := range names {
		if n == "" || len(n) > codec.MaxText/2 || strings.ContainsAny(n, "\x00\n\r") {
			en.Refuse(id, f, wire.CodeInvalidRequest, "request %d: a name or address is empty, longer than %d bytes, or holds control characters", f.Head.Code, codec.MaxText/2)
			return false
		}
	}
	return true
}

// FindGroup returns the record that a request names, or refuses the request with the code.
func (en *Env) FindGroup(r *Request, k group.Key, code int32) *group.Record {
	k, err := en.State.Resolve(k)
	if err != nil {
		en.Refuse(r.Session, r.Frame, wire.CodeInvalidRequest, "%v", err)
		return nil
	}
	rec := en.State.Group(k)
	if rec == nil {
		en.Refuse(r.Session, r.Frame, code, "the controllers know no broker group %.64q: check the name; classic and DLedger groups have no controllers", k.Group)
	}
	return rec
}
