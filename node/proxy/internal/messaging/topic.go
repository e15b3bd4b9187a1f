package messaging

import (
	"slices"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/node"
	"lockstep/node/internal/relay"
	"lockstep/node/wire"
)

const (
	// topicAge is how long sends use a route before one of them has it read again.
	topicAge = 3 * time.Second
	// orderedTopicAge is the age from which a send with a message group waits for that read. The queues may
	// have changed while the producers paused, and the group's first message must go where its next ones will.
	orderedTopicAge = 5 * topicAge
	// orderedRouteWait bounds that wait, so that the send is in time also while no name server answers.
	orderedRouteWait = time.Second
	maxTopics        = 100_000
	maxQueues        = 16384 // of a topic in one group, as brokers have it
)

// topic is what the name server and a broker last said about a topic. Only read changes.
type topic struct {
	shards []shard   // by group name
	slots  []shard   // those over which message groups are hashed; see slots.go
	kind   string    // the attribute message.type
	read   node.Time // when the latest read began
	loaded node.Time // when the shards were read, or no name server could correct them
}

// shard is a topic's queues in one broker group.
type shard struct {
	*relay.Target
	readable, writable int32
}

func (t *topic) targets() []*relay.Target {
	out := make([]*relay.Target, len(t.shards))
	for i := range t.shards {
		out[i] = t.shards[i].Target
	}
	return out
}

var acceptedTypes = map[string][]pb.MessageType{
	"FIFO":        {pb.MessageType_FIFO},
	"DELAY":       {pb.MessageType_DELAY},
	"TRANSACTION": {pb.MessageType_TRANSACTION},
	"MIXED":       {pb.MessageType_NORMAL, pb.MessageType_FIFO, pb.MessageType_DELAY, pb.MessageType_TRANSACTION},
	"NORMAL":      {pb.MessageType_NORMAL},
}

// withTopic continues a call with a topic as it is remembered, or reads it first.
func (s *Service) withTopic(c *call, name string, then func(*topic)) {
	t := s.topics[name]
	if t == nil {
		s.readTopic(c, name, s.orRefuse(c, then))
		return
	}
	if s.now.Mono.Sub(t.read) >= topicAge {
		t.read = s.now.Mono
		s.readTopic(c.background(), name, func(*topic, *pb.Status) {})
	}
	then(t)
}

// withCurrentTopic is withTopic for a call that must not use an old route while a name server has a newer one.
func (s *Service) withCurrentTopic(c *call, name string, then func(*topic)) {
	t := s.topics[name]
	if t == nil || s.now.Mono.Sub(t.loaded) < orderedTopicAge {
		s.withTopic(c, name, then)
		return
	}
	var route *wire.Frame
	proceed := s.within(c, orderedRouteWait, func(late bool) {
		if late {
			t.loaded = s.now.Mono
			s.withTopic(c, name, then)
		} else {
			s.takeRoute(c, name, route, s.orRefuse(c, then))
		}
	})
	s.lookUp(c, name, func(f *wire.Frame) {
		route = f
		proceed()
	})
}

func (s *Service) orRefuse(c *call, then func(*topic)) func(*topic, *pb.Status) {
	return func(t *topic, fault *pb.Status) {
		if fault != nil {
			s.refuse(c, fault)
		} else {
			then(t)
		}
	}
}

// readTopic asks the name server for a topic's queues, and a broker for its type. While they
// cannot answer, what they last said stands.
func (s *Service) readTopic(c *call, name string, then func(*topic, *pb.Status)) {
	s.lookUp(c, name, func(route *wire.Frame) { s.takeRoute(c, name, route, then) })
}

func (s *Service) lookUp(c *call, name string, then func(route *wire.Frame)) {
	if s.lookups == nil {
		s.lookups = s.openTunnel("", s.relay.Lookup())
	}
	lookup := wire.NewRequest(wire.ReqGetRoute, 0, &wire.RouteRequest{Topic: name}, nil)
	lookup.Head.Ext.Set(wire.AwayField, "true")
	s.submit(s.lookups, &lookup, question{c, then})
}

// AwaitsRoute reports whether the name server owes an answer.
func (s *Service) AwaitsRoute() bool { return s.lookups != nil && len(s.lookups.asked) > 0 }

// takeRoute is the part of readTopic that follows the name server's answer.
func (s *Service) takeRoute(c *call, name string, route *wire.Frame, then func(*topic, *pb.Status)) {
	t, fault := s.topicOf(name, route)
	if fault != nil {
		then(nil, fault)
		return
	}
	s.askAny(c, t.targets(), wire.NewRequest(wire.ReqGetTopicSettings, 0, &wire.TopicRequest{Topic: name}, nil), func(f *wire.Frame) {
		then(t, s.remember(name, t, f))
	})
}

func (s *Service) shardOf(q wire.QueueData) shard {
	queues := func(perm, n int32) int32 {
		if q.Perm&perm == 0 {
			return 0
		}
		return min(max(n, 0), maxQueues)
	}
	return shard{s.relay.Follow(q.BrokerName), queues(wire.PermRead, q.ReadQueueNums), queues(wire.PermWrite, q.WriteQueueNums)}
}

// topicOf reads a route. A group that has dropped out of it for want of a master keeps its queues for a while,
// so that calls wait for its next master.
func (s *Service) topicOf(name string, f *wire.Frame) (*topic, *pb.Status) {
	var route wire.RouteData
	var shards []shard
	if f.Head.Code == wire.CodeSuccess {
		if err := wire.UnmarshalBody(f.Body, &route); err != nil {
			return nil, unreadable(err)
		}
	}
	for _, q := range route.QueueDatas {
		shards = append(shards, s.shardOf(q))
	}
	if old := s.topics[name]; old != nil {
		answered := f.Head.Code == wire.CodeSuccess || f.Head.Code == wire.CodeTopicNotExist
		for _, o := range old.shards {
			if (!answered || s.absent(o.Target)) && !hasShard(shards, o.Target) {
				shards = append(shards, o)
			}
		}
	}
	if len(shards) > 0 {
		slices.SortFunc(shards, byGroup)
		return &topic{shards: shards, slots: s.slotsOf(&route, shards, s.topics[name]), read: s.now.Mono, loaded: s.now.Mono}, nil
	}
	delete(s.topics, name)
	if len(route.Away) > 0 {
		return nil, status(pb.Code_HA_NOT_AVAILABLE, "all broker groups of the topic %s are away, such as %s", name, route.Away[0].BrokerName)
	}
	if f.Head.Code == wire.CodeSuccess || f.Head.Code == wire.CodeTopicNotExist {
		return nil, status(pb.Code_TOPIC_NOT_FOUND, "the topic %s does not exist: create it first, for example with lockstep admin topic create", name)
	}
	return nil, statusOf(f)
}

// absence is how long a group without a master keeps its queues. It may have been removed for good.
const absence = time.Minute

func (s *Service) absent(t *relay.Target) bool { return !t.Listed && t.Unlisted(s.now.Mono) < absence }

// remember completes a topic with a broker's answer.
func (s *Service) remember(name string, t *topic, f *wire.Frame) *pb.Status {
	var config wire.TopicConfig
	switch old, code := s.topics[name], f.Head.Code; {
	case code == wire.CodeSuccess:
		if err := wire.UnmarshalBody(f.Body, &config); err != nil {
			return unreadable(err)
		}
		t.kind = config.Attributes[wire.TypeAttribute]
	case code == wire.CodeTopicNotExist:
		delete(s.topics, name)
		return statusOf(f)
	case code == wire.CodeNoPermission || old == nil:
		return statusOf(f)
	default:
		t.kind = old.kind
	}
	switch {
	case t.kind == "LITE":
		return noLiteTopics
	case t.kind == "PRIORITY":
		return noPriorities
	case acceptedTypes[t.kind] == nil:
		t.kind = "NORMAL"
	}
	if len(s.topics) >= maxTopics {
		clear(s.topics)
	}
	s.topics[name] = t
	return nil
}
