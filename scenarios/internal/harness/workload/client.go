package workload

import (
	"slices"
	"strings"
	"time"

	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/scenarios/internal/harness/cluster"
	"lockstep/scenarios/internal/harness/load"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

// Client is a workload's node. No fault is injected at it, so it also reaches servers that are cut off.
type Client struct {
	*cluster.Cluster
	Rnd *prng.Source
	// Drain runs the healed world until the workload is done, and reports whether the world found nothing. It may be nil.
	Drain func() bool
	// Finish judges the workload at the end of the run. It may be nil.
	Finish func(figure func(name string, value int64))

	workload    Workload                  // zero for a client that Start has not made
	groupScript *GroupScript              // nil unless the workload is "group"
	talk        *talk                     // nil unless it holds dialogues
	onRequest   func(request *wire.Frame) // sees the servers' requests; it may be nil
	post        *load.Postman
	lastAnswer  map[string]int64 // when each address last answered
	open        []*openRequest   // requests to the first group that have no answer
}

// openRequest is a request without an answer, which may have to be repeated.
type openRequest struct {
	frame wire.Frame
	done  func(answer *wire.Frame)
}

// answerTimeout is how long a connection may leave a request without any answer before it is replaced.
const answerTimeout = 4 * time.Second

// sourceOf is the random source with a name.
func sourceOf(seed uint64, name string) *prng.Source {
	return prng.New(prng.Hash(seed, prng.HashString(name)))
}

func newClient(c *cluster.Cluster, name string) *Client {
	own := "x-" + name
	client := &Client{Cluster: c, Rnd: sourceOf(c.Seed, name), lastAnswer: map[string]int64{}}
	client.post = load.NewPostman(func() { c.World.Wake(own) }, func(addr string, f *wire.Frame) {
		if client.onRequest != nil {
			client.onRequest(f)
		}
		if !f.Head.Oneway() {
			client.post.Reply(addr, f)
		}
	})
	c.World.Add(sim.NodeSpec{Name: own, Steady: true, Boot: func(sim.Life) (node.Machine, sim.Doer, error) { return client.post, nil, nil }})
	return client
}

// Every calls do at drawn intervals with a mean of period, while the plain load runs.
func (c *Client) Every(period time.Duration, do func()) {
	c.After(time.Duration(c.Rnd.Between(0, int64(2*period))), func() {
		if c.Load.Stopped {
			return
		}
		draining := c.Healing && c.Drain != nil
		if c.Load.Ready() && !c.Load.Idle && (draining || c.Load.Offer()) {
			do()
		}
		c.Every(period, do)
	})
}

// Ask sends a request. done is called with a success, and may be nil.
func (c *Client) Ask(addr string, f wire.Frame, done func(answer *wire.Frame)) {
	c.AskAny(addr, f, func(answer *wire.Frame) {
		if done != nil && answer.Head.Code == wire.CodeSuccess {
			done(answer)
		}
	})
}

// AskAny sends a request. done is called with any answer.
func (c *Client) AskAny(addr string, f wire.Frame, done func(answer *wire.Frame)) {
	l := &openRequest{load.KeepFrame(&f), done}
	if c.servesFirstGroup(addr) {
		c.open = append(c.open, l)
	}
	c.askOnce(addr, f, func(answer *wire.Frame) {
		c.open = slices.DeleteFunc(c.open, func(x *openRequest) bool { return x == l })
		done(answer)
	})
}

// askOnce is AskAny for a request that is never repeated.
func (c *Client) askOnce(addr string, f wire.Frame, done func(answer *wire.Frame)) {
	asked := c.World.Now()
	c.post.Post(addr, f, func(answer *wire.Frame) {
		c.lastAnswer[addr] = c.World.Now()
		done(answer)
	})
	c.After(answerTimeout, func() {
		if c.lastAnswer[addr] < asked {
			c.lastAnswer[addr] = c.World.Now()
			c.post.HangUp(addr)
		}
	})
}

func (c *Client) servesFirstGroup(addr string) bool {
	host, _, _ := strings.Cut(addr, ":")
	return (setup.IsBroker(host) && setup.GroupOf(host) == setup.GroupName(0)) || isProxy(addr)
}

func isProxy(addr string) bool {
	host, _, _ := strings.Cut(addr, ":")
	return addr == setup.Addr(host, setup.ProxyPort+1)
}

// maxRepeated bounds the requests that a client repeats at once.
const maxRepeated = 64

// repeat sends the newest requests that got no answer again.
func (c *Client) repeat() {
	open := c.open[max(0, len(c.open)-maxRepeated):]
	c.open = nil
	for _, l := range open {
		c.Mark(Repeated)
		c.AskAny(c.Broker(), l.frame, l.done)
	}
}

// Repeated marks a request that a workload has sent a second time.
const Repeated = "unanswered request repeated"

// Broker draws an address of the first group.
func (c *Client) Broker() string { return brokerAddress(c.Cluster, c.Rnd) }

// Controller draws a controller's address, mostly the leader's. Other controllers refuse, or do not know yet that they should.
func (c *Client) Controller() string {
	name := c.One("@leader")
	if name == "" || c.Rnd.Chance(1, 4) {
		name = setup.ControllerNode(c.Rnd.Intn(c.Setup.Controllers))
	}
	return setup.Addr(name, setup.ControllerPort)
}

// brokerAddress draws a proxy's address or, without proxies, mostly the master's. Other brokers refuse or forward, and a replaced
// master may not know yet that it should.
func brokerAddress(c *cluster.Cluster, rnd *prng.Source) string {
	s, master := c.Setup, c.One("@master/a")
	switch {
	case s.Proxies > 0:
		return setup.Addr(setup.ProxyNode(rnd.Intn(s.Proxies)), setup.ProxyPort+1)
	case formerMaster(c) != "" && rnd.Chance(1, 2):
		return setup.Addr(formerMaster(c), setup.BrokerPort)
	case master == "" || rnd.Chance(1, 5):
		return setup.Addr(setup.BrokerNode(0, rnd.Intn(s.Replicas)), setup.BrokerPort)
	default:
		return setup.Addr(master, setup.BrokerPort)
	}
}

// formerMaster is a broker of the first group that still serves beside its successor, or "".
func formerMaster(c *cluster.Cluster) string {
	newest, _ := c.Truth.Newest(setup.GroupName(0))
	for i := range c.Setup.Replicas {
		if epoch, _ := c.Judge.Serving(setup.BrokerNode(0, i)); 0 < epoch && epoch < newest {
			return setup.BrokerNode(0, i)
		}
	}
	return ""
}

// request builds a request from pairs of header field and value.
func request(code int32, body []byte, fields ...string) wire.Frame {
	f := wire.NewRequest(code, 0, nil, body)
	for pair := range slices.Chunk(fields, 2) {
		f.Head.Ext.Set(pair[0], pair[1])
	}
	return f
}

func headerRequest[H any](code int32, header H) wire.Frame {
	return wire.NewRequest(code, 0, &header, nil)
}

func topicUpdate(topic string, queues int32) wire.Frame {
	return wire.NewRequest(wire.ReqCreateTopic, 0, &wire.CreateTopicRequest{Topic: topic, DefaultTopic: "TBW102",
		ReadQueueNums: queues, WriteQueueNums: queues, Perm: wire.PermRead | wire.PermWrite, TopicFilterType: "SINGLE_TAG"}, nil)
}

// withRoot is the SetUp of a workload that signs requests as root.
func withRoot(_ *prng.Source, s *setup.Setup) bool {
	s.RootUser = true
	return true
}

// signed signs a request as root. Brokers check that only for requests about users.
func signed(f wire.Frame) wire.Frame {
	acl.NewSigner(setup.Root, setup.Root).Sign(&f)
	return f
}
