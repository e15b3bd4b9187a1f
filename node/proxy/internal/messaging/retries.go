package messaging

import (
	"strings"

	"lockstep/node/wire"
)

// A receive may get messages from its group's retry topic, which pull consumers have left there. The client
// sees them under their first topic, so the receipt handle has to say where they are.

// retryMark begins such a handle. A proxy of an earlier release refuses it, where it would
// otherwise acknowledge the wrong message.
const retryMark = "retry "

// receipt is a receipt handle and the topic that holds its message.
type receipt struct {
	wire.PopHandle
	topic string
	retry bool
}

func parseReceipt(handle, group, topic string) (receipt, error) {
	rest, retry := strings.CutPrefix(handle, retryMark)
	if retry {
		topic = wire.RetryPrefix + group
	}
	h, err := wire.ParsePopHandle(rest)
	return receipt{h, topic, retry}, err
}

// handle is the receipt as its client gets it.
func (r receipt) handle() string {
	if r.retry {
		return text(retryMark + r.String())
	}
	return text(r.String())
}
