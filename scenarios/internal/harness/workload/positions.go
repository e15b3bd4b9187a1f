package workload

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"lockstep/internal/prng"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

const (
	positionsTopic = "DrillPositions"
	// mostFilters is how many filters a master remembers for a group and topic.
	mostFilters = 32
	// mostStories ends the dialogues, so that the smallest drawn tables keep room for the other workloads.
	mostStories = 10
	createPause = 500 * time.Millisecond
)

// New consumer groups meet the rules on positions, in whatever state the faults have left the cluster.
// positions_stories.go has a story for each. There is no probe, because a world's small tables may refuse any new group.
var _ = register(withoutProbe(withDialogue(Workload{Name: setup.PositionsWorkload, SetUp: fitPositions},
	func(c *Client) func(string) dialogue {
		l := &positionsLoad{Client: c, other: newClient(c.Cluster, setup.PositionsWorkload+"-other"), created: map[int]int64{}}
		l.After(createPause, l.createTopic)
		return l.draw
	})))

func withoutProbe(w Workload) Workload {
	w.Probe = nil
	return w
}

// fitPositions makes every topic old.
func fitPositions(_ *prng.Source, s *setup.Setup) bool {
	if s.Strict {
		s.SetKey("youngTopicBytes", "0")
	}
	return s.Strict
}

type positionsLoad struct {
	*Client
	other        *Client       // has connections of its own
	drawn, begun int           // stories
	created      map[int]int64 // by broker group: when it has got the topic
}

// story is what one consumer group does in the only queue of the topic.
type story struct {
	*positionsLoad
	master string
	group  string
	client *wire.Client
	sent   []int64 // the offsets of its messages
}

// draw tells each story once, beginning with any. Each has a consumer group of its own.
func (l *positionsLoad) draw(master string) (all dialogue) {
	if l.created[0] == 0 || l.begun >= mostStories {
		return all
	}
	all.servers = []string{master}
	first := l.Rnd.Intn(len(stories))
	for _, tell := range slices.Concat(stories[first:], stories[:first]) {
		l.drawn++
		s := &story{positionsLoad: l, master: master, group: "drill-story-" + strconv.Itoa(l.drawn), client: wire.Java5}
		d := tell(s)
		all.servers = append(all.servers, d.servers...)
		all.exchanges = slices.Concat(all.exchanges, []exchange{s.send()}, d.exchanges)
	}
	return all
}

// createTopic goes on until every broker group has the topic.
func (l *positionsLoad) createTopic() {
	for group := range l.Setup.Groups {
		if master := l.masterOf(group); master != "" && l.created[group] == 0 {
			l.askOnce(setup.Addr(master, setup.BrokerPort), sealed(topicUpdate(positionsTopic, 1)), func(f *wire.Frame) {
				if succeeded(f) {
					l.created[group] = l.World.Now()
				}
			})
		}
	}
	if len(l.created) < l.Setup.Groups && !l.Healing && !l.Load.Stopped {
		l.After(createPause, l.createTopic)
	}
}

// settled reports that some servers run, and that no fault has touched them lately.
func (l *positionsLoad) settled(servers ...string) bool {
	down := func(name string) bool { return name == "" || l.World.Machine(name) == nil }
	return !slices.ContainsFunc(servers, down) && l.talk.undisturbed(servers, faultmodel.Lately(l.World.Now()))
}

// as gives a request the language and version of the story's client.
func (s *story) as(f wire.Frame) wire.Frame {
	s.client.Announce(&f.Head)
	return f
}

func (s *story) atMaster() party { return brokerParty(s.Client, s.master) }

func (s *story) send() exchange {
	properties := storage.AppendProperty(nil, storage.PropTags, "A")
	h := &wire.SendMessageRequest{ProducerGroup: s.group, Topic: positionsTopic, Properties: string(properties)}
	return s.atMaster().gets("a send", wire.NewRequest(wire.ReqSendMessage, 0, h, []byte(s.group)), func(f *wire.Frame) outcome {
		stored, err := judge.AnswerOf(f)
		if len(s.sent) == 0 {
			s.begun++
		}
		s.sent = append(s.sent, stored.QueueOffset)
		return differs(err, nil)
	})
}

func (s *story) waits(d time.Duration) exchange {
	return exchange{"a pause", func(done func(outcome)) { s.After(d, func() { done(outcome{}) }) }}
}

// member is a push consumer that begins at the end.
func (s *story) member(tags string) wire.ConsumerData {
	return wire.ConsumerData{GroupName: s.group, ConsumeType: wire.ConsumePassively, MessageModel: wire.ModelClustering,
		ConsumeFromWhere: wire.ConsumeFromLast, Subscriptions: []wire.SubscriptionData{{Topic: positionsTopic, SubString: tags}}}
}

func (s *story) joins(at party, d wire.ConsumerData) exchange {
	body := wire.MarshalBody(wire.HeartbeatData{ClientID: s.group, ConsumerDataSet: []wire.ConsumerData{d}})
	return at.does("a heartbeat", s.as(request(wire.ReqHeartbeat, body)))
}

// pulls makes a member's pull from an offset that is known only when its turn has come.
func (s *story) pulls(at party, about string, offset func() int64, judge func(*wire.Frame) outcome) exchange {
	return at.asks(about, func() wire.Frame {
		return s.as(headerRequest(wire.ReqPull, wire.PullRequest{ConsumerGroup: s.group, Topic: positionsTopic, QueueOffset: offset(), MaxMsgNums: 8}))
	}, judge)
}

func (s *story) commits(offset func() int64, judge func(*wire.Frame) outcome) exchange {
	return s.atMaster().asks("a commit", func() wire.Frame {
		h := wire.UpdateOffsetRequest{ConsumerGroup: s.group, Topic: positionsTopic, CommitOffset: offset()}
		return s.as(headerRequest(wire.ReqUpdateConsumerOffset, h))
	}, judge)
}

// isTold asks where the group begins, and demands an offset that passes a test. Retention excuses any answer.
func (s *story) isTold(about string, right func(offset int64) bool) exchange {
	query := s.as(headerRequest(wire.ReqQueryConsumerOffset, wire.QueryOffsetRequest{ConsumerGroup: s.group, Topic: positionsTopic}))
	return s.atMaster().asks(about, func() wire.Frame { return query }, func(f *wire.Frame) outcome {
		told := wire.OffsetResponse{Offset: noOffset}
		if f.Head.Code != wire.CodeQueryNotFound && (f.Head.Code != wire.CodeSuccess || f.Header(&told) != nil) {
			return refusalOf(f)
		}
		if right(told.Offset) {
			return outcome{}
		}
		problem := fmt.Sprintf("it says %d, and the story's messages have the offsets %v", told.Offset, s.sent)
		return outcome{refused: s.Truth.Expired(setup.GroupName(0)) > 0, problem: problem}
	})
}

// noOffset stands for the answer that a group has no offset.
const noOffset = -1

// nth is the offset of one of the story's messages, plus a distance.
func (s *story) nth(i int, plus int64) func() int64 { return func() int64 { return s.sent[i] + plus } }

func anyOutcome(*wire.Frame) outcome { return outcome{} }
