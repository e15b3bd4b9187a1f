package stockclient

import (
	"slices"
	"time"

	"lockstep/node/wire"
)

// TickPeriod is the time from one periodic commit and rebalance to the next, about a tenth of the real clients' period.
const TickPeriod = 2 * time.Second

// Config is what an application sets before it starts a consumer.
type Config struct {
	Client    *wire.Client
	ID, Group string
	// Subscriptions has one entry for each topic, and Queues is the number of queues in each.
	Subscriptions []Subscription
	Queues        int32
	// Broadcasts says that it takes all queues from their first message, and commits nothing.
	Broadcasts bool
	// FromLast says where it begins if its group has no offset: at the end of a queue, or else at 0.
	FromLast bool
	// Suspend is how long a broker may hold its pulls. It must be shorter than requestTimeout.
	Suspend                time.Duration
	RoutePolls, Heartbeats Schedule
}

// Subscription is a filter on one topic.
type Subscription struct {
	Topic      string
	Kind, Text string // such as wire.ExpressionTag and "A || B"
	// Tags are those of a tag filter, which the client applies again. They are nil for "*" and for SQL92.
	Tags []string
}

// Schedule is a period in ticks.
type Schedule struct {
	Every int
	Next  int // 1 is the next tick
}

// due counts one tick.
func (s *Schedule) due() bool {
	s.Next--
	if s.Next > 0 {
		return false
	}
	s.Next = s.Every
	return true
}

// Consumer is a push consumer in one process. Once it has stopped, it does nothing more.
type Consumer struct {
	Config
	Hooks

	world     World
	transport Transport
	app       Application

	route   Route
	dialled []string
	joined  bool
	stopped bool
	version int64 // of its subscriptions
	round   int   // counts the rebalances; only the newest acts on its answer
	queues  []*Queue

	hadQueue map[queueName]bool // since it has joined
	connects map[string]int     // by address
}

// New returns a consumer that has not started.
func New(config Config, w World, t Transport, app Application) *Consumer {
	return &Consumer{Config: config, world: w, transport: t, app: app, hadQueue: map[queueName]bool{}, connects: map[string]int{}}
}

// Start finds the route and joins the group. Like the real clients, it rebalances only after the answer to its first heartbeat.
func (c *Consumer) Start(firstTick time.Duration) {
	if c.stopped {
		return
	}
	c.joined = true
	c.raiseVersion()
	c.pollRoute(func() { c.heartbeat(c.rebalance) })
	c.later(firstTick, c.tick)
}

// Leave commits and drops all queues, and says goodbye. The process keeps its route and its connections.
func (c *Consumer) Leave() {
	for _, q := range c.queues {
		q.commit()
	}
	c.queues, c.joined = nil, false
	clear(c.hadQueue)
	h := &wire.UnregisterClientRequest{ClientID: c.ID, ConsumerGroup: c.Group}
	for _, addr := range c.route.addresses() {
		c.Ask(addr, wire.NewRequest(wire.ReqUnregisterClient, 0, h, nil), func(*wire.Frame) {})
	}
}

// Join enters the group again after Leave.
func (c *Consumer) Join() {
	c.joined = true
	c.raiseVersion()
	c.heartbeat(func() {})
	c.rebalance()
}

// Stop ends the process, whose connections close after a time. Without Leave before it, the process is killed.
func (c *Consumer) Stop(closeAfter time.Duration) {
	c.stopped = true
	c.queues, c.joined = nil, false
	c.world.After(closeAfter, func() {
		for _, addr := range c.dialled {
			c.transport.HangUp(addr)
		}
	})
}

// Joined reports that the consumer has started or joined, and not left since.
func (c *Consumer) Joined() bool { return c.joined }

// Serve takes a broker's request.
func (c *Consumer) Serve(f *wire.Frame) {
	if f.Head.Code == wire.ReqConsumerIDsChanged {
		c.rebalance()
	}
}

func (c *Consumer) running() bool { return !c.stopped && !c.world.Over() }

// later calls do after a time, if the process still runs.
func (c *Consumer) later(d time.Duration, do func()) {
	c.world.After(d, func() {
		if c.running() {
			do()
		}
	})
}

// tick does the periodic work. Route polls and heartbeats have their own periods, so a new master may see a pull first.
func (c *Consumer) tick() {
	for _, q := range c.queues {
		q.commit()
	}
	if c.Tick != nil {
		c.Tick()
	}
	hurries := c.world.Healed() || c.route == nil
	beats := c.Heartbeats.due() || hurries
	proceed := func() {
		if beats {
			c.heartbeat(func() {})
		}
		c.rebalance()
	}
	if c.RoutePolls.due() || hurries {
		c.pollRoute(proceed)
	} else {
		proceed()
	}
	c.later(TickPeriod, c.tick)
}

func (c *Consumer) raiseVersion() {
	c.version = max(c.version, c.world.Now()/int64(time.Millisecond))
}

// heartbeat goes to every broker of the route. then is called when the first of them has answered or failed.
func (c *Consumer) heartbeat(then func()) {
	if !c.joined {
		return
	}
	request := c.heartbeatRequest()
	for i, addr := range c.route.addresses() {
		c.Ask(addr, request, func(*wire.Frame) {
			if i == 0 {
				then()
			}
		})
	}
}

func (c *Consumer) heartbeatRequest() wire.Frame {
	d := wire.ConsumerData{GroupName: c.Group, ConsumeType: wire.ConsumePassively, MessageModel: wire.ModelClustering}
	if c.Broadcasts {
		d.MessageModel = wire.ModelBroadcasting
	}
	d.ConsumeFromWhere = wire.ConsumeFromFirst
	if c.FromLast {
		d.ConsumeFromWhere = wire.ConsumeFromLast
	}
	for _, s := range c.Subscriptions {
		data := wire.SubscriptionData{Topic: s.Topic, ExpressionType: c.kindOf(s), SubString: s.Text, SubVersion: c.version}
		d.Subscriptions = append(d.Subscriptions, data)
	}
	body := wire.MarshalBody(wire.HeartbeatData{ClientID: c.ID, ConsumerDataSet: []wire.ConsumerData{d}})
	return wire.NewRequest(wire.ReqHeartbeat, 0, nil, body)
}

// kindOf is the expression type that the client writes.
func (c *Consumer) kindOf(s Subscription) string {
	if c.Client.LacksSelectors {
		return ""
	}
	return s.Kind
}

// passes reports that the client's own filter lets a message through.
func (s Subscription) passes(tag string) bool { return s.Tags == nil || slices.Contains(s.Tags, tag) }
