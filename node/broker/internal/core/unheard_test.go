package core

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"
	"time"

	"lockstep/node"
	"lockstep/node/wire"
)

// unflagged are the clients that set no flag on a one-way send.
var unflagged = map[string]wire.Head{
	"Go":  {Language: wire.LanguageGo, Version: wire.VersionGoClient},
	"C++": {Language: wire.LanguageCPP},
}

// stockSender offers four times what the disk writes, as one of those clients.
type stockSender struct {
	throttledDisk
	client   wire.Head
	listens  bool
	numbers  map[int32]uint32 // of the open tries
	tries    map[uint32]int
	seen     int // answers
	done     []uint32
	messages uint32
}

func newStockSender(t *testing.T, client wire.Head) *stockSender {
	h := newBench(t, thinOptions())
	h.topic("T", 1)
	h.topic("Small", 1)
	return &stockSender{throttledDisk: throttledDisk{h: h}, client: client, numbers: map[int32]uint32{}, tries: map[uint32]int{}, seen: len(h.answers[flooder])}
}

func (s *stockSender) try(number uint32) {
	s.tries[number]++
	key := fmt.Sprint("k", number)
	if s.client.Language == wire.LanguageCPP {
		key += fmt.Sprint("-", s.tries[number])
	}
	f := s.h.request(wire.ReqSendMessage, sendHeader("T", 0, props("UNIQ_KEY", key)), make([]byte, 4*bytesPerTick))
	binary.BigEndian.PutUint32(f.Body, number)
	f.Head.Language, f.Head.Version = s.client.Language, s.client.Version
	s.numbers[f.Head.Opaque] = number
	s.h.put(flooder, f)
	s.h.run()
}

// hear repeats each failed try at once, up to four tries.
func (s *stockSender) hear() {
	for ; s.listens && s.seen < len(s.h.answers[flooder]); s.seen++ {
		answer := s.h.answers[flooder][s.seen].Head
		if number := s.numbers[answer.Opaque]; answer.Code == wire.CodeSuccess {
			s.done = append(s.done, number)
		} else if s.tries[number] < 4 {
			s.try(number)
		}
	}
}

func (s *stockSender) lasts(d time.Duration, number func() uint32) {
	for end := s.h.now.Mono.Add(d); s.h.now.Mono < end; s.tick() {
		s.try(number())
		s.hear()
	}
}

func (s *stockSender) next() uint32 {
	s.messages++
	return s.messages
}

func (s *stockSender) stored() (numbers []uint32) {
	s.h.unstick()
	for offset := range s.h.b.log.QueueEnd("T", 0) {
		numbers = append(numbers, binary.BigEndian.Uint32(s.h.recordAt("T", offset).Body))
	}
	return numbers
}

func TestAnUnflaggedJobIsStoredInOrderAndLocksNobodyOut(t *testing.T) {
	for name, client := range unflagged {
		s := newStockSender(t, client)
		s.lasts(12*time.Second, s.next)
		for range 4 {
			small := s.h.request(wire.ReqSendMessage, sendHeader("Small", 0, ""), []byte("m"))
			s.h.put(bystander, small)
			s.lasts(2800*time.Millisecond, s.next)
			s.h.ok(s.h.answer(bystander, small.Head.Opaque))
		}
		if got := s.stored(); len(got) != int(s.messages) || !slices.IsSorted(got) {
			t.Errorf("%s: %d of %d are stored; in order: %v", name, len(got), s.messages, slices.IsSorted(got))
		}
	}
}

func TestAJobOfEqualMessagesHasNoRepeats(t *testing.T) {
	for name, client := range unflagged {
		s := newStockSender(t, client)
		s.lasts(15*time.Second, func() uint32 { return 7 })
		if got := len(s.stored()); got != s.tries[7] {
			t.Errorf("%s: %d of %d are stored", name, got, s.tries[7])
		}
	}
}

func TestEqualLinesOfAJobAreNoRepeats(t *testing.T) {
	s := newStockSender(t, unflagged["C++"])
	sent := 0
	s.lasts(20*time.Second, func() uint32 {
		if sent++; sent > 20 && sent%5 == 0 { // one line in five has been sent a moment ago
			return s.messages - 2 - uint32(sent/5%12)
		}
		return s.next()
	})
	if got := len(s.stored()); got != sent {
		t.Errorf("%d of %d are stored", got, sent)
	}
}

func TestAListeningClientKeepsItsGoodputAndLeavesNoBacklog(t *testing.T) {
	for name, client := range unflagged {
		s := newStockSender(t, client)
		s.listens = true
		s.lasts(15*time.Second, s.next)
		before := len(s.done)
		s.lasts(20*time.Second, s.next)
		if got, carried := len(s.done)-before, 20*20/4; got < carried*7/10 {
			t.Errorf("%s: %d sends succeeded in 20 s, in which the disk writes %d", name, got, carried)
		}
		if waiting := s.h.b.sends.LongestWait(s.h.now.Mono); waiting > 2*time.Second {
			t.Errorf("%s: a send has waited for %v", name, waiting)
		}
	}
}

func TestAnUnflaggedSendIsRefusedAtOnceWhileTheGroupCannotWrite(t *testing.T) {
	for name, client := range unflagged {
		s := newStockSender(t, client)
		s.h.fillDisk()
		s.seen = len(s.h.answers[flooder])
		s.try(1)
		if answers := s.h.answers[flooder][s.seen:]; len(answers) != 1 || s.h.b.sends.Bytes() != 0 {
			t.Errorf("%s: %d answers, want a refusal", name, len(answers))
		}
	}
}

func TestAFullQueueSlowsOnlyTheFullestAndRefusesNoSmallProducer(t *testing.T) {
	const trickler = 3
	f := newFlood(t)
	f.untilMuted()
	if got := f.h.b.sends.Bytes(); got < floodQueue {
		t.Errorf("the flood is slowed at %d bytes of %d", got, floodQueue)
	}
	f.lasts(5 * time.Second)
	f.h.sendOneWay(flooder, 20) // what was under way
	f.h.sendOneWay(trickler, 1)
	if f.h.muted[trickler] {
		t.Error("a connection with one waiting send is slowed")
	}
	small := f.h.request(wire.ReqSendMessage, sendHeader("Small", 0, ""), []byte("m"))
	f.h.put(bystander, small)
	f.lasts(2800 * time.Millisecond)
	f.h.ok(f.h.answer(bystander, small.Head.Opaque))
}

func TestARelayLearnsAtOnceThatItsFirstOneWaySendCannotBeStored(t *testing.T) {
	h := newBench(t, benchOptions())
	h.topic("T", 1)
	h.fillDisk()
	first := h.request(wire.ReqSendMessage, sendHeader("T", 0, ""), []byte("m"))
	awaitOneWay(&first)
	h.put(flooder, first)
	h.run()
	if answer := h.answer(flooder, first.Head.Opaque); answer == nil || answer.Head.Code == wire.CodeSuccess {
		t.Errorf("answer = %v, want a refusal", answer)
	}
}

// A backlog that begins with a jump is taken for a loader's.
func TestAListenerThatBeginsWithABurstLocksNobodyOut(t *testing.T) {
	s := newStockSender(t, unflagged["C++"])
	s.listens = true
	s.tick()
	for range 60 {
		s.try(s.next())
	}
	s.lasts(8*time.Second, s.next)
	for range 6 {
		small := s.h.request(wire.ReqSendMessage, sendHeader("Small", 0, ""), []byte("m"))
		s.h.put(bystander, small)
		s.lasts(2800*time.Millisecond, s.next)
		s.h.ok(s.h.answer(bystander, small.Head.Opaque))
	}
}

func TestManyClosedConnectionsLockNobodyOut(t *testing.T) {
	const first, closed = 100, 40
	f := newFlood(t)
	f.untilMuted()
	f.lasts(5 * time.Second)
	for s := node.SessionID(first); s < first+closed; s++ {
		f.h.b.SessionUp(f.h.now, s, node.Peer{Link: wire.Remoting, Addr: "10.0.0.9:1"})
		f.h.sendOneWay(s, 1)
		f.h.b.SessionDown(f.h.now, s, "closed")
	}
	small := f.h.request(wire.ReqSendMessage, sendHeader("Small", 0, ""), []byte("m"))
	f.h.put(bystander, small)
	f.lasts(2800 * time.Millisecond)
	f.h.ok(f.h.answer(bystander, small.Head.Opaque))
	f.sent += closed
	f.h.unstick()
	f.wantAllStored()
}

// awaitOneWay turns a one-way send into the first one of a relay, which wants an answer.
func awaitOneWay(f *wire.Frame) {
	f.SetRelayed(wire.Relayed{OneWay: true})
	f.Head.Flag &^= wire.FlagOneway
}
