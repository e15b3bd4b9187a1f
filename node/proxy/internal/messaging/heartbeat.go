package messaging

import (
	"slices"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/node/internal/relay"
	"lockstep/node/wire"
)

const (
	// maxRegistered bounds the topics that a client is registered for. Brokers take no more.
	maxRegistered = 1024
	// maxShownFilter bounds a filter in a heartbeat, where it only informs admin tools.
	maxShownFilter = 256
	// releaseTime is how long a terminated client's auto-renewed messages stay invisible.
	releaseTime = time.Second
)

// registration is what brokers are told about a client.
type registration struct {
	group         string // of a consumer
	subscriptions []wire.SubscriptionData

	stream       *call    // of a producer that has sent its Settings
	unclassified []string // its topics whose type is not known yet
	transactions []string // its topics with transactions, each of which is a producer group
	lookingUp    bool
}

func (r *registration) consumes(group, topic string, filter *pb.FilterExpression) {
	r.group = group
	if len(r.subscriptions) < maxRegistered && !slices.ContainsFunc(r.subscriptions, func(d wire.SubscriptionData) bool { return d.Topic == topic }) {
		kind, expression := filterOf(filter)
		if len(expression) > maxShownFilter {
			kind, expression = filterOf(nil)
		}
		r.subscriptions = append(r.subscriptions, wire.SubscriptionData{Topic: topic, SubString: expression, ExpressionType: kind})
	}
}

func (r *registration) publishes(topic string) {
	if len(r.unclassified) < maxRegistered && !slices.Contains(r.unclassified, topic) && !slices.Contains(r.transactions, topic) {
		r.unclassified = append(r.unclassified, topic)
	}
}

// produces registers a client for the checks of a topic, in every broker group that has it.
func (s *Service) produces(c *client, name string, t *topic) {
	news := len(c.transactions) < maxRegistered && !slices.Contains(c.transactions, name)
	if news {
		c.transactions = append(c.transactions, name)
	}
	for _, sh := range t.shards {
		before := len(c.tunnels)
		if to := s.tunnelTo(c, sh.Group); c.stream != nil && (news || len(c.tunnels) > before) {
			s.tell(to, c.heartbeat())
		}
	}
}

// classify finds out which of a producer's topics have transactions, one at a time. What cannot be
// read now is tried again after the next heartbeat.
func (s *Service) classify(c *call, left int) {
	client := c.client
	if client.lookingUp = left > 0 && len(client.unclassified) > 0; !client.lookingUp {
		return
	}
	name := client.unclassified[0]
	s.readTopic(c, name, func(t *topic, fault *pb.Status) {
		client.unclassified = client.unclassified[1:]
		if fault != nil {
			client.publishes(name)
		} else if t.accepts(pb.MessageType_TRANSACTION) {
			s.produces(client, name, t)
		}
		s.classify(c, left-1)
	})
}

func (c *client) heartbeat() wire.Frame {
	data := wire.HeartbeatData{ClientID: c.id}
	if c.group != "" {
		data.ConsumerDataSet = []wire.ConsumerData{{GroupName: c.group, ConsumeType: wire.ConsumePop, MessageModel: wire.ModelClustering,
			ConsumeFromWhere: wire.ConsumeFromLast, Subscriptions: c.subscriptions}}
	}
	for i := 0; c.stream != nil && i < len(c.transactions); i++ {
		data.ProducerDataSet = append(data.ProducerDataSet, wire.ProducerData{GroupName: c.transactions[i]})
	}
	f := wire.NewRequest(wire.ReqHeartbeat, 0, nil, wire.MarshalBody(&data))
	f.Head.Language = c.language
	return f
}

// register tells the client's broker groups about it. A call other than a stream ends with the
// first success, or with the last failure.
func (s *Service) register(c *call) {
	client := c.client
	if !client.lookingUp {
		s.classify(c.background(), len(client.unclassified))
	}
	for _, name := range client.transactions {
		if t := s.topics[name]; t != nil {
			s.produces(client, name, t) // a group may have been added
		}
	}
	if len(client.tunnels) == 0 { // some broker must check its credentials
		groups := s.relay.Groups()
		s.tunnelTo(client, groups[max(0, slices.IndexFunc(groups, func(t *relay.Target) bool { return t.Listed }))].Group)
	}
	for _, t := range client.tunnels {
		if c.method == telemetry {
			s.tell(t, client.heartbeat())
			continue
		}
		s.ask(c, t.target.Group, client.heartbeat(), func(f *wire.Frame) {
			switch {
			case f.Head.Code == wire.CodeNoPermission && c.waits == 0:
				s.refuse(c, statusOf(f))
			case f.Head.Code == wire.CodeSuccess || c.waits == 0: // a client would avoid this proxy for a broker's failure
				s.conclude(c, statusOK)
			}
		})
	}
}

// heartbeat needs no Settings, which Go and Python do not repeat to a restarted proxy.
func (s *Service) heartbeat(c *call, r *pb.HeartbeatRequest) {
	client := c.client
	if name := r.GetGroup().GetName(); name != "" && r.GetClientType() != pb.ClientType_PRODUCER {
		if fault := checkGroup(name); fault != nil {
			s.refuse(c, fault)
			return
		}
		client.group = name
	}
	s.register(c)
	for _, t := range client.tunnels {
		if t.owner != "" {
			s.tell(t, wire.NewRequest(wire.ReqRenewOwner, 0, &wire.OwnerRequest{ConsumerGroup: client.group, Owner: t.owner}, nil))
		}
	}
}

func (s *Service) leaveProducerGroups(c *client) {
	for _, name := range c.transactions {
		for _, t := range c.tunnels {
			s.tell(t, wire.NewRequest(wire.ReqUnregisterClient, 0, &wire.UnregisterClientRequest{ClientID: c.id, ProducerGroup: name}, nil))
		}
	}
}

// terminate waits for the brokers, because the client closes its connection at the answer.
func (s *Service) terminate(c *call, _ *pb.NotifyClientTerminationRequest) {
	client, result := c.client, statusOK
	s.leaveProducerGroups(client)
	then := func(f *wire.Frame) {
		if f.Head.Code != wire.CodeSuccess {
			result = statusOf(f)
		}
		if c.waits == 0 {
			s.conclude(c, result)
		}
	}
	for i := 0; client.group != "" && i < len(client.tunnels); i++ {
		group, owner := client.tunnels[i].target.Group, client.tunnels[i].owner
		if owner != "" {
			release := &wire.OwnerRequest{ConsumerGroup: client.group, Owner: owner, InvisibleTime: releaseTime.Milliseconds()}
			s.ask(c, group, wire.NewRequest(wire.ReqReleaseOwner, 0, release, nil), then)
		}
		s.ask(c, group, wire.NewRequest(wire.ReqUnregisterClient, 0, &wire.UnregisterClientRequest{ClientID: client.id, ConsumerGroup: client.group}, nil), then)
	}
	client.group, client.subscriptions, client.transactions, client.left = "", nil, nil, true
	client.disown()
	if c.waits == 0 {
		s.conclude(c, result)
	}
}
