package workload

import (
	"slices"
	"strconv"
	"time"

	"lockstep/checker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/scenarios/internal/harness/stockclient"
)

const (
	// stopTime is how long a process takes to be replaced. Its last requests have half of that, before its connections close.
	stopTime = 50 * time.Millisecond
	// applicationSuspend is longer than a job runs.
	applicationSuspend = 4 * time.Second
	// unsuggestedID is the first of the broker ids that a route gives to brokers which get only heartbeats.
	unsuggestedID = 1000
)

// pushProcess runs a stock push consumer at its defaults. A broadcasting one begins at the first message, and others at the end.
type pushProcess struct {
	*Client
	app            *subscriberApp
	id, subscriber string

	consumer    *stockclient.Consumer // of its last start
	release     release
	handlerTime time.Duration
}

func newPushProcess(a *subscriberApp, name, subscriber string) *pushProcess {
	p := &pushProcess{Client: newClient(a.Cluster, name), app: a, id: name, subscriber: subscriber}
	p.onRequest = func(f *wire.Frame) { p.consumer.Serve(f) }
	return p
}

func (p *pushProcess) start(r release) {
	config := stockclient.Config{
		Client: p.app.client, ID: p.id, Group: applicationGroup, Queues: applicationQueues, Suspend: applicationSuspend,
		Subscriptions: p.app.subscriptions(r), Broadcasts: p.app.broadcasts, FromLast: !p.app.broadcasts,
		RoutePolls: stockclient.Schedule{Every: 2, Next: 1}, Heartbeats: stockclient.Schedule{Every: 2, Next: 2},
	}
	if p.app.keepsRoute {
		config.RoutePolls.Every = 5
	}
	c := stockclient.New(config, consumerWorld{p.Client}, p.post, p)
	c.Hooks = stockclient.Hooks{Reports: p.app.excuseOverlap, Answered: p.answered}
	p.consumer, p.release = c, r
	p.handlerTime = p.app.upTo(p.app.handlerTime)
	p.After(stopTime, func() { c.Start(stockclient.TickPeriod) })
}

// stop commits and says goodbye, unless the process is killed.
func (p *pushProcess) stop() {
	if p.consumer == nil { // it has begun in an outage, and found no master yet
		return
	}
	if killed := p.Rnd.Chance(1, 4); !killed {
		p.consumer.Leave()
	}
	p.consumer.Stop(stopTime / 2)
}

func (a *subscriberApp) subscriptions(r release) (all []stockclient.Subscription) {
	for _, topic := range a.topics {
		tags := r.tags(topic)
		if len(tags) == 0 {
			continue
		}
		if a.ownTags {
			a.starts++
			tags = append(tags, "start"+strconv.Itoa(a.starts))
		}
		s := stockclient.Subscription{Topic: topic}
		s.Kind, s.Text = a.filter(tags)
		if s.Kind == wire.ExpressionTag {
			s.Tags = tags
		}
		all = append(all, s)
	}
	return all
}

// answered may end the connection, so that the queue's next pull opens a new one.
func (p *pushProcess) answered(q *stockclient.Queue, a *stockclient.Answer) time.Duration {
	if p.app.reconnects && !p.Healing && !a.Failed && p.Rnd.Chance(1, 4) {
		p.After(0, func() { p.post.HangUp(q.ServedBy) })
		return stockclient.BriefPause
	}
	return pauseIfEmpty(q, a)
}

// pauseIfEmpty keeps a broker that cannot hold pulls from using up the world's steps.
func pauseIfEmpty(q *stockclient.Queue, a *stockclient.Answer) time.Duration {
	if a.NextBeginOffset == q.Position {
		return stockclient.BriefPause
	}
	return 0
}

// FindRoute asks no name server, so a new route is never outdated. Only an application that keeps its route knows the other brokers.
func (p *pushProcess) FindRoute(found func(stockclient.Route)) {
	if p.isStranded() {
		found(stockclient.Route{0: setup.Addr(p.firstSlave(), setup.BrokerPort)})
		return
	}
	addr := p.app.addressOf(0, p.Rnd.Intn(2))
	route := stockclient.Route{0: addr}
	if p.Setup.Proxies == 0 && p.app.masterOf(0) == "" {
		route = stockclient.Route{1: addr}
	}
	for i := 0; p.app.keepsRoute && i < p.Setup.Replicas; i++ {
		if other := setup.Addr(setup.BrokerNode(0, i), setup.BrokerPort); other != addr {
			route[unsuggestedID+int64(i)] = other
		}
	}
	found(route)
}

// askForOwnStatus plays "mqadmin consumerStatus". The master's call and its answer pass through the slave.
func (p *pushProcess) askForOwnStatus() {
	h := &wire.ConsumerRunningInfoRequest{ConsumerGroup: applicationGroup, ClientID: p.id}
	if master := p.One("@master/a"); master != "" {
		p.Ask(setup.Addr(master, setup.BrokerPort), wire.NewRequest(wire.ReqGetConsumerRunningInfo, 0, h, nil), func(*wire.Frame) { p.Mark(StrandedAnswers) })
	}
}

func (p *pushProcess) isStranded() bool {
	return p.app.name == Stranded && p.app.processes[1].consumer == p
}

func (p *pushProcess) firstSlave() string {
	if first := setup.BrokerNode(0, 0); first != p.app.masterOf(0) {
		return first
	}
	return setup.BrokerNode(0, 1)
}

// Deliver names a message by its id.
func (p *pushProcess) Deliver(rec *checker.Record) string { return string(rec.Body) }

// Garbled fails the run.
func (p *pushProcess) Garbled(err error) {
	p.Fail(checker.SubscriptionJudge, "wrong-message", "%s gets a record that does not parse: %v", p.id, err)
}

// IsHandling gives each message the same time.
func (p *pushProcess) IsHandling(m stockclient.Message) bool {
	return time.Duration(p.World.Now()-m.FetchedAt) < p.handlerTime
}

// Handled tells the judge. Clients do not evaluate SQL92 again, so a message can come for which this release has no handler.
func (p *pushProcess) Handled(q *stockclient.Queue, messages []stockclient.Message) {
	for _, m := range messages {
		if slices.Contains(p.release, wish{q.Topic, m.Tag}) {
			p.app.judge.Consume(p.subscriber, m.Name)
		} else {
			p.app.judge.Unwanted(p.subscriber, m.Name)
		}
	}
	if p.isStranded() && p.consumer.Owned(q.Topic, 0) == nil {
		p.Mark(StrandedShares)
		p.askForOwnStatus()
	}
	p.app.excuseOverlap(q)
	p.app.noteFinished(q, messages)
}
