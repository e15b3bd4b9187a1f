package explore

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"lockstep/internal/prng"
	"lockstep/internal/search"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

var (
	depthFlag  = flag.Int("depth", int(small), "1 searches the small scopes, 2 also the medium ones, 3 all")
	statesFlag = flag.Int("states", 1_000_000, "a scope with more states is incomplete, and fails")
)

// depth says when a scope is searched.
type depth int

const (
	small  depth = iota + 1 // make test
	medium                  // make explore
	large                   // make nightly
)

// mark names something that has happened in some history. A scope lists those that it is meant to reach.
type mark string

type marks map[mark]bool

// explore searches one scope.
func explore(t *testing.T, name string, d depth, wanted []mark, build func(marks) search.System) {
	if d > depth(*depthFlag) {
		return
	}
	t.Run(name, func(t *testing.T) {
		reached := marks{}
		found := search.Explore(func() search.System { return build(reached) }, skipped, *statesFlag)
		if found.Failed() {
			t.Fatal(found)
		}
		t.Log(found)
		for _, m := range wanted {
			if !reached[m] {
				t.Errorf("in no history %s", m)
			}
		}
	})
}

// skipped is the memory of a broker and its store that tells no states apart.
var skipped = search.Skip{
	Constant: []string{
		"explore.marks", "config.Options", "*config.Options", "broker.Broker.handlers",
		"sync.Mutex", "sync.RWMutex", "sync.Pool", "impl.MessageState",
	},
	Noise: []string{
		// Numbers that only pair an answer with its request.
		"env.Env.lastOp", "env.Env.doneOps", "env.Env.lastOpaque", "env.Call.Opaque", "explore.opaque",
		// Spare memory.
		"vfs.pool", "replication.Master.heads",
		// Counts for metrics and for the disk's random faults.
		"broker.monitoring", "explore.raftGroup.lastStatus", "vfs.Mem.steps", "vfs.Mem.locks",
	},
}

const (
	clientSession node.SessionID = 1
	segmentBytes                 = 64 << 10
	wallMillis                   = 1_700_000_000_000
	// maxSettles bounds the rounds of facts and effects in one step.
	maxSettles = 100
)

// opaque is the number of a request.
type opaque int32

// surroundings are the model of all that a broker talks to.
type surroundings interface {
	dialled(d node.Dial)
	sent(to node.SessionID, f *wire.Frame)
	closed(s node.SessionID)
	// delays reports whether a disk operation waits for a step of its own.
	delays(op *storage.Op) bool
}

// host runs one broker. Whatever the surroundings do not delay happens at once and takes no time.
type host struct {
	options broker.Options
	around  surroundings
	now     node.Now
	disk    *vfs.Mem
	store   *storage.Store
	broker  *broker.Broker // nil while it is down
	lanes   [storage.NumLanes][]storage.Op
	// facts says that the broker has been told something since it last settled.
	facts bool
}

func newHost(around surroundings) host {
	o := broker.DefaultOptions()
	o.BrokerClusterName, o.BrokerName = "c", "g"
	o.Address, o.HAAddress = "b1:1", "b1:2"
	o.MappedFileSizeCommitLog, o.MaxMessageSize, o.AutoCreateTopicEnable = segmentBytes, 1<<10, true
	now := node.Now{Mono: node.Time(time.Hour), Wall: wallMillis}
	return host{options: o, around: around, now: now, disk: vfs.NewMem(vfs.MemOptions{})}
}

func must(err error) { search.Require(err == nil, "%v", err) }

// start opens the store and makes the broker. A new store draws its id from the seed.
func (h *host) start(seed uint64) storage.Recovered {
	store, recovered, err := storage.Open(h.disk, storage.Options{
		Cluster: "c", Group: "g", Segment: segmentBytes, QueueUnits: 100, Entropy: prng.New(seed), RaftMember: h.options.RaftMember(),
	})
	must(err)
	h.store = store
	h.broker, err = broker.New(h.options, recovered)
	must(err)
	h.connect(clientSession, wire.Remoting)
	return recovered
}

// crash ends the process. A loss of power also takes all that is not synced.
func (h *host) crash(kind vfs.CrashKind) {
	h.disk = h.disk.CrashCloneChoose(kind, func(site string, _ uint64, _ int) int {
		switch site {
		case vfs.SiteFile:
			return vfs.BytesNone
		case vfs.SiteDir:
			return vfs.NamesNone
		}
		return 0
	})
	h.broker, h.store = nil, nil
	clear(h.lanes[:])
}

func (h *host) connect(s node.SessionID, link wire.Link) {
	h.facts = true
	h.broker.SessionUp(h.now, s, node.Peer{Link: link})
}

func (h *host) disconnect(s node.SessionID) {
	h.facts = true
	h.broker.SessionDown(h.now, s, "closed")
}

func (h *host) deliver(s node.SessionID, f wire.Frame) {
	h.facts = true
	h.broker.Receive(h.now, s, &f)
}

// pass lets time go by in one leap. The wall clock stands still, so nothing may rely on it.
func (h *host) pass(d time.Duration) { h.now.Mono = h.now.Mono.Add(d) }

// produce sends a message as the client.
func (h *host) produce() {
	header := &wire.SendMessageRequest{ProducerGroup: "p", Topic: "orders", DefaultTopic: "TBW102", DefaultTopicQueueNums: 1}
	h.deliver(clientSession, wire.NewRequest(wire.ReqSendMessage, int32(sendRequest), header, []byte("an order")))
}

// The client's requests have fixed numbers.
const (
	sendRequest opaque = -1 - iota
	lockRequest
)

// settle performs the broker's effects until it has heard of their results and has no more.
func (h *host) settle() {
	for range maxSettles {
		var fx node.Effects
		h.facts = false
		h.broker.Settle(h.now, &fx)
		search.Require(fx.Exit == nil, "the broker exits: %v", fx.Exit)
		for i := range fx.Sends {
			h.around.sent(fx.Sends[i].To, &fx.Sends[i].Frame)
		}
		for _, op := range fx.Disk {
			h.lanes[op.Lane] = append(h.lanes[op.Lane], op)
		}
		for lane := range h.lanes {
			for len(h.lanes[lane]) > 0 && !h.around.delays(&h.lanes[lane][0]) {
				h.complete(lane)
			}
		}
		for _, d := range fx.Dials {
			h.around.dialled(d)
		}
		for _, s := range fx.Closes {
			h.around.closed(s)
		}
		if !h.facts {
			h.broker.CheckInvariants()
			return
		}
	}
	search.Require(false, "the broker does not come to rest")
}

// complete performs the first operation of a disk lane.
func (h *host) complete(lane int) {
	op := h.lanes[lane][0]
	h.lanes[lane] = slices.Clone(h.lanes[lane][1:])
	h.facts = true
	h.broker.DiskDone(h.now, new(storage.Do(h.store, op)))
}

// stepList collects the steps of a system. after ends each of them.
type stepList struct {
	steps []search.Step
	after func()
}

func (l *stepList) add(do func(), format string, args ...any) {
	l.steps = append(l.steps, search.Step{Name: fmt.Sprintf(format, args...), Do: func() {
		do()
		l.after()
	}})
}

// budget is how often a step may still happen.
type budget uint8

// addBounded adds a step that spends one of a budget.
func (l *stepList) addBounded(b *budget, do func(), format string, args ...any) {
	if *b > 0 {
		l.add(func() {
			*b--
			do()
		}, format, args...)
	}
}
