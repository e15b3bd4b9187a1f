package broker

import (
	"lockstep/node/broker/internal/admin"
	"lockstep/node/wire"
)

// TopicRefusal says why no broker would create a topic, or returns "".
func TopicRefusal(c wire.TopicConfig) string { return admin.TopicRefusal(c) }

// GroupRefusal says why no broker would create a consumer group, or returns "".
func GroupRefusal(c wire.SubscriptionGroupConfig) string { return admin.GroupRefusal(c) }
