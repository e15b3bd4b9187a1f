package expiry

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"lockstep/internal/ha"
	"lockstep/internal/sample"
	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/recovery"
	"lockstep/node/wire"
	"lockstep/storage"
)

const (
	day       = 24 * time.Hour
	nowMillis = int64(1_800_000_000_000)

	fileValue     = 3 * day
	retentionWait = 3 * time.Minute
	lookInterval  = time.Minute

	// The judged segment ends at segmentEnd. A log ends at one of the other two offsets.
	segmentEnd, laggingEnd, groupEnd ha.LogOffset = 100, 500, 900
)

func millisAt(fromNow time.Duration) int64 { return nowMillis + fromNow.Milliseconds() }

// activity is what a replica does.
type activity string

const (
	leading      activity = "leading"
	streaming    activity = "streaming" // it takes itself for caught up, also if its stream has stalled
	cutOff       activity = "cut off"   // a DLedger member that takes itself for caught up, and hears no leader
	disconnected activity = "disconnected"
	roleless     activity = "roleless"
	recovering   activity = "recovering"
)

// reach is what a poll gets from a replica.
type reach string

const (
	answers        reach = "answers"
	earlierRelease reach = "earlier release" // it describes its log, and has no opinion
	refuses        reach = "refuses"
	silent         reach = "silent"
	unknown        reach = "address unknown"
)

// replica is a real Judge in a modelled broker.
type replica struct {
	judge Judge
	now   node.Now

	dledger  bool
	does     activity
	reach    reach
	end      ha.LogOffset
	pressure Pressure
	held     time.Duration // 0 after a restart

	peers   []*replica
	replies []func() // on their way to this replica
}

// start opens the judge, with an override that its log and its memory agree on.
func (r *replica) start(file time.Duration, m Memory) *replica {
	r.now.Mono = node.Time(time.Second)
	o := &config.Options{FileReservedTime: file, RetentionWait: retentionWait, CleanResourceInterval: lookInterval}
	if r.dledger {
		o.Mode, o.DLegerPeers = config.ModeDLedger, []string{1: "n0-a:1;n1-b:1", 2: "n0-a:1;n1-b:1;n2-c:1"}[len(r.peers)]
	}
	r.judge.Connect(o, &r.now, r, r, r, r)
	r.judge.Open(m)
	r.judge.setting.latest, r.judge.setting.writtenBy = m.Override, 1 // parsing it would take most of the time
	r.judge.Settle()
	return r
}

func (r *replica) Recovering() bool                 { return r.does == recovering }
func (r *replica) LogName() ha.StoreID              { return "" }
func (r *replica) Position() recovery.Position      { return recovery.Position{Epoch: 1, End: r.end} }
func (r *replica) HighestEpoch() ha.MasterEpoch     { return 1 }
func (r *replica) Following() bool                  { return r.CaughtUp() || r.does == disconnected }
func (r *replica) Remember(Memory)                  {}
func (r *replica) Master() bool                     { return r.does == leading }
func (r *replica) Leads() bool                      { return r.does == leading }
func (r *replica) CaughtUp() bool                   { return r.does == streaming || r.does == cutOff }
func (r *replica) Overrides() config.Overrides      { return "" }
func (r *replica) Pressure(config.Percent) Pressure { return r.pressure }
func (r *replica) LookAgain()                       {}
func (r *replica) Min() ha.LogOffset                { return 0 }
func (r *replica) End() ha.LogOffset                { return r.end }
func (r *replica) Confirm() ha.LogOffset            { return r.end }
func (r *replica) Cutting() bool                    { return false }
func (r *replica) LookingUp() bool                  { return false }

func (r *replica) LeaderSilent() bool {
	return r.dledger && (r.does == cutOff || r.does == roleless)
}

func (r *replica) HasFollower() bool {
	return r.Master() && slices.ContainsFunc(r.peers, (*replica).CaughtUp)
}

func (r *replica) Held(ha.LogOffset, node.Time) time.Duration   { return r.held }
func (r *replica) AtMost(ha.LogOffset, node.Time) time.Duration { return r.held }

func (r *replica) Misdated(list storage.SegmentDates, _ node.Now, _ time.Duration) storage.SegmentDates {
	return list
}

func (r *replica) Addresses() (addrs []string) {
	for i, p := range r.peers {
		if p.reach != unknown {
			addrs = append(addrs, strconv.Itoa(i))
		}
	}
	return addrs
}

func (r *replica) Ask(addr string, done func(Reply)) {
	p, reply := r.peers[addr[0]-'0'], Reply{Reached: true}
	if p.reach == silent {
		return
	}
	if p.reach != refuses {
		reply.Log = &wire.ReadLogResponse{Epoch: 1, End: p.end}
		if p.Master() {
			reply.Log.MasterEpoch = 1
		}
	}
	if p.reach == answers {
		reply.Opinion = p.judge.Answer()
	}
	r.replies = append(r.replies, func() { done(reply) })
}

// pass advances the clocks of the whole group.
func (r *replica) pass(d time.Duration) {
	r.now.Mono, r.now.Wall = r.now.Mono.Add(d), r.now.Wall+d.Milliseconds()
	for _, p := range r.peers {
		p.pass(d)
	}
}

// look judges the segment as retention does: once, and again after the poll that this may begin.
func (r *replica) look(storedMillis int64) Ruling {
	ruling := r.judge.Rule(segmentEnd, storedMillis)
	if r.judge.Deadline() == node.Never {
		return ruling
	}
	for _, deliver := range r.replies {
		deliver()
	}
	r.replies = nil
	r.pass(r.judge.Deadline().Sub(r.now.Mono))
	r.judge.Settle()
	return r.judge.Rule(segmentEnd, storedMillis)
}

// crossed returns each world with each value.
func crossed[W, V any](worlds []W, set func(*W, V), values ...V) []W {
	out := make([]W, 0, len(worlds)*len(values))
	for _, w := range worlds {
		for _, v := range values {
			set(&w, v)
			out = append(out, w)
		}
	}
	return out
}

// strideOf is the distance between two worlds that a test tries. It is prime, so that it skips no value.
func strideOf(t *testing.T) int { return sample.By(t, 13, 1, 1) }
