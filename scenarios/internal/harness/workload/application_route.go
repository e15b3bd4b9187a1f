package workload

import (
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// defaultTopic lends its route to a producer that gets none.
const defaultTopic = "TBW102"

// selectingClients are the remoting producers that look the FIFO topic up.
var selectingClients = []*wire.Client{wire.Java5, wire.Go, wire.CPP}

// selectorQueue is an entry of the list over which a selector hashes its keys.
type selectorQueue struct {
	group string
	id    int
}

// routeSource is one client's view of one name server. Only a name server that has known the whole topic can keep its keys in place.
// A restart begins another view, because the crash may have come before the save.
type routeSource struct {
	client  *wire.Client
	namesrv node.Machine
}

// watchQueueList starts a remoting producer of each client every second, and checks the list that its selector would get.
// Each key must have the queue that it had in the first complete list.
func (a *subscriberApp) watchQueueList() {
	complete := map[routeSource][]selectorQueue{}
	rnd := sourceOf(a.Seed, "selectors")
	check := func(namesrv string, client *wire.Client) {
		source := routeSource{client, a.World.Machine(namesrv)}
		a.findQueues(setup.Addr(namesrv, setup.NamesrvPort), client, ordersTopic, rnd.Chance(1, 2), func(topic string, queues []selectorQueue) {
			switch first := complete[source]; {
			case a.World.Machine(namesrv) != source.namesrv, len(queues) == 0:
			case first == nil:
				if topic == ordersTopic && countGroups(queues) == a.brokerGroups() {
					complete[source] = queues
				}
			case !slices.Equal(queues, first):
				a.Fail(checker.SubscriptionJudge, "key-moves", "a %s producer hashes the keys of %s over %v from the route of %s, and earlier over %v",
					client.Name, ordersTopic, queues, topic, first)
			}
		})
	}
	var round func()
	round = func() {
		if a.Healing || a.Load.Stopped {
			return
		}
		a.After(time.Second, round)
		if a.producer.open && !a.Load.Idle {
			namesrv := setup.NamesrvNode(rnd.Intn(len(a.Setup.NamesrvAddrs())))
			for _, client := range selectingClients {
				check(namesrv, client)
			}
		}
	}
	round()
}

// findQueues looks a topic up as a new producer does. done gets the topic whose route it has taken.
// reversed is the order that a client has drawn, if it has that habit.
func (a *subscriberApp) findQueues(addr string, client *wire.Client, topic string, reversed bool, done func(topic string, queues []selectorQueue)) {
	request := wire.NewRequest(wire.ReqGetRoute, 0, &wire.RouteRequest{Topic: topic}, nil)
	client.Announce(&request.Head)
	a.askOnce(addr, request, func(f *wire.Frame) {
		var route wire.RouteData
		routed := succeeded(f) && wire.UnmarshalBody(f.Body, &route) == nil
		if reversed && client.ReversesGroups {
			sort.Slice(route.QueueDatas, func(i, j int) bool { return i >= j }) // This reverses only a short list.
		}
		queues := selectorQueues(&route, client)
		if topic != defaultTopic && (!routed || (len(queues) == 0 && client.UsesDefaultTopicWithoutMaster)) {
			a.findQueues(addr, client, defaultTopic, reversed, done)
		} else {
			done(topic, queues)
		}
	})
}

// selectorQueues lists the queues that a client offers to a selector. A stand-in that cannot be dialled counts as its group.
func selectorQueues(route *wire.RouteData, client *wire.Client) (queues []selectorQueue) {
	add := func(group string, count int) {
		for id := range count {
			queues = append(queues, selectorQueue{group, id})
		}
	}
	if route.OrderTopicConf != "" && !client.IgnoresOrderConf {
		for part := range strings.SplitSeq(route.OrderTopicConf, ";") {
			group, count, _ := strings.Cut(part, ":")
			n, _ := strconv.Atoi(count) // a bad number leaves the group out, which is a finding
			add(group, n)
		}
		return queues
	}
	for _, q := range route.QueueDatas {
		i := slices.IndexFunc(route.BrokerDatas, func(d wire.BrokerData) bool { return d.BrokerName == q.BrokerName })
		if i < 0 || q.Perm&wire.PermWrite == 0 {
			continue
		}
		if master := route.BrokerDatas[i].BrokerAddrs[0]; strings.Contains(master, ":") {
			add(q.BrokerName, int(q.WriteQueueNums))
		} else if master != "" {
			add(strings.TrimSuffix(q.BrokerName, wire.AwaySuffix), int(q.WriteQueueNums))
		}
	}
	return queues
}

func countGroups(queues []selectorQueue) int {
	groups := map[string]bool{}
	for _, q := range queues {
		groups[q.group] = true
	}
	return len(groups)
}
