package model

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// beyondBrokers is what the model keeps about name servers, controllers and proxies across their restarts.
type beyondBrokers struct {
	nameFiles           map[string]*nameFile   // by node
	topicTables         map[string]*topicTable // by the address of the broker that has last registered it
	controllerNodes     []string
	controllerRestarted bool
	spareInvited        bool             // an operator has asked to add a controller
	masterChanged       int64            // when a broker has last begun or ceased to take writes
	keyQueues           map[string]int32 // see keepsQueue
}

func newBeyondBrokers(s *setup.Setup) beyondBrokers {
	return beyondBrokers{nameFiles: map[string]*nameFile{}, topicTables: map[string]*topicTable{}, keyQueues: map[string]int32{},
		controllerNodes: setup.Names(s.Controllers+s.Spares(), setup.ControllerNode)}
}

// begin gives an incarnation the state of its kind.
func (m *Model) begin(p *process, restarts bool) {
	switch p.kind {
	case brokers:
		p.broker = newBrokerState(m.setup.View().Broker(p.name))
	case namesrvs:
		p.namesrv = m.newNameServer(p.name)
	case controllers:
		m.controllerRestarted = m.controllerRestarted || restarts
		p.controller = &controllerState{reports: map[brokerID]*beat{}, orders: map[order]bool{}, refused: map[string]int{}}
	case proxies:
		p.proxy = &proxyState{o: m.setup.View().Proxy(p.name), sent: map[requestID]*errand{}, routes: map[string][]wire.QueueData{},
			kinds: map[string][]string{}, orderly: map[node.SessionID]bool{}, goodbyes: map[string]int64{}, lastEnded: map[wire.Method]int64{}}
	}
}

func sortedKeys[K cmp.Ordered, V any](table map[K]V) []K { return slices.Sorted(maps.Keys(table)) }

func parseUnsigned(text string) (uint64, error) { return strconv.ParseUint(text, 10, 64) }
