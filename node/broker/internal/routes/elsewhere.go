package routes

import (
	"slices"
	"time"

	"lockstep/node/wire"
)

// A Java producer whose first lookup of a topic times out takes the route of TBW102. Its sends would then create the topic
// on further broker groups, and move its keys for good. So a name server answers each whole registration with the keyed topics
// that only other groups have.

// recheckPause is the time until a list that has refused a send is fetched again, because the topic may have been deleted.
const recheckPause = time.Second

// learnKeyedTopics takes the successful answer to a whole registration. The list outlasts the connection.
func (rg *Registration) learnKeyedTopics(c *namesrvConn, f *wire.Frame) {
	var answer wire.Registered
	if len(f.Body) > 0 && wire.UnmarshalBody(f.Body, &answer) != nil {
		return
	}
	if rg.keyedElsewhere == nil {
		rg.keyedElsewhere = map[string][]string{}
	}
	rg.keyedElsewhere[c.Addr] = answer.KeyedElsewhere
}

// KeyedElsewhere reports a topic that takes keys, and that a name server knows only on other broker groups.
func (rg *Registration) KeyedElsewhere(topic string) (known bool) {
	for _, c := range rg.ns.conns {
		if _, has := slices.BinarySearch(rg.keyedElsewhere[c.Addr], topic); has {
			known = true
		}
	}
	if known {
		rg.ns.hurryTo(rg.env.Now.Mono.Add(recheckPause))
		rg.env.News()
	}
	return known
}
