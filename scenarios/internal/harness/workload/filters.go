package workload

import (
	"slices"
	"strconv"
	"time"

	"lockstep/checker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

const (
	filterTopic = "DrillFilters"
	filterGroup = "drill-filters"
	// filterWait is how long a pull or a pop may be held. Several messages come meanwhile.
	filterWait = 3 * time.Second
)

// Consumers wait for messages with a tag or with a drawn SQL92 expression, by pull and by pop. They must get only
// what their filter selects, and a pull may pass over nothing of that. The broker's invariants see one that sleeps beside it.
var _ = register(Workload{Name: "filters", Probe: probePull, Topics: []Topic{{filterTopic, 1}}, Needs: noPropertyFilters,
	Start: func(c *Client) {
		l := &filterLoad{Client: c, articles: map[string]article{}, stored: map[int64]article{}}
		l.popped = l.drawFilter()
		c.Every(700*time.Millisecond, l.send)
		c.Every(1500*time.Millisecond, l.pull)
		c.Every(filterWait, l.pop)
		c.Every(4*time.Second, l.pullBadly)
		c.Finish = l.finish
	},
})

type filterLoad struct {
	*Client
	articles map[string]article // by key
	stored   map[int64]article  // by the queue offset of its acknowledgement
	end      int64              // of the queue, as far as acknowledgements show
	passed   []passedOver
	popped   subscription // a pop consumer keeps its filter
}

// subscription is a filter and its type.
type subscription struct {
	expression
	kind string
}

// passedOver is a queue offset that an answer has left out.
type passedOver struct {
	offset int64
	filter expression
}

func (l *filterLoad) drawFilter() subscription {
	if l.Rnd.Chance(1, 3) {
		return subscription{byTag, wire.ExpressionTag}
	}
	return subscription{drawExpression(l.Rnd, 2), wire.ExpressionSQL92}
}

func (l *filterLoad) send() {
	key, a := "article-"+strconv.Itoa(len(l.articles)), drawArticle(l.Rnd)
	l.articles[key] = a
	h := &wire.SendMessageRequest{ProducerGroup: filterGroup, Topic: filterTopic, DefaultTopic: "TBW102", DefaultTopicQueueNums: 1,
		Properties: string(storage.AppendProperty(a.properties(), "UNIQ_KEY", key))}
	l.Ask(l.Broker(), wire.NewRequest(wire.ReqSendMessage, 0, h, []byte(key)), func(f *wire.Frame) {
		if at, err := judge.AnswerOf(f); err == nil {
			l.stored[at.QueueOffset], l.end = a, at.QueueOffset+1
		}
	})
}

func (l *filterLoad) pullRequest(from int64, kind, text string) wire.Frame {
	f := wire.NewRequest(wire.ReqPull, 0, &wire.PullRequest{ConsumerGroup: filterGroup, Topic: filterTopic, QueueOffset: from, MaxMsgNums: 32,
		SysFlag: wire.PullSuspend | wire.PullSubscription, SuspendTimeoutMillis: filterWait.Milliseconds(), ExpressionType: kind, Subscription: text}, nil)
	wire.Seal(&f) // a damaged expression would mean something else
	return f
}

// pull mostly waits at the end of the queue.
func (l *filterLoad) pull() {
	filter, from := l.drawFilter(), setup.Pick(l.Rnd, l.end, l.end, l.Rnd.Between(0, l.end))
	l.AskAny(l.Broker(), l.pullRequest(from, filter.kind, filter.text), func(f *wire.Frame) {
		if f.Head.Code == wire.CodeSubscriptionParseFailed {
			l.Fail("filters", "refused", "the filter %q is refused: %s", filter.text, f.Head.Remark)
		}
		h, err := f.PullResponse()
		if err != nil || (f.Head.Code != wire.CodeSuccess && f.Head.Code != wire.CodePullRetryImmediately) {
			return
		}
		delivered := l.judgeDelivery(filter.expression, f.Body)
		for offset := max(from, h.MinOffset); offset < h.NextBeginOffset; offset++ {
			if !slices.Contains(delivered, offset) {
				l.passed = append(l.passed, passedOver{offset, filter.expression})
			}
		}
	})
}

func (l *filterLoad) pullBadly() {
	text := drawBadExpression(l.Rnd)
	l.Ask(l.Broker(), l.pullRequest(0, wire.ExpressionSQL92, text), func(*wire.Frame) {
		l.Fail("filters", "accepted", "a pull with the filter %q gets messages", text)
	})
}

func (l *filterLoad) pop() {
	h := &wire.PopRequest{ConsumerGroup: filterGroup + "-pop", Topic: filterTopic, QueueID: wire.AllQueues, MaxMsgNums: 8, InitMode: wire.PopFromFirst,
		InvisibleTime: leastInvisible.Milliseconds(), PollTime: filterWait.Milliseconds(), ExpType: l.popped.kind, Exp: l.popped.text}
	f := wire.NewRequest(wire.ReqPop, 0, h, nil)
	wire.Seal(&f)
	l.Ask(l.Broker(), f, func(f *wire.Frame) {
		var answer wire.PopResponse
		if f.Header(&answer) != nil {
			return
		}
		for _, offset := range l.judgeDelivery(l.popped.expression, f.Body) {
			ack := answer.Handle(setup.GroupName(0), 0, offset).Ack(h.ConsumerGroup, filterTopic)
			l.Ask(l.Broker(), wire.NewRequest(wire.ReqAck, 0, ack, nil), nil)
		}
	})
}

// judgeDelivery demands that the filter selects each record, and returns their queue offsets.
func (l *filterLoad) judgeDelivery(filter expression, records []byte) (delivered []int64) {
	for len(records) > 0 {
		rec, err := checker.ParseRecord(records)
		key := string(rec.Property("UNIQ_KEY"))
		if a, sent := l.articles[key]; err != nil || !sent || !filter.selects(a) {
			l.Fail("filters", "unwanted", "the filter %q delivers %q with %+v (%v)", filter.text, key, a, err)
			break
		}
		l.Mark("filtered message delivered")
		delivered = append(delivered, rec.QueueOffset)
		records = records[rec.Size:]
	}
	return delivered
}

// finish judges what was passed over. That needs an offset to name one message throughout the run.
func (l *filterLoad) finish(func(string, int64)) {
	if l.Judge.Checks.Skips(checker.FilterMatches, !l.Setup.Strict || l.Setup.Lossy()) {
		return
	}
	for _, p := range l.passed {
		if a, known := l.stored[p.offset]; known && p.filter.selects(a) {
			l.Fail("filters", "passed-over", "the filter %q passes over offset %d with %+v", p.filter.text, p.offset, a)
			return
		}
	}
}
