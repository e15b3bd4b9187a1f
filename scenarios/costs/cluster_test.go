package costs

import (
	"cmp"
	crand "crypto/rand"
	"fmt"
	"maps"
	"net"
	"slices"
	"testing"
	"time"

	"lockstep/internal/feature"
	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/controller"
	"lockstep/node/namesrv"
	"lockstep/node/proxy"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/storage"
	"lockstep/storage/raftstore"
	"lockstep/storage/vfs"
)

// The addresses of the cluster. No socket is opened.
const (
	namesrvAddr    = "10.0.0.1:9876"
	controllerAddr = "10.0.0.2:9878"
	brokerAddr     = "10.0.0.3:10911"
	lookupAddr     = "10.0.0.4:8080"
	proxyAddr      = "10.0.0.4:8081"

	clusterName = "DefaultCluster"
	brokerName  = "broker-a"
	userName    = "root"
	userSecret  = acl.Secret("the right secret")
)

// cluster is one daemon of each kind with the default limits, on a host that counts what they do.
// Frames and disk operations take no time, and nor does a step unless it spends its whole budget.
type cluster struct {
	t       testing.TB
	now     node.Now
	daemons []*daemon
	store   *storage.Store
	secure  bool
	lasting bool // the name server has a file, the log counts as old, and clients and locks do not expire
	rows    int  // that a filler has added
	meter   meter
	tally   *tally // nil unless the work of each daemon is being added up
}

// daemon is a machine and what its host keeps.
type daemon struct {
	name    string
	machine node.Machine
	boot    func() // sets machine and disk from what is stored
	disk    func(storage.Op) storage.Result
	files   *vfs.Mem // nil at controller and proxy
	ends    map[node.SessionID]*end
	lastID  node.SessionID
	inbox   []fact
}

// end is one end of a connection. A client's end has no daemon.
type end struct {
	daemon *daemon
	id     node.SessionID
	peer   node.Peer
	other  *end
	client *client
}

// fact is a frame, or anything else that a machine is told.
type fact struct {
	from  *end
	frame *wire.Frame
	size  int
	tell  func()
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// newCluster returns a cluster whose master takes sends at the highest feature level. A secure one
// checks signatures and node certificates.
func newCluster(t testing.TB, secure bool) *cluster {
	return (&cluster{t: t, secure: secure}).start()
}

func (c *cluster) start() *cluster {
	c.now = node.Now{Mono: node.Time(time.Hour), Wall: 1_800_000_000_000}
	c.addNameServer()
	c.addController()
	c.addBroker()
	c.addProxy()
	c.launch(c.daemons...)
	return c
}

// launch starts daemons, and waits until the cluster takes sends.
func (c *cluster) launch(daemons ...*daemon) {
	random := crand.Reader // Raft draws its time-outs from it
	crand.Reader = prng.New(1)
	defer func() { crand.Reader = random }()
	policy := &acl.Policy{Authenticate: c.secure, Authorize: c.secure, VerifyNodes: c.secure, Cluster: clusterName,
		Users: acl.Users{userName: {Name: userName, Secret: userSecret, Super: true}}}
	for _, d := range daemons {
		c.tally.during(d, d.boot)
		if m, ok := d.machine.(interface{ Protect(*acl.Policy) }); ok {
			m.Protect(policy) // also without security, so that a super user can manage users
		}
		d.inbox = append(d.inbox, fact{tell: func() {}})
	}
	for range 600 {
		c.pass(100 * time.Millisecond)
		if c.takesSends() {
			return
		}
	}
	c.t.Fatalf("the cluster does not start: %+v", c.daemon("broker").machine.Conditions())
}

func (c *cluster) takesSends() bool {
	master := c.daemon("broker").machine
	return gauge(master, "broker_feature_level") == float64(feature.Supported) && writable(master) && writable(c.daemon("proxy").machine)
}

// restart kills a daemon's process, and starts it again.
func (c *cluster) restart(d *daemon) {
	for _, id := range slices.Sorted(maps.Keys(d.ends)) {
		c.hangUp(d.ends[id])
	}
	d.inbox = nil
	if d.files != nil {
		d.files.Crash(vfs.ProcessExit, vfs.KeepNothing)
	}
	c.launch(d)
}

func (c *cluster) addNameServer() {
	const kvFile = "kv.json"
	o := namesrv.DefaultOptions()
	o.ListenAddr, o.NeedWaitForService = namesrvAddr, false
	d := c.add("name server")
	d.files = vfs.NewMem(vfs.MemOptions{})
	d.boot = func() {
		m, disk := must(namesrv.New(o)), namesrv.Disk{FS: d.files, Name: kvFile}
		if c.lasting {
			content, _ := d.files.CachedFile(kvFile)
			journal, _ := d.files.CachedFile(kvFile + namesrv.JournalSuffix)
			must(0, m.PersistKV(content, journal))
		}
		d.machine = m
		d.disk = func(op storage.Op) storage.Result {
			result := storage.Result{Op: op}
			disk.Do(&result)
			return result
		}
	}
}

func (c *cluster) addController() {
	o := controller.DefaultOptions()
	o.SelfID, o.Initialise, o.Peers = "n0", true, []controller.Peer{{Node: "n0", Raft: "10.0.0.2:9880", Addr: controllerAddr}}
	d, memory := c.add("controller"), raftstore.NewMemory()
	d.boot = func() {
		store, recovered, err := raftstore.OpenMemory(memory, raftstore.Options{Node: "n0", NewStore: "store", UnsafeMemory: true})
		if err != nil {
			c.t.Fatal(err)
		}
		d.machine = must(controller.New(o, recovered))
		d.disk = func(op storage.Op) storage.Result { return storage.Do(store, op) }
	}
}

func (c *cluster) addBroker() {
	o := broker.DefaultOptions()
	o.BrokerClusterName, o.BrokerName, o.Address, o.HAAddress = clusterName, brokerName, brokerAddr, "10.0.0.3:10912"
	o.ControllerAddr, o.NamesrvAddr = []string{controllerAddr}, []string{namesrvAddr}
	o.TotalReplicas, o.MinInSyncReplicas, o.EnablePropertyFilter = 1, 1, true
	if c.lasting {
		o.ClientExpiry, o.RebalanceLockMaxLiveTime = 24*time.Hour, 24*time.Hour
		o.YoungTopicBytes = 0
		o.MappedFileSizeCommitLog = 16 * mib // a start after a kill reads the rest of the last segment
	}
	d, entropy := c.add("broker"), prng.New(2)
	d.files = vfs.NewMem(vfs.MemOptions{})
	d.boot = func() {
		store, recovered, err := storage.Open(d.files, storage.Options{Cluster: clusterName, Group: brokerName,
			Segment: o.MappedFileSizeCommitLog, RequirePropCRC: true, Entropy: entropy})
		if err != nil {
			c.t.Fatal(err)
		}
		c.store = store
		d.machine = must(broker.New(o, recovered))
		d.disk = func(op storage.Op) storage.Result { return storage.Do(store, op) }
	}
}

func (c *cluster) addProxy() {
	o := proxy.DefaultOptions()
	o.Host, o.BindAddress, o.NamesrvAddr, o.Groups = "10.0.0.4", "10.0.0.4", []string{namesrvAddr}, []string{brokerName}
	d := c.add("proxy")
	d.boot = func() { d.machine = must(proxy.New(o)) }
}

func (c *cluster) add(name string) *daemon {
	d := &daemon{name: name, ends: map[node.SessionID]*end{}}
	c.daemons = append(c.daemons, d)
	return d
}

func (c *cluster) daemon(name string) *daemon {
	return c.daemons[slices.IndexFunc(c.daemons, func(d *daemon) bool { return d.name == name })]
}

func gauge(m node.Machine, name string) (value float64) {
	m.Gauges(func(reported string, v float64) {
		if reported == name {
			value = v
		}
	})
	return value
}

func writable(m node.Machine) bool {
	return !slices.ContainsFunc(m.Conditions(), func(c node.Condition) bool { return c.Writable && !c.OK && !c.Advisory })
}

// accept opens a connection from an end to whoever listens at an address, and reports whether anybody does.
func (c *cluster) accept(from *end, addr string, trust wire.Trust) bool {
	host, port, _ := net.SplitHostPort(addr) // nobody listens at a bad address
	for _, d := range c.daemons {
		for _, l := range d.machine.Listeners() {
			if l.Addr != net.JoinHostPort(host, port) {
				continue
			}
			d.lastID++
			to := &end{daemon: d, id: d.lastID, other: from, peer: node.Peer{Link: l.Link, Addr: fmt.Sprintf("10.0.9.9:%d", d.lastID), Local: l.Addr, Trust: trust}}
			from.other = to
			c.open(to)
			return true
		}
	}
	return false
}

func (c *cluster) open(e *end) {
	e.daemon.ends[e.id] = e
	e.daemon.inbox = append(e.daemon.inbox, fact{tell: func() { e.daemon.machine.SessionUp(c.now, e.id, e.peer) }})
}

// hangUp ends a connection at both ends.
func (c *cluster) hangUp(e *end) {
	for _, e := range []*end{e, e.other} {
		if e != nil && e.daemon != nil && e.daemon.ends[e.id] != nil {
			delete(e.daemon.ends, e.id)
			e.daemon.inbox = append(e.daemon.inbox, fact{tell: func() { e.daemon.machine.SessionDown(c.now, e.id, "closed") }})
		}
	}
}

// transmit encodes a frame and decodes it at the other end, so that it meets the limits of the wire
// and lies in a buffer of its own. It returns the frame's size, or why the wire does not take it.
func (c *cluster) transmit(from *end, f *wire.Frame) (int, error) {
	encoded, err := wire.AppendFrame(nil, f, wire.JSON)
	if err != nil {
		return 0, err
	}
	decoded, _, err := wire.Decode(f.Link, encoded)
	switch to := from.other; {
	case err != nil:
		return 0, err
	case to.client != nil:
		to.client.receive(&decoded, len(encoded))
	case to.daemon.ends[to.id] != nil:
		to.daemon.inbox = append(to.daemon.inbox, fact{from: to, frame: &decoded, size: len(encoded)})
	}
	return len(encoded), nil
}

// fullStepTime is the time of a step that spends its whole budget. A second thus has room for 2 GiB of work, twice
// what the bytes of a series are charged. Requests that cost more still wait when their connection ends.
const fullStepTime = 2 * time.Millisecond

// pass lets time go by.
func (c *cluster) pass(d time.Duration) {
	const mostSteps = 1 << 20
	end := c.now.Mono.Add(d)
	for range mostSteps {
		next, busy := node.Never, false
		for _, d := range c.daemons {
			if len(d.inbox) > 0 || d.machine.Deadline() <= c.now.Mono {
				busy = c.step(d) || busy
				next = c.now.Mono
			}
			next = min(next, d.machine.Deadline())
		}
		if busy {
			next = c.now.Mono.Add(fullStepTime)
		}
		if next > c.now.Mono && c.now.Mono == end {
			return
		}
		next = min(max(next, c.now.Mono), end)
		c.now.Wall += int64(next)/1e6 - int64(c.now.Mono)/1e6
		c.now.Mono = next
	}
	c.t.Fatal("the cluster does not come to rest")
}

// drained is a host whose peers read everything at once.
type drained struct{}

func (drained) Unsent(node.SessionID) int64 { return 0 }
func (drained) UnsentTotal() int64          { return 0 }

// A real host feeds a step with a connection's credit of frames at most, and for 10 ms. This one
// counts bytes in place of the time, so that a loaded machine makes the same steps.
const (
	feedTime   = 10 * time.Millisecond
	stepFrames = 256
	stepBytes  = 5 << 20
	byteTime   = 2 * time.Nanosecond
)

// step reports whether it has spent its whole budget.
func (c *cluster) step(d *daemon) (spent bool) {
	var fx node.Effects
	c.tally.during(d, func() { spent = c.feedAndSettle(d, &fx) })
	c.perform(d, &fx)
	return spent
}

func (c *cluster) feedAndSettle(d *daemon, fx *node.Effects) (spent bool) {
	measure := measure
	if c.lasting { // measuring each fact would take longer than most facts do
		measure = unmeasured
	}
	stepper, _ := d.machine.(node.Stepper)
	if stepper != nil {
		stepper.BeginStep(c.now, drained{})
	}
	var step usage
	var slowestFact time.Duration
	for fed, bytes := 0, 0; len(d.inbox) > 0 && fed < stepFrames && !step.full(bytes); fed++ {
		f := d.inbox[0]
		d.inbox[0], d.inbox = fact{}, d.inbox[1:]
		if f.frame != nil {
			bytes += f.size + int(c.prepare(d, f, measure))/4
			if more, ok := f.frame.Prepared.(node.Deferred); ok {
				bytes += int(more.SettleTime() / byteTime)
			}
			f.tell = func() { d.machine.Receive(c.now, f.from.id, f.frame) }
		}
		used := measure(func() { traced(f, f.tell) })
		step.add(used)
		slowestFact = max(slowestFact, used.cpu)
	}
	step.cpu = min(step.cpu, feedTime+slowestFact) // a real host would have left the rest for later steps
	step.add(measure(func() { d.machine.Settle(c.now, fx) }))
	if stepper != nil {
		work := stepper.StepWork()
		c.meter.charged(d.name, work)
		c.tally.add(d, charged, int64(work.Spent))
		spent = work.Limit > 0 && work.Spent >= work.Limit
	}
	c.meter.step(d.name, step)
	return spent
}

// prepare does what a host does outside the loop, and returns the frame's price.
func (c *cluster) prepare(d *daemon, f fact, measure func(func()) usage) (price int64) {
	if m, ok := d.machine.(node.Pricer); ok {
		price = m.Price(f.frame, f.from.peer)
	}
	if m, ok := d.machine.(node.Preparer); ok {
		used := measure(func() { traced(f, func() { m.Prepare(c.now, f.frame, f.from.peer) }) })
		c.meter.prepared(d.name, int64(f.size)+price, used)
	}
	return price
}

func (c *cluster) perform(d *daemon, fx *node.Effects) {
	for i := range fx.Sends {
		if e := d.ends[fx.Sends[i].To]; e != nil {
			c.send(e, &fx.Sends[i].Frame)
		}
	}
	for _, op := range fx.Disk {
		var result storage.Result
		c.tally.during(d, func() { result = d.disk(op) })
		c.tally.addDisk(d, &result)
		d.inbox = append(d.inbox, fact{tell: func() { d.machine.DiskDone(c.now, &result) }})
	}
	for _, dial := range fx.Dials {
		c.dial(d, dial)
	}
	for _, id := range fx.Closes {
		c.hangUp(d.ends[id])
	}
	if fx.Exit != nil {
		c.meter.fail("the %s has ended: %s", d.name, fx.Exit.Reason)
	}
}

func (c *cluster) send(from *end, f *wire.Frame) {
	if to := from.other.client; to != nil && to.grpc { // no remoting frame carries such an answer
		to.receive(f, len(f.Body))
		c.tally.add(from.daemon, sent, int64(len(f.Body)))
		return
	}
	size, err := c.transmit(from, f)
	c.tally.add(from.daemon, sent, int64(size))
	if err != nil {
		c.meter.fail("the %s has built a frame that ends its connection: %v", from.daemon.name, err)
		c.hangUp(from)
	}
}

func (c *cluster) dial(d *daemon, dial node.Dial) {
	e := &end{daemon: d, id: dial.Session, peer: node.Peer{Link: dial.Link, Addr: dial.Addr, Translated: dial.Translated}}
	trust := cmp.Or(map[bool]wire.Trust{true: wire.TrustRelay}[dial.Relayed], wire.TrustNode)
	if c.accept(e, dial.Addr, trust) {
		c.open(e)
	} else {
		d.inbox = append(d.inbox, fact{tell: func() { d.machine.SessionDown(c.now, dial.Session, "refused") }})
	}
}
