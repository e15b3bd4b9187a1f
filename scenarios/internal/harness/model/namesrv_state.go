package model

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/namesrv"
	"lockstep/node/wire"
)

// masterRole is the id of a master in registrations and routes.
const masterRole int64 = 0

// nameServer is what one incarnation of a name server must know. All of it follows from the requests and the
// connections, so the right answer is known as soon as a request arrives.
type nameServer struct {
	*Model
	node   string
	booted node.Time // by its own clock, like all times here
	o      namesrv.Options

	groups   map[string]*routedGroup
	enrolled map[string]string // the cluster of each group that has registered, until an operator removes it
	retired  []string          // the groups that an operator has removed
	seekers  []seeker
	hungUp   []node.SessionID        // what still arrives on these has no effect
	keys     map[storedKey][]*string // the values that each key may have; nil stands for none
	file     *nameFile
	// firstRun says that the file was empty at the start. inherited has the keyed topics that it may have had.
	firstRun  bool
	inherited map[[2]string]bool

	changes   int            // of any group's members or their epochs
	changedAt int64          // by the world's clock
	versions  map[uint64]int // the changes behind each version that a watch was told
	// lost says that the model has guessed a timer wrongly, which a pause can delay. It then knows the routes no more.
	lost bool
}

// nameFile is what a name server may have on its disk.
type nameFile struct {
	keys     map[storedKey][]*string // the value that was last acknowledged, and all later ones
	enrolled map[string]string
	keyed    map[[2]string]bool // by topic and group
}

type storedKey struct{ space, key string }

// routedGroup is a broker group at a name server.
type routedGroup struct {
	name, cluster string
	acting        bool
	members       []*registered // by role
	topics        map[string]wire.QueueData
	keyed         map[string]keyedTopic // those that take message groups; they outlast the members
	keyedKnown    bool                  // a master has registered all of them, so the file no longer counts
	emptied       node.Time             // when its last member has left
	ledSince      int64                 // when its master has first registered, by the world's clock

	// floor is the highest epoch of a member, now or within the expiry time. A master below it is deposed.
	floor     ha.MasterEpoch
	holders   map[string]node.SessionID // of the floor, by address
	vacated   node.Time                 // when the last of them has left, or 0
	outranked string                    // the last master that the floor has shut out
	doubtful  bool                      // the server may have ended a floor later than the model
}

type keyedTopic struct {
	wire.QueueData
	fifo bool
}

// registered is a broker at a name server.
type registered struct {
	wire.RegisterBrokerRequest
	claim
	version wire.DataVersion
	heard   node.Time
	heardAt int64 // by the world's clock
	timeout time.Duration
}

// claim orders the frames about one broker.
type claim struct {
	epoch   ha.MasterEpoch
	life    wire.Identity
	session node.SessionID // later connections have higher ones
}

func (a claim) olderThan(b claim) bool {
	if !a.life.Known() || a.life.Store != b.life.Store {
		a.life.Boot = b.life.Boot
	}
	return cmp.Or(cmp.Compare(a.epoch, b.epoch), cmp.Compare(a.life.Boot, b.life.Boot), cmp.Compare(a.session, b.session)) < 0
}

type seeker struct {
	wire.Seeker
	asked node.Time
}

func (m *Model) newNameServer(name string) *nameServer {
	if m.nameFiles[name] == nil || !m.setup.NamesrvFiles {
		m.nameFiles[name] = &nameFile{keys: map[storedKey][]*string{}, enrolled: map[string]string{}, keyed: map[[2]string]bool{}}
	}
	file := m.nameFiles[name]
	return &nameServer{Model: m, node: name, booted: m.world.Clock(name).Mono, groups: map[string]*routedGroup{}, enrolled: map[string]string{},
		keys: maps.Clone(file.keys), file: file, firstRun: len(file.enrolled) == 0, inherited: maps.Clone(file.keyed), o: m.setup.View().Namesrv(name), versions: map[uint64]int{}}
}

func (n *nameServer) now() node.Time { return n.world.Clock(n.node).Mono }

func (n *nameServer) change() {
	n.changes++
	n.changedAt = n.world.Now()
}

// running lists the groups that have a member, by name.
func (n *nameServer) running() (all []*routedGroup) {
	for _, g := range n.groups {
		if len(g.members) > 0 {
			all = append(all, g)
		}
	}
	slices.SortFunc(all, func(a, b *routedGroup) int { return cmp.Compare(a.name, b.name) })
	return all
}

// listsMaster reports whether a group has had one registered master since an instant.
func (n *nameServer) listsMaster(group string, since int64) bool {
	g := n.groups[group]
	return g != nil && g.slot(masterRole) != nil && g.ledSince <= since
}

// catchUp ends the registrations of closed connections, and demands the end of those that have long been silent.
func (n *nameServer) catchUp() {
	const slack = 1500 * time.Millisecond
	now := n.now()
	for _, g := range n.running() {
		for _, b := range slices.Clone(g.members) {
			if !n.connected(n.node, b.session) {
				n.remove(g, b)
			} else if now.Sub(b.heard) > b.timeout+slack && !n.lost && n.Calm(n.node, b.heardAt) {
				n.late(n.node, "the removal of the silent broker "+b.BrokerAddr, b.heardAt+int64(b.timeout))
			}
		}
	}
}

// see takes the expiry of a broker from the server, because a pause may delay it. It must not come early.
func (n *nameServer) see(e event.Event) {
	if e.Kind == event.RouteChanged {
		n.catchUp()
	}
	g := n.groups[e.Group]
	if e.Kind != event.BrokerExpired || g == nil || g.at(e.Text) == nil {
		return
	}
	b := g.at(e.Text)
	if silent := n.now().Sub(b.heard); silent < b.timeout && !n.lost && n.counts("expiry") {
		n.failAs(namesrvs, "%s drops %s from its routes after %v of silence, and allowed is %v", n.node, b.BrokerAddr, silent, b.timeout)
	}
	n.remove(g, b)
	n.hangUp(b.session)
}

// hangUp follows the expiry of a broker. The server closes its connection, unless another broker lives on it.
func (n *nameServer) hangUp(s node.SessionID) {
	livesOn := func(b *registered) bool { return b.session == s }
	if !slices.ContainsFunc(n.running(), func(g *routedGroup) bool { return g.member(livesOn) != nil }) {
		n.hungUp = append(n.hungUp, s)
	}
}

func (n *nameServer) hear(b *registered, session node.SessionID) {
	b.session, b.heard, b.heardAt = max(b.session, session), n.now(), n.world.Now()
}

func (n *nameServer) remove(g *routedGroup, b *registered) {
	n.expireFloor(g)
	g.members = slices.DeleteFunc(g.members, func(other *registered) bool { return other == b })
	n.change()
	if g.vacated == 0 && g.highest() < g.floor {
		g.vacated = n.now()
	}
	switch {
	case len(g.members) == 0:
		clear(g.topics)
		g.emptied = n.now()
	case g.acting && g.slot(masterRole) == nil:
		g.setPerms(func(perm int32) int32 { return perm &^ wire.PermWrite })
	}
}

// find returns the registered broker that a request names. Both results are nil if there is none.
func (n *nameServer) find(cluster, group, addr string) (*routedGroup, *registered) {
	if g := n.groups[group]; g != nil && g.cluster == cluster && g.at(addr) != nil {
		return g, g.at(addr)
	}
	return nil, nil
}

func (g *routedGroup) member(is func(*registered) bool) *registered {
	if i := slices.IndexFunc(g.members, is); i >= 0 {
		return g.members[i]
	}
	return nil
}

func (g *routedGroup) slot(role int64) *registered {
	return g.member(func(b *registered) bool { return b.BrokerID == role })
}

func (g *routedGroup) at(addr string) *registered {
	return g.member(func(b *registered) bool { return b.BrokerAddr == addr })
}

func (g *routedGroup) highest() (epoch ha.MasterEpoch) {
	for _, b := range g.members {
		epoch = max(epoch, b.epoch)
	}
	return epoch
}

func (g *routedGroup) setPerms(change func(int32) int32) {
	for name, q := range g.topics {
		q.Perm = change(q.Perm)
		g.topics[name] = q
	}
}

func (g *routedGroup) data() wire.BrokerData {
	d := wire.BrokerData{BrokerAddrs: map[int64]string{}, BrokerName: g.name, Cluster: g.cluster, EnableActingMaster: g.acting}
	for _, b := range g.members {
		d.BrokerAddrs[b.BrokerID] = b.BrokerAddr
	}
	return d
}

// currentSeekers lists the brokers without a role that have asked lately, or have left the reason of their exit.
func (n *nameServer) currentSeekers() (all []wire.Seeker) {
	const lifetime = 2 * time.Minute
	for _, s := range n.seekers {
		if s.Exit != "" || n.now().Sub(s.asked) < lifetime {
			all = append(all, s.Seeker)
		}
	}
	return all
}

func (n *nameServer) forgetSeeker(addr string) {
	n.seekers = slices.DeleteFunc(n.seekers, func(s seeker) bool { return s.Addr == addr })
}
