package damage

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/sim"
	"lockstep/storage"
	"lockstep/storage/vfs"
	"lockstep/storage/vfs/spoil"
)

// The stories in which an operator makes the same mistake on several hosts.

// moveNoticed is the time within which a broker must notice that its store was moved.
const moveNoticed = 3 * time.Second

// locate sets where the paths of some running stores lead, and lets the brokers notice.
func (t *trial) locate(where vfs.Location, names ...string) {
	for _, name := range names {
		t.disk(name).SetLocation(where)
	}
	t.pass(moveNoticed)
}

// storesMoved moves the master's store and puts it back. It then moves both slaves' stores, and follows their advice.
func (t *trial) storesMoved([]images) string {
	master := t.master()
	t.locate(vfs.Displaced, master)
	if t.master() == master || !t.broker(master).Health().Moved {
		return master + " takes sends into a moved store, or does not say why not"
	}
	if t.cell.Mode != broker.ModeClassic {
		if lack := t.sendSome(1); lack != "" {
			return "no other broker takes over: " + lack
		}
	}
	t.locate(vfs.InPlace, master)
	if wrong := t.whole(); wrong != "" {
		return wrong
	}

	slaves := t.others(t.master())
	t.locate(vfs.Displaced, slaves...)
	if t.sendSome(1) == "" {
		return "a slave acknowledges a message that its next start would not find"
	}
	for _, name := range slaves {
		if said := t.complaint(name); !strings.Contains(said, "copy the old folder again") {
			return fmt.Sprintf("%s does not name the remedy: %s", name, said)
		}
		t.restart(name, func(disk *vfs.Mem) { disk.SetLocation(vfs.InPlace) })
	}
	return t.whole()
}

// logsUnmounted lets all brokers return twice without the volumes of their logs. The master comes late, and
// the name server still lists it the first time, because a power loss closes no connection.
func (t *trial) logsUnmounted([]images) string {
	master := t.master()
	slaves := t.others(master)
	t.inject(sim.PowerLoss, t.brokers...)
	volumes := t.images()
	for _, name := range t.brokers {
		if err := spoil.Apply(t.disk(name), "commitlog", spoil.Missing, 0); err != nil {
			return err.Error()
		}
	}
	for range 2 {
		t.inject(sim.Start, slaves...)
		wrong := t.waitsFor(slaves[0], "is not mounted")
		t.inject(sim.Start, master)
		if wrong = cmp.Or(wrong, t.waitsFor(master, "is not mounted")); wrong != "" {
			return wrong
		}
		t.halt(false, t.brokers...)
	}
	for _, name := range t.brokers {
		if err := spoil.Replace(t.disk(name), "commitlog", volumes[name]); err != nil {
			return err.Error()
		}
	}
	t.inject(sim.Start, t.brokers...)
	return t.whole()
}

// removeTables deletes config/ under every running broker, and makes each miss it.
func (t *trial) removeTables() error {
	var failed error
	for _, name := range t.brokers {
		failed = cmp.Or(failed, spoil.Apply(t.disk(name), "config", spoil.Missing, 0))
	}
	t.write(func() wire.Frame { // each broker will fail to write its table of topics
		return wire.NewRequest(wire.ReqCreateTopic, 0, &wire.CreateTopicRequest{Topic: "late", DefaultTopic: "TBW102",
			ReadQueueNums: 1, WriteQueueNums: 1, Perm: wire.PermRead, TopicFilterType: "SINGLE_TAG"}, nil)
	})
	return failed
}

// missedFiles notes the nodes that could not save a small file, because its folder is gone. The last broker may
// not have tried: it writes no tables while it cannot confirm its own records.
type missedFiles struct {
	sim.Deaf
	at map[string]bool
}

// OnDisk implements sim.Observer.
func (m *missedFiles) OnDisk(name string, res *storage.Result) {
	if res.Op.Kind == storage.OpSave && errors.Is(res.Err, fs.ErrNotExist) {
		m.at[name] = true
	}
}

// storesRemoved deletes every running store, the small files first. The brokers must outlive that, so that an
// operator can put their open segments into an earlier copy.
func (t *trial) storesRemoved([]images) string {
	copies := t.images()
	if lack := t.sendSome(3); lack != "" {
		return lack
	}
	missed := &missedFiles{at: map[string]bool{}}
	t.world.Observe(missed)
	failed := t.removeTables()
	t.pass(45 * time.Second)
	if len(missed.at) < len(t.brokers)-1 {
		return fmt.Sprintf("only %d brokers have missed their tables", len(missed.at))
	}
	open := t.images()
	for _, name := range t.brokers {
		failed = cmp.Or(failed, spoil.Apply(t.disk(name), "commitlog", spoil.Missing, 0))
	}
	t.pass(11 * time.Minute)
	for _, name := range t.brokers {
		said := t.complaint(name)
		hidesFailure := missed.at[name] && !strings.Contains(said, "file does not exist")
		if t.broker(name) == nil || hidesFailure || !strings.Contains(said, "save the open segments") {
			return fmt.Sprintf("%s has closed the last copy, or does not name the failure and the rescue: %s", name, said)
		}
	}
	t.halt(false, t.brokers...)
	for _, name := range t.brokers {
		t.disk(name).Restore(copies[name].Snapshot())
		failed = cmp.Or(failed, spoil.Replace(t.disk(name), "commitlog", open[name]))
	}
	if failed != nil {
		return failed.Error()
	}
	t.inject(sim.Start, t.brokers...)
	return t.whole()
}
