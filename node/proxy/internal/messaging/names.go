package messaging

import (
	"strings"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/storage"
)

const maxName = 255 // brokers apply the tighter limits of ordinary topics and groups

// checkTopic returns why gRPC clients cannot use a topic, or nil.
func checkTopic(name string) *pb.Status {
	switch {
	case !storage.SafeTopic(name):
		return status(pb.Code_ILLEGAL_TOPIC, "the topic %.80q must have 1 to %d of the characters a-z, A-Z, 0-9, _, -, | and %%", name, maxName)
	case strings.HasPrefix(name, "rmq_sys_"), strings.HasPrefix(name, "RMQ_SYS_"), name == "TBW102", name == "SCHEDULE_TOPIC_XXXX",
		name == "SELF_TEST_TOPIC", name == "OFFSET_MOVED_EVENT":
		return status(pb.Code_ILLEGAL_TOPIC, "%s is a system topic", name)
	}
	return nil
}

// checkGroup is like checkTopic, for consumer groups.
func checkGroup(name string) *pb.Status {
	switch {
	case !storage.SafeTopic(name):
		return status(pb.Code_ILLEGAL_CONSUMER_GROUP, "the group %.80q must have 1 to %d of the characters a-z, A-Z, 0-9, _, -, | and %%", name, maxName)
	case strings.HasPrefix(name, "CID_RMQ_SYS_"):
		return status(pb.Code_ILLEGAL_CONSUMER_GROUP, "%s is a system group", name)
	}
	return nil
}

// checkBrokerGroup keeps a name from a client from making the relay follow a group that nobody lists.
func (s *Service) checkBrokerGroup(name string) *pb.Status {
	if s.relay.Knows(name) {
		return nil
	}
	return status(pb.Code_HA_NOT_AVAILABLE, "no name server lists the broker group %.80q", name)
}
