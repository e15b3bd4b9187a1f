package survey

import (
	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/health"
	"lockstep/node/wire"
)

// GroupUsage is the topics and consumer lag of one broker group.
type GroupUsage struct {
	Group string `json:"brokerGroup"`
	Node         // the broker that was asked
	health.Usage
}

// Usage asks each group's master, or any broker while there is no master.
func (c *Cluster) Usage(client *remoting.Client) []GroupUsage {
	list := make([]GroupUsage, len(c.Groups))
	parallel(len(list), func(i int) {
		g, u := c.Groups[i], &list[i]
		u.Group = g.Name
		for _, b := range g.Brokers {
			if b == g.Master || b.Up() && u.Addr == "" {
				u.Addr = b.Addr
			}
		}
		if u.Addr == "" {
			u.Error = "no broker answers"
			return
		}
		var err error
		u.Usage, err = askReport[health.Usage](client, u.Addr, wire.ReqGetUsage)
		u.note(err)
	})
	return list
}
