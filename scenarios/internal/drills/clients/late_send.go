package clients

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"time"

	"lockstep/internal/prng"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
	"lockstep/storage"
)

var _ = harness.Register(theme, lateSend)

const (
	masterReplaced    harness.Variant = "replaced"
	clientReconnects  harness.Variant = "reconnected"
	proxiedReconnects harness.Variant = "reconnected-at-proxy"
)

const (
	keyedTopic, plainTopic = "Keyed", "Plain"
	// masterCut outlasts a failover. The producers' own links stay cut for longer, as when TCP is slow to retransmit.
	masterCut, producerCut = 12 * time.Second, 16 * time.Second
	// Each round of a reconnecting producer is a race, which the old connection can win by chance.
	reconnectRounds, reconnectRound, reconnectCut = 4, 5 * time.Second, 3 * time.Second
	redialled                                     = "the former master serves a new connection"
)

var lateSend = steps.Fixed(steps.Scripted(28*time.Second, delaySends, harness.Drill{
	ID: "M-late-send", Name: "late-send", Brief: "A timed-out send arrives after later ones",
	Economy: harness.EarlyFaults | harness.ShortPhases,
	Story: "A cut keeps a producer's send in the network until the producer has given up, and has sent the next event of its key. " +
		"That goes to the master's successor, or over a new connection to the same master. " +
		"The old send is not stored after it, and one-way sends that the cut has delayed are not lost.",
	Variants: []harness.Variant{masterReplaced, clientReconnects, proxiedReconnects},
	Pin: func(_ *prng.Source, s *harness.Setup) {
		s.All, s.Min = true, 2
		s.HeartbeatTimeout, s.ScanInterval = 3*time.Second, time.Second
	},
	Assertions: []harness.Assertion{
		steps.Assert("the key keeps its order", "no event is stored after a later one", func(r *harness.Run) string {
			stored := harness.State[lateSends](r).stored[keyedTopic]
			return steps.Unless(len(stored) >= 2 && slices.IsSorted(stored), fmt.Sprint("the queue has the events ", stored))
		}),
		steps.Assert("one-way sends arrive", "those that the cut has delayed are stored", func(r *harness.Run) string {
			p := harness.State[lateSends](r)
			return steps.Unless(len(p.stored[plainTopic]) == p.oneWay, fmt.Sprintf("%d of %d are stored", len(p.stored[plainTopic]), p.oneWay))
		}),
		steps.Assert(redialled, "a producer with an old route is served again after it has dialled", func(r *harness.Run) string {
			return steps.Unless(r.Judge.Marks[redialled] > 0, "its send has failed")
		}, masterReplaced),
		steps.NoLoss,
	},
}), func(s *harness.Setup) {
	steps.Durable(s)
	s.Proxies = 0
	if s.Is(proxiedReconnects) {
		s.Proxies = 1
	}
})

// lateSends is a producer that numbers its events, and what was stored of them.
type lateSends struct {
	events, oneWay int
	stored         map[string][]int // by topic
}

func (p *lateSends) next(c *wire.Client, topic string) wire.Frame {
	p.events++
	key := storage.AppendProperty(nil, "UNIQ_KEY", fmt.Sprintf("0A000001002A0000%016X", p.events))
	h := &wire.SendMessageRequest{ProducerGroup: "late", Topic: topic, DefaultTopic: topic, Properties: string(key)}
	f := wire.NewRequest(wire.ReqSendMessageV2, 0, h, []byte(strconv.Itoa(p.events)))
	c.Announce(&f.Head)
	return f
}

// sendOneWay sends one message as Java does, with the flag, and one as Go does.
func (p *lateSends) sendOneWay(r *harness.Run, addr string) {
	flagged := p.next(wire.Java4, plainTopic)
	flagged.Head.Flag |= wire.FlagOneway
	r.Post.Post(addr, flagged, nil)
	r.Post.Post(addr, p.next(wire.Go, plainTopic), nil)
	p.oneWay += 2
}

func createTopic(name, attributes string) wire.Frame {
	h := &wire.CreateTopicRequest{Topic: name, DefaultTopic: name, ReadQueueNums: 1, WriteQueueNums: 1,
		Perm: wire.PermRead | wire.PermWrite, TopicFilterType: wire.FilterTypeSingleTag, Attributes: attributes}
	return wire.NewRequest(wire.ReqCreateTopic, 0, h, nil)
}

func delaySends(r *harness.Run, lasts time.Duration) {
	p, addr := harness.State[lateSends](r), steps.MasterAddr(r)
	p.stored = map[string][]int{}
	r.Post.Post(addr, createTopic(keyedTopic, "+"+wire.TypeAttribute+"="+wire.TypeFIFO), nil)
	r.Post.Post(addr, createTopic(plainTopic, ""), nil)
	r.After(time.Second, func() { r.Post.Post(addr, p.next(wire.Java4, keyedTopic), nil) })
	r.After(2*time.Second, func() {
		if r.Setup.Is(masterReplaced) {
			p.outliveMaster(r, addr)
			return
		}
		for round := range time.Duration(reconnectRounds) {
			r.After(round*reconnectRound, func() { p.reconnect(r, addr) })
		}
	})
	r.After(lasts-2*time.Second, func() {
		p.read(r, keyedTopic)
		p.read(r, plainTopic)
	})
}

// outliveMaster leaves sends on the way to a master that is then replaced.
func (p *lateSends) outliveMaster(r *harness.Run, old string) {
	master := []string{r.One("@master/a")}
	servers := slices.Concat(r.Resolve("@slaves/a"), r.Resolve("@controllers"), r.Resolve("@namesrvs"), r.Resolve("@clients"))
	r.Sever(sim.Cut, masterCut, master, servers)
	r.Sever(sim.Cut, producerCut, master, []string{harness.PostmanNode})
	r.After(time.Second, func() {
		r.Post.Post(old, p.next(wire.Java4, keyedTopic), nil)
		r.Post.Post(old, p.next(wire.Go, keyedTopic), nil)
		p.sendOneWay(r, old)
	})
	r.After(producerCut-time.Second, func() { r.Post.Post(steps.MasterAddr(r), p.next(wire.Java4, keyedTopic), nil) })
	r.After(producerCut+4*time.Second, func() {
		r.Post.Post(old, p.next(wire.Java4, keyedTopic), func(f *wire.Frame) {
			if f.Head.Code == wire.CodeSuccess {
				r.Mark(redialled)
			}
		})
	})
}

// reconnect leaves a send on a connection that the producer gives up, and sends the next as soon as the cut has ended.
func (p *lateSends) reconnect(r *harness.Run, addr string) {
	near := harness.PostmanNode
	if r.Setup.Proxies > 0 {
		near = harness.ProxyNode(0)
	}
	r.Sever(sim.Cut, reconnectCut, []string{r.One("@master/a")}, []string{near})
	r.After(reconnectCut/10, func() {
		r.Post.Post(addr, p.next(wire.Java4, keyedTopic), nil)
		p.sendOneWay(r, addr)
	})
	r.After(reconnectCut*9/10, func() { r.Post.HangUp(addr) })
	r.After(reconnectCut+time.Millisecond, func() { r.Post.Post(addr, p.next(wire.Java4, keyedTopic), nil) })
}

func (p *lateSends) read(r *harness.Run, topic string) {
	h := &wire.PullRequest{ConsumerGroup: "TOOLS_CONSUMER", Topic: topic, MaxMsgNums: 32,
		SysFlag: wire.PullSubscription, Subscription: "*", ExpressionType: wire.ExpressionTag}
	r.Post.Post(steps.MasterAddr(r), wire.NewRequest(wire.ReqPull, 0, h, nil), func(f *wire.Frame) {
		for rest := f.Body; len(rest) >= storage.MinRecord; {
			record, reason := storage.DecodeRecord(rest[:min(len(rest), int(binary.BigEndian.Uint32(rest)))])
			event, err := strconv.Atoi(string(record.Body))
			if reason != "" || err != nil {
				return // the assertions miss the rest
			}
			p.stored[topic] = append(p.stored[topic], event)
			rest = rest[record.Size():]
		}
	})
}
