package expiry

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"
)

// member is one replica of a settingWorld.
type member struct {
	does  activity
	lags  bool // its log ends in front of the change
	reach reach
}

// change replaces one override of fileReservedTime by another. 0 is none.
type change struct{ from, to time.Duration }

// prelude is what the judging replica has been through.
type prelude string

const (
	uneventful prelude = "has missed no poll"
	thenYoung  prelude = "missed a poll a day ago, and then found its oldest segment young"
	thenIdle   prelude = "missed a poll a day ago, and has had no segment to judge since"
	justHealed prelude = "was cut off for longer than its wait, and has got one heartbeat since"
)

// settingWorld is a group whose setting has changed. Its clocks and files are right, and any number of replicas lag.
type settingWorld struct {
	dledger  bool
	own      member
	peers    []member
	change   change
	age      time.Duration
	pressure Pressure
	prelude  prelude
}

func settingWorlds() []settingWorld {
	members := func(activities ...activity) []member {
		ms := crossed([]member{{reach: answers}, {reach: answers, lags: true}}, func(m *member, a activity) { m.does = a }, activities...)
		return slices.DeleteFunc(ms, func(m member) bool { return m.does == leading && m.lags })
	}
	peers := crossed(members(leading, streaming, recovering), func(m *member, r reach) { m.reach = r }, answers, earlierRelease, refuses, silent, unknown)
	var ws []settingWorld
	for i, first := range peers {
		ws = append(ws, settingWorld{peers: []member{first}})
		for _, second := range peers[i:] {
			ws = append(ws, settingWorld{peers: []member{first, second}})
		}
	}
	ws = crossed(ws, func(w *settingWorld, m member) { w.own = m }, members(leading, streaming, cutOff, disconnected, roleless, recovering)...)
	ws = crossed(ws, func(w *settingWorld, on bool) { w.dledger = on }, false, true)
	ws = crossed(ws, func(w *settingWorld, p Pressure) { w.pressure = p }, Relaxed, Short, Critical)
	ws = crossed(ws, func(w *settingWorld, p prelude) { w.prelude = p }, uneventful, thenYoung, thenIdle, justHealed)
	ws = slices.DeleteFunc(ws, func(w settingWorld) bool { return !w.possible() })
	ws = crossed(ws, func(w *settingWorld, c change) { w.change = c }, change{day, 5 * day}, change{day, 0}, change{5 * day, day})
	return crossed(ws, func(w *settingWorld, age time.Duration) { w.age = age }, 2*day, 6*day)
}

func (w settingWorld) count(is func(member) bool) (n int) {
	for _, m := range append([]member{w.own}, w.peers...) {
		if is(m) {
			n++
		}
	}
	return n
}

func (w settingWorld) has(is func(member) bool) bool { return w.count(is) > 0 }

func (w settingWorld) possible() bool {
	switch {
	case w.count(func(m member) bool { return m.does == leading }) > 1, !w.has(func(m member) bool { return !m.lags }):
		return false
	case w.own.does == recovering && w.pressure > Relaxed: // it has not measured its disk
		return false
	case !w.dledger && (w.own.does == cutOff || w.prelude == justHealed):
		return false
	case w.dledger && w.own.does != cutOff && (w.cannotWait() || w.prelude == thenYoung || w.prelude == thenIdle): // as in the other modes
		return false
	}
	return w.prelude == uneventful || (w.own.does == streaming && w.pressure == Relaxed)
}

func (w settingWorld) cannotWait() bool { return w.pressure > Relaxed || w.own.does == recovering }

// hearsRunning reports that a replica with an open log states the change. That may be the judging one.
func (w settingWorld) hearsRunning() bool {
	return w.has(func(m member) bool { return !m.lags && m.reach == answers && m.does != recovering })
}

// mayErr lists the limits of the rule, as the fault model does.
func (w settingWorld) mayErr(waited time.Duration) bool {
	unaware := !w.has(func(m member) bool { return !m.lags && m.reach != unknown })
	switch {
	case w.hearsRunning():
		return false
	case w.has(func(m member) bool { return !m.lags && m.reach == answers }): // only recovering replicas state the change
		return w.pressure == Critical
	case w.cannotWait():
		return true
	case w.dledger && w.own.does != streaming:
		return false
	case w.own.does == roleless:
		return unaware
	}
	return waited >= retentionWait && (w.own.does == streaming || unaware)
}

// dueWithin is the time by which an expired segment must be gone. due is false if it may stay.
func (w settingWorld) dueWithin() (limit time.Duration, due bool) {
	master := func(r reach) bool { return w.has(func(m member) bool { return m.does == leading && m.reach == r }) }
	allAnswer := w.count(func(m member) bool { return m.reach == answers }) > 1 &&
		!w.has(func(m member) bool { return m.reach != answers && (m.reach != unknown || w.dledger) })
	trustsStream := w.own.does == streaming || (w.own.does == cutOff && w.cannotWait()) // a disk that needs room goes on as before
	seemsCaughtUp := trustsStream && (!w.own.lags || !master(earlierRelease))
	learnsOfChange := w.hearsRunning() && (!w.own.lags || w.cannotWait())
	switch {
	case w.age < w.change.from && !learnsOfChange:
		return 0, false
	case !master(answers) && !allAnswer && !seemsCaughtUp:
		return 0, w.cannotWait() && w.age > fileValue
	case w.cannotWait(), w.own.does == roleless, w.own.does == cutOff:
		return 0, true
	case w.own.does == leading && w.count(func(m member) bool { return m.reach != silent && m.reach != unknown }) > 1:
		return 0, true
	case w.own.does != leading && (master(answers) || master(earlierRelease)):
		return 0, true
	}
	return retentionWait + lookInterval, true
}

// replica starts a member. Only the judging one has peers, and only there does the mode matter.
func (w settingWorld) replica(m member, peers ...*replica) *replica {
	r, override := &replica{does: m.does, reach: m.reach, end: groupEnd, pressure: w.pressure, peers: peers}, w.change.to
	r.dledger = w.dledger && len(peers) > 0
	if m.lags {
		r.end, override = laggingEnd, w.change.from
	}
	r.now.Wall = millisAt(-day)
	return r.start(fileValue, Memory{Override: override})
}

// group returns the judging replica after its prelude.
func (w settingWorld) group() *replica {
	var peers []*replica
	for _, m := range w.peers {
		m.reach = silent
		peers = append(peers, w.replica(m))
	}
	r := w.replica(w.own, peers...)
	if w.prelude == thenYoung || w.prelude == thenIdle {
		r.look(millisAt(-30 * day))
	}
	if w.prelude == thenYoung {
		r.pass(lookInterval)
		r.look(r.now.Wall)
	}
	r.pass(day)
	if w.prelude == justHealed {
		r.does = cutOff
		for range retentionWait/lookInterval + 1 {
			r.look(millisAt(-30 * day))
			r.pass(lookInterval)
		}
		r.does = streaming
	}
	for i, m := range w.peers {
		r.peers[i].reach = m.reach
	}
	return r
}

func (w settingWorld) String() string {
	return fmt.Sprintf(" 1. The replica %s.\n 2. The override changes from %v to %v.\n 3. The replica is %+v, and its peers are %+v.\n"+
		" 4. It judges a segment of %v under pressure %d. DLedger mode: %v.", w.prelude, w.change.from, w.change.to, w.own, w.peers, w.age, w.pressure, w.dledger)
}

// violation lets the replica look at the segment until its wait is over.
func (w settingWorld) violation() string {
	r, expired := w.group(), w.age >= cmp.Or(w.change.to, fileValue)
	limit, due := w.dueWithin()
	for waited := time.Duration(0); waited <= retentionWait+lookInterval; waited += lookInterval {
		ruling := r.look(millisAt(-w.age))
		switch {
		case ruling.Expired() && !expired && !w.mayErr(waited):
			return fmt.Sprintf("ruling %d deletes too early, after %v", ruling, waited)
		case ruling.Expired():
			return ""
		case expired && due && waited >= limit:
			return fmt.Sprintf("ruling %d keeps an expired segment, after %v", ruling, waited)
		}
		r.pass(lookInterval)
	}
	return ""
}

func TestLaggingReplicasNeitherDeleteNorFillADisk(t *testing.T) {
	t.Run("expiry-setting", func(t *testing.T) {
		worlds, stride := settingWorlds(), strideOf(t)
		for i := 0; i < len(worlds); i += stride {
			if wrong := worlds[i].violation(); wrong != "" {
				t.Fatalf("%s:\n%v", wrong, worlds[i])
			}
		}
		t.Logf("%d worlds", len(worlds)/stride)
	})
}
