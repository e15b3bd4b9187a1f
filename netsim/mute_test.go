package netsim

import (
	"slices"
	"testing"

	"lockstep/node"
)

const mutedBody = 20_000

// mutedLab has a session from a to b that b has muted, and on which a has sent so many frames since.
func mutedLab(t *testing.T, frames int32) (l *lab, sender, receiver node.SessionID) {
	t.Helper()
	o := noTail()
	o.ReceiveBuffer = 10 * mutedBody
	l = newLab(t, o, 1, 2)
	sender, receiver = l.dial(0, 1, "b:1")
	l.net.Mute(1, receiver, true)
	l.send(0, sender, 0, frames, mutedBody)
	l.run(l.now + sec)
	return l, sender, receiver
}

// resume ends the mute, and has b read all that follows.
func (l *lab) resume(s node.SessionID) {
	read := len(l.facts)
	l.net.Mute(1, s, false)
	for ; read < len(l.facts); read++ {
		if f := l.facts[read].Fact; f.Kind == Receive {
			l.net.Read(l.now, &f)
		}
	}
	l.run(l.now + sec)
}

func TestMutedSessionSlowsItsSender(t *testing.T) {
	l, sender, receiver := mutedLab(t, 30)
	l.run(l.now + 600*sec)
	if got := l.got(1); len(got) > 0 {
		t.Fatalf("frames %v arrived on a muted session", got)
	}
	if got := l.net.Unsent(0, sender) / mutedBody; got != 20 {
		t.Errorf("%d frames are unsent, want the 20 beyond the receive buffer", got)
	}
	l.send(1, receiver, 0, 1, 10)
	l.run(l.now + sec)
	if len(l.got(0)) != 1 {
		t.Error("a muted session cannot be written to")
	}
	l.resume(receiver)
	inOrder(t, l.got(1), 0)
	if got := len(l.got(1)); got != 30 {
		t.Errorf("%d frames arrived in the end, want 30", got)
	}
}

func TestSessionIsMutedAgainInItsBacklog(t *testing.T) {
	l, _, receiver := mutedLab(t, 10)
	read := len(l.facts)
	l.net.Mute(1, receiver, false)
	l.net.Mute(1, receiver, true)
	for _, f := range l.facts[read:] {
		l.net.Read(l.now, &f.Fact)
	}
	if got, want := len(l.got(1)), readAheadBytes/mutedBody+1; got != want {
		t.Errorf("%d frames arrived, want the %d that were read ahead", got, want)
	}
	l.resume(receiver)
	inOrder(t, l.got(1), 0)
	if got := len(l.got(1)); got != 10 {
		t.Errorf("%d frames arrived in the end, want 10", got)
	}
}

func TestPeersCloseWaitsBehindMutedFrames(t *testing.T) {
	for _, frames := range []int32{0, 5, 30} {
		l, sender, receiver := mutedLab(t, frames)
		l.net.Close(l.now, 0, sender)
		l.run(l.now + sec)
		if got := l.downs(1); len(got) > 0 {
			t.Fatalf("%d frames: a muted session ended: %v", frames, got)
		}
		l.resume(receiver)
		if got := len(l.got(1)); got != int(frames) {
			t.Errorf("%d frames arrived, want %d", got, frames)
		}
		if got := l.last(1); got.Kind != SessionDown {
			t.Errorf("%d frames: the last fact is %+v, want the end of the session", frames, got)
		}
	}
}

func TestOwnCloseDiscardsMutedFrames(t *testing.T) {
	for want, peerCloses := range map[string]bool{"closed": false, "closed by peer": true} {
		l, sender, receiver := mutedLab(t, 5)
		if peerCloses {
			l.net.Close(l.now, 0, sender)
			l.run(l.now + sec)
		}
		l.net.Close(l.now, 1, receiver)
		l.resume(receiver)
		if got := l.downs(1); !slices.Equal(got, []string{want}) {
			t.Errorf("the session ended with %q, want %q once", got, want)
		}
		if got := l.got(1); len(got) > 0 {
			t.Errorf("frames %v arrived after the close", got)
		}
	}
}

func TestMutedFramesDieWithTheirReceiver(t *testing.T) {
	l, _, receiver := mutedLab(t, 5)
	l.net.Exit(l.now, 1, false)
	l.net.Up(1, l.net.nodes[1].listeners)
	sender, again := l.dial(0, 2, "b:1")
	if again != receiver {
		t.Fatalf("the restarted node accepted session %d, want %d again", again, receiver)
	}
	l.send(0, sender, 100, 101, 10)
	l.run(l.now + sec)
	if got := l.got(1); !slices.Equal(got, []int32{100}) {
		t.Errorf("frames %v arrived, want only that of the new session", got)
	}
}
