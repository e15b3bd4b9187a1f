package judge

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/node/controller"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// Truth looks at the simulated disks and at the committed controller record: it
// is what the ledger compares the product's words with.
type Truth struct {
	// Unscripted marks a random world. It has to end with a master in every group, and nobody works out who
	// else could have won an election: a policy that allows a loss allows it at any. See Setup.ExactLoss.
	Unscripted bool

	setup *setup.Setup
	mode  broker.Mode // in force: a drill may migrate
	disk  func(node string) *vfs.Mem
	up    func(node string) bool
	// committed is the running controller that applied most of the log, and how far.
	committed func() (*controller.Controller, uint64)

	now func() int64

	faults   faultmodel.History
	accounts map[string]*account
	before   []*past // disks as they were before faults that were a short time ago

	IDs    map[string]ha.BrokerID // node → id, read from the node's own disk
	former map[replicaID]string   // the node of each id that a lost store has taken away
	groups []*groupTruth          // few: the right one is found at once
	files  map[int64]string       // names of segments by their start
}

// groupTruth is what is known of one group.
type groupTruth struct {
	name string
	At   [maxPlaces]Seat // by broker id
	all  ha.IDs          // once every replica has its id
	sets map[ha.MasterEpoch]ha.IDs
	last *controller.Record // replaced, never changed
	lost *controller.Record // what last was when the controllers were rolled back
	seen uint64             // log index that last covers

	// forked is set once a rolled-back majority has acted on its record of this group. That record is in
	// force from then on, also in an older epoch: the disks that could disprove it may be gone.
	forked bool

	begun   ha.MasterEpoch // the highest epoch that a broker has begun to lead
	wiped   ha.MasterEpoch // the highest epoch that wiped controllers had elected, until their first election
	void    []voidElection // see takesLostPlace
	expired ha.LogOffset   // see Expired
}

// Group returns what is known about a broker group.
func (t *Truth) Group(name string) *groupTruth {
	for _, g := range t.groups {
		if g.name == name {
			return g
		}
	}
	g := &groupTruth{name: name, sets: map[ha.MasterEpoch]ha.IDs{}, last: &controller.Record{}}
	t.groups = append(t.groups, g)
	return g
}

var _ checker.Truth = (*Truth)(nil)

// NewTruth returns a Truth that is not yet attached to a world.
func NewTruth(s *setup.Setup) *Truth {
	return &Truth{setup: s, mode: s.Mode, IDs: map[string]ha.BrokerID{}, files: map[int64]string{},
		accounts: map[string]*account{}}
}

// ID is the broker id in the node's identity file, 0 while it has none.
func (t *Truth) ID(node string) ha.BrokerID {
	if t.mode != broker.ModeController {
		return setup.NodeNumber(node)
	}
	if id := t.IDs[node]; id != 0 {
		return id
	}
	id := t.idOnDisk(node)
	if id != 0 {
		t.IDs[node] = id
	}
	return id
}

// reseat follows a broker that has registered under a new id, because damage took its old one. It reports whether one has.
func (t *Truth) reseat(group string, b ha.BrokerID) (moved bool) {
	for i := range t.setup.Brokers() {
		node := setup.BrokerNode(setup.GroupIndex(group), i)
		if old := t.IDs[node]; old != 0 && old != b && t.idOnDisk(node) == b {
			known := t.Group(group)
			clear(known.At[:])
			t.retire(node)
			t.IDs[node], known.all, moved = b, nil, true
		}
	}
	return moved
}

// idOnDisk is the broker id in a node's identity file, or 0.
func (t *Truth) idOnDisk(node string) ha.BrokerID {
	raw, _ := t.disk(node).CachedFile("brokerIdentity") // a judge's look must not use up a fault
	parts := strings.Split(strings.TrimSpace(string(raw)), "#")
	if len(parts) < 3 {
		return 0
	}
	n, err := strconv.ParseInt(parts[2], 10, 64)
	if err != nil {
		return 0
	}
	return ha.BrokerID(n)
}

// Seat is the node of a broker id, and its disk.
type Seat struct {
	Node string
	disk *vfs.Mem
}

// maxPlaces bounds the ids that are remembered; others are looked for.
const maxPlaces = 64

// forget drops what was known of a node whose disk was replaced.
func (t *Truth) forget(node string) {
	t.retire(node)
	delete(t.IDs, node)
	for _, g := range t.groups {
		clear(g.At[:])
		g.all = nil
	}
}

// Node is the node that holds the broker id of the group; "" when none does.
func (t *Truth) Node(group string, b ha.BrokerID) string { return t.seat(group, b).Node }

// retire remembers the id that a node is about to lose.
func (t *Truth) retire(node string) {
	if t.former == nil {
		t.former = map[replicaID]string{}
	}
	t.former[replicaID{setup.GroupOf(node), t.IDs[node]}] = node
}

// HostOf is the node that holds a broker id, or has held it last; "" when none ever has.
func HostOf(t *Truth, group string, b ha.BrokerID) string {
	return cmp.Or(t.Node(group, b), t.former[replicaID{group, b}])
}

// seat finds who holds the broker id; nobody when no node does.
func (t *Truth) seat(group string, b ha.BrokerID) Seat {
	if group == "" { // where a role is that nobody plays
		return Seat{}
	}
	known := t.Group(group)
	placed := b >= 0 && b < maxPlaces
	if placed && known.At[b].Node != "" {
		return known.At[b]
	}
	g := setup.GroupIndex(group)
	for i := range t.setup.Brokers() {
		n := setup.BrokerNode(g, i)
		if t.ID(n) != b {
			continue
		}
		h := Seat{n, t.disk(n)}
		if placed {
			known.At[b] = h
		}
		return h
	}
	return Seat{}
}

type reader func(m *vfs.Mem, name string, off int64, n int) ([]byte, bool)

func (t *Truth) log(group string, b ha.BrokerID, off ha.LogOffset, n int, read reader) []byte {
	h := t.seat(group, b)
	if h.Node == "" {
		return nil
	}
	return t.logOn(h.disk, off, n, read)
}

func (t *Truth) logOn(disk *vfs.Mem, off ha.LogOffset, n int, read reader) []byte {
	file, at := t.place(off)
	raw, ok := read(disk, file, at, n)
	if !ok || len(raw) < n {
		return nil
	}
	return raw
}

// place is the segment of a log offset, and the offset in that file.
func (t *Truth) place(off ha.LogOffset) (file string, at int64) {
	at = int64(off) % t.setup.SegmentBytes
	return t.Segment(int64(off) - at), at
}

// Segment is the file name of the segment that starts at an offset.
func (t *Truth) Segment(start int64) string {
	name := t.files[start]
	if name == "" {
		name = fmt.Sprintf("commitlog/%020d", start)
		t.files[start] = name
	}
	return name
}

// Cached is what the broker's operating system would read now.
func (t *Truth) Cached(group string, b ha.BrokerID, off ha.LogOffset, n int) []byte {
	return t.log(group, b, off, n, (*vfs.Mem).CachedAt)
}

// Durable is what a power loss now would leave.
func (t *Truth) Durable(group string, b ha.BrokerID, off ha.LogOffset, n int) []byte {
	if disk := t.seat(group, b).disk; disk != nil && disk.Lied() { // nobody above the device can tell
		return t.Cached(group, b, off, n)
	}
	return t.log(group, b, off, n, (*vfs.Mem).DurableAt)
}

// Past are the epochs before the one that begins at start, as its barrier in the
// broker's log and the epoch file list them; nil when no barrier lies there.
func (t *Truth) Past(group string, b ha.BrokerID, start ha.LogOffset) ha.Epochs {
	size := Written(t).Cached(group, b, start, 4)
	if size == nil {
		return nil
	}
	rec, bad := storage.DecodeRecord(Written(t).Cached(group, b, start, int(binary.BigEndian.Uint32(size))))
	if bad != "" {
		return nil
	}
	barrier, err := storage.DecodeBarrier(rec.Body)
	if err != nil {
		return nil
	}
	// A barrier at the end of a segment lists only the epochs that fit.
	raw, _ := t.seat(group, b).disk.CachedFile(storage.NameEpochFile)
	cached, err := storage.DecodeEpochFile(raw)
	if err != nil {
		return barrier.Recent
	}
	return storage.MergeEpochs(barrier.Recent, cached, start)
}

// DurableIs compares what Durable returns.
func (t *Truth) DurableIs(group string, b ha.BrokerID, off ha.LogOffset, want []byte) bool {
	have := t.Durable(group, b, off, len(want))
	return have != nil && bytes.Equal(have, want)
}

// MinOffset is the start of the oldest segment on the broker's disk.
func (t *Truth) MinOffset(group string, b ha.BrokerID) ha.LogOffset {
	node := t.Node(group, b)
	if node == "" {
		return 0
	}
	n, err := strconv.ParseInt(t.disk(node).FirstName("commitlog"), 10, 64)
	if err != nil {
		return 0
	}
	return ha.LogOffset(n)
}

// Expired is the highest offset at which a log of the group has begun. Retention may have taken what lies below.
func (t *Truth) Expired(group string) ha.LogOffset {
	g := t.Group(group)
	for _, b := range t.Brokers(group) {
		g.expired = max(g.expired, t.MinOffset(group, b))
	}
	return g.expired
}

// Refresh takes the committed record of a group and remembers its set by epoch.
func (t *Truth) Refresh(group string) *controller.Record {
	g := t.Group(group)
	c, index := t.committed()
	if c == nil || index <= g.seen {
		return g.last
	}
	rec, ok := c.Record(group)
	if !ok || g.outranks(&rec) {
		return g.last
	}
	g.last, g.seen = &rec, index
	if rec.Epoch > 0 {
		g.sets[rec.Epoch] = slices.Clone(rec.Set)
	}
	return g.last
}

// Set is the newest committed set of the epoch.
func (t *Truth) Set(group string, epoch ha.MasterEpoch) ha.IDs {
	t.Refresh(group)
	return t.Group(group).sets[epoch]
}

// Newest is the epoch in force and its set.
func (t *Truth) Newest(group string) (ha.MasterEpoch, ha.IDs) {
	rec := t.Refresh(group)
	if g := t.Group(group); g.electedBehindLostSet() {
		rec = g.lost
	}
	return rec.Epoch, rec.Set
}

// Brokers are the ids of the group's replicas.
func (t *Truth) Brokers(group string) ha.IDs {
	known := t.Group(group)
	if known.all != nil {
		return known.all
	}
	var out ha.IDs
	for i := range t.setup.Brokers() {
		if id := t.ID(setup.BrokerNode(setup.GroupIndex(group), i)); id != 0 {
			out = append(out, id)
		}
	}
	ids := ha.NewIDs(out...)
	if len(ids) == t.setup.Brokers() {
		known.all = ids
	}
	return ids
}

// Electable are the members that could have won an election: they run, and no fault has touched their
// stores, or lately them or a majority of the controllers. It must be asked before the record moves on.
func (t *Truth) Electable(group string) (out ha.IDs) {
	if t.Unscripted && !t.setup.ExactLoss {
		return nil
	}
	well := func(node string) bool { return t.up(node) && !t.Troubled(node, faultmodel.Lately(t.now())) }
	controllers := slices.DeleteFunc(setup.Names(t.setup.Controllers, setup.ControllerNode), func(c string) bool { return !well(c) })
	for _, id := range t.Group(group).last.History() {
		if node := t.Node(group, id); well(node) && !t.AtRisk(node) && len(controllers) > t.setup.Controllers/2 {
			out = out.With(id)
		}
	}
	return out
}

// Attach lets the truth look at a world.
func (t *Truth) Attach(now func() int64, disk func(node string) *vfs.Mem, up func(node string) bool, committed func() (*controller.Controller, uint64)) {
	t.now, t.disk, t.up, t.committed = now, disk, up, committed
}

// Mode is the replication mode in force.
func (t *Truth) Mode() broker.Mode { return t.mode }
