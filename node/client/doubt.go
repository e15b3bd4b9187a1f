package client

// The route may change while a pull waits at a broker, and that broker may follow a still later master. Its messages
// then take the consumer beyond the end of the route's master, which would move it back. So the client delivers them,
// and asks for the route before it pulls again. It asks the same name server, because another may lag behind that one.
// It waits at most routePatience, and not again until a name server has answered.
//
// That does not help against an outdated name server. Stock clients have no such rule, and neither do their profiles.

// doubtRoute begins that wait if a try has advanced a pull that would now go to another broker.
func (c *Client) doubtRoute(op *operation, answered *Try) {
	r := c.routes.byTopic[op.out.Topic]
	if c.imitates(op) || r == nil || r.data == nil {
		return
	}
	if r.doubtedUntil == 0 && c.replicaAddr(op, r) != answered.Addr {
		r.wanted, r.notBefore, r.server = true, c.now.Mono, r.source
		r.doubtedUntil = c.now.Mono.Add(routePatience)
	}
}
