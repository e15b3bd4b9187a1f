package workload

import (
	"strconv"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/node/wire"
)

// watchQueueList polls the FIFO topic's route as a remoting producer does. Its selector hashes a key over the queues
// of that route, so a shorter list moves keys past their earlier messages.
func (a *subscriberApp) watchQueueList() {
	a.Every(time.Second, func() {
		if a.Healing || !a.producer.open {
			return
		}
		a.askOnce(a.Setup.NamesrvAddrs()[0], wire.NewRequest(wire.ReqGetRoute, 0, &wire.RouteRequest{Topic: ordersTopic}, nil), func(f *wire.Frame) {
			var route wire.RouteData
			if !succeeded(f) || wire.UnmarshalBody(f.Body, &route) != nil {
				return
			}
			if got, all := selectorQueues(&route), a.brokerGroups()*applicationQueues; got != 0 && got != all {
				a.Fail(checker.SubscriptionJudge, "key-moves", "a remoting producer would hash the keys of %s over %d of its %d queues", ordersTopic, got, all)
			}
		})
	})
}

// selectorQueues counts the queues that stock clients offer to a selector.
func selectorQueues(route *wire.RouteData) (queues int) {
	if route.OrderTopicConf != "" {
		for part := range strings.SplitSeq(route.OrderTopicConf, ";") {
			_, count, _ := strings.Cut(part, ":")
			n, _ := strconv.Atoi(count) // as for the Go client, a bad number is 0
			queues += n
		}
		return queues
	}
	for i, q := range route.QueueDatas {
		if q.Perm&wire.PermWrite != 0 && route.BrokerDatas[i].BrokerAddrs[0] != "" {
			queues += int(q.WriteQueueNums)
		}
	}
	return queues
}
