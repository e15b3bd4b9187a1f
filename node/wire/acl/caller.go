package acl

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"lockstep/node/wire"
)

const (
	anonymousName = "anonymous"
	nodeName      = "node"

	// metadataTopic holds the users' secrets.
	metadataTopic = "rmq_sys_LOCKSTEP_META"
)

// caller is the verified sender of requests.
type caller struct {
	user   *User // nil for a node
	from   netip.Addr
	policy *Policy
}

var nodeCaller = &caller{}

// Name is the user's name.
func (c *caller) Name() string {
	if c.user == nil {
		return nodeName
	}
	return c.user.Name
}

// UserName names the sender of a request for audit records.
func UserName(f *wire.Frame) string {
	if f.Caller == nil {
		return anonymousName
	}
	return f.Caller.Name()
}

// Holds reports whether the sender of a request holds a right beyond that of its row.
func Holds(f *wire.Frame, r Right) bool {
	if c, ok := f.Caller.(*caller); ok {
		return c.check(f, r) == nil
	}
	return r.holder != nobody
}

// MayRead reports whether the sender of a request may see a topic's messages. A handler that
// finds a message by offset, id or key must ask with the topic of the stored record.
func MayRead(f *wire.Frame, topic string) bool {
	return topic != metadataTopic && May(f.Caller, Sub|Get, topic)
}

// May reports whether the sender of a request may do one of the actions on a topic.
func May(sender wire.Caller, a Action, topic string) bool {
	c, ok := sender.(*caller)
	return !ok || c.user != nil && c.onTopic(topic, a) == nil
}

// mixedTopic reports a system topic that holds messages of other topics.
func mixedTopic(topic string) bool {
	return topic == "SCHEDULE_TOPIC_XXXX" || topic == "TRANS_CHECK_MAX_TIME_TOPIC" ||
		strings.HasPrefix(topic, "RMQ_SYS_TRANS_") || strings.HasPrefix(topic, "rmq_sys_")
}

var (
	errNoRight = errors.New("nobody may send this request")
	errNoNode  = errors.New("only nodes may send this request: it needs tls.enable=true and a node certificate")
	errNoSuper = errors.New("only super users may do this")
	errBadBody = errors.New("the request body is not valid JSON")
)

// check returns why the caller lacks a right, or nil.
func (c *caller) check(f *wire.Frame, r Right) error {
	switch {
	case r.holder == everyone, c.user == nil && (r.holder == nodes || r.holder == usersAndNodes):
		return nil
	case r.holder == nobody:
		return errNoRight
	case c.user == nil:
		return errUnsigned
	case r.holder == nodes, r.holder == relays:
		return errNoNode
	case r.holder == superUsers && !c.user.Super:
		return errNoSuper
	}
	return cmp.Or(c.on(ClusterKind, c.policy.Cluster, r.cluster), c.checkResources(f, r))
}

// checkResources finds the topics and groups of a request with the decoders that handlers use.
func (c *caller) checkResources(f *wire.Frame, r Right) error {
	switch r.from {
	case headerFields:
		topic, _ := f.ExtFields().Get(r.topicField)
		group, _ := f.ExtFields().Get(r.groupField)
		return cmp.Or(c.onTopic(topic, r.topic), c.on(GroupKind, group, r.group))
	case sendHeader:
		return c.onTopic(f.SendTopic(), r.topic)
	case unregisterHeader:
		if group, _ := f.Head.Ext.Get("consumerGroup"); group != "" {
			return c.on(GroupKind, group, r.group)
		}
		return nil
	}
	groups, topics, err := namesInBody(f, r.from)
	if err != nil {
		return errBadBody
	}
	for i := 0; err == nil && i < len(groups); i++ {
		err = c.on(GroupKind, groups[i], r.group)
	}
	for i := 0; err == nil && i < len(topics); i++ {
		err = c.onTopic(topics[i], r.topic)
	}
	return err
}

func namesInBody(f *wire.Frame, from source) (groups, topics []string, err error) {
	switch from {
	case heartbeatBody:
		b, err := wire.RequestBody[wire.HeartbeatData](f)
		for _, consumer := range b.ConsumerDataSet {
			groups = append(groups, consumer.GroupName)
			for _, s := range consumer.Subscriptions {
				topics = append(topics, s.Topic)
			}
		}
		return groups, topics, err
	case lockBody:
		b, err := wire.RequestBody[wire.LockBatchRequest](f)
		for _, q := range b.Queues {
			topics = append(topics, q.Topic)
		}
		return []string{b.ConsumerGroup}, topics, err
	case groupListBody:
		b, err := wire.RequestBody[wire.GroupConfigList](f)
		for _, g := range b.Groups {
			groups = append(groups, g.GroupName)
		}
		return groups, nil, err
	case topicListBody:
		b, err := wire.RequestBody[wire.TopicConfigList](f)
		for _, t := range b.Topics {
			topics = append(topics, t.TopicName)
		}
		return nil, topics, err
	case batchAckBody:
		b, err := wire.RequestBody[wire.BatchAckRequest](f)
		if len(b.Acks) == 0 {
			return []string{""}, nil, err // like a missing header field
		}
		for _, a := range b.Acks {
			groups, topics = append(groups, a.ConsumerGroup), append(topics, a.Topic)
		}
		return groups, topics, err
	case assignmentBody:
		b, err := wire.RequestBody[wire.AssignmentRequest](f)
		return []string{b.ConsumerGroup}, []string{b.Topic}, err
	case requestModeBody:
		b, err := wire.RequestBody[wire.RequestMode](f)
		return []string{b.ConsumerGroup}, nil, err
	case checkBody:
		b, err := wire.RequestBody[wire.CheckClientRequest](f)
		return []string{b.Group}, nil, err
	}
	b, err := wire.RequestBody[wire.SubscriptionGroupConfig](f)
	return []string{b.GroupName}, nil, err
}

// onTopic treats a retry topic as its group, whose consumers also send to it.
func (c *caller) onTopic(topic string, a Action) error {
	if group, retry := strings.CutPrefix(topic, wire.RetryPrefix); retry {
		if a&Pub != 0 {
			a = a&^Pub | Sub
		}
		return c.on(GroupKind, group, a)
	}
	if a&Sub != 0 && mixedTopic(topic) && !c.user.Super {
		return errNoSuper
	}
	return c.on(TopicKind, topic, a)
}

func (c *caller) on(kind Kind, name string, a Action) error {
	exempt := a != LoseData && (c.user.Super || !c.policy.Authorize)
	if a == 0 || exempt || c.user.allows(kind, name, a, c.from) {
		return nil
	}
	return fmt.Errorf("user %s needs %v on %s:%.255s", c.user.Name, a, kind, cmp.Or(name, "*"))
}
