package damage

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/node/broker"
	"lockstep/sim"
	"lockstep/storage"
	"lockstep/storage/vfs"
	"lockstep/storage/vfs/spoil"
)

// Story is a history of a group of three that takes more steps than a cell. In each, a broker could
// take a step that cannot be undone without the proof for it.
type Story struct {
	Name string
	Mode broker.Mode
	// play returns what went wrong, or "". versions are earlier moments of the disks.
	play func(t *trial, versions []images) string
}

// Stories lists them.
var Stories = []Story{
	{"a second master starts", broker.ModeClassic, (*trial).secondMaster},
	{"a wiped master crashes while it copies", broker.ModeClassic, (*trial).crashDuringCopy},
	{"retention has passed a rolled-back master", broker.ModeClassic, (*trial).masterPassed},
	{"two masters have begun the same epoch", broker.ModeClassic, (*trial).sameEpochTwice},
	{"retention has passed a slave", broker.ModeController, (*trial).slavePassed},
	{"retention has passed a follower", broker.ModeDLedger, (*trial).slavePassed},
	{"a master misses its oldest segment", broker.ModeClassic, (*trial).masterWithGap},
	{"a leader misses its oldest segment", broker.ModeDLedger, (*trial).masterWithGap},
	{"an elected master misses its oldest segment", broker.ModeController, (*trial).masterWithGap},
	{"padding lands on a master's record", broker.ModeClassic, (*trial).falsePadding},
	{"running stores are moved", broker.ModeController, (*trial).storesMoved},
	{"running members' stores are moved", broker.ModeDLedger, (*trial).storesMoved},
	{"no log's volume is mounted", broker.ModeController, (*trial).logsUnmounted},
	{"running stores are removed", broker.ModeController, (*trial).storesRemoved},
}

// Play runs a story, and says what went wrong.
func (s Story) Play(seed uint64, observers ...sim.Observer) string {
	c := newCluster(Cell{Place: Place{Mode: s.Mode, Nodes: 3}, Faults: []Fault{{Role: Master}}, Seed: seed, unclean: true})
	defer c.world.Close()
	for _, o := range observers {
		c.world.Observe(o)
	}
	versions, err := c.live()
	if err != nil {
		return err.Error()
	}
	wrong := s.play(&trial{cluster: c, before: c.images()}, versions)
	if found := c.world.Findings(); len(found) > 0 {
		return fmt.Sprintf("%v\n%s", found[0], found[0].Stack)
	}
	return wrong
}

// watch is longer than any wait after which silence counts.
const watch = 35 * time.Second

// waitsFor checks that a broker does not lead, and names a remedy with some words.
func (t *trial) waitsFor(name, words string) string {
	leads := func() bool { return t.broker(name) != nil && t.broker(name).Status().Serving }
	t.world.RunWhile(t.world.Now()+int64(watch), func() bool { return !leads() })
	if said := t.complaint(name); leads() || !strings.Contains(said, words) {
		return fmt.Sprintf("%s should wait for %q; it leads: %v, and says: %s", name, words, leads(), said)
	}
	return ""
}

func (t *trial) whole() string { return cmp.Or(t.recover(), t.lost) }

func (t *trial) secondMaster([]images) string {
	twin := t.playing(Slave)
	t.tune[twin] = func(o *broker.Options) { o.BrokerID, o.BrokerRole = 0, broker.SyncMaster }
	t.restart(twin, (*vfs.Mem).Wipe)
	return t.waitsFor(twin, "stop that master")
}

func (t *trial) crashDuringCopy([]images) string {
	master := t.master()
	t.tune[master] = func(o *broker.Options) { o.MaxHATransferByteInSecond = slowCopy }
	t.restart(master, (*vfs.Mem).Wipe)
	t.pass(4 * time.Second)
	t.halt(true, t.brokers...)
	t.inject(sim.Start, master)
	if wrong := t.waitsFor(master, "start the slaves"); wrong != "" {
		return wrong
	}
	t.inject(sim.Start, t.others(master)...)
	return t.whole()
}

func (t *trial) sameEpochTwice([]images) string {
	master := t.master()
	slaves := t.others(master)
	t.halt(false, t.brokers...)
	t.inject(sim.Start, master)
	t.pass(watch / 4)
	t.halt(false, master)
	t.tune[slaves[0]] = func(o *broker.Options) { o.BrokerID, o.BrokerRole = 0, broker.SyncMaster }
	t.inject(sim.Start, slaves...)
	if lack := t.sendSome(2); lack != "" {
		return lack
	}
	t.halt(false, slaves...)
	delete(t.tune, slaves[0])
	t.inject(sim.Start, t.brokers...)
	if wrong := t.waitsFor(master, "does not continue"); wrong != "" {
		return wrong
	}
	t.restart(master, (*vfs.Mem).Wipe)
	return t.whole()
}

// outrun restarts brokers with a short retention, and writes until they have expired all that the group held.
func (t *trial) outrun(brokers ...string) string {
	end := t.broker(t.master()).Status().End
	t.halt(false, brokers...)
	for _, name := range brokers {
		t.tune[name] = func(o *broker.Options) { o.FileReservedTime, o.CleanResourceInterval = time.Second, look }
	}
	t.inject(sim.Start, brokers...)
	lack := t.await(func() string {
		lack := t.sendSome(1)
		for _, name := range brokers {
			if lack == "" && t.broker(name).Status().Min <= end+segmentBytes {
				lack = name + " has not expired enough"
			}
		}
		return lack
	})
	t.pass(floorPause + time.Second)
	t.acked = t.acked[len(t.acked)-1:]
	return lack
}

// servesNewest waits until the group is whole, and checks the messages that retention has left.
func (t *trial) servesNewest() string {
	if lack := t.await(t.unsettled); lack != "" {
		return lack
	}
	seen := t.read(t.master())
	return cmp.Or(seen.wrong, seen.hidden, seen.refused)
}

func (t *trial) masterPassed(versions []images) string {
	master := t.master()
	if lack := t.outrun(t.brokers...); lack != "" {
		return lack
	}
	t.restart(master, func(disk *vfs.Mem) { _ = spoil.Replace(disk, ".", versions[0][master]) }) // if it fails, the master leads
	if wrong := t.waitsFor(master, "start empty"); wrong != "" {
		return wrong
	}
	t.restart(master, (*vfs.Mem).Wipe)
	return t.servesNewest()
}

// refusalWatch notes that a master has told a slave that it is out of range.
type refusalWatch struct {
	sim.Deaf
	slave   string
	refused bool
}

func (w *refusalWatch) OnEvent(e event.Event) {
	w.refused = w.refused || e.Kind == event.HandshakeRefused && e.Node == w.slave && strings.Contains(e.Text, "rebuilt")
}

func (t *trial) slavePassed([]images) string {
	late := t.playing(Slave)
	others, held := t.others(late), len(t.acked)
	t.halt(false, late)
	if lack := t.outrun(others...); lack != "" {
		return lack
	}
	t.halt(false, others...) // a master's memory would outlast its retention
	t.inject(sim.Start, others...)
	if lack := t.sendSome(1); lack != "" {
		return lack
	}
	t.inject(sim.Start, late)
	if t.cell.Mode == broker.ModeController {
		if wrong := cmp.Or(t.keepsLogUntilDelivery(late), t.emptiedStoreLoses(late)); wrong != "" {
			return wrong
		}
	}
	if wrong := t.servesNewest(); wrong != "" {
		return wrong
	}
	kept := 0
	err := storage.EachSalvaged(t.disk(late), func(f *storage.SalvagedFile) error {
		f.Messages(func(*storage.Record) { kept++ })
		return nil
	})
	if kept < held {
		return fmt.Sprintf("%s has kept %d of its %d unexpired messages aside (%v)", late, kept, held, err)
	}
	return ""
}

// keepsLogUntilDelivery lets the master vanish between its refusal and its first records.
func (t *trial) keepsLogUntilDelivery(late string) string {
	w := &refusalWatch{slave: late}
	t.world.Observe(w)
	t.world.RunWhile(t.world.Now()+int64(patience), func() bool { return !w.refused })
	t.halt(true, t.others(late)...)
	t.pass(look)
	if b := t.broker(late); !w.refused || b == nil || b.Status().Min > 0 {
		return fmt.Sprintf("%s (refused: %v) has given up its log without a replacement: %s", late, w.refused, t.complaint(late))
	}
	t.halt(false, late)
	t.inject(sim.Start, t.others(late)...)
	lack := t.sendSome(1)
	t.inject(sim.Start, late)
	return lack
}

// emptiedStoreLoses lets the others vanish when a slave has just emptied its store. Unclean elections are on.
func (t *trial) emptiedStoreLoses(late string) string {
	t.world.RunWhile(t.world.Now()+int64(patience), func() bool { return t.broker(late) == nil })
	t.world.RunWhile(t.world.Now()+int64(patience), func() bool { return t.broker(late) != nil })
	t.halt(true, t.others(late)...)
	t.inject(sim.Start, late)
	wrong := t.waitsFor(late, "")
	t.inject(sim.Start, t.others(late)...)
	return wrong
}

// masterWithGap removes the oldest segment from every crowded disk, and replaces one disk later.
func (t *trial) masterWithGap([]images) string {
	t.halt(false, t.brokers...)
	for _, name := range t.brokers {
		if err := cmp.Or(spoil.Apply(t.disk(name), segmentFile(0), spoil.Missing, 0), fill(t.disk(name), crowdedPercent)); err != nil {
			return err.Error()
		}
	}
	t.inject(sim.Start, t.brokers...)
	if wrong := t.allRefuseGap(); wrong != "" {
		return wrong
	}
	t.restart(t.playing(Slave), (*vfs.Mem).Wipe)
	if wrong := t.allRefuseGap(); wrong != "" {
		return "with a new slave: " + wrong
	}
	t.halt(false, t.brokers...)
	t.inject(sim.Start, t.brokers...)
	if wrong := t.allRefuseGap(); wrong != "" {
		return "after a restart: " + wrong
	}
	t.skip(t.master(), nil)
	t.acked = t.acked[len(t.acked)-1:]
	return cmp.Or(t.servesNewest(), t.await(func() string {
		for _, name := range t.brokers {
			if gap := t.broker(name).Health().Gap; gap != "" {
				return "after skip-damaged: " + gap
			}
		}
		return ""
	}))
}

// allRefuseGap checks that the group takes writes, every broker names the gap, and no consumer is moved past it.
func (t *trial) allRefuseGap() string {
	if lack := cmp.Or(t.await(t.unsettled), t.sendSome(1), t.await(t.unsettled)); lack != "" {
		return lack
	}
	for _, name := range t.brokers {
		if seen := t.read(name); seen.refused == "" || !strings.Contains(t.broker(name).Health().Gap, segmentFile(0)) {
			return fmt.Sprintf("%s does not name its gap: %+v", name, seen)
		}
	}
	return ""
}

// falsePadding puts a padding header over the newest message of a crashed master, as a misdirected write can.
func (t *trial) falsePadding([]images) string {
	master := t.master()
	at := t.broker(master).Status().End
	if lack := cmp.Or(t.sendSome(1), t.await(t.unsettled)); lack != "" {
		return lack
	}
	if end := t.broker(master).Status().End; end/segmentBytes > at/segmentBytes {
		at = end - end%segmentBytes
	}
	t.halt(true, t.brokers...)
	padding := make([]byte, segmentBytes-at%segmentBytes)
	storage.Blank(padding)
	file := segmentFile(int(at / segmentBytes))
	segment, err := vfs.ReadFile(t.disk(master), file)
	if err == nil {
		copy(segment[at%segmentBytes:], padding[:storage.BlankHeader])
		err = vfs.WriteAtomic(t.disk(master), file, segment)
	}
	if err != nil {
		return err.Error()
	}
	t.inject(sim.Start, t.brokers...)
	return t.whole()
}

func segmentFile(n int) string { return fmt.Sprintf("commitlog/%020d", n*segmentBytes) }
