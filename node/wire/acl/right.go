package acl

import (
	"cmp"
	"strings"
)

// Right is what a request needs. Nobody holds the zero Right.
type Right struct {
	holder                 holder
	cluster, topic, group  Action // one action of each set is enough
	topicField, groupField string // header fields that name the resources
	from                   source
}

// holder says who can hold a right.
type holder uint8

const (
	nobody holder = iota
	everyone
	users
	usersAndNodes
	superUsers
	nodes
	relays
)

// source says where a request names its topics and groups.
type source uint8

const (
	headerFields source = iota
	sendHeader
	heartbeatBody
	lockBody
	groupBody
	groupListBody
	topicListBody
	checkBody
	unregisterHeader
	batchAckBody
	assignmentBody
	requestModeBody
)

// Rights that name no header field.
var (
	// Public needs no credentials. docs/reference/access.md must list each use.
	Public = Right{holder: everyone}
	// AnyUser needs a valid signature. The handler checks the rest, for example with MayRead.
	AnyUser = Right{holder: users}
	// Super is for requests about users and rules.
	Super = Right{holder: superUsers}
	// Node needs a node's certificate. No user holds it.
	Node = Right{holder: nodes}
	// Relay needs a node's certificate, on a connection that carries a client's requests.
	Relay = Right{holder: relays}
	// DataLoss is for operator actions that can lose acknowledged messages.
	DataLoss = Cluster(LoseData)

	// Send is Pub on the topic of a send header.
	Send = Right{holder: users, topic: Pub, from: sendHeader}
	// Consume is Sub on the fields topic and consumerGroup.
	Consume = Topic("topic", Sub).And(Group("consumerGroup", Sub))
	// Heartbeat is Sub on each consumer group and subscribed topic in the body.
	Heartbeat = Right{holder: users, topic: Sub, group: Sub, from: heartbeatBody}
	// Unregister is Sub on the consumer group, if the request names one.
	Unregister = Right{holder: users, group: Sub, from: unregisterHeader}
	// Lock is Sub on the group and on each queue's topic in the body.
	Lock = Right{holder: users, topic: Sub, group: Sub, from: lockBody}
	// CheckSubscription is Sub on the group in the body.
	CheckSubscription = Right{holder: users, group: Sub, from: checkBody}
	// BatchAck is Sub on each group and topic in the body.
	BatchAck = Right{holder: users, topic: Sub, group: Sub, from: batchAckBody}
	// QueryAssignment is Sub on the group and topic in the body.
	QueryAssignment = Right{holder: users, topic: Sub, group: Sub, from: assignmentBody}
	// SetRequestMode is Update on the group in the body.
	SetRequestMode = Right{holder: users, group: Update, from: requestModeBody}
	// CreateGroup is Create on the group in the body.
	CreateGroup = Right{holder: users, group: Create, from: groupBody}
	// CreateGroups is Create on each group in the body.
	CreateGroups = Right{holder: users, group: Create, from: groupListBody}
	// CreateTopics is Create on each topic in the body.
	CreateTopics = Right{holder: users, topic: Create, from: topicListBody}
)

// Cluster needs one of the actions on the cluster.
func Cluster(a Action) Right { return Right{holder: users, cluster: a} }

// Topic needs one of the actions on the topic that a header field names. If the request
// leaves the field out, it needs the action on all topics.
func Topic(field string, a Action) Right { return Right{holder: users, topic: a, topicField: field} }

// Group is like Topic, for consumer groups.
func Group(field string, a Action) Right { return Right{holder: users, group: a, groupField: field} }

// And joins rights on different kinds of resource.
func (r Right) And(o Right) Right {
	r.cluster, r.topic, r.group = cmp.Or(r.cluster, o.cluster), cmp.Or(r.topic, o.topic), cmp.Or(r.group, o.group)
	r.topicField, r.groupField = cmp.Or(r.topicField, o.topicField), cmp.Or(r.groupField, o.groupField)
	return r
}

// OrNode extends a right of users to nodes.
func (r Right) OrNode() Right {
	if r.holder == users {
		r.holder = usersAndNodes
	}
	return r
}

// String describes the right for documents and refusals.
func (r Right) String() string {
	var parts []string
	for i, a := range []Action{r.cluster, r.topic, r.group} {
		if a != 0 {
			parts = append(parts, [...]string{"cluster ", "topic ", "group "}[i]+a.String())
		}
	}
	text := cmp.Or(strings.Join(parts, ", and "), "any user")
	return [...]string{nobody: "denied", everyone: "public", users: text, usersAndNodes: text + ", or node", superUsers: "super user", nodes: "node", relays: "relaying node"}[r.holder]
}

// Request describes a row of a dispatch table.
type Request struct {
	Code  int32
	Name  string
	Right Right
}

// NodeCodes lists the requests that nodes may send in their own name.
func NodeCodes(rows []Request) (codes []int32) {
	for _, r := range rows {
		if r.Right.holder == nodes || r.Right.holder == usersAndNodes {
			codes = append(codes, r.Code)
		}
	}
	return codes
}
