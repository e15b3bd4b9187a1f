package remoting

import (
	"net"
	"testing"
	"time"

	"lockstep/node/wire"
)

// listen returns a listener that leaves its connections unanswered until somebody accepts them.
func listen(t *testing.T) net.Listener {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

// answerOnce answers the first request of one connection with a code.
func answerOnce(l net.Listener, code int32) {
	conn, err := l.Accept()
	if err != nil {
		return
	}
	defer func() { _ = conn.Close() }()
	answer := wire.NewResponse(&wire.Head{Opaque: 1}, code, nil, []byte("{}"))
	out, _ := wire.AppendFrame(nil, &answer, wire.JSON)
	_, _ = conn.Read(make([]byte, 4096))
	_, _ = conn.Write(out)
}

// The timeout outlasts the test, so a call that waits for the silent name server fails it.
func TestQueryDoesNotWaitOutASilentNameServer(t *testing.T) {
	for _, code := range []int32{wire.CodeSuccess, wire.CodeTopicNotExist} {
		silent, alive := listen(t), listen(t)
		go answerOnce(alive, code)
		c := Client{Namesrv: silent.Addr().String() + ";" + alive.Addr().String(), Timeout: 24 * time.Hour}
		_, err := c.Route("T")
		if code == wire.CodeSuccess && err != nil || code != wire.CodeSuccess && !HasCode(err, code) {
			t.Errorf("the other name server answers with code %d, and the result is %v", code, err)
		}
	}
}
