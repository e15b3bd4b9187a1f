package setup

import (
	"time"

	"lockstep/node/namesrv"
)

// BrokerExpiry is how long a name server keeps a silent broker.
func (s *Setup) BrokerExpiry() time.Duration {
	const missed = 3
	if !s.NamesrvFiles {
		return namesrv.DefaultOptions().BrokerExpiry
	}
	period := time.Second
	for g := range s.Groups {
		for _, node := range s.brokerNodes(g) {
			period = max(period, s.View().Broker(node).RegisterNameServerPeriod)
		}
	}
	return missed * period
}
