package broker

import "lockstep/internal/feature"

// groupLevel is the feature level that every broker of the group reads, absent ones
// included. A master writes no metadata entry that needs a higher one.
//
// The controllers commit it and refuse to register a broker below it, so it survives a
// failover. It is feature.Base until a controller has answered, and never falls.
func (b *Broker) groupLevel() feature.Level { return b.reg.level }

// learnLevel takes the group's level from a controller's answer. Notices do not count,
// because anybody can send one.
func (g *registrar) learnLevel(level feature.Level) {
	g.level = max(g.level, min(level, feature.Supported))
}
