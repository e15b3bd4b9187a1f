package peerstarts

import (
	"math"
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/internal/groupstart"
	"lockstep/node/wire"
)

const (
	// resumeMargin is how long a running member may not have known of new queues: two route polls and a rebalance.
	resumeMargin = 2 * time.Minute
	// A member's first pulls reach all masters at about the same time. A master waits for them for memberHold, which
	// is half of the patience of a poll, and looks every memberCheck.
	memberHold  = 500 * time.Millisecond
	memberCheck = 25 * time.Millisecond
	// While a master has not told all, the question is repeated every memberPause, for three minutes.
	memberPause = 10 * time.Second
	memberTries = 19
)

// Member is what a master knows of a broadcasting member in one topic.
type Member struct {
	Known    bool
	Since    node.Time              // its first heartbeat or pull
	Resumed  []metadata.QueueOffset // where it has gone on from offsets of its own
	Complete bool                   // it has pulled every queue
}

// memberDates adds up what the masters say of a member. Times are milliseconds of this broker's wall clock, and 0 is none.
type memberDates struct {
	began groupstart.Answers
	// resumed is the latest date of all queues, because a quiet one dates the member days back.
	resumed    int64
	incomplete bool
}

func (d *memberDates) add(asked int64, h *wire.StartResponse) {
	if h.Started {
		d.began.Add(max(asked-h.AgeMillis, 1))
	}
	if h.Resumed {
		d.resumed = max(d.resumed, asked-h.ResumedAgeMillis, 1)
	}
	d.incomplete = d.incomplete || h.Incomplete
}

// since is when the member began to be owed messages, or 0.
func (d memberDates) since() int64 {
	if d.resumed != 0 {
		d.began.Add(max(d.resumed-resumeMargin.Milliseconds(), 1))
	}
	return d.began.Earliest
}

// FindMember asks all masters, this one too, since when a broadcasting member is owed messages. Silence counts for nothing,
// because every new member would get a minute of old messages. The question is repeated instead.
//
// found gets a time for Seek after each round, or 0 if no master knows the member. It reports whether a further round is wanted.
func (sv *Service) FindMember(k metadata.OffsetKey, clientID string, found func(millis int64) (wanted bool)) {
	sv.findMember(k, clientID, memberTries, found)
}

func (sv *Service) findMember(k metadata.OffsetKey, clientID string, tries int, found func(int64) bool) {
	var dates memberDates
	asked, open := sv.env.Now.Wall, 2 // the other masters, and this one
	end := func(silent bool) {
		dates.incomplete = dates.incomplete || silent
		open--
		if open > 0 {
			return
		}
		if wanted := found(dates.since()); wanted && dates.incomplete && dates.resumed == 0 && tries > 1 {
			sv.repeats.Push(timer{sv.env.Now.Mono.Add(memberPause), func() { sv.findMember(k, clientID, tries-1, found) }})
		}
	}
	header := wire.StartRequest{Topic: k.Topic, ConsumerGroup: k.Group, ClientID: clientID}
	sv.askForStart(header, func(h *wire.StartResponse) { dates.add(asked, h) }, end)
	sv.describeMember(k, clientID, sv.env.Now.Mono.Add(memberHold), func(h *wire.StartResponse) {
		dates.add(sv.env.Now.Wall, h)
		end(false)
	})
}

// describeMember waits until a member has pulled every queue here, or until a time.
func (sv *Service) describeMember(k metadata.OffsetKey, clientID string, until node.Time, done func(*wire.StartResponse)) {
	m, now := sv.consumers.BroadcasterOf(k, clientID), sv.env.Now
	if !m.Complete && now.Mono < until {
		sv.holds.Push(timer{now.Mono.Add(memberCheck), func() { sv.describeMember(k, clientID, until, done) }})
		return
	}
	h := &wire.StartResponse{Started: m.Known, Resumed: len(m.Resumed) > 0, Incomplete: !m.Complete}
	if m.Known {
		h.AgeMillis = now.Mono.Sub(m.Since).Milliseconds()
	}
	if !h.Resumed {
		done(h)
		return
	}
	sv.dateNewestBefore(k.Topic, m.Resumed, func(date int64) {
		h.ResumedAgeMillis = sv.ageOf(date)
		done(h)
	})
}

func (sv *Service) ageOf(date int64) int64 {
	if date == longAgo {
		return math.MaxInt64
	}
	return max(sv.env.Now.Wall-date, 0)
}
