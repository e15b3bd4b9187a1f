package messaging

import (
	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/node/wire"
)

// Checks are what a proxy demands of a gRPC client's messages. They never change, so any goroutine may read them.
type Checks struct {
	Body          int // bytes
	Properties    int
	PropertyBytes int  // of the user's names and values
	MessageGroup  int  // bytes
	Types         bool // a message must have its topic's type
}

// systemPropertyBytes is the room for keys, tag and other system properties.
const systemPropertyBytes = 8 << 10

// sendBytes bounds a send request, and its bodies after inflating.
func (c *Checks) sendBytes() int {
	return max(wire.MaxCallBytes, c.Body+wire.MaxSendBytes-wire.MaxBodyBytes)
}

// typesOf lists the types of message that a topic takes.
func (c *Checks) typesOf(t *topic) []pb.MessageType {
	if !c.Types {
		return acceptedTypes["MIXED"]
	}
	return acceptedTypes[t.kind]
}
