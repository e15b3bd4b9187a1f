package chaos

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
)

func TestTrialStopsAtTheFirstFailure(t *testing.T) {
	var x trial
	x.never("first", func() bool { return false })
	x.never("second", func() bool { return true })
	x.do(func() error { return errors.New("ran after the failure") })
	if len(x.met) != 1 || x.err == nil || !strings.Contains(x.err.Error(), "second") {
		t.Errorf("met %v, error %v", x.met, x.err)
	}
}

func TestRelayPassesNothingWhileCut(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // forward gives up instead of waiting for the repair
	var r relay
	for _, c := range []struct {
		cut  bool
		want string
	}{{true, ""}, {false, "bytes"}} {
		r.setCut(c.cut)
		sender, from := net.Pipe()
		to, receiver := net.Pipe()
		go func() { _, _ = io.WriteString(sender, "bytes"); _ = sender.Close() }()
		go func() { r.forward(ctx, from, to); _ = to.Close() }()
		if got, err := io.ReadAll(receiver); string(got) != c.want || err != nil {
			t.Errorf("cut %v: received %q, %v", c.cut, got, err)
		}
	}
}
