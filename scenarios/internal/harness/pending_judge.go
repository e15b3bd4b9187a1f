package harness

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/sim"
	"lockstep/storage"
)

// Marks of pending messages.
const (
	Recalled      = "timer recalled"
	CheckedBack   = "transaction checked back"
	Moved         = "pending message outlived its segment"
	TornRelease   = "torn release restored" // set by the broker
	PendingJudged = "all pending messages accounted for"
)

// pendingLog is what the judge has read in the masters' confirmed logs. It reads along,
// because retention deletes the evidence.
type pendingLog struct {
	master   *broker.Broker
	epoch    ha.MasterEpoch
	next     ha.LogOffset
	records  []pendingRecord
	lastCopy ha.LogOffset
	gap      bool // a part expired before it was read intact
	awaited  bool // the healed group was otherwise quiet
}

type pendingRecord struct {
	message         *pendingMessage
	at              ha.LogOffset
	queued, changed bool
}

func (l *PendingLoad) struck(kinds ...sim.FaultKind) bool {
	return slices.ContainsFunc(l.run.Judge.Struck, func(s Struck) bool { return slices.Contains(kinds, s.Fault.Kind) })
}

// readLog reads what the master has confirmed since the last call. A new master's log
// replaces what was read before.
func (l *PendingLoad) readLog() {
	r, g, group, name := l.run, &l.log, GroupName(0), l.run.One("@master/a")
	b := r.BrokerAt(name)
	if b == nil || r.Judge.broker(name).serving == 0 {
		return
	}
	id, status := r.Truth.ID(name), b.Status()
	first := r.Truth.MinOffset(group, id)
	g.gap = g.gap || g.next < first || first > 0 && l.struck(sim.DiskRot)
	if b != g.master || status.Epoch != g.epoch || g.next < first {
		g.master, g.epoch, g.next = b, status.Epoch, first
		g.records = slices.DeleteFunc(g.records, func(x pendingRecord) bool { return x.at >= first })
	}
	if g.next >= status.Confirm {
		return
	}
	r.scanRecords(group, id, g.next, func(rec *checker.Record) {
		if end := rec.Log + ha.LogOffset(rec.Size); end <= status.Confirm {
			g.next = end
			l.see(rec, id)
		}
	})
}

func (l *PendingLoad) see(rec *checker.Record, holder ha.BrokerID) {
	topic := string(rec.Property("REAL_TOPIC"))
	key, retried := strings.CutPrefix(topic, retryPrefix)
	if group, ok := strings.CutPrefix(string(rec.Topic), retryPrefix); ok {
		key, retried = group, true
	} else if !retried {
		key = string(rec.Property("UNIQ_KEY"))
	}
	m := l.byKey[key]
	if m == nil || !intact(l.run.Truth.Cached(GroupName(0), holder, rec.Log, rec.Size), rec.Log) {
		return
	}
	x := pendingRecord{message: m, at: rec.Log, queued: string(rec.Topic) == PendingTopic || string(rec.Topic) == retryPrefix+key}
	if x.queued && m.Visible == 0 {
		m.Visible = l.now()
	}
	if x.queued && !retried {
		x.changed, l.log.lastCopy = rec.Queue != m.queue || !bytes.Equal(rec.Body, m.body), rec.Log
	}
	l.log.records = append(l.log.records, x)
}

// intact reports whether a record has not rotted. Brokers serve no other.
func intact(raw []byte, at ha.LogOffset) bool {
	r, reason := storage.DecodeRecord(raw)
	return reason == "" && r.Verify(at, storage.PropCRCRequired) == ""
}

// Delivered lists the keys in the order in which they entered their queues.
func (l *PendingLoad) Delivered() (keys []string) {
	for _, x := range l.log.records {
		if x.queued {
			keys = append(keys, x.message.Key)
		}
	}
	return keys
}

// Lateness is the longest time by which a delayed message was overdue.
func (l *PendingLoad) Lateness() (worst time.Duration) {
	for _, m := range l.messages {
		if !m.Half {
			worst = max(worst, m.Visible-m.Sent-m.Delay)
		}
	}
	return worst
}

// unsettled says what the master of an otherwise quiet group still holds back, or "".
func (l *PendingLoad) unsettled(master *broker.Broker) string {
	l.log.awaited = true
	return heldBack(master)
}

// drain waits for the pending messages while the plain load goes on, whose queues could
// otherwise expire entirely. It reports whether the world found nothing.
func (l *PendingLoad) drain() bool {
	r := l.run
	for limit := r.World.Now() + r.bound(); r.World.Now() < limit && r.downForGood(0) == ""; {
		if b := r.BrokerAt(r.One("@master/a")); b != nil && heldBack(b) == "" {
			break
		}
		if !r.World.Run(r.World.Now() + int64(time.Second)) {
			return false
		}
	}
	return true
}

func heldBack(master *broker.Broker) (why string) {
	master.Gauges(func(name string, value float64) {
		if (name == "broker_timers_pending" || name == "broker_transactions_open") && int64(value) > 0 {
			why = fmt.Sprintf("%s is %v", name, value)
		}
	})
	return why
}

// leastDelay is the true time that a message must have waited. A fast clock shortens it.
// With timerCountDowntime, so does a wrong wall clock when a restarted broker becomes master.
func (l *PendingLoad) leastDelay(m *pendingMessage, restartedMasters []time.Duration) time.Duration {
	if slices.ContainsFunc(restartedMasters, func(at time.Duration) bool { return m.Sent <= at && at <= m.Visible }) {
		return 0
	}
	ppm := int64(l.run.simOptions().DriftPPM)
	for _, s := range l.run.Judge.Struck {
		if s.Fault.Kind == sim.ClockDrift {
			ppm += max(s.Fault.Arg, 0)
		}
	}
	return m.Delay - m.Delay/1_000_000*time.Duration(ppm)
}

// wrongDowntimes lists when a broker began to serve that may have misjudged its downtime.
func (l *PendingLoad) wrongDowntimes() (out []time.Duration) {
	r, world := l.run, l.run.simOptions()
	agree := world.WallOffsetMillis == 0 && world.DriftPPM == 0 && !l.struck(sim.WallStep, sim.ClockDrift, sim.ClockFreeze)
	if agree || !r.Setup.BrokerOptions(0, BrokerNode(0, 0)).TimerCountDowntime {
		return nil
	}
	restarted := map[string]bool{}
	for i := range r.Judge.Events {
		switch e := &r.Judge.Events[i]; {
		case e.Kind == event.Started:
			restarted[e.Node] = e.Off > 0
		case e.Kind == event.Serving && restarted[e.Node] && e.Group == GroupName(0):
			out = append(out, time.Duration(e.At))
		}
	}
	return out
}

func (l *PendingLoad) judge() []checker.Finding {
	r := l.run
	l.readLog()
	for _, x := range l.log.records {
		switch m := x.message; {
		case x.queued:
			m.Copies, m.Changed = m.Copies+1, m.Changed || x.changed
		case m.Stored && !m.Half && r.Setup.Reserved > 0:
			r.Mark(Moved)
		default:
			m.Stored = true
		}
	}
	durable, restarts := r.promisesOffsets(GroupName(0)) && r.Judge.Marks[rareElected["unclean"]] == 0, l.wrongDowntimes()
	var history []*checker.Pending
	for _, m := range l.messages {
		p := m.Pending
		p.Accepted, p.Recalled, p.Delay, p.Resends = p.Accepted && durable, p.Recalled && durable, l.leastDelay(m, restarts), r.Judge.resent[m.Key]
		if m.body == nil {
			p.Resends = r.Judge.resent[""] // code 36 has no key
		}
		history = append(history, &p)
	}
	complete := l.log.awaited && !l.log.gap && len(r.World.Findings()) == 0 && r.downForGood(0) == ""
	if complete && l.log.lastCopy > 0 {
		r.Mark(PendingJudged)
	}
	return checker.CheckPending(history, complete)
}
