package clients

import (
	"fmt"
	"maps"
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/boot"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/scenarios/internal/harness/stockclient"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
	"lockstep/storage"
)

var _ = harness.Register(theme, cppRetry)

// The times of the drill M-cpp-retry, from the first master's crash.
const (
	cppConsumerStarts = 7 * time.Second
	lastSlaveIsCutOff = 9 * time.Second
	listenerFailsFor  = 8 * time.Second // from then on
	serverIsDownFor   = 3 * time.Second
	cppOutageEnds     = 22 * time.Second
	successorStarts   = 30 * time.Second
	cppRetryLasts     = 36 * time.Second
)

const (
	cppClustering   harness.Variant = "clustering"
	cppServerDies   harness.Variant = "server-dies"
	cppBroadcasting harness.Variant = "broadcasting"
)

const (
	failingGroup = "failing"
	cppReplicas  = 3
)

var cppRetry = steps.Scripted(cppRetryLasts, failAfterFailover, harness.Drill{
	ID: "M-cpp-retry", Name: "cpp-retry", Brief: "A C++ listener fails messages after a failover",
	Economy: harness.Paced | harness.EarlyFaults,
	Story: "The master dies. A C++ consumer reads its messages from the successor, directly or through a proxy, and fails them " +
		"while that broker cannot write, or after the server of its pulls has died. The client commits all the same, and stops. " +
		"Each failed message still gets its retry, or is delivered again. " +
		"A broadcaster drops the rest of a pull after a failure, and still sees every message.",
	Variants: []harness.Variant{cppClustering, cppServerDies, cppBroadcasting},
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.QuickFailover(rnd, s)
		s.Replicas = cppReplicas
		steps.Durable(s)
		s.Proxies = harness.Pick(rnd, 0, 1)
		if rnd.Chance(1, 4) {
			steps.SetKey(s, "forwardToMaster", "false")
		}
	},
	Broker: func(_ *harness.Run, l sim.Life, o *broker.Options) { o.StoreHost = storeHostOf(l.Node) },
	Assertions: []harness.Assertion{
		steps.Assert("every failed message is retried", "each message in a failed pull has a copy in the master's log, or has been delivered again",
			everyFailureIsRetried, cppClustering, cppServerDies),
		steps.Assert("a broadcaster sees every message", "its listener gets each message in a failed pull", everyFailureIsSeen, cppBroadcasting),
		steps.NoLoss,
	},
})

func failAfterFailover(r *harness.Run, _ time.Duration) {
	first := r.One("@master/a")
	r.Strike(sim.CrashExit, cppOutageEnds, first)
	app := harness.State[failingApp](r)
	app.run = r
	app.failsFrom = r.World.Now() + int64(lastSlaveIsCutOff)
	app.spreads = !r.Setup.Is(cppClustering) || steps.Choice(r, 2) == 0
	app.again = map[string]bool{}
	failing, successor := app.newConsumer("cpp"), app.newConsumer("successor")
	r.After(cppConsumerStarts, func() { failing.Start(stockclient.TickPeriod) })
	r.After(lastSlaveIsCutOff, func() {
		switch master := r.One("@master/a"); {
		case !r.Setup.Is(cppServerDies):
			r.Strike(sim.CrashExit, cppOutageEnds-lastSlaveIsCutOff, steps.Others(r.Resolve("@brokers/a"), first, master)...)
		case r.Setup.Proxies > 0:
			r.Strike(sim.CrashExit, serverIsDownFor, harness.ProxyNode(0))
		default:
			r.Strike(sim.CrashExit, serverIsDownFor, master)
		}
	})
	r.After(cppOutageEnds-time.Second, func() { failing.Stop(0) })
	if !r.Setup.Is(cppBroadcasting) {
		r.After(successorStarts, func() { successor.Start(stockclient.TickPeriod) })
	}
}

func (a *failingApp) newConsumer(id string) *stockclient.Consumer {
	r, rarely := a.run, stockclient.Schedule{Every: 15, Next: 15}
	c := stockclient.New(stockclient.Config{
		Client: wire.CPP, ID: id, Group: failingGroup, Queues: int32(r.Setup.Queues), Suspend: 2 * time.Second,
		Subscriptions: []stockclient.Subscription{{Topic: harness.Topic, Text: "*"}}, RoutePolls: rarely, Heartbeats: rarely,
		Broadcasts: r.Setup.Is(cppBroadcasting),
	}, a, storeHostPost{r.Post}, a)
	if r.Setup.Is(cppServerDies) {
		c.RoutePolls = stockclient.Schedule{Every: 1, Next: 1}
	}
	c.Fails = a.fails
	return c
}

// storeHostOf gives a broker an IP address for its records.
func storeHostOf(node string) string {
	return harness.Addr(fmt.Sprint("192.0.2.", setup.NodeNumber(node)), harness.BrokerPort)
}

// storeHostPost also reaches the servers by the addresses in records.
type storeHostPost struct{ *harness.Postman }

func (p storeHostPost) Ask(addr string, f wire.Frame, answer func(*wire.Frame)) {
	if addr == harness.Addr(boot.ProxyStoreIP, harness.ProxyPort+1) {
		addr = harness.Addr(harness.ProxyNode(0), harness.ProxyPort+1)
	}
	for i := range cppReplicas {
		if node := harness.BrokerNode(0, i); addr == storeHostOf(node) {
			addr = harness.Addr(node, harness.BrokerPort)
		}
	}
	p.Postman.Ask(addr, f, answer)
}

// failingApp is the world and the application of a consumer whose listener fails all that it has fetched before the outage.
type failingApp struct {
	run       *harness.Run
	failsFrom int64
	spreads   bool            // otherwise every send-back comes so late that it is refused
	failed    []string        // the keys of the messages in failed pulls
	seen      int             // how many of them the listener has got
	again     map[string]bool // the keys that the listener has handled after the failures
}

func (a *failingApp) Now() int64                       { return a.run.World.Now() }
func (a *failingApp) After(d time.Duration, do func()) { a.run.After(d, do) }
func (a *failingApp) Healed() bool                     { return false }
func (a *failingApp) Over() bool                       { return a.run.Load.Stopped }

func (a *failingApp) Deliver(rec *checker.Record) string { return rec.Key() }

func (a *failingApp) Handled(_ *stockclient.Queue, messages []stockclient.Message) {
	for _, m := range messages {
		if m.FetchedAt < a.failsFrom {
			a.failed = append(a.failed, m.Name)
		} else {
			a.again[m.Name] = true
		}
	}
}

func (a *failingApp) Garbled(err error) {
	a.run.Fail("position", "wrong-message", "the consumer gets a record that does not parse: %v", err)
}

// IsHandling spreads the failures, so that the first copies are not confirmed, and the later ones refused.
func (a *failingApp) IsHandling(m stockclient.Message) bool {
	if !a.spreads {
		return a.Now() < a.failsFrom+int64(listenerFailsFor)
	}
	return a.Now() < a.failsFrom+min(m.Offset*int64(time.Second), int64(listenerFailsFor))
}

func (a *failingApp) fails(m stockclient.Message) bool {
	if m.FetchedAt >= a.failsFrom {
		return false
	}
	a.seen++
	return true
}

func (a *failingApp) FindRoute(found func(stockclient.Route)) {
	if addr := steps.MasterAddr(a.run); addr != "" {
		found(stockclient.Route{0: addr})
	} else {
		found(nil)
	}
}

func everyFailureIsSeen(r *harness.Run) string {
	app := harness.State[failingApp](r)
	if len(app.failed) == 0 {
		return harness.Moot
	}
	return steps.Unless(app.seen == len(app.failed), fmt.Sprintf("the listener has got %d of %d messages", app.seen, len(app.failed)))
}

func everyFailureIsRetried(r *harness.Run) string {
	app := harness.State[failingApp](r)
	failed, retried := app.failed, maps.Clone(app.again)
	if len(failed) == 0 {
		return harness.Moot
	}
	judge.Written(r.Truth).Scan(harness.GroupName(0), r.IDOf(r.One("@master/a")), 0, func(rec *checker.Record) {
		const retries = "%RETRY%" + failingGroup
		if string(rec.Topic) == retries || string(rec.Property(storage.PropRealTopic)) == retries {
			retried[rec.Key()] = true
		}
	})
	for _, key := range failed {
		if !retried[key] {
			return fmt.Sprintf("%s, one of %d failed messages, has no copy and was not delivered again", key, len(failed))
		}
	}
	return ""
}
