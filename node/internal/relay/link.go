package relay

import (
	"slices"
	"time"

	"lockstep/node"
	"lockstep/node/wire"
)

const (
	// switchGrace is how long a replaced master may still answer, which saves duplicates.
	switchGrace = 100 * time.Millisecond
	// rejoinTime is what all proxies get to replay heartbeats to a new master. Until then
	// it may know only a part of a consumer group.
	rejoinTime   = 300 * time.Millisecond
	maxDialPause = time.Second
	probePause   = time.Second
	// askPause is how long a send that goes alone holds the others. They must reach the master within the 600 ms in which it
	// takes the level of a backlog, or a loader would seem to grow (package overload).
	askPause = 250 * time.Millisecond
	// helloOpaque is below the numbers of a tunnel's requests.
	helloOpaque = 0
)

// link is a tunnel's upstream connection.
type link struct {
	upstream node.SessionID // 0: none
	addr     string
	up       bool
	// writable says that the last send was not refused. Until then sends go one at a time,
	// so that a later one cannot be stored ahead of a refused one.
	writable bool
	asked    int32 // the number of a hello behind a send that goes alone, or helloOpaque
	used     bool  // there was an earlier connection
	failures int   // connections in a row that answered nothing
	dialAt   node.Time
	downAt   node.Time // when the last connection ended
	probeAt  node.Time // 0 while no answer is owed
	askAt    node.Time // end of the askPause, or 0
	leaveAt  node.Time // end of the switchGrace
	rejoined node.Time // end of the rejoinTime
	proof    sealProof
	turn     redialTurn

	// hidesFailure says that the relay has refused a send-back whose client commits all the same. The master knows nothing of
	// that. It moves the consumer back only on a new connection (Q11).
	hidesFailure bool
}

// sendsWait reports that a send must wait for the answer to another.
func (t *tunnel) sendsWait() bool { return !t.writable && t.flying[classSend] > 0 }

// connect dials if there is something to say.
func (t *tunnel) connect() {
	r := t.relay
	nothingToSay := len(t.held) == 0 && !t.heartbeat.live(r.now)
	switch {
	case t.upstream != 0 || t.target.Addr == "" || nothingToSay:
	case r.now < t.dialAt:
		t.wakeAt(t.dialAt)
	case t.takeTurn():
		t.upstream, t.addr = r.dial(t.target.Addr, true), t.target.Addr
		r.out.Dials[len(r.out.Dials)-1].Translated = t.translated
		r.sessions[t.upstream] = t
	}
}

func (t *tunnel) connected() {
	r := t.relay
	if t.addr == t.target.Addr {
		t.target.unreachable = false
		t.target.redials.reached = true
	}
	if t.target.Group != "" {
		t.greet()
	}
	t.replayHeartbeat()
	if t.used {
		t.rejoined = r.rejoinEnd()
	}
	t.oneWay.stuckAt = 0
	t.up, t.used, t.retryAt = true, true, [classes]node.Time{}
}

func (t *tunnel) greet() {
	hello := wire.NewRequest(wire.ReqRelayHello, helloOpaque, nil, nil)
	hello.Head.Flag = wire.FlagOneway
	t.relay.out.Send(t.upstream, hello)
}

// probe writes to a broker that owes an answer to more than long polls. If its host has restarted without
// a word, that resets the connection, which would otherwise stay silent until the AnswerTimeout.
func (t *tunnel) probe() {
	now := t.relay.now
	if t.askAt != 0 && t.waitsForAnswer() {
		t.probeAt, t.askAt = t.askAt, 0
	}
	switch {
	case !t.up || t.target.Group == "" || len(t.inFlight)+len(t.oneWay.marks) == t.flying[classPull]:
		t.probeAt, t.askAt = 0, 0
		return
	case t.probeAt == 0:
		t.probeAt = now.Add(probePause)
	case now >= t.probeAt:
		t.probeAt = now.Add(probePause)
		t.greetAgain()
	}
	t.wakeAt(t.probeAt)
}

// waitsForAnswer reports sends that wait behind the first, about which the broker has not been asked.
func (t *tunnel) waitsForAnswer() bool {
	return t.sendsWait() && t.asked == helloOpaque && slices.ContainsFunc(t.held, (*request).isSend)
}

// greetAgain wants an answer only if sends wait behind the first.
func (t *tunnel) greetAgain() {
	if !t.waitsForAnswer() {
		t.greet()
		return
	}
	t.opaque++
	t.asked = t.opaque
	t.ask(t.opaque)
}

// ask sends a hello that wants an answer. Only Lockstep seals that.
func (t *tunnel) ask(opaque int32) {
	hello := wire.NewRequest(wire.ReqRelayHello, opaque, nil, nil)
	wire.Seal(&hello)
	t.relay.out.Send(t.upstream, hello)
}

// noteTaken follows an answer. Lockstep refuses for its role at once, so if it answers a later hello, it has taken the first
// send. The others then follow, or a slow answer would gather seconds of sends whose clients have given up.
func (t *tunnel) noteTaken(h *wire.Head) {
	if t.asked != helloOpaque && h.Opaque == t.asked && h.Sealed {
		t.writable, t.oneWay.stuckAt = true, 0
	}
}

func (t *tunnel) retargeted() {
	t.dialAt, t.retryAt, t.failing = 0, [classes]node.Time{}, false
	t.leaveAt = t.relay.now.Add(switchGrace)
}

// settleLink leaves a broker that was replaced, or that owes an answer for too long.
func (t *tunnel) settleLink() {
	now := t.relay.now
	if t.hidesFailure {
		t.renewHoldsInFlight()
		t.leave()
	}
	if t.upstream != 0 && t.addr != t.target.Addr {
		if now >= t.leaveAt || len(t.inFlight) == t.flying[classPull] {
			t.renewHoldsInFlight()
			t.leave()
		} else {
			t.wakeAt(t.leaveAt)
		}
	}
	if now < t.overdue {
		return
	}
	t.overdue = node.Never
	for _, q := range t.inFlight { // tidy:unordered a minimum
		t.overdue = min(t.overdue, q.answerBy)
	}
	t.overdue = max(t.overdue, t.movesUntil())
	if now >= t.overdue {
		t.hangUp()
	}
}

// broken records a failed dial, or a connection that the other side ended.
func (t *tunnel) broken() {
	if t.addr == t.target.Addr {
		t.target.unreachable = t.target.unreachable || !t.up
		t.target.redials.reached = false
		t.failures++
		t.dialAt = t.relay.now.Add(min(time.Duration(t.failures)*2*tick, maxDialPause))
	}
	t.disconnect()
}

func (t *tunnel) hangUp() {
	if t.upstream != 0 {
		t.relay.out.Closes = append(t.relay.out.Closes, t.upstream)
		t.disconnect()
	}
}

func (t *tunnel) disconnect() {
	if t.up {
		t.downAt = t.relay.now
	}
	delete(t.relay.sessions, t.upstream)
	t.upstream, t.up, t.writable, t.overdue = 0, false, false, node.Never
	t.proof, t.asked = sealProof{}, helloOpaque
	t.hidesFailure = false
	t.forgetMarks()
	t.recall(func(*request) bool { return true })
}
