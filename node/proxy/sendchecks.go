package proxy

import (
	"fmt"

	"lockstep/node/proxy/internal/messaging"
	"lockstep/node/wire"
	"lockstep/storage"
)

// SendChecks are RocketMQ's checks of a gRPC client's messages. A limit of 0 or less stands for the
// most that a broker can store, and so does a higher one than that.
type SendChecks struct {
	// MaxMessageSize bounds a body, in bytes.
	MaxMessageSize int `key:"maxMessageSize"`
	// MaxUserPropertySize bounds the bytes of a message's own properties, and UserPropertyMaxNum their number.
	MaxUserPropertySize int `key:"maxUserPropertySize"`
	UserPropertyMaxNum  int `key:"userPropertyMaxNum"`
	// MaxMessageGroupSize is one more than the bytes that a message group may have.
	MaxMessageGroupSize int `key:"maxMessageGroupSize"`
	// TopicMessageTypeCheck refuses a message whose type is not its topic's.
	TopicMessageTypeCheck bool `key:"enableTopicMessageTypeCheck"`
}

var defaultSendChecks = SendChecks{MaxMessageSize: 4 << 20, MaxUserPropertySize: 16 << 10, UserPropertyMaxNum: 128, MaxMessageGroupSize: 64,
	TopicMessageTypeCheck: true}

func (c SendChecks) checks() messaging.Checks {
	within := func(limit, most int) int {
		if limit <= 0 {
			return most
		}
		return min(limit, most)
	}
	return messaging.Checks{
		Body:          within(c.MaxMessageSize, wire.MaxBodyBytes),
		Properties:    within(c.UserPropertyMaxNum, storage.MaxProperties),
		PropertyBytes: within(c.MaxUserPropertySize, storage.MaxProperties),
		MessageGroup:  within(c.MaxMessageGroupSize, storage.MaxProperties) - 1,
		Types:         c.TopicMessageTypeCheck,
	}
}

// Overreach returns a warning for each limit that allows more than a broker can store.
func (c SendChecks) Overreach() (warnings []string) {
	if c.MaxMessageSize > wire.MaxBodyBytes {
		warnings = append(warnings, fmt.Sprintf("maxMessageSize counts as %d, the most that brokers store: have producers compress or split larger bodies", wire.MaxBodyBytes))
	}
	if c.MaxUserPropertySize > storage.MaxProperties {
		warnings = append(warnings, fmt.Sprintf("maxUserPropertySize counts as %d, the most that a record holds of all properties", storage.MaxProperties))
	}
	return warnings
}
