package messaging

import (
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/types/known/durationpb"

	"lockstep/node/internal/relay"
	"lockstep/node/wire"
)

const (
	// A consumer's Settings wait for a master through so many holds: Go and Node never ask again.
	settingsTries = 24
	// leastHold tells a request that was held from one that failed at once.
	leastHold = 40 * time.Millisecond
)

// telemetry takes a message of the stream. Only Settings need an answer.
func (s *Service) telemetry(c *call, r *pb.TelemetryCommand) {
	settings := r.GetSettings()
	if settings == nil {
		return
	}
	settings.Metric = &pb.Metric{}
	switch kind := settings.GetClientType(); {
	case kind == pb.ClientType_LITE_PUSH_CONSUMER || kind == pb.ClientType_LITE_SIMPLE_CONSUMER:
		s.refuse(c, noLiteTopics)
	case settings.GetPublishing() != nil:
		s.producerSettings(c, settings)
	case settings.GetSubscription() != nil:
		s.consumerSettings(c, settings)
	default:
		s.refuse(c, status(pb.Code_UNRECOGNIZED_CLIENT_TYPE, "the settings have neither publishing nor a subscription"))
	}
}

func (s *Service) pushSettings(c *call, settings *pb.Settings) {
	s.push(c, &pb.TelemetryCommand{Status: statusOK, Command: &pb.TelemetryCommand_Settings{Settings: settings}})
}

func (s *Service) producerSettings(c *call, settings *pb.Settings) {
	publishing := settings.GetPublishing()
	for _, name := range publishing.GetTopics() {
		if fault := checkTopic(name.GetName()); fault != nil {
			s.refuse(c, fault)
			return
		}
	}
	publishing.MaxBodySize, publishing.ValidateMessageType = maxBody, true
	settings.BackoffPolicy = &pb.RetryPolicy{MaxAttempts: 3, Strategy: exponential(&wire.ExponentialRetryPolicy{Initial: 10, Max: 1000, Multiplier: 2})}
	s.pushSettings(c, settings)
	c.client.stream = c
	for _, name := range publishing.GetTopics() {
		c.client.publishes(name.GetName())
	}
	s.register(c)
}

// consumerSettings serves one Settings message at a time. The answer to an earlier one stands for
// those that come meanwhile.
func (s *Service) consumerSettings(c *call, settings *pb.Settings) {
	subscription := settings.GetSubscription()
	group, name := subscription.GetGroup().GetName(), ""
	fault := checkGroup(group)
	for _, e := range subscription.GetSubscriptions() {
		if fault == nil {
			fault = checkTopic(e.GetTopic().GetName())
		}
		if s.topics[name] == nil {
			name = e.GetTopic().GetName()
		}
	}
	if fault != nil {
		s.refuse(c, fault)
		return
	}
	c.client.group, c.client.subscriptions = group, nil
	for _, e := range subscription.GetSubscriptions() {
		c.client.consumes(group, e.GetTopic().GetName(), e.GetExpression())
	}
	// Only the brokers of its topics need to know the group. Others may answer with defaults.
	complete := func(t *topic, _ *pb.Status) {
		from := s.relay.Groups()
		if t != nil {
			from = t.targets()
		}
		s.completeSettings(c, settings, from, settingsTries)
	}
	switch t := s.topics[name]; {
	case c.waits > 0:
	case t == nil && name != "":
		s.readTopic(c, name, complete)
	default:
		complete(t, nil)
	}
}

func (s *Service) completeSettings(c *call, settings *pb.Settings, from []*relay.Target, tries int) {
	subscription, asked := settings.GetSubscription(), s.now.Mono
	s.readGroup(c, from, subscription.GetGroup().GetName(), func(group *wire.SubscriptionGroupConfig, fault *pb.Status) {
		switch {
		case fault.GetCode() >= pb.Code_INTERNAL_ERROR && tries > 1 && s.now.Mono.Sub(asked) >= leastHold:
			s.completeSettings(c, settings, from, tries-1)
			return
		case fault != nil:
			s.refuse(c, fault)
			return
		}
		subscription.Fifo, subscription.ReceiveBatchSize = new(group.ConsumeMessageOrderly), new(int32(wire.MaxPopMessages))
		subscription.LongPollingTimeout = durationpb.New(maxPoll)
		settings.BackoffPolicy = retryPolicyOf(group)
		s.pushSettings(c, settings)
		s.register(c)
	})
}

func retryPolicyOf(group *wire.SubscriptionGroupConfig) *pb.RetryPolicy {
	steps, growth := group.GroupRetryPolicy.Backoff()
	if steps == nil {
		return &pb.RetryPolicy{MaxAttempts: group.MaxAttempts(), Strategy: exponential(growth)}
	}
	backoff := &pb.CustomizedBackoff{}
	for _, millis := range steps.Next {
		backoff.Next = append(backoff.Next, pauseOf(millis))
	}
	return &pb.RetryPolicy{MaxAttempts: group.MaxAttempts(), Strategy: &pb.RetryPolicy_CustomizedBackoff{CustomizedBackoff: backoff}}
}

func exponential(p *wire.ExponentialRetryPolicy) *pb.RetryPolicy_ExponentialBackoff {
	return &pb.RetryPolicy_ExponentialBackoff{ExponentialBackoff: &pb.ExponentialBackoff{Initial: pauseOf(p.Initial), Max: pauseOf(p.Max), Multiplier: float32(p.Multiplier)}}
}

// pauseOf keeps a pause within what a change of the invisible time accepts.
func pauseOf(millis int64) *durationpb.Duration {
	return durationpb.New(time.Duration(min(max(millis, 0), maxInvisible.Milliseconds())) * time.Millisecond)
}

// endStream takes a producer out of its groups: checks that cannot reach it would count as unanswered.
func (s *Service) endStream(c *call, st wire.CallStatus, why string) {
	s.end(c, st, why, nil)
	if c.client != nil && c.client.stream == c {
		c.client.stream = nil
		s.leaveProducerGroups(c.client)
	}
}
