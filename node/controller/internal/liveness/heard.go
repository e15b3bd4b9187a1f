package liveness

import "lockstep/node"

// Heard has one bit for each member of each group, in the order of the state, and a last one
// for brokers that are not registered. Controllers compare it to find the best leader.
type Heard []byte

// Has reports whether the i-th bit is set.
func (h Heard) Has(i int) bool { return i/8 < len(h) && h[i/8]&(1<<(i%8)) != 0 }

// recentBeats is within how many heartbeat intervals a follower must have heard a broker. It is
// shorter than a time-out, so that no follower seems to hear a broker that the leader found dead.
const recentBeats = 2

// Heard lists the brokers that this controller hears: for a leader those that are not silent,
// for a follower those that it has heard just now.
func (lv *View) Heard(now node.Time) (heard Heard) {
	n := 0
	add := func(set bool) {
		if n%8 == 0 {
			heard = append(heard, 0)
		}
		if set {
			heard[n/8] |= 1 << (n % 8)
		}
		n++
	}
	for i := range lv.state.Groups {
		rec := &lv.state.Groups[i]
		for j := range rec.Members {
			if m := &rec.Members[j]; lv.Leading {
				add(!lv.Silent(now, rec.Key, m))
			} else {
				o := lv.RegisteredLife(rec.Key, m)
				add(o != nil && o.ClosedAt == 0 && now <= o.At.Add(recentBeats*lv.Interval(o)))
			}
		}
	}
	if lv.Leading {
		add(lv.stranger > 0 && now <= lv.stranger.Add(lv.o.HeartbeatTimeout))
	} else {
		add(lv.stranger > 0 && now <= lv.stranger.Add(recentBeats*lv.o.BrokerHeartbeatInterval))
	}
	return heard
}
