package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"lockstep/chaos/internal/remoting"
	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

const (
	cluster   = "DefaultCluster"
	group     = "broker-a"
	topic     = remoting.Topic("Orders")
	brokerDir = "broker"

	segmentBytes = 256 << 10
	bodyBytes    = 20 << 10
	// segmentOfMessages is a number of messages that does not fit into one segment.
	segmentOfMessages = segmentBytes/bodyBytes + 1
	queueFileEntries  = 16
	queueEntryBytes   = 20

	phaseRetention phase = "retention"
)

// brokerWorkload records one broker of a group of two, first as master and then as slave.
// A send needs both, so the recorded broker must hold every acknowledged message by itself.
type brokerWorkload struct{}

func newBroker(port int, parent string, controller *daemon) *daemon {
	return &daemon{kind: "broker", port: port, settings: []string{
		"brokerName=" + group, "brokerIP1=127.0.0.1", "controllerAddr=" + controller.addr(),
		"storePathRootDir=" + filepath.Join(parent, brokerDir),
		"totalReplicas=2", "minInSyncReplicas=2",
		fmt.Sprint("maxMessageSize=", 2*bodyBytes),
		fmt.Sprint("mappedFileSizeCommitLog=", segmentBytes),
		fmt.Sprint("mappedFileSizeConsumeQueue=", queueFileEntries*queueEntryBytes),
	}}
}

func body(n int) []byte { return bytes.Repeat(fmt.Appendf(nil, "%08d", n), bodyBytes/8) }

// brokerRun is the state of a recording.
type brokerRun struct {
	*recorder
	recorded, peer *daemon
	last           mark // of the newest acknowledged message
}

func (brokerWorkload) record(r *recorder) error {
	// The peer is elected after a restart, while the longer log is away. The default would wait for that log.
	controller := newController(r.scratch, "enableElectUncleanMaster=true")
	recorded, peer := newBroker(29911, r.mount, controller), newBroker(29921, r.scratch, controller)
	b := &brokerRun{recorder: r, recorded: recorded, peer: peer}
	return inOrder(
		r.begin("first start"),
		r.start(controller), r.start(recorded), recorded.await("master_epoch", 1), r.start(peer), eventually(b.createTopic),

		r.begin("appends and new segments"),
		repeat(3*segmentOfMessages, b.sendTo(recorded)),

		r.begin("a tail that the slave lacks"),
		peer.freeze, b.appendTail, recorded.kill, peer.kill, r.start(peer), peer.await("master_epoch", 2),

		r.begin("recovery and truncation"),
		r.start(recorded), b.sendOverTail,

		r.begin("appends as a slave"),
		repeat(segmentOfMessages, b.sendTo(peer)), recorded.stop,

		r.begin(phaseRetention),
		r.start(recorded, "fileReservedTime=1s", "cleanResourceInterval=1000"), b.sendTo(peer),
		recorded.await("commitlog_min_offset", 2*segmentBytes), recorded.kill,
		r.start(recorded), b.sendTo(peer), b.markExpired,

		r.begin("stop"),
		repeat(3, b.sendTo(peer)), recorded.stop,
	)
}

func (b *brokerRun) createTopic() error {
	_, err := b.recorded.call(topic.Create())
	return err
}

func (b *brokerRun) sendTo(master *daemon) action {
	return eventually(func() error {
		n := b.last.Acknowledged + 1
		answer, err := master.call(topic.Send("", body(n)))
		if err != nil {
			return err
		}
		sent, err := answer.SendResponse()
		if err != nil {
			return err
		}
		id, err := wire.ParseOffsetMessageID(sent.MsgID)
		if err != nil {
			return err
		}
		b.last = mark{Acknowledged: n, QueueOffset: sent.QueueOffset, LogOffset: ha.LogOffset(id.Offset)}
		return b.mark(b.last)
	})
}

// tailEnd is an offset that the log passes if a segment of messages follows the last acknowledged one.
func (b *brokerRun) tailEnd() ha.LogOffset { return b.last.LogOffset + bodyBytes + segmentBytes }

// appendTail gives the master more than a segment of durable messages that nobody acknowledges.
func (b *brokerRun) appendTail() error {
	conn, err := remoting.Dial(context.Background(), b.recorded.addr())
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := conn.Send(slices.Repeat([]wire.Frame{topic.Send("", body(0))}, segmentOfMessages)...); err != nil {
		return err
	}
	return b.recorded.await("commitlog_durable_offset", int64(b.tailEnd()))()
}

// sendOverTail sends a message that takes the place of the tail, which shows that the tail was cut.
func (b *brokerRun) sendOverTail() error {
	end := b.tailEnd()
	if err := b.sendTo(b.peer)(); err != nil {
		return err
	}
	if b.last.LogOffset >= end {
		return errors.New("the tail was not truncated")
	}
	return nil
}

func (b *brokerRun) markExpired() error {
	begin, err := b.recorded.gauge("commitlog_min_offset")
	if err != nil {
		return err
	}
	return b.mark(mark{ExpiredBelow: ha.LogOffset(begin)})
}

// mayHaveExpired is the offset below which retention may have deleted the log.
func mayHaveExpired(h history) (below ha.LogOffset) {
	if !slices.Contains(h.before, mark{Phase: phaseRetention}) {
		return 0
	}
	for _, m := range slices.Concat(h.before, h.after) {
		below = max(below, m.ExpiredBelow)
	}
	return below
}

func (brokerWorkload) judge(dir string, h history) (err error) {
	root := filepath.Join(dir, brokerDir)
	if err := vfs.MakeDir(root); err != nil {
		return err
	}
	store, found, err := storage.Open(vfs.OS(root), storage.Options{Cluster: cluster, Group: group, Segment: segmentBytes,
		QueueUnits: queueFileEntries, RequirePropCRC: true, KeepReserve: true, Repair: true, Entropy: rand.Reader})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	// A torn record in front of a whole one could be rot. A broker that gets no copy of it cuts there, and
	// no longer claims to be complete (rule P5). That must not cost an acknowledged message either.
	cut := h.torn && found.Hole != nil && found.Hole.Doubtful
	if cut {
		result := storage.Do(store, storage.Op{Lane: storage.LaneMeta, Kind: storage.OpReopen, Name: string(storage.ReopenCutting)})
		if result.Err != nil {
			return result.Err
		}
		found = *result.Recovered
	}
	if found.Hole != nil {
		for _, m := range h.acknowledged() {
			if m.LogOffset >= found.Hole.Damage.Log {
				return fmt.Errorf("%w: message %d is behind damage: %w", errLost, m.Acknowledged, found.Hole.Damage)
			}
		}
		return fmt.Errorf("the store needs a repair: %w", found.Hole.Damage)
	}
	acknowledged, expiredBelow := h.acknowledged(), min(found.Min, mayHaveExpired(h))
	for _, m := range acknowledged {
		if m.LogOffset < expiredBelow {
			continue
		}
		if err := pull(store, found.End, m); err != nil {
			return err
		}
	}
	hasServed := len(acknowledged) > 0
	if hasServed && !cut && found.Claim != ha.ClaimHolds {
		return fmt.Errorf("the store doubts that it is complete: %s", found.Broken)
	}
	return judgeRecovery(found, hasServed)
}

// pull reads a message through its consume queue.
func pull(store *storage.Store, end ha.LogOffset, m mark) error {
	args := storage.PullArgs{Topic: string(topic), Offset: m.QueueOffset, MaxMsgs: 1, MaxBytes: segmentBytes, Limit: end}
	result := storage.Do(store, storage.Op{Lane: storage.LaneRead, Kind: storage.OpPull, Pull: args})
	record, damage := storage.DecodeRecord(result.Bytes)
	if result.Err != nil || damage != "" || !bytes.Equal(record.Body, body(m.Acknowledged)) {
		lost := fmt.Errorf("%w: message %d at offset %d of a log that ends at %d", errLost, m.Acknowledged, m.LogOffset, end)
		return errors.Join(lost, result.Err)
	}
	return nil
}

// judgeRecovery fails if the store takes the power loss for damage, or if it has served and forgets who it is.
func judgeRecovery(found storage.Recovered, hasServed bool) error {
	switch {
	case found.Suspect != "":
		return fmt.Errorf("the store is suspect: %s", found.Suspect)
	case len(found.SetAside) > 0:
		return fmt.Errorf("files are damaged: %q", found.SetAside)
	case found.Gap != 0:
		return fmt.Errorf("%d bytes are missing in front of the log", found.Gap)
	case !hasServed:
		return nil
	case found.NewID || found.Identity.Broker == 0:
		return errors.New("the store has lost its identity")
	case !bytes.Contains(slices.Concat(found.Meta...), []byte(topic)):
		return fmt.Errorf("%w: the topic", errLost)
	}
	return nil
}
