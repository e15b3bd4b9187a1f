package survey

import (
	"time"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/health"
	"lockstep/node/wire"
)

// GroupUsage is the topics and consumer lag of one broker group.
type GroupUsage struct {
	Group string `json:"brokerGroup"`
	Node         // the broker that was asked
	health.Usage
	Rates *Rates `json:"rates,omitempty"` // nil until the same broker has answered twice
}

// Rates are messages a second.
type Rates struct {
	Sent     float64 `json:"sent"`
	Consumed float64 `json:"consumed"`
}

// Since derives the rates from an earlier answer. A failover or restart leaves them unknown.
func (u *GroupUsage) Since(earlier *GroupUsage, elapsed time.Duration) {
	now, then := u.Traffic, earlier.Traffic
	sameProcess := u.Addr == earlier.Addr && now != nil && then != nil && now.Sent >= then.Sent && now.Consumed >= then.Consumed
	if sameProcess && elapsed > 0 {
		u.Rates = &Rates{float64(now.Sent-then.Sent) / elapsed.Seconds(), float64(now.Consumed-then.Consumed) / elapsed.Seconds()}
	}
}

// Usage asks each group's master, or any broker while there is no master.
func (c *Cluster) Usage(client *remoting.Client) []GroupUsage {
	list := make([]GroupUsage, len(c.Groups))
	parallel(len(list), func(i int) {
		g, u := c.Groups[i], &list[i]
		u.Group = g.Name
		for _, b := range g.Brokers {
			if b == g.Master || (b.Up() && u.Addr == "") {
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
