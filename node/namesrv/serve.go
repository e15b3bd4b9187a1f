package namesrv

import (
	"fmt"

	"lockstep/node/wire"
)

// answer is a response on its way: code, remark, header, body.
type answer struct {
	code   int32
	remark string
	ext    wire.Ext
	body   []byte

	changedKV bool // the answer waits until the KV table is saved
}

func success() answer { return answer{code: wire.CodeSuccess} }

// refuse is an answer that says what was wrong; nothing has changed.
func refuse(code int32, format string, args ...any) *answer {
	return &answer{code: code, remark: fmt.Sprintf(format, args...)}
}

func (a answer) withRemark(text string) answer {
	a.remark = text
	return a
}

// withBody adds a JSON body.
func (a answer) withBody(v any) answer {
	a.body = wire.MarshalBody(v)
	return a
}

// maxOtherBody bounds the body of every request but a registration, in bytes.
const maxOtherBody = 64 << 10

// serve passes a request to its handler.
func (n *NameServer) serve(s *session, f *wire.Frame) answer {
	h := n.handler(f.Head.Code)
	if refusal := n.deny(s, f, h); refusal != nil {
		return *refusal
	}
	if len(f.Body) > maxOtherBody && f.Head.Code != wire.ReqRegisterBroker {
		return *refuse(wire.CodeInvalidParameter, "the body has %d bytes, and that of request %d may have %d", len(f.Body), f.Head.Code, maxOtherBody)
	}
	if h != nil {
		return h.serve(s, f)
	}
	return *refuse(wire.CodeRequestCodeNotSupported, " request type %d not supported", f.Head.Code)
}
