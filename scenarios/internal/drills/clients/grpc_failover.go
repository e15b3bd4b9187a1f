package clients

import (
	"fmt"
	"strconv"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/workload"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, grpcFailover)

const (
	grpcMasterExit harness.Variant = "master-kill"
	grpcMasterStop harness.Variant = "master-stop"
	grpcOutage     harness.Variant = "outage" // longer than the hold
	grpcProxyExit  harness.Variant = "proxy-kill"

	grpcTopic    = "Calls"
	grpcMessages = 80
	// grpcStory outlasts the 60 s for which an auto-renewed message stays invisible without a heartbeat.
	grpcStory = 80 * time.Second
)

var grpcFailover = steps.Scripted(4*time.Second, playCalls, harness.Drill{
	ID: "M-grpc", Name: "grpc-failover", Brief: "gRPC clients go through a failover", Modes: []broker.Mode{broker.ModeController, broker.ModeDLedger, broker.ModeClassic},
	Economy: harness.Paced | harness.EarlyFaults, // it waits for invisible times to end
	Story: "gRPC clients send, transact, receive and acknowledge through two proxies while a master or a proxy dies. Each message is stored once and received, " +
		"none returns after its acknowledgement, and a push consumer keeps only what it has got.",
	Variants: []harness.Variant{grpcMasterExit, grpcMasterStop, grpcOutage, grpcProxyExit},
	Chaos:    int64(grpcStory),
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Durable(s)
		steps.ShortTimers(s)
		s.Deduplicate()
		s.Mode = harness.Pick(rnd, broker.ModeController, broker.ModeController, broker.ModeDLedger, broker.ModeClassic)
		s.Groups, s.Proxies, s.All, s.Min, s.Count, s.Rate = 2, 2, true, 2, 2, 4
	},
	Needs: func(s *harness.Setup) string {
		return steps.Unless(s.Proxies > 0 && steps.SparesOne(s) && s.HasWindow(), "a proxy, a replica to spare and a deduplication window")
	},
	Begin: func(r *harness.Run) {
		c := harness.State[callStory](r)
		*c = callStory{r: r, byID: map[string]*sentMessage{}}
		for i, client := range []**workload.GRPCClient{&c.producer, &c.repeater, &c.consumer, &c.holder, &c.loser, &c.remote, &c.orphan} {
			*client = workload.NewGRPCClient(r.Cluster, "grpc"+strconv.Itoa(i), []int{0, 1, 0, 1, 1, 1, 0}[i])
		}
	},
	Assertions: []harness.Assertion{
		steps.Assert("no call fails", "calls are held through a planned change of the master", func(r *harness.Run) string { return harness.State[callStory](r).failure }, grpcMasterStop),
		steps.Assert("every message is received", "also committed transactions, and receives need no Settings", eachMessage(func(m *sentMessage) string {
			return steps.Unless(!m.stored || len(m.places) > 0, "is stored and never received")
		})),
		steps.Assert("no message is stored twice", "by the proxy's resend, or by a retry at another proxy while every group has a master", eachMessage(func(m *sentMessage) string {
			return steps.Unless(len(m.places) <= 1 || m.diverted, fmt.Sprint("is stored at ", m.places))
		})),
		steps.Assert("an acknowledgement is final", "no message returns after an answered acknowledgement", eachMessage(func(m *sentMessage) string {
			return steps.Unless(!m.returned, "returns after its acknowledgement")
		})),
		steps.Assert("a transaction is checked", "the master asks on the telemetry stream about the one without a decision", func(r *harness.Run) string {
			return steps.Unless(len(harness.State[callStory](r).byID["undecided"].places) == 1, "it is never received")
		}),
		steps.Assert("renewal follows the delivery", "a push consumer keeps its message on any connection and at any proxy, and gets again the one whose answer was lost", func(r *harness.Run) string {
			c := harness.State[callStory](r)
			return steps.Unless(c.held == 1 && c.lost == 2 || c.held > 0 && c.lost > 1 && r.Setup.Proxies == 1,
				fmt.Sprintf("the held message is delivered %d times, and the lost one %d", c.held, c.lost))
		}),
		steps.Assert("a gateway hides no loss", "while the master stays, a message returns whose answer was lost behind a gateway", func(r *harness.Run) string {
			return steps.Unless(harness.State[callStory](r).lostRemotely != 1, "it is delivered once, and never again")
		}, grpcProxyExit),
		steps.Assert("a killed proxy hides no loss", "a message returns whose answer may have died in the proxy's buffers", func(r *harness.Run) string {
			return steps.Unless(harness.State[callStory](r).orphaned != 1, "it is delivered once, and never again")
		}, grpcProxyExit),
		steps.NoLoss,
	},
})

// callStory is what the gRPC clients do and see.
type callStory struct {
	r                            *harness.Run
	producer, repeater, consumer *workload.GRPCClient
	holder, loser, remote        *workload.GRPCClient // push consumers that begin at the proxy that stays
	orphan                       *workload.GRPCClient // one that begins at the proxy that may be killed

	messages                           []*sentMessage
	byID                               map[string]*sentMessage
	failure                            string
	calm                               bool // every group has a master, and has had one for a while
	held, lost, lostRemotely, orphaned int  // deliveries
}

type sentMessage struct {
	*pb.Message
	stored, returned bool
	diverted         bool            // it was retried while its group may have had no master
	places           map[string]bool // where it was received from; true once acknowledged
}

func eachMessage(check func(*sentMessage) string) func(*harness.Run) string {
	return func(r *harness.Run) string {
		stored := 0
		for _, m := range harness.State[callStory](r).messages {
			if wrong := check(m); wrong != "" {
				return string(m.Body) + " " + wrong
			} else if m.stored {
				stored++
			}
		}
		return steps.Unless(stored > grpcMessages/2, fmt.Sprintf("only %d messages are stored", stored))
	}
}

func playCalls(r *harness.Run, lasts time.Duration) {
	c := harness.State[callStory](r)
	c.calm = true
	undecided, decided := c.add("undecided"), c.add("decided")
	c.producer.CreateMixedTopic(grpcTopic, 2, func() {
		r.After(time.Second, func() { // the name server has the topic now
			c.transact(undecided, decided)
			for i := range grpcMessages {
				r.After(time.Duration(i)*25*time.Millisecond, func() { c.send(c.add("m"+strconv.Itoa(i)), 3) })
			}
			for group := range r.Setup.Groups {
				c.consume(harness.GroupName(group))
			}
			r.After(500*time.Millisecond, func() {
				c.push(c.holder, "holder", &c.held, receiveBy(c.holder))
				c.push(c.orphan, "orphan", &c.orphaned, receiveBy(c.orphan))
				c.push(c.loser, "loser", &c.lost, c.loser.LoseAnswer)
			})
			r.After(3*time.Second, c.loseBehindGateway)
			r.After(time.Second+time.Duration(steps.Choice(r, 25_000))*time.Microsecond, func() { c.strike(lasts) })
		})
	})
}

// loseBehindGateway comes after the proxy's kill, which would bring the message back by itself.
func (c *callStory) loseBehindGateway() {
	c.push(c.remote, "remote", &c.lostRemotely, c.remote.LoseAnswerBehindGateway)
	for i := range 8 {
		c.r.After(time.Duration(i)*100*time.Millisecond, func() { c.send(c.add("late"+strconv.Itoa(i)), 3) })
	}
}

func (c *callStory) strike(lasts time.Duration) {
	r := c.r
	if c.calm = r.Setup.Is(grpcProxyExit); r.Setup.Mode == broker.ModeClassic {
		lasts = 100 * time.Millisecond // only a restart helps
	}
	switch r.Setup.Variant {
	case grpcMasterExit:
		r.Strike(sim.CrashExit, lasts, r.One("@master/a"))
	case grpcMasterStop:
		r.Strike(sim.Stop, lasts, r.One("@master/a"))
	case grpcOutage:
		r.Strike(sim.CrashExit, 5*time.Second, r.Resolve("@brokers/a")...)
	case grpcProxyExit:
		r.Strike(sim.CrashExit, time.Second, harness.ProxyNode(0))
	}
}

func (c *callStory) add(id string) *sentMessage {
	m := &sentMessage{Message: workload.NewMessage(grpcTopic, id), places: map[string]bool{}}
	c.messages, c.byID[id] = append(c.messages, m), m
	return m
}

// send tries as the SDKs do. While all is calm, a second client repeats the message at the other proxy.
func (c *callStory) send(m *sentMessage, tries int) {
	c.producer.Send(m.Message, func(entry *pb.SendResultEntry) {
		switch {
		case entry != nil && c.calm && !m.stored:
			c.repeater.Send(m.Message, func(*pb.SendResultEntry) { m.diverted = m.diverted || !c.calm })
		case entry == nil && tries > 1:
			c.failure, m.diverted = "the send of "+string(m.Body)+" fails", m.diverted || !c.calm
			c.send(m, tries-1)
		}
		m.stored = m.stored || entry != nil
	})
}

// transact commits one half message through the other proxy after the fault, and leaves one to the check.
func (c *callStory) transact(undecided, decided *sentMessage) {
	c.producer.AnswerChecks(grpcTopic, func(check *pb.RecoverOrphanedTransactionCommand) {
		if string(check.GetMessage().GetBody()) == "undecided" {
			c.producer.Commit(check.GetMessage(), check.GetTransactionId(), func(pb.Code) {})
		}
	})
	undecided.SystemProperties.MessageType, decided.SystemProperties.MessageType = pb.MessageType_TRANSACTION, pb.MessageType_TRANSACTION
	undecided.SystemProperties.Keys = []string{"undecided"}
	c.producer.Send(undecided.Message, func(*pb.SendResultEntry) {})
	c.producer.Send(decided.Message, func(entry *pb.SendResultEntry) {
		c.r.After(grpcStory/2, func() {
			c.repeater.Commit(decided.Message, entry.GetTransactionId(), func(pb.Code) {})
			decided.stored = true
		})
	})
}

// consume receives for ever. It takes a moment over each message, so that the fault finds some in flight.
func (c *callStory) consume(group string) {
	who := workload.Subscriber{Group: "simple", Topic: grpcTopic}
	c.consumer.Receive(who.Request(group, 8, 10*time.Second, 5*time.Second), func(code pb.Code, messages []*pb.Message) {
		for _, got := range messages {
			p := got.GetSystemProperties()
			handle, _ := wire.ParsePopHandle(p.GetReceiptHandle()) // a wrong one fails its acknowledgement
			m, place := c.byID[p.GetMessageId()], fmt.Sprint(handle.BrokerName, "/", p.GetQueueId(), "/", p.GetQueueOffset())
			if m == nil || string(got.GetBody()) != string(m.Body) {
				c.r.Fail("grpc", "wrong-message", "%s is received as %q with the body %q", place, p.GetMessageId(), got.GetBody())
				continue
			}
			m.returned = m.returned || m.places[place]
			m.places[place] = false
			c.r.After(100*time.Millisecond, func() {
				c.consumer.Ack(who, p.GetReceiptHandle(), func(code pb.Code) {
					if m.places[place] = code == pb.Code_OK; code != pb.Code_OK {
						c.failure = fmt.Sprintf("the acknowledgement of %s gets %v", m.Body, code)
					}
				})
			})
		}
		if code != pb.Code_OK && code != pb.Code_MESSAGE_NOT_FOUND {
			c.failure = fmt.Sprintf("a receive gets %v", code)
		}
		c.r.After(20*time.Millisecond, func() { c.consume(group) })
	})
}

// receiver makes one receive, and passes on its messages.
type receiver func(*pb.ReceiveMessageRequest, func([]*pb.Message))

func receiveBy(client *workload.GRPCClient) receiver {
	return func(r *pb.ReceiveMessageRequest, got func([]*pb.Message)) {
		client.Receive(r, func(_ pb.Code, messages []*pb.Message) { got(messages) })
	}
}

// push takes one message and never acknowledges it. Later it counts how often that message comes again.
// Each heartbeat goes to the other proxy than the one before, on a new connection.
func (c *callStory) push(client *workload.GRPCClient, group string, deliveries *int, receive receiver) {
	who, first := workload.Subscriber{Group: group, Topic: grpcTopic}, ""
	const patience = 5 * time.Second // on real sockets, the first message may not be stored yet
	receive(who.Request(harness.GroupName(0), 1, 0, patience), func(messages []*pb.Message) {
		if len(messages) > 0 {
			first, *deliveries = messages[0].GetSystemProperties().GetMessageId(), 1
		}
	})
	for at := 10 * time.Second; at < grpcStory; at += 10 * time.Second {
		c.r.After(at, func() {
			client.Reconnect()
			client.Heartbeat(group)
		})
		c.r.After(at+6*time.Second, func() {
			client.Receive(who.Request(harness.GroupName(0), 32, 0, 0), func(_ pb.Code, messages []*pb.Message) {
				for _, m := range messages {
					if m.GetSystemProperties().GetMessageId() == first {
						*deliveries++
					}
				}
			})
		})
	}
}
