package workload

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"lockstep/internal/metric"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/cluster"
	"lockstep/scenarios/internal/harness/setup"
)

const (
	scrapeTopic = "DrillScraped"
	scrapeGroup = "drill-scraped"
)

// A consumer commits a drawn distance before the end of its queue. Prometheus then scrapes the master, and must see that lag.
// It also reads Lockstep's own metrics and the conditions of every server.
var _ = register(withDialogue(Workload{Name: setup.ScrapeWorkload}, func(c *Client) func(string) dialogue {
	sent := 0
	return func(master string) dialogue {
		sent++
		p, lag := brokerParty(c, master), c.Rnd.Between(0, 3)
		m := &sentMessage{party: p, key: "scraped-" + strconv.Itoa(sent), group: scrapeGroup}
		commit := func() wire.Frame {
			lag = min(lag, m.offset+1)
			return headerRequest(wire.ReqUpdateConsumerOffset, wire.UpdateOffsetRequest{ConsumerGroup: scrapeGroup, Topic: scrapeTopic, CommitOffset: m.offset + 1 - lag})
		}
		return dialogue{[]string{master}, []exchange{
			p.does("a topic", topicUpdate(scrapeTopic, 1)),
			p.does("a group", groupUpdate(wire.NewSubscriptionGroup(scrapeGroup))),
			p.does("a heartbeat", heartbeatOf(scrapeGroup, scrapeGroup, scrapeTopic)),
			m.send("a message", m.header(scrapeTopic)),
			m.readFrom(scrapeTopic),
			p.asks("a commit", commit, anySuccess),
			scrapeServers(c, master),
			scrape(c, master, func(all metric.Samples) outcome {
				if in := sampleOf(all, "messages_in_total"); in < 1 || in > float64(sent) {
					return differs(in, float64(sent))
				}
				if got := sampleOf(all, "consumer_lag_messages"); !c.Setup.DeletesSegments() || got > float64(lag) { // an expired message is no lag
					return differs(got, float64(lag))
				}
				return outcome{}
			}),
		}}
	}
}))

// scrape calls a broker as its host's exporter does: between two steps.
func scrape(c *Client, name string, judge func(metric.Samples) outcome) exchange {
	return exchange{"a scrape", func(done func(outcome)) {
		c.After(0, func() {
			w, simulated := c.World.(cluster.Simulated)
			b := c.BrokerAt(name)
			switch {
			case !simulated: // another goroutine owns the broker
				done(outcome{})
			case b == nil || c.Truth.Troubled(name, c.World.Now()):
				done(notYet("the broker does not run"))
			default:
				b.RocketMQMetrics(w.Clock(name), func(all metric.Samples) { c.After(0, func() { done(judge(all)) }) })
				w.Wake(name)
			}
		})
	}}
}

// scrapeServers demands that each server's series are in the catalog, and that the master tells its role and epoch.
func scrapeServers(c *Client, master string) exchange {
	return exchange{"a scrape of all servers", func(done func(outcome)) {
		c.After(0, func() {
			w, simulated := c.World.(cluster.Simulated)
			var result outcome
			for _, name := range c.Nodes {
				if simulated && c.World.Machine(name) != nil && c.Setup.IsServer(name) && !c.Truth.Troubled(name, c.World.Now()) {
					result = cmp.Or(result, judgeSeries(c, name, master, ownSeries(w, name)))
				}
			}
			done(result)
		})
	}}
}

// ownSeries is what a daemon's admin port reads of its machine.
func ownSeries(w cluster.Simulated, name string) (all metric.Samples) {
	m := w.Machine(name)
	m.Gauges(func(gauge string, value float64) { all.Add(gauge, value) })
	if labelled, ok := m.(interface{ Metrics(node.Now) metric.Samples }); ok {
		all = append(all, labelled.Metrics(w.Clock(name))...)
	}
	for _, condition := range m.Conditions() {
		all.AddDescribed(condition.Name, condition.Name, 0)
	}
	return all
}

func judgeSeries(c *Client, name, master string, all metric.Samples) outcome {
	epoch, _ := c.Judge.Serving(name)
	for _, s := range all {
		switch {
		case s.Help == "", math.IsNaN(s.Value):
			return outcome{problem: fmt.Sprintf("%s has %s %v, with the help text %q", name, s.Name, s.Value, s.Help)}
		case name == master && s.Name == "broker_master_epoch" && s.Value != float64(epoch),
			name == master && s.Name == "broker_is_master" && s.Value != 1:
			return outcome{problem: fmt.Sprintf("%s serves in epoch %d, and has %s %v", name, epoch, s.Name, s.Value)}
		}
	}
	return outcome{}
}

// sampleOf is the value of a series of the workload's topic, or -1.
func sampleOf(all metric.Samples, name string) float64 {
	for _, s := range all {
		if s.Name == name && slices.Contains(s.Labels, metric.Label{Name: "topic", Value: scrapeTopic}) {
			return s.Value
		}
	}
	return -1
}
