package relay

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
)

const (
	pollPause    = 100 * time.Millisecond // for a name server that has no watches
	redialPause  = 500 * time.Millisecond
	watchTimeout = wire.WatchPeriod + 3*time.Second
	// freshView is the greatest age of the last answer of a healthy name server.
	freshView = wire.WatchPeriod + time.Second
	// epochMemory is how long a master that no name server lists outranks one of a lower
	// epoch. It ends, because a rebuilt group counts from 1 again.
	epochMemory = 10 * time.Second
)

// MasterRole is the master's key among a group's addresses.
const MasterRole int64 = 0

// Target is where tunnels lead: a group's master, or a name server.
type Target struct {
	Group string // "" for a name server
	Addr  string // the last one known; "" before the first
	// Listed says that a name server has Addr as master now. Deserted says that name
	// servers answer and list no member at all.
	Listed, Deserted bool

	epoch       ha.MasterEpoch
	unlisted    node.Time // since when
	unreachable bool      // the last dial of Addr failed
	redials     redials
}

// Unlisted is how long no name server has had a master, if Listed is false.
func (t *Target) Unlisted(now node.Time) time.Duration { return now.Sub(t.unlisted) }

// prefers decides between two masters of one epoch. The present one wins while it can be reached, and loses otherwise.
func (t *Target) prefers(addr, other string) bool {
	if t.unreachable {
		return other == t.Addr
	}
	return addr == t.Addr
}

// namesrv is the watch on one name server.
type namesrv struct {
	addr     string
	session  node.SessionID
	asked    bool
	due      node.Time // of the next dial or question, or of the answer
	answered node.Time
	version  string
	view     *wire.ClusterWatch // nil while it does not answer
	followed *wire.ClusterWatch // the latest view that FollowAll has seen
}

// Group adds a target that follows a group's master.
func (r *Relay) Group(name string) *Target {
	t := &Target{Group: name}
	r.groups = append(r.groups, t)
	return t
}

// Follow returns a group's target, and adds one if there is none.
func (r *Relay) Follow(name string) *Target {
	if i := slices.IndexFunc(r.groups, func(t *Target) bool { return t.Group == name }); i >= 0 {
		return r.groups[i]
	}
	t := r.Group(name)
	r.followMaster(t)
	return t
}

// FollowAll adds targets for the groups that name servers list, and returns those of all groups.
func (r *Relay) FollowAll() []*Target {
	for _, n := range r.namesrvs {
		if n.view == nil || n.followed == n.view {
			continue
		}
		n.followed = n.view
		for _, name := range slices.Sorted(maps.Keys(n.view.BrokerAddrTable)) { // tidy:allow the keys are sorted
			r.Follow(name)
		}
	}
	return r.groups
}

// Knows reports whether a group has a target, or a name server lists it.
func (r *Relay) Knows(name string) bool {
	return slices.ContainsFunc(r.groups, func(t *Target) bool { return t.Group == name }) ||
		slices.ContainsFunc(r.namesrvs, func(n *namesrv) bool { return n.view != nil && n.view.BrokerAddrTable[name].BrokerAddrs != nil })
}

// NoSuccessor reports that a name server has just answered, and that none lists another master or a later epoch.
func (r *Relay) NoSuccessor(now node.Time, group, master string, epoch ha.MasterEpoch) bool {
	heard := false
	for _, n := range r.namesrvs {
		if n.view == nil {
			continue
		}
		listed := cmp.Or(n.view.BrokerAddrTable[group].BrokerAddrs[MasterRole], master)
		if listed != master || n.view.MasterEpochs[group] > epoch {
			return false
		}
		heard = heard || now.Sub(n.answered) <= freshView
	}
	return heard
}

// Groups lists the targets of all groups.
func (r *Relay) Groups() []*Target { return r.groups }

// Lookup is the target that follows the best informed name server.
func (r *Relay) Lookup() *Target { return &r.lookup }

func (r *Relay) namesrvOf(s node.SessionID) *namesrv {
	for _, n := range r.namesrvs {
		if n.session == s {
			return n
		}
	}
	return nil
}

func (r *Relay) settleWatches() {
	for _, n := range r.namesrvs {
		switch {
		case r.now < n.due:
		case n.session == 0:
			n.session, n.due = r.dial(n.addr, false), node.Never
		case n.asked:
			r.out.Closes = append(r.out.Closes, n.session)
			r.watchLost(n)
		default:
			f := wire.NewRequest(wire.ReqGetClusterInfo, 0, nil, nil)
			f.Head.Ext.Set(wire.WatchField, cmp.Or(n.version, "0"))
			wire.Seal(&f)
			r.out.Send(n.session, f)
			n.asked, n.due = true, r.now.Add(watchTimeout)
		}
	}
}

func (r *Relay) watchLost(n *namesrv) {
	*n = namesrv{addr: n.addr, due: r.now.Add(redialPause)}
	r.retarget()
}

func (r *Relay) watchAnswered(n *namesrv, f *wire.Frame) {
	if !f.Head.Response() {
		return
	}
	version, watches := f.Head.Ext.Get(wire.WatchField)
	n.asked, n.due = false, r.now
	n.answered = r.now
	if !watches {
		n.due = r.now.Add(pollPause)
	}
	if !watches || version != n.version {
		n.version, n.view = version, &wire.ClusterWatch{}
		if f.Head.Code != wire.CodeSuccess || wire.UnmarshalBody(f.Body, n.view) != nil {
			n.version, n.view, n.due = "", nil, r.now.Add(redialPause)
		}
	}
	r.retarget()
}

// retarget derives every target from the name servers' views.
func (r *Relay) retarget() {
	for _, g := range r.groups {
		r.followMaster(g)
	}
	best, most := r.lookup.Addr, -1
	for _, n := range r.namesrvs {
		if n.view == nil {
			continue
		}
		known := 0
		for _, g := range r.groups {
			if n.view.BrokerAddrTable[g.Group].BrokerAddrs[MasterRole] == g.Addr {
				known++
			}
		}
		// A change of name server costs every tunnel its connection.
		keepsPlace := known == most && n.addr == r.lookup.Addr
		if known > most || keepsPlace {
			best, most = n.addr, known
		}
	}
	r.point(&r.lookup, best, most >= 0)
}

// followMaster chooses the master of the highest epoch. Without one the last address
// stays, since it may be the name servers that failed. If it is unreachable too, a slave
// stands in and serves the reads that its configuration allows.
func (r *Relay) followMaster(g *Target) {
	master, slave, epoch, heard := "", "", ha.MasterEpoch(-1), false
	for _, n := range r.namesrvs {
		if n.view == nil {
			continue
		}
		heard = true
		addrs, e := n.view.BrokerAddrTable[g.Group].BrokerAddrs, n.view.MasterEpochs[g.Group]
		for _, role := range slices.Sorted(maps.Keys(addrs)) { // tidy:allow the keys are sorted
			switch addr := addrs[role]; {
			case !node.Dialable(addr):
			case role == MasterRole && e > epoch, role == MasterRole && e == epoch && g.prefers(addr, master):
				master, epoch = addr, e
			case role != MasterRole && slave == "" && addr != g.Addr:
				slave = addr
			}
		}
	}
	g.Deserted = heard && master == "" && slave == ""
	if g.Listed {
		g.unlisted = r.now
	}
	masterGone := g.unreachable && r.now.Sub(g.unlisted) >= r.config.Hold
	switch absent := r.now.Sub(g.unlisted); {
	case master != "" && (epoch >= g.epoch || g.unreachable || absent >= epochMemory):
		g.epoch = epoch
		r.point(g, master, true)
	case slave != "" && (g.Addr == "" || masterGone):
		r.point(g, slave, false)
	default:
		g.Listed = false
	}
}

// Learn takes a group's master from another source than the name servers, if its epoch is news.
func (r *Relay) Learn(now node.Time, g *Target, master string, epoch ha.MasterEpoch) {
	r.now = now
	r.settleWatches() // one that times out may bring an older master back
	if epoch > g.epoch {
		g.epoch = epoch
		r.point(g, master, true)
	}
}

// point sets a target, and ends its tunnels' pauses if that is news.
func (r *Relay) point(g *Target, addr string, listed bool) {
	news := addr != g.Addr || listed && !g.Listed
	g.Addr, g.Listed = addr, listed
	if !news {
		return
	}
	g.unreachable = false
	g.redials.retargeted(r.now)
	if g.Group != "" && listed {
		r.out.Emit(event.Event{Kind: event.RouteLearned, Group: g.Group, Epoch: g.epoch, Text: addr})
	}
	for _, t := range r.tunnels {
		if t.target == g {
			t.retargeted()
			r.touch(t)
		}
	}
}
