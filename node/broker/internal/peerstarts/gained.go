package peerstarts

import (
	"slices"
	"strings"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/fifo"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/names"
	"lockstep/node/wire"
)

const (
	// maxGained bounds the topics that wait. The groups of a further one are asked about when they come.
	maxGained = 1 << 14
	// After a silence, a topic's masters are asked again every gainedPause, for an hour.
	gainedPause = 30 * time.Second
	gainedTries = 120
)

// gainedTopics were created at this master, and may have groups elsewhere. One is worked on at a time.
type gainedTopics struct {
	young  fifo.Queue[gainedTopic] // by due
	again  fifo.Queue[gainedTopic] // by notBefore
	active bool
}

type gainedTopic struct {
	name      string
	due       ha.LogOffset
	notBefore node.Time
	tries     int
}

// Created takes a topic that is new to this broker. Every group begins a young queue at its first message anyway. So the
// question waits until half of youngTopicBytes is used up, and a burst of new topics costs nothing at once.
func (sv *Service) Created(topic string) {
	g := &sv.gained
	ofOneGroup := strings.HasPrefix(topic, names.RetryPrefix) || strings.HasPrefix(topic, names.DLQPrefix)
	if sv.log.IsMaster() && sv.HasPeers() && !ofOneGroup && g.young.Len()+g.again.Len() < maxGained {
		g.young.Push(gainedTopic{name: topic, due: sv.log.End() + ha.LogOffset(sv.o.YoungTopicBytes/2)})
	}
}

// SettleGained begins with the next topic that is due. It comes after all that appends to the log.
func (sv *Service) SettleGained() {
	for g := &sv.gained; sv.gainedDeadline() <= sv.env.Now.Mono; {
		from := &g.again
		if sv.hasAgedTopic() {
			from = &g.young
		}
		topic := from.Pop()
		if _, exists := sv.metadata.Topic(topic.name); exists && sv.log.IsMaster() {
			g.active = true
			sv.listGroups(topic)
		}
	}
}

func (sv *Service) hasAgedTopic() bool {
	return sv.gained.young.Len() > 0 && sv.gained.young.Front().due < sv.log.End()
}

func (sv *Service) gainedDeadline() node.Time {
	switch g := &sv.gained; {
	case g.active:
	case sv.hasAgedTopic():
		return sv.env.Now.Mono
	case g.again.Len() > 0:
		return g.again.Front().notBefore
	}
	return node.Never
}

func (sv *Service) listGroups(topic gainedTopic) {
	var groups []string
	p := &poll{code: wire.ReqGetStartedGroups, header: wire.StartRequest{Topic: topic.name}}
	p.take = func(f *wire.Frame) bool {
		var listed wire.GroupList
		err := wire.UnmarshalBody(f.Body, &listed)
		groups = append(groups, listed.GroupList...)
		return err == nil
	}
	p.done = func(silent bool) {
		slices.Sort(groups)
		sv.adopt(topic, slices.Compact(groups), silent)
	}
	sv.ask(p)
}

// adopt takes over the starts of groups one by one. silent says that the list may lack some.
func (sv *Service) adopt(topic gainedTopic, groups []string, silent bool) {
	for i, group := range groups {
		k := metadata.OffsetKey{Group: group, Topic: topic.name}
		if names.CheckGroupName(group) != "" || sv.metadata.HasStarted(k) || !sv.log.IsMaster() {
			continue
		}
		sv.Find(k, func(found Found) {
			if found.Elsewhere {
				sv.consumers.AdoptStart(k, found.Start)
			}
			sv.adopt(topic, groups[i+1:], silent || found.Silent)
		})
		return
	}
	sv.gained.active = false
	topic.tries++
	if silent && topic.tries < gainedTries {
		topic.notBefore = sv.env.Now.Mono.Add(gainedPause)
		sv.gained.again.Push(topic)
	}
}
