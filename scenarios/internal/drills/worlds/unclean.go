package worlds

import "time"

// loseHolders lets a slave fall out of the set, and then leaves only that slave to the controllers. Where
// unclean elections are allowed it wins, and the others must give up what they had confirmed.
func (g *swarm) loseHolders() {
	behind := g.Setup.Outlast(g.Setup.NotCatchup+g.Setup.CheckSet) + time.Second
	g.partition(laggard+"|"+master, behind+g.failover())
	g.next.after = behind
	away := g.failover()
	if g.Rnd.Chance(1, 2) {
		g.stop(others, away)
	} else {
		g.partition(others+"|"+controllers+","+lastStruck, away)
	}
	g.intoFailover()
}
