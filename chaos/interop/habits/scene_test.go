package habits

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"lockstep/chaos/interop/driver"
	"lockstep/chaos/interop/site"
	"lockstep/node/wire"
)

const (
	// patience bounds each wait for something that every client does.
	patience = 90 * time.Second
	// soon bounds what a client does at once, if at all.
	soon = 5 * time.Second
)

// starting makes actors start in turn, so that their first requests do not time out on a small machine.
var starting sync.Mutex

// client is a running driver.
type client struct {
	*driver.Process
	entry *wire.Client
	// t owns the servers. They outlive their observers, because the C++ client would dial a closed one in a busy loop.
	t       *testing.T
	actors  atomic.Int32
	servers sync.Map // by actor
}

// scene is one actor with its server. Its methods read the server's log in order, and skip what they do not look for.
type scene struct {
	*server
	t      *testing.T
	client *client
	actor  string // also names its group
	read   int    // entries of the log
}

func (c *client) newScene(t *testing.T) *scene {
	server, err := newServer(c.t)
	if err != nil {
		t.Fatal(err)
	}
	s := &scene{server: server, t: t, client: c, actor: fmt.Sprint("actor", c.actors.Add(1))}
	c.servers.Store(s.actor, server)
	t.Cleanup(s.review)
	return s
}

// warmUp waits until a send succeeds. A new JVM can load classes for longer than a request's time-out.
func (c *client) warmUp() {
	starting.Lock()
	defer starting.Unlock()
	err := site.Await(c.t.Context(), func() error {
		s := c.newScene(c.t)
		return errors.Join(<-s.call(driver.Request{Op: driver.Producer}), <-s.call(sendRequest("m", driver.Awaited)))
	})
	if err != nil {
		c.t.Fatal(err)
	}
}

// another is for an observer that needs a second actor.
func (s *scene) another() *scene { return s.client.newScene(s.t) }

// heard logs a call of an actor's listener.
func (c *client) heard(actor string, _ driver.Message) {
	if s, ok := c.servers.Load(actor); ok {
		s.(*server).take(request{Head: wire.Head{Code: listenerCalled}, at: time.Now()})
	}
}

// review checks that ClientOf knows the sender of each request. After a failure it prints them all.
func (s *scene) review() {
	log := s.requests()
	for _, r := range log {
		if got := wire.ClientOf(&r.Head); got != s.client.entry && !r.is(listenerCalled) {
			s.t.Errorf("ClientOf(%s %d) = %s, want %s", r.Head.Language, r.Head.Version, got.Name, s.client.entry.Name)
			break
		}
	}
	if s.t.Failed() {
		for _, r := range log {
			s.t.Logf("%s at %.1f s: code %d %v", s.actor, r.at.Sub(log[0].at).Seconds(), r.Head.Code, r.ExtFields())
		}
	}
}

// call makes a request for the actor. The channel gets its result.
func (s *scene) call(r driver.Request) <-chan error {
	r.Client = s.actor
	r.Group = s.actor
	r.Endpoint = s.namesrv
	r.Topic = topic
	result := make(chan error, 1)
	go func() {
		ctx, cancel := context.WithTimeout(s.client.t.Context(), patience)
		defer cancel()
		_, err := s.client.Call(ctx, r)
		result <- err
	}()
	return result
}

// start starts the actor, by default as a push consumer.
func (s *scene) start(r driver.Request) {
	starting.Lock()
	defer starting.Unlock()
	r.Op = cmp.Or(r.Op, driver.Push)
	if err := <-s.call(r); err != nil {
		s.t.Fatal(err)
	}
}

// consume starts a consumer, and returns its first pull.
func (s *scene) consume(r driver.Request) request {
	s.start(r)
	return s.await(wire.ReqPull)
}

// settle starts a push consumer, and waits until its first commit.
func (s *scene) settle() (pull request) {
	pull = s.consume(driver.Request{})
	s.await(wire.ReqUpdateConsumerOffset)
	return pull
}

var sends = []int32{wire.ReqSendMessage, wire.ReqSendMessageV2}

// produce starts a producer, lets it connect, and withholds the answers to its further sends.
// The C++ client can lose a request while another of its threads opens the connection.
func (s *scene) produce() {
	s.start(driver.Request{Op: driver.Producer})
	if err := site.Await(s.t.Context(), func() error { return <-s.call(sendRequest("connect", driver.Awaited)) }); err != nil {
		s.t.Fatal(err)
	}
	s.withhold(sends...)
}

func sendRequest(body string, way driver.Sending) driver.Request {
	return driver.Request{Op: driver.Send, Sending: way, Message: driver.Message{Topic: topic, Body: body}}
}

// send returns the first try of a send, and a channel for the result of the call.
func (s *scene) send(body string, way driver.Sending) (request, <-chan error) {
	result := s.call(sendRequest(body, way))
	return s.awaitThat("the send", func(r request) bool { return r.is(sends...) && string(r.Body) == body }), result
}

// within looks for the next matching request, for a limited time.
func (s *scene) within(limit time.Duration, matches func(request) bool) (request, bool) {
	for end := time.Now().Add(limit); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		for _, r := range s.requests()[s.read:] {
			s.read++
			if matches(r) {
				return r, true
			}
		}
	}
	return request{}, false
}

// sees reports whether a request with the code comes in time.
func (s *scene) sees(code int32, limit time.Duration) bool {
	_, seen := s.within(limit, func(r request) bool { return r.is(code) })
	return seen
}

func (s *scene) awaitThat(what string, matches func(request) bool) request {
	r, seen := s.within(patience, matches)
	if !seen {
		s.t.Fatalf("waited %v for %s", patience, what)
	}
	return r
}

func (s *scene) await(codes ...int32) request {
	return s.awaitThat(fmt.Sprint("one of the codes ", codes), func(r request) bool { return r.is(codes...) })
}

// commitAfter returns the first offset that is committed at least d after a request.
func (s *scene) commitAfter(since request, d time.Duration) int64 {
	late := func(r request) bool { return r.is(wire.ReqUpdateConsumerOffset) && r.at.Sub(since.at) >= d }
	return s.awaitThat("a commit", late).number("commitOffset")
}

// deliver answers a pull with one message for each text of properties.
func (s *scene) deliver(pull request, properties ...string) {
	var records []byte
	next := pull.number("queueOffset")
	for _, text := range properties {
		record, err := s.record(next, text)
		if err != nil {
			s.t.Fatal(err)
		}
		records = append(records, record...)
		next++
	}
	pull.write(pull.response(wire.CodeSuccess, wire.PullResponse{NextBeginOffset: next, MaxOffset: next}, records))
}

// rebalance tells the consumer on a request's connection that its group has changed, and returns its request for the members.
func (s *scene) rebalance(on request) request {
	on.notify(wire.ReqConsumerIDsChanged, wire.ConsumerGroupRequest{ConsumerGroup: s.actor}, nil)
	return s.await(wire.ReqGetConsumerList)
}

// agree returns the common value of the two halves of a habit.
func (s *scene) agree(first, second bool) bool {
	if first != second {
		s.t.Fatalf("the client has half of this habit: %v and %v", first, second)
	}
	return first
}

// ignore takes the result of a send of which only the destination matters.
func (s *scene) ignore(err error) {
	if err != nil {
		s.t.Log("the send has failed:", err)
	}
}
