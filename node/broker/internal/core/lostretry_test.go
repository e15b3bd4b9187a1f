package core

import (
	"testing"
	"time"

	"lockstep/node/wire"
)

// afterRetryPause outlasts the pause that follows a failed send-back.
const afterRetryPause = 6 * time.Second

// busyCppMember has finished the first of three messages, and holds the others.
func busyCppMember(t *testing.T, tune ...func(*wire.ConsumerData)) *stockMember {
	t.Helper()
	h := newPendingBench(t, benchOptions())
	m := h.join(2, "*", tune...)
	m.client = wire.CPP
	h.sendTagged("a1 a2 a3")
	m.wantQuery(0)
	h.ok(m.pull(0, 0))
	m.commit(1)
	h.wantStored(1)
	return m
}

func (m *stockMember) reconnect() {
	m.session++
	m.h.ok(m.beat())
}

func (m *stockMember) sendBack(offset int64) wire.Frame {
	s, f := m.request(wire.ReqSendBack, &wire.SendBackRequest{Group: "G", Offset: int64(m.h.recordAt("T", offset).Physical)})
	m.h.put(s, f)
	m.h.run()
	return f
}

func TestCppConsumerGoesBackOnANewConnection(t *testing.T) {
	m := busyCppMember(t)
	m.h.want(m.pull(3, 1), wire.CodePullNotFound, "")
	m.session++ // Its heartbeat comes later.
	m.commit(3)
	m.wantMove(m.pull(3, 3), 1)
	m.wantMove(m.pull(3, 3), 1) // It has missed that answer.
	m.h.ok(m.pull(1, 3))
	m.h.wantStored(1)
	m.h.want(m.pull(3, 3), wire.CodePullNotFound, "")
	m.commit(3)
	m.h.wantStored(3)
}

func TestWhoGoesOnOnANewConnection(t *testing.T) {
	polls := func(d *wire.ConsumerData) { d.ConsumeType = wire.ConsumeActively }
	for name, c := range map[string]struct {
		tune   func(*wire.ConsumerData)
		change func(*stockMember)
	}{
		"a later release":                      {func(*wire.ConsumerData) {}, func(m *stockMember) { m.client = wire.LaterCPP; m.reconnect() }},
		"an orderly consumer":                  {func(*wire.ConsumerData) {}, func(m *stockMember) { m.reconnect(); m.lock() }},
		"a pull consumer":                      {polls, (*stockMember).reconnect},
		"a pull consumer before its heartbeat": {polls, func(m *stockMember) { m.session++ }},
	} {
		t.Run(name, func(t *testing.T) {
			m := busyCppMember(t, c.tune)
			c.change(m)
			m.h.ok(m.pull(2, 1))
			m.commit(3)
			m.h.wantStored(3)
		})
	}
}

func TestUnconfirmedSendBackIsDeliveredAgain(t *testing.T) {
	m := busyCppMember(t)
	h := m.h
	m.commit(3) // After an earlier move, another of its listeners has finished the same message.
	h.stuck = true
	first := m.sendBack(1)
	h.pass(h.b.replog.WaitTimeout() + time.Second)
	h.want(h.answer(m.session, first.Head.Opaque), wire.CodeSystemError, "")
	h.unstick()
	m.commit(3)
	h.wantStored(1)
	h.want(m.pull(3, 3), wire.CodePullNotFound, "")
	h.pass(afterRetryPause)
	m.wantMove(m.pull(3, 3), 1)
	h.ok(m.pull(1, 3))

	// While copies are that slow, only a prompt answer to the repeat gets the consumer further.
	h.stuck = true
	h.ok(h.answer(m.session, m.sendBack(1).Head.Opaque))
	h.unstick()
	h.pass(time.Minute)
	h.wantQueue("%RETRY%G", "a2")
}

func TestMessageThatFailsAgainAfterAPromptCopyGetsAnother(t *testing.T) {
	m := busyCppMember(t)
	m.sendBack(1)
	m.sendBack(1)
	m.commit(3)
	m.h.wantStored(3)
	m.h.pass(time.Minute)
	m.h.wantQueue("%RETRY%G", "a2", "a2")
}

func TestLastingRefusalOfASendBackHoldsNothingUp(t *testing.T) {
	m := busyCppMember(t)
	m.h.b.o.BrokerPermission = wire.PermRead
	m.h.want(m.h.answer(m.session, m.sendBack(1).Head.Opaque), wire.CodeNoPermission, "")
	m.commit(3)
	m.h.wantStored(3)
}

func TestSlaveHoldsNoCommitAfterASendBack(t *testing.T) {
	h := newClassicBench(t)
	h.restartClassic(true, false)
	h.b.o.SlaveReadEnable = true
	m := h.join(2, "*")
	m.client = wire.CPP
	h.ok(m.pull(4, 4))
	m.commit(5)
	m.sendBack(5)
	m.commit(6)
	h.wantStored(5)
}
