package expiry

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/wire"
	"lockstep/storage"
)

// Judge gathers the evidence for Decide on behalf of one broker.
type Judge struct {
	o        *config.Options
	now      *node.Now
	replica  Replica
	log      Log
	arrivals Arrivals
	peers    Peers

	setting reservedTime
	// longerFile is a peer's value that exceeds this broker's, or 0. It was last stated at longerHeard.
	longerFile  time.Duration
	longerHeard node.Time
	// fileRatio is diskMaxUsedSpaceRatio without an override.
	fileRatio config.Percent
	// otherMembers gives the field of Aging that has its name.
	otherMembers int
	// leastWait keeps a short retentionWaitMillis from ending before a DLedger member can tell that its leader is silent.
	leastWait time.Duration
	// started is the first reading of the clocks, or zero.
	started node.Now
	// servedSince is when it first led or had caught up, or 0.
	servedSince node.Time

	// inherited are the dates of earlier processes, and saved those of the last Memory.
	inherited, saved storage.SegmentDates

	// running is the poll under way and last the newest finished one. Either may be nil.
	running, last *poll
	// missedSince is when the polls began to go unanswered although an answer is expected, or 0.
	// It holds for one unbroken series of polls.
	missedSince node.Time
}

// Connect sets what the judge works with. It comes before any other call. The broker keeps o and now current.
func (j *Judge) Connect(o *config.Options, now *node.Now, replica Replica, log Log, arrivals Arrivals, peers Peers) {
	j.o, j.now, j.replica, j.log, j.arrivals, j.peers = o, now, replica, log, arrivals, peers
}

// Open takes what an earlier process has remembered. The options must still have the values of the file.
func (j *Judge) Open(m Memory) {
	j.setting = reservedTime{file: j.o.FileReservedTime, override: m.Override}
	j.longerFile, j.inherited, j.saved = m.PeerFile, m.Dates, m.Dates
	j.fileRatio = j.o.DiskMaxUsedSpaceRatio
	if j.o.Mode == config.ModeDLedger {
		members, _ := j.o.DLedgerMembers() // the options are valid
		j.otherMembers = len(members) - 1
		j.leastWait = 3 * j.o.DLegerElectionTimeout // Raft needs up to two
	}
}

func (j *Judge) remember() {
	j.replica.Remember(Memory{Override: j.setting.override, PeerFile: j.longerFile, Dates: j.saved})
}

func milliseconds(n int64) time.Duration { return time.Duration(n) * time.Millisecond }

// Reserved is this broker's own value of fileReservedTime.
func (j *Judge) Reserved() time.Duration { return j.setting.value() }

// CaughtUp reports a follower that gets the master's records as they are written.
func (j *Judge) CaughtUp() bool {
	return !j.replica.Recovering() && j.replica.Following() && j.replica.CaughtUp()
}

func (j *Judge) leaderSilent() bool { return !j.replica.Recovering() && j.replica.LeaderSilent() }

// RetainedSince is a wall time, in ms, in front of which nothing needs to be salvaged. A replica that
// starts over is far behind, so it takes the longer setting.
func (j *Judge) RetainedSince() int64 {
	reserved := max(j.setting.file, j.setting.override) + j.jumped()
	return max(1, j.now.Wall-reserved.Milliseconds())
}

// RuleOnReadable judges for retention the segment that ends at an offset, by a record after it.
// later has the store times at which some of the following segments began, in the log's order.
func (j *Judge) RuleOnReadable(end ha.LogOffset, behind storage.SegmentDate, later []storage.SegmentDate) Ruling {
	return j.decide(func() *Aging {
		a := j.evidence(end, behind)
		startMillis := j.now.Wall - j.now.Mono.Sub(j.started.Mono).Milliseconds() // by the clock as it is now
		a.Readable, a.LongestPause = true, longestPause(behind.Millis, later, startMillis)
		return a
	})
}

// Rule judges the lost or damaged segment in front of a record.
func (j *Judge) Rule(offset ha.LogOffset, storedMillis int64) Ruling {
	return j.decide(func() *Aging { return j.evidence(offset, storage.SegmentDate{Offset: offset, Millis: storedMillis}) })
}

// decide rules on a segment, and begins a poll if that may change the ruling.
func (j *Judge) decide(evidence func() *Aging) Ruling {
	ruling := Decide(evidence())
	rested := j.last == nil || j.now.Mono >= j.last.until.Add(pollPause)
	if !ruling.WantsPoll() || j.running != nil || !rested {
		return ruling
	}
	j.beginPoll()
	return Decide(evidence()) // a lone broker's poll has ended already
}

func (j *Judge) evidence(end ha.LogOffset, behind storage.SegmentDate) *Aging {
	now := j.now.Mono
	a := &Aging{Stored: behind, Own: j.opinion(), Jumped: j.jumped()}
	a.Recovering, a.CaughtUp = j.replica.Recovering(), j.CaughtUp()
	a.LeaderSilent, a.OtherMembers = j.leaderSilent(), j.otherMembers
	if p := j.last; p != nil && now < p.until.Add(pollLifetime) {
		a.Poll = p.outcome(now)
		a.Poll.Missed, a.Poll.EarlierFile = j.missed(), j.longerFile
		a.CaughtUp = a.CaughtUp && j.log.End() >= p.masterEnd
	}
	if a.Recovering {
		return a
	}
	ratio := j.o.DiskMaxUsedSpaceRatio
	if !a.CaughtUp && !j.replica.Master() {
		ratio = j.fileRatio // the override may be from the log's past
	}
	a.Held, a.Pressure = j.arrivals.Held(end, now), j.replica.Pressure(ratio)
	a.AtMost = j.arrivals.AtMost(end, now)
	a.Served = now.Sub(cmp.Or(j.servedSince, now))
	return a
}

// jumped is how far the wall clock has been set forward since the start.
func (j *Judge) jumped() time.Duration {
	gain := milliseconds(j.now.Wall-j.started.Wall) - j.now.Mono.Sub(j.started.Mono)
	if gain < time.Second {
		return 0
	}
	return gain
}

// follow takes in the clocks, the role and the log's override.
func (j *Judge) follow() {
	j.started = cmp.Or(j.started, *j.now)
	if j.replica.Recovering() || j.log.Cutting() {
		return
	}
	if j.servedSince == 0 && (j.replica.Leads() || j.CaughtUp()) {
		j.servedSince = j.now.Mono
	}
	if j.setting.follow(j.replica.Overrides(), j.log.End(), j.log.Confirm()) {
		j.remember()
		j.replica.LookAgain() // all replicas then delete alike, however soon the change is undone
	}
}

func (j *Judge) opinion() Opinion {
	j.follow()
	o := Opinion{ClockMillis: j.now.Wall, Dates: j.dates(), File: j.setting.file, Override: j.setting.override}
	if j.replica.Recovering() {
		o.Unread = j.replica.Position()
	} else {
		o.Position, o.Leads = j.replica.Position(), j.replica.Leads()
	}
	return o
}

// Answer is this broker's opinion for a peer.
func (j *Judge) Answer() []byte {
	o := j.opinion()
	body, err := json.Marshal(wire.ExpiryOpinion{
		ClockMillis: o.ClockMillis, Dates: o.Dates.String(),
		FileMillis: o.File.Milliseconds(), OverrideMillis: o.Override.Milliseconds(),
		Leads: o.Leads, Recovering: j.replica.Recovering(),
	})
	invariant.That(err == nil, "encode an opinion: %v", err)
	return body
}

// tolerance is the error of a store time that is not worth a correction.
func (j *Judge) tolerance() time.Duration { return max(time.Second/2, j.setting.value()/100) }

// dates leaves out inherited ones that lie in the future: the clock was ahead when they were saved.
func (j *Judge) dates() (list storage.SegmentDates) {
	for _, d := range j.inherited {
		expired := !j.replica.Recovering() && d.Offset < j.log.Min() && milliseconds(j.now.Wall-d.Millis) > j.setting.value()
		if !expired && d.Millis <= j.now.Wall+ClockTolerance.Milliseconds() {
			list = append(list, d)
		}
	}
	return j.arrivals.Misdated(list, *j.now, j.tolerance())
}

// SaveDates has the dates remembered if they have changed.
func (j *Judge) SaveDates() {
	same := func(a, b storage.SegmentDate) bool {
		return a.Offset == b.Offset && milliseconds(a.Millis-b.Millis).Abs() <= j.tolerance()
	}
	if dates := j.dates(); !slices.EqualFunc(dates, j.saved, same) {
		j.saved = dates
		j.remember()
	}
}

// Deadline is when Settle has something to do.
func (j *Judge) Deadline() node.Time {
	if j.running == nil {
		return node.Never
	}
	return j.running.until
}

// Settle follows the setting, and ends a poll that is due.
func (j *Judge) Settle() {
	j.follow()
	lookedUp := j.running != nil && j.running.asked == 0 && !j.peers.LookingUp()
	if lookedUp || j.now.Mono >= j.Deadline() {
		j.endPoll()
		if !j.replica.Recovering() {
			j.replica.LookAgain()
		}
	}
}
