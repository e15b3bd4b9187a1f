package messaging

import (
	"cmp"
	"net/netip"
	"slices"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/proto"

	"lockstep/node/internal/relay"
	"lockstep/node/wire"
)

// maxEndpoints bounds the addresses that a route repeats for every queue.
const maxEndpoints = 64

// queryRoute always asks a broker, so that wrong credentials fail when the client starts.
func (s *Service) queryRoute(c *call, r *pb.QueryRouteRequest) {
	endpoints, fault := s.endpoints(r.GetEndpoints())
	if fault = cmp.Or(checkTopic(r.GetTopic().GetName()), fault); fault != nil {
		s.refuse(c, fault)
		return
	}
	s.readTopic(c, r.GetTopic().GetName(), s.orRefuse(c, func(t *topic) {
		if fault := s.checkListSize(t, r.GetTopic(), endpoints, func(sh shard) int32 { return max(sh.readable, sh.writable, 1) }); fault != nil {
			s.refuse(c, fault)
			return
		}
		answer := &pb.QueryRouteResponse{Status: statusOK}
		for _, sh := range t.shards {
			for id := range max(sh.readable, sh.writable, 1) {
				answer.MessageQueues = append(answer.MessageQueues, s.queue(t, r.GetTopic(), sh, id, endpoints))
			}
		}
		// The groups alternate, because simple consumers go through the list. Sends do not use it.
		slices.SortStableFunc(answer.MessageQueues, func(a, b *pb.MessageQueue) int { return cmp.Compare(a.GetId(), b.GetId()) })
		s.reply(c, answer)
	}))
}

// queryAssignment gives all members the same queues, which pop lets them share.
func (s *Service) queryAssignment(c *call, r *pb.QueryAssignmentRequest) {
	endpoints, fault := s.endpoints(r.GetEndpoints())
	if fault = cmp.Or(checkTopic(r.GetTopic().GetName()), checkGroup(r.GetGroup().GetName()), fault); fault != nil {
		s.refuse(c, fault)
		return
	}
	s.withTopic(c, r.GetTopic().GetName(), func(t *topic) {
		s.readGroup(c, t.targets(), groupSettings(r.GetGroup().GetName(), r.GetTopic().GetName()), func(group *wire.SubscriptionGroupConfig, fault *pb.Status) {
			answer := &pb.QueryAssignmentResponse{Status: statusOK}
			if fault == nil {
				fault = s.checkListSize(t, r.GetTopic(), endpoints, func(sh shard) int32 {
					if group.ConsumeMessageOrderly {
						return sh.readable
					}
					return 1
				})
			}
			for i := 0; fault == nil && i < len(t.shards); i++ {
				sh := t.shards[i]
				first, end := wire.AllQueues, int32(0)
				if group.ConsumeMessageOrderly || sh.readable == 0 {
					first, end = 0, sh.readable
				}
				for id := first; id < end; id++ {
					answer.Assignments = append(answer.Assignments, &pb.Assignment{MessageQueue: s.queue(t, r.GetTopic(), sh, id, endpoints)})
				}
			}
			if fault == nil && len(answer.Assignments) == 0 {
				fault = status(pb.Code_FORBIDDEN, "the topic %s has no readable queue", r.GetTopic().GetName())
			}
			if fault != nil {
				s.refuse(c, fault)
				return
			}
			for _, sh := range t.shards { // its heartbeats register it there
				s.tunnelTo(c.client, sh.Group)
			}
			s.reply(c, answer)
		})
	})
}

// maxListBytes and maxListElements bound a list of queues. Each queue repeats the endpoints.
const (
	maxListBytes    = 8 << 20
	maxListElements = 1 << 17
)

// checkListSize refuses a list of queues that would be too large, before it is built.
func (s *Service) checkListSize(t *topic, name *pb.Resource, endpoints *pb.Endpoints, queues func(shard) int32) *pb.Status {
	const framing = 16
	size, elements := 0, 0
	for _, sh := range t.shards {
		n := int(queues(sh))
		size += n * (framing + proto.Size(s.queue(t, name, sh, 0, endpoints)))
		elements += n * (1 + len(endpoints.GetAddresses()))
	}
	if size > maxListBytes || elements > maxListElements {
		return status(pb.Code_PAYLOAD_TOO_LARGE, "the list of queues would have %d bytes and %d queues and addresses, at most %d and %d: use fewer queues or endpoints",
			size, elements, maxListBytes, maxListElements)
	}
	return nil
}

// groupSettings also has the broker check the right to consume a topic, unless that is "".
func groupSettings(group, topic string) wire.Frame {
	return wire.NewRequest(wire.ReqGetGroupSettings, 0, &wire.GroupSettingsRequest{ConsumerGroup: group, Topic: topic}, nil)
}

func (s *Service) readGroup(c *call, from []*relay.Target, request wire.Frame, then func(*wire.SubscriptionGroupConfig, *pb.Status)) {
	s.askAny(c, from, request, func(f *wire.Frame) {
		config := wire.NewSubscriptionGroup("")
		if f.Head.Code != wire.CodeSuccess {
			then(nil, statusOf(f))
		} else if err := wire.UnmarshalBody(f.Body, &config); err != nil {
			then(nil, unreadable(err))
		} else {
			then(&config, nil)
		}
	})
}

// queue names the proxy as master even during an election. Clients would not ask again for 30 s.
func (s *Service) queue(t *topic, name *pb.Resource, sh shard, id int32, endpoints *pb.Endpoints) *pb.MessageQueue {
	q := &pb.MessageQueue{Topic: name, Id: id, Permission: pb.Permission_NONE, AcceptMessageTypes: s.config.Checks.typesOf(t),
		Broker: &pb.Broker{Name: text(sh.Group), Endpoints: endpoints}}
	switch read, write := max(id, 0) < sh.readable, max(id, 0) < sh.writable; {
	case read && write:
		q.Permission = pb.Permission_READ_WRITE
	case read:
		q.Permission = pb.Permission_READ
	case write:
		q.Permission = pb.Permission_WRITE
	}
	return q
}

// endpoints are those that the client was configured with, which work behind any load balancer or NAT.
func (s *Service) endpoints(asked *pb.Endpoints) (*pb.Endpoints, *pb.Status) {
	switch n := len(asked.GetAddresses()); {
	case n > maxEndpoints:
		return nil, status(pb.Code_ILLEGAL_ACCESS_POINT, "%d endpoints, at most %d: use a load balancer", n, maxEndpoints)
	case n > 0:
		return asked, nil
	}
	scheme := pb.AddressScheme_DOMAIN_NAME
	if ip, err := netip.ParseAddr(s.config.Host); err == nil && ip.Is4() {
		scheme = pb.AddressScheme_IPv4
	} else if err == nil {
		scheme = pb.AddressScheme_IPv6
	}
	return &pb.Endpoints{Scheme: scheme, Addresses: []*pb.Address{{Host: s.config.Host, Port: s.config.Port}}}, nil
}
