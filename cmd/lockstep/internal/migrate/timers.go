package migrate

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"

	"lockstep/node/wire"
	"lockstep/storage"
)

// maxTimers bounds the pending timers that a scan remembers. It goes on when some have fired.
const maxTimers = 2_000_000

// wheel is the progress of RocketMQ's timer wheel.
type wheel struct {
	nextSlot   int64 // the due time, in milliseconds, that fires next
	nextRecord int64 // the offset in the timer queue that is taken in next
}

func (w wheel) fired(t timer, offset int64) bool { return t.due < w.nextSlot && offset < w.nextRecord }

// timer identifies a timer. The wheel copies a long one to a new record each time that it wraps.
type timer struct {
	topic, key string
	due        int64 // milliseconds
}

// timerScan holds the timers that have not fired, among the records of RocketMQ's timer queue read so far.
// The broker's own count is no proof: it covers only a part of the wheel, and any recall lowers it.
type timerScan struct {
	master  string          // whose queue this is
	next    int64           // queue offset
	pending map[timer]int64 // the offset of each one's newest record
}

// javaTimers counts the timers from their records.
func (m *Move) javaTimers(source *inventory, p *pendingMessages) error {
	// The wheel's progress comes first, so that the end of the queue includes every copy that it has made.
	w, wheelErr := m.from.wheel()
	q, err := m.from.queue(timerTopic, 0)
	p.written[nameTimers] = q.end
	if err != nil || q.after(0) == 0 {
		return err
	}
	if wheelErr != nil {
		return p.unreadableTimers(wheelErr)
	}
	s := &m.timers
	if s.master != source.addr || s.next > q.end {
		*s = timerScan{master: source.addr, pending: map[timer]int64{}}
	}
	maps.DeleteFunc(s.pending, w.fired)
	s.next = max(s.next, q.first)
	if len(s.pending) < maxTimers {
		part := bounds{s.next, min(q.end, s.next+maxScan)}
		if err := m.from.scan(timerTopic, 0, part, func(r *storage.Record) { s.see(r, w, source) }); err != nil {
			return p.unreadableTimers(err)
		}
	}
	for _, kind := range []string{nameTimers, namePops} {
		p.count(kind, q.end-s.next, "records of the timer queue are still to be read")
	}
	if m.horizon.IsZero() {
		m.horizon = m.world.now().Add(m.Horizon)
	}
	s.report(p, m.horizon)
	return nil
}

// unreadableTimers covers pops too, which RocketMQ keeps as timers while they are in flight.
func (p *pendingMessages) unreadableTimers(err error) error {
	return cmp.Or(p.unreadable(nameTimers, err), p.unreadable(namePops, err))
}

func (g *brokerGroup) wheel() (wheel, error) {
	const slotAt, recordAt, size = 0, 16, 24
	f, err := g.get(wire.ReqGetTimerCheckpoint)
	if err != nil {
		return wheel{}, err
	}
	if len(f.Body) < size {
		return wheel{}, fmt.Errorf("broker group %s: a timer checkpoint of %d bytes", g.name, len(f.Body))
	}
	return wheel{int64(binary.BigEndian.Uint64(f.Body[slotAt:])), int64(binary.BigEndian.Uint64(f.Body[recordAt:]))}, nil
}

func (s *timerScan) see(r *storage.Record, w wheel, source *inventory) {
	s.next = r.QueueOffset + 1
	t := timer{topic: property(r, "REAL_TOPIC"), key: property(r, "UNIQ_KEY")}
	t.due, _ = strconv.ParseInt(property(r, "TIMER_OUT_MS"), 10, 64) // without one it is due
	if recalled := property(r, "TIMER_DEL_UNIQKEY"); recalled != "" {
		if key, valid := recalledKey(recalled, t.topic, source); valid {
			delete(s.pending, timer{t.topic, key, t.due})
		}
		return
	}
	if t.key == "" {
		t.key = fmt.Sprint("\x00", r.QueueOffset) // no property has this byte, so no recall names it
	}
	if !w.fired(t, r.QueueOffset) {
		s.pending[t] = r.QueueOffset
	}
}

// recalledKey returns the key of the timer that a recall names. Releases differ in whether the topic comes before it.
func recalledKey(recalled, topic string, source *inventory) (key string, valid bool) {
	const setting = "appendTopicForTimerDeleteKey"
	key, withTopic := strings.CutPrefix(recalled, topic+"+")
	_, configured := source.config[setting]
	return key, !configured || withTopic == source.on(setting)
}

func (s *timerScan) report(p *pendingMessages, horizon time.Time) {
	var pops, soon, later, last int64
	for t := range s.pending {
		switch {
		case strings.HasPrefix(t.topic, revivePrefix):
			pops++
		case time.UnixMilli(t.due).After(horizon):
			later, last = later+1, max(last, t.due)
		default:
			soon++
		}
	}
	p.count(namePops, pops, "pops and their acknowledgements wait for the invisible time to end")
	p.count(nameTimers, soon, "timers are pending")
	if later > 0 {
		p.laterTimers("", later, time.UnixMilli(last))
	}
}
