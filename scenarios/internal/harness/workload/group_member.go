package workload

import (
	"strconv"
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/load"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/scenarios/internal/harness/stockclient"
	"lockstep/sim"
)

const memberSuspend = 2 * time.Second

// handlerTimes lets half of the members lag behind their pulls. The longest time outlasts a failover and a route poll.
var handlerTimes = []time.Duration{0, 0, 0, 300 * time.Millisecond, 3 * time.Second, 20 * time.Second}

// member is one process of the workload "group". Its consumer subscribes to all messages.
type member struct {
	*stockclient.Consumer
	group *consumerGroup
	// handlerTime is how long it takes to consume a message that it has fetched.
	handlerTime time.Duration
	spins       []int // by queue; see checkNoSpin
}

func newMember(g *consumerGroup, number int) *member {
	id := "x-member" + strconv.Itoa(number)
	config := stockclient.Config{
		Client: setup.Pick(g.Rnd, pushClientsOf(g.Setup, wire.Java4, wire.Java5, wire.Go)...),
		ID:     id, Group: setup.RebalancingGroup, Queues: int32(g.Setup.Queues), Suspend: memberSuspend,
		Subscriptions: []stockclient.Subscription{{Topic: setup.Topic, Kind: wire.ExpressionTag, Text: "*"}},
		FromLast:      g.Rnd.Chance(1, 2),
	}
	// A member may get the list of members from a healthy broker group, if its topic has several.
	listsElsewhere := g.Rnd.Chance(1, 2)
	routeEvery := setup.Pick(g.Rnd, 1, 3, 6)
	config.RoutePolls = stockclient.Schedule{Every: routeEvery, Next: routeEvery - g.Rnd.Intn(routeEvery)}
	config.Heartbeats = config.RoutePolls

	m := &member{group: g, spins: make([]int, g.Setup.Queues)}
	m.handlerTime = setup.Pick(prng.New(prng.Hash(g.Seed, prng.HashString(id))), handlerTimes...)
	post := load.NewPostman(func() { g.World.Wake(id) }, func(_ string, f *wire.Frame) { m.Serve(f) })
	m.Consumer = stockclient.New(config, consumerWorld{g.Client}, post, m)
	m.Hooks = stockclient.Hooks{Tick: m.followScript, Began: m.began, Misread: m.checkFreshStart, Answered: m.answered, Found: m.commitWithAnswer}
	if listsElsewhere {
		m.Members = g.joinedIDs
	}
	g.World.Add(sim.NodeSpec{Name: id, Steady: true, Boot: func(sim.Life) (node.Machine, sim.Doer, error) { return post, nil, nil }})
	return m
}

// FindRoute draws a name server or proxy for each poll. Java keeps one until it fails, and Go takes them in turn.
func (m *member) FindRoute(found func(stockclient.Route)) {
	s := m.group.Setup
	addr := setup.Addr(setup.NamesrvNode(m.group.routeServer(s.Namesrvs)), setup.NamesrvPort)
	if s.Proxies > 0 {
		addr = setup.Addr(setup.ProxyNode(m.group.routeServer(s.Proxies)), setup.ProxyPort)
	}
	m.Ask(addr, wire.NewRequest(wire.ReqGetRoute, 0, &wire.RouteRequest{Topic: setup.Topic}, nil), func(answer *wire.Frame) {
		found(firstGroupIn(answer))
	})
}

// firstGroupIn reads the answer to a route request.
func firstGroupIn(answer *wire.Frame) stockclient.Route {
	var route wire.RouteData
	if succeeded(answer) && wire.UnmarshalBody(answer.Body, &route) == nil {
		for _, b := range route.BrokerDatas {
			if b.BrokerName == setup.GroupName(0) {
				return b.BrokerAddrs
			}
		}
	}
	return nil
}

// Deliver records a delivery.
func (m *member) Deliver(rec *checker.Record) string {
	d := delivery{placeOf(rec), m.group.World.Now()}
	m.group.history.deliveries = append(m.group.history.deliveries, d)
	return d.key
}

// Garbled fails the run.
func (m *member) Garbled(err error) {
	m.group.Fail(positionJudge, "wrong-message", "a member gets a record that does not parse: %v", err)
}

// IsHandling lets no handler end while the script says so.
func (m *member) IsHandling(msg stockclient.Message) bool {
	return m.group.script.Busy || time.Duration(m.group.World.Now()-msg.FetchedAt) < m.handlerTime
}

// Handled records what was consumed.
func (m *member) Handled(_ *stockclient.Queue, messages []stockclient.Message) {
	for _, msg := range messages {
		m.group.history.consumed = append(m.group.history.consumed, msg.Name)
	}
}

func (m *member) followScript() {
	if m.group.script.Busy && !m.Joined() {
		m.Join()
	}
}

func (m *member) began(q *stockclient.Queue) {
	m.spins[q.ID] = 0
	m.group.Mark(QueueTaken)
}

// answered judges the end of a pull.
func (m *member) answered(q *stockclient.Queue, a *stockclient.Answer) (pause time.Duration) {
	switch {
	case a.Failed:
		m.spins[q.ID] = 0
	case a.Head.Code == wire.CodePullOffsetMoved:
		m.checkNoRepeat(q, a)
		if a.NextBeginOffset <= q.Position {
			m.group.Mark(MovedBack)
		}
	case m.checkNoSpin(q, a):
		return stockclient.BriefPause
	}
	return 0
}

// commitWithAnswer sometimes gives the judges an acknowledged commit, which stock clients never make. A broker takes
// such a commit for a tool's, and trusts it (Q4). So it goes straight to the master that has just served the position.
func (m *member) commitWithAnswer(q *stockclient.Queue) {
	g := m.group
	if !g.Rnd.Chance(1, 4) || q.Progress == stockclient.NoOffset {
		return
	}
	master := g.One("@master/a")
	if epoch, _ := g.Judge.Serving(master); epoch == 0 {
		return
	}
	addr := setup.Addr(master, setup.BrokerPort)
	proxyKnowsMaster := isProxy(q.ServedBy) && g.history.steadyFor(g.World.Now()) > time.Second
	if q.ServedBy == addr || proxyKnowsMaster {
		m.Ask(addr, q.CommitRequest(), func(*wire.Frame) {})
	}
}
