package repair

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/recovery"
	"lockstep/node/wire"
	"lockstep/storage"
)

const (
	// pollWait is how long a poll waits for a silent peer. It goes on earlier if that peer has missed
	// the last poll too, and another one has answered.
	pollWait      = 2 * time.Second
	shortPollWait = 200 * time.Millisecond
	// pollPause is the least time between two polls, and pollLifetime how long the outcome is used.
	pollPause    = 250 * time.Millisecond
	pollLifetime = 10 * time.Second
)

// poll is one question to all peers for their opinions.
type poll struct {
	began, until node.Time
	asked        int
	// silent lists the peers that have not answered, and open counts those that still may.
	silent []string
	open   int
	// opinions have their clocks as of began, so a slow answer makes no segment older at that instant.
	opinions []recovery.Opinion
	// masterEnd is the end of the master's log, if it has answered. That is all that an earlier release tells.
	masterEnd ha.LogOffset
	// masterHeard says that a master of any release has answered, with or without its lease.
	masterHeard bool
}

// expiry gathers the evidence for recovery.DecideExpiry, on behalf of retention and of the other jobs.
type expiry struct {
	*replica
	peers *peers
	saver *saver

	setting reservedTime
	// longerFile is a peer's value that exceeds this broker's, or 0. It was last stated at longerHeard.
	longerFile  time.Duration
	longerHeard node.Time
	// fileRatio is diskMaxUsedSpaceRatio without an override.
	fileRatio config.Percent
	// started is the first reading of the clocks, or zero.
	started node.Now

	// inherited are the dates of earlier processes, and saved those that lockstep/repair is to hold.
	inherited, saved storage.SegmentDates

	// running is the poll under way and last the newest finished one. Either may be nil.
	running, last *poll
	// missedSince is when the polls began to go unanswered although a replica is connected, or 0.
	missedSince node.Time
}

func (x *expiry) open(state storage.RepairState) {
	x.setting = reservedTime{file: x.o.FileReservedTime, override: milliseconds(state.OverrideMillis)}
	x.longerFile = milliseconds(state.PeerFileMillis)
	x.fileRatio, x.inherited, x.saved = x.o.DiskMaxUsedSpaceRatio, state.Dates, state.Dates
}

func (x *expiry) save() { x.saver.setExpiry(x.setting.override, x.longerFile, x.saved) }

func milliseconds(n int64) time.Duration { return time.Duration(n) * time.Millisecond }

// Expired implements commitlog.Expiry.
func (x *expiry) Expired(end ha.LogOffset, behind storage.SegmentDate) bool {
	return x.decide(end, behind).Expired()
}

// CaughtUp implements commitlog.Expiry.
func (x *expiry) CaughtUp() bool {
	return x.unstarted() == nil && x.role.Following() && x.parts.CaughtUp()
}

// RetainedSince implements commitlog.Expiry. A replica that starts over is far behind, so it takes the longer setting.
func (x *expiry) RetainedSince() int64 {
	reserved := max(x.setting.file, x.setting.override) + x.jumped()
	return max(1, x.env.Now.Wall-reserved.Milliseconds())
}

// judge rules on the segment in front of a record.
func (x *expiry) judge(offset ha.LogOffset, storedMillis int64) recovery.Ruling {
	return x.decide(offset, storage.SegmentDate{Offset: offset, Millis: storedMillis})
}

// decide rules on the segment in front of an offset, and begins a poll if that may change the ruling.
func (x *expiry) decide(end ha.LogOffset, behind storage.SegmentDate) recovery.Ruling {
	ruling := recovery.DecideExpiry(x.evidence(end, behind))
	rested := x.last == nil || x.env.Now.Mono >= x.last.until.Add(pollPause)
	if !ruling.WantsPoll() || x.running != nil || !rested {
		return ruling
	}
	x.beginPoll()
	return recovery.DecideExpiry(x.evidence(end, behind)) // a lone broker's poll has ended already
}

func (x *expiry) evidence(end ha.LogOffset, behind storage.SegmentDate) *recovery.Aging {
	now := x.env.Now.Mono
	a := &recovery.Aging{Stored: behind, Own: x.opinion(), Jumped: x.jumped()}
	a.Recovering, a.CaughtUp = x.unstarted() != nil, x.CaughtUp()
	if p := x.last; p != nil && now < p.until.Add(pollLifetime) {
		a.Poll = p.outcome(now)
		a.Poll.Missed, a.Poll.EarlierFile = x.missed(), x.longerFile
		a.CaughtUp = a.CaughtUp && x.log.End() >= p.masterEnd
	}
	if a.Recovering {
		return a
	}
	ratio := x.o.DiskMaxUsedSpaceRatio
	if !a.CaughtUp && !x.role.Master() {
		ratio = x.fileRatio // the override may be from the log's past
	}
	a.Held, a.Pressure = x.log.Arrivals.Held(end, now), x.store.Pressure(ratio)
	a.AtMost = x.log.Arrivals.AtMost(end, now)
	return a
}

func (p *poll) outcome(now node.Time) *recovery.Poll {
	out := &recovery.Poll{Age: now.Sub(p.began), Asked: p.asked}
	for _, o := range p.opinions {
		o.ClockMillis += out.Age.Milliseconds()
		out.Peers = append(out.Peers, o)
	}
	return out
}

// jumped is how far the wall clock has been set forward since the start.
func (x *expiry) jumped() time.Duration {
	gain := milliseconds(x.env.Now.Wall-x.started.Wall) - x.env.Now.Mono.Sub(x.started.Mono)
	if gain < time.Second {
		return 0
	}
	return gain
}

// follow takes in the clocks and the log's override.
func (x *expiry) follow() {
	x.started = cmp.Or(x.started, x.env.Now)
	if x.unstarted() == nil && !x.log.Cutting() && x.setting.follow(x.parts.Overrides(), x.log.End(), x.log.Confirm()) {
		x.save()
		x.store.ExpireNow() // all replicas then delete alike, however soon the change is undone
		x.env.Turns++
	}
}

func (x *expiry) opinion() recovery.Opinion {
	x.follow()
	o := recovery.Opinion{ClockMillis: x.env.Now.Wall, Dates: x.dates(), File: x.setting.file, Override: x.setting.override}
	if x.unstarted() == nil {
		o.Position, o.Leads = x.log.Describe().Position(), x.parts.Leads()
	}
	return o
}

// answer is this broker's opinion for a peer.
func (x *expiry) answer() []byte {
	o := x.opinion()
	body, err := json.Marshal(wire.ExpiryOpinion{
		ClockMillis: o.ClockMillis, Dates: o.Dates.String(),
		FileMillis: o.File.Milliseconds(), OverrideMillis: o.Override.Milliseconds(),
		Leads: o.Leads, Recovering: x.unstarted() != nil,
	})
	invariant.That(err == nil, "encode an opinion: %v", err)
	return body
}

// tolerance is the error of a store time that is not worth a correction.
func (x *expiry) tolerance() time.Duration { return max(time.Second/2, x.setting.value()/100) }

// dates leaves out inherited ones that lie in the future: the clock was ahead when they were saved.
func (x *expiry) dates() (list storage.SegmentDates) {
	for _, d := range x.inherited {
		expired := x.unstarted() == nil && d.Offset < x.log.Min() && milliseconds(x.env.Now.Wall-d.Millis) > x.setting.value()
		if !expired && d.Millis <= x.env.Now.Wall+recovery.ClockTolerance.Milliseconds() {
			list = append(list, d)
		}
	}
	return x.log.Arrivals.Misdated(list, x.env.Now, x.tolerance())
}

func (x *expiry) beginPoll() {
	now, addrs := x.env.Now.Mono, x.peers.addresses()
	p := &poll{began: now, until: now.Add(pollWait), asked: len(addrs), open: len(addrs), silent: slices.Clone(addrs)}
	x.running = p
	for _, addr := range addrs {
		x.peers.ask(addr, wire.ReadLogRequest{Offset: ha.MaxLogOffset, Expiry: true}, func(a *answer, reached bool) {
			if x.running == p {
				x.answered(addr, a, reached)
			}
		})
	}
	if len(addrs) == 0 && !x.peers.lookingUp() {
		x.endPoll()
	}
}

func (x *expiry) answered(addr string, a *answer, reached bool) {
	p, now := x.running, x.env.Now.Mono
	p.open--
	if reached {
		p.silent = slices.DeleteFunc(p.silent, func(s string) bool { return s == addr })
	}
	if a != nil && recovery.SameName(a.Log, x.own().Name) {
		p.take(a, now, x.inquiry(0).Highest)
	}
	newlySilent := func(s string) bool { return x.last == nil || !slices.Contains(x.last.silent, s) }
	switch {
	case p.open == 0:
		p.until = now
	case reached && !slices.ContainsFunc(p.silent, newlySilent):
		p.until = min(p.until, now.Add(shortPollWait))
	}
}

// take adds an answer. A master counts only from the highest epoch that this store has seen.
func (p *poll) take(a *answer, now node.Time, highest ha.MasterEpoch) {
	master := a.MasterEpoch >= max(highest, 1)
	p.masterHeard = p.masterHeard || master
	var said wire.ExpiryOpinion
	if json.Unmarshal(a.records, &said) != nil || said.FileMillis <= 0 {
		if master {
			p.masterEnd = a.End
		}
		return
	}
	o := recovery.Opinion{
		ClockMillis: said.ClockMillis - now.Sub(p.began).Milliseconds(),
		Dates:       storage.ParseSegmentDates(said.Dates),
		File:        milliseconds(said.FileMillis),
		Override:    milliseconds(max(said.OverrideMillis, 0)),
		Leads:       said.Leads && master,
	}
	if !said.Recovering && a.Min < a.End {
		o.Position = recovery.Position{Epoch: a.Epoch, End: a.End}
	}
	p.opinions = append(p.opinions, o)
}

func (x *expiry) endPoll() {
	p := x.running
	p.until, x.running = x.env.Now.Mono, nil
	if p.asked == 0 && len(x.peers.list) > 0 {
		x.beginPoll() // it has waited for the name servers
		return
	}
	x.last = p
	if !p.unanswered(x.role.Following()) {
		x.missedSince = 0
	}
	x.noteFiles(p)
}

// unanswered reports a poll that lacks the answer which matters. For a follower that is its master's: it
// cannot tell that its stream has stalled, and another follower may lack the same change of the setting.
func (p *poll) unanswered(follows bool) bool {
	masterSilent := follows && len(p.silent) > 0 && !p.masterHeard
	return masterSilent || len(p.silent) == p.asked
}

// missed reports that the last poll is unanswered although a replica is connected, which it may not have been then.
func (x *expiry) missed() bool {
	connected := x.unstarted() == nil && (x.CaughtUp() || x.parts.HasFollower())
	if !connected || !x.last.unanswered(x.role.Following()) {
		x.missedSince = 0
		return false
	}
	x.missedSince = cmp.Or(x.missedSince, x.env.Now.Mono)
	return x.env.Now.Mono < x.missedSince.Add(x.o.RetentionWait)
}

// noteFiles remembers a longer value in a peer's file, so that a restart of either broker does not end the dispute.
func (x *expiry) noteFiles(p *poll) {
	var longer time.Duration
	for _, o := range p.opinions {
		if o.File > x.setting.file {
			longer = max(longer, o.File)
		}
	}
	recent := p.until < max(x.longerHeard, x.started.Mono).Add(x.o.RetentionWait)
	if longer < x.longerFile && len(p.silent) > 0 && recent {
		return
	}
	x.longerHeard = p.until
	if longer != x.longerFile {
		x.longerFile = longer
		x.save()
	}
}

func (x *expiry) deadline() node.Time {
	if x.running == nil {
		return node.Never
	}
	return x.running.until
}

func (x *expiry) settle() {
	x.follow()
	lookedUp := x.running != nil && x.running.asked == 0 && !x.peers.lookingUp()
	if lookedUp || x.env.Now.Mono >= x.deadline() {
		x.endPoll()
		if x.unstarted() == nil {
			x.store.ExpireNow()
			x.env.Turns++
		}
	}
}

// saveDates has the dates saved if they have changed. Each measurement of the disk is an occasion.
func (x *expiry) saveDates() {
	same := func(a, b storage.SegmentDate) bool {
		return a.Offset == b.Offset && milliseconds(a.Millis-b.Millis).Abs() <= x.tolerance()
	}
	if dates := x.dates(); !slices.EqualFunc(dates, x.saved, same) {
		x.saved = dates
		x.save()
	}
}

// polled makes this broker look for expired segments when a peer does. The replicas then delete together,
// and a raised setting leaves their logs alike.
func (x *expiry) polled() {
	lookedLately := x.running != nil || (x.last != nil && x.env.Now.Mono < x.last.until.Add(pollWait))
	if !lookedLately && !x.Halted() {
		x.store.ExpireNow()
	}
}
