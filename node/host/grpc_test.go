package host

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"lockstep/node"
	"lockstep/node/wire"
)

// callEcho answers each message twice, except for a receive, which waits for the machine's stop.
type callEcho struct {
	node.Machine // the rest is never called
	out          node.Effects
	open         map[[2]uint64]wire.Method
	seen         chan string // receives, and their cancellations
}

func (*callEcho) PrepareCall(*wire.Frame)                       {}
func (*callEcho) SessionUp(node.Now, node.SessionID, node.Peer) {}
func (*callEcho) SessionDown(node.Now, node.SessionID, string)  {}
func (*callEcho) Deadline() node.Time                           { return node.Never }
func (*callEcho) Listeners() []node.Listener                    { return []node.Listener{{Addr: "127.0.0.1:0"}} }
func (e *callEcho) Settle(_ node.Now, fx *node.Effects)         { fx.Take(&e.out) }

func (e *callEcho) Stop(node.Now) {
	for call := range e.open {
		e.out.Send(node.SessionID(call[0]), wire.NewCallAnswer(int32(call[1]), wire.CallInvalidArgument, "last words", nil))
	}
	e.out.Exit = &node.Exit{}
}

func (e *callEcho) Receive(_ node.Now, s node.SessionID, f *wire.Frame) {
	key, state := [2]uint64{uint64(s), uint64(f.Head.Opaque)}, wire.CallOK
	if f.Head.Code == wire.ReqCall {
		e.open[key] = f.Call().Method
	}
	one := append(make([]byte, wire.CallPrefix), f.Body...)
	wire.SealCallMessage(one)
	body := bytes.Repeat(one, 2)
	switch method := e.open[key]; {
	case !f.IsCall():
		body = f.Body
	case f.Head.Code == wire.ReqCallEnd:
		body = nil
		e.seen <- "end of " + string(f.Call().Method)
	case method == wire.MethodReceiveMessage:
		e.seen <- f.Call().ClientID
		return
	case method == wire.MethodTelemetry:
		state = wire.CallOpen
	}
	if state == wire.CallOK {
		delete(e.open, key)
	}
	e.out.Send(s, wire.NewCallAnswer(f.Head.Opaque, state, "", body))
}

func startCallEcho(t *testing.T, o Options) (*Node, *callEcho) {
	e := &callEcho{open: map[[2]uint64]wire.Method{}, seen: make(chan string, 100)}
	o.Machine = e
	n, err := Start(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Kill(); n.Wait() })
	return n, e
}

func dialCalls(t *testing.T, n *Node, encrypted bool) *grpc.ClientConn {
	security := insecure.NewCredentials()
	if encrypted {
		security = credentials.NewTLS(&tls.Config{InsecureSkipVerify: true})
	}
	conn, err := grpc.NewClient("passthrough:///"+n.Addrs()[0], grpc.WithTransportCredentials(security), grpc.WithNoProxy(), grpc.WithStaticStreamWindowSize(64<<10))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// echoes makes a call with the messages, and returns the sizes of those that come back.
func echoes(ctx context.Context, conn *grpc.ClientConn, method wire.Method, sizes ...int) (got []int, err error) {
	st, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, wire.MessagingService+string(method))
	if err != nil {
		return nil, err
	}
	for _, size := range sizes {
		_ = st.SendMsg(wrapperspb.Bytes(make([]byte, size))) // RecvMsg has the reason
	}
	for err = st.CloseSend(); err == nil; {
		var m wrapperspb.BytesValue
		if err = st.RecvMsg(&m); err == nil {
			got = append(got, len(m.Value))
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return got, err
}

func TestOnePortServesRemotingAndGRPC(t *testing.T) {
	n, _ := startCallEcho(t, Options{})
	for _, encrypted := range []bool{false, true} {
		conn := dialCalls(t, n, encrypted)
		var all sync.WaitGroup
		for i := range 300 { // more than the credit, and more large ones than there are places
			size := []int{1, 70_000, 5}[i%3]
			all.Go(func() {
				if got, err := echoes(t.Context(), conn, wire.MethodSendMessage, size); err != nil || len(got) != 2 || got[1] != size {
					t.Errorf("TLS %v, %d bytes: %v, %v", encrypted, size, got, err)
				}
			})
		}
		all.Wait()
		if got, err := echoes(t.Context(), conn, wire.MethodTelemetry, 1, 2, 3); err != nil || len(got) != 6 || got[5] != 3 {
			t.Errorf("a stream: %v, %v", got, err)
		}
		if _, err := echoes(t.Context(), conn, wire.MethodSendMessage, wire.MaxSendBytes); status.Code(err) != codes.ResourceExhausted {
			t.Errorf("too large a message: %v", err)
		}
	}
	raw, err := net.Dial("tcp", n.Addrs()[0])
	if err != nil {
		t.Fatal(err)
	}
	request, _ := wire.AppendFrame(nil, new(wire.NewRequest(wire.ReqGetRoute, 1, nil, []byte("remoting"))), wire.JSON)
	_, err = raw.Write(append(request, "PRI * HTTP/2.0"...)) // too late to upgrade
	if answer, _ := io.ReadAll(raw); err != nil || len(answer) > 0 && !bytes.HasSuffix(answer, []byte("remoting")) || raw.Close() != nil {
		t.Errorf("remoting: %q, %v", answer, err)
	}
	if _, err := tls.Dial("tcp", n.Addrs()[0], &tls.Config{InsecureSkipVerify: true}); err == nil {
		t.Error("a remoting client got the self-signed certificate")
	}
}

func TestCallsEndWithTheirClientOrTheNode(t *testing.T) {
	n, e := startCallEcho(t, Options{NoSelfSigned: true})
	if _, err := echoes(t.Context(), dialCalls(t, n, true), wire.MethodHeartbeat, 1); status.Code(err) != codes.Unavailable {
		t.Errorf("TLS, though it is disabled: %v", err)
	}
	conn, ended := dialCalls(t, n, false), make(chan error)
	receive := func(ctx context.Context) {
		_, err := echoes(metadata.AppendToOutgoingContext(ctx, "x-mq-client-id", "c1"), conn, wire.MethodReceiveMessage, 1)
		ended <- err
	}
	ctx, cancel := context.WithCancel(t.Context())
	go receive(ctx)
	first := <-e.seen
	cancel()
	if second := <-e.seen; first != "c1" || second != "end of ReceiveMessage" || status.Code(<-ended) != codes.Canceled {
		t.Errorf("the machine saw %q and %q", first, second)
	}
	go receive(t.Context())
	<-e.seen
	n.Stop()
	if err := <-ended; !strings.Contains(err.Error(), "last words") {
		t.Errorf("at a stop: %v", err)
	}
	if n.Wait(); n.counters.streams.Waiting.Load() != 0 {
		t.Errorf("%d bytes are still counted", n.counters.streams.Waiting.Load())
	}
}

func TestTheMachineHearsOfAnAnswerThatWasNotRead(t *testing.T) {
	n, e := startCallEcho(t, Options{})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	st, err := dialCalls(t, n, false).NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, wire.MessagingService+string(wire.MethodHeartbeat))
	if err == nil {
		err = st.SendMsg(wrapperspb.Bytes(make([]byte, 1<<20)))
	}
	if err == nil {
		_, err = st.Header() // the answer has begun, and exceeds the stream's window
	}
	if err != nil {
		t.Fatal(err)
	}
	cancel()
	select {
	case seen := <-e.seen:
		if seen != "end of Heartbeat" {
			t.Errorf("the machine saw %q", seen)
		}
	case <-time.After(10 * time.Second):
		t.Error("the machine takes the answer for delivered")
	}
}

func TestUnauthenticatedGRPCConnectionsAreClosed(t *testing.T) {
	n, _ := startCallEcho(t, Options{Authenticate: true, AuthenticateTime: 100 * time.Millisecond, LookupAddr: "127.0.0.1:0"})
	if _, err := echoes(t.Context(), dialCalls(t, n, false), wire.MethodReceiveMessage, 1); status.Code(err) != codes.Unavailable {
		t.Errorf("a call without credentials ended with %v", err)
	}
}
