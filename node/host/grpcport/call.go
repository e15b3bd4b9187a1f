package grpcport

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"lockstep/node/wire"
)

// call is an open call. Its connection's lock guards answers.
type call struct {
	conn    *Conn
	id      int32
	ctx     context.Context
	in      transport
	answers []answer
	wake    chan struct{} // holds one token
}

type answer struct {
	status   wire.CallStatus
	text     string
	messages []byte
}

// transport is grpc-go's stream below RecvMsg. RecvMsg would let every call buffer a message of
// the largest size before anything is known about it.
type transport interface {
	Method() string
	ReadMessageHeader(header []byte) error
	Read(n int) (mem.BufferSlice, error)
}

var errStopping = status.Error(codes.Unavailable, "this proxy is closing the connection")

func (s *Server) handle(_ any, st grpc.ServerStream) error {
	ctx := st.Context()
	defer s.calls.Add(-1)
	if s.calls.Add(1) > maxCalls {
		return status.Errorf(codes.ResourceExhausted, "this proxy has %d open calls: add another proxy", maxCalls)
	}
	from, _ := peer.FromContext(ctx)
	c := &call{conn: from.Addr.(remote).conn, ctx: ctx, in: grpc.ServerTransportStreamFromContext(ctx).(transport), wake: make(chan struct{}, 1)}
	method, ours := strings.CutPrefix(c.in.Method(), wire.MessagingService)
	if !ours {
		return status.Errorf(codes.Code(wire.CallNotServed), "this port serves only %s", strings.Trim(wire.MessagingService, "/"))
	}
	message, err := c.read()
	if errors.Is(err, io.EOF) && wire.Method(method) == wire.MethodTelemetry {
		return nil
	} else if err != nil {
		return err
	}
	c.begin()
	defer c.end()
	head := callOf(ctx, wire.Method(method))
	c.deliver(head.Frame(c.id, message))
	if head.Method == wire.MethodTelemetry {
		s.o.Go(c.readStream)
	}
	ended, err := c.answer(st)
	if !ended {
		c.deliver(head.End(c.id))
	}
	return err
}

func callOf(ctx context.Context, method wire.Method) wire.Call {
	value := func(key string) string {
		if values := metadata.ValueFromIncomingContext(ctx, key); len(values) > 0 {
			return values[0]
		}
		return ""
	}
	c := wire.Call{Method: method, ClientID: value("x-mq-client-id"), Language: value("x-mq-language"), Authorization: value("authorization")}
	if c.Authorization != "" {
		c.DateTime = value("x-mq-date-time")
	}
	if deadline, ok := ctx.Deadline(); ok {
		c.Timeout = max(time.Until(deadline), time.Millisecond)
	}
	return c
}

func (c *call) begin() {
	conn := c.conn
	conn.mu.Lock()
	defer conn.mu.Unlock()
	for conn.lastID++; conn.calls[conn.lastID] != nil; { // a stream outlives the wrap-around
		conn.lastID++
	}
	c.id, conn.calls[conn.lastID] = conn.lastID, c
}

func (c *call) end() {
	c.conn.mu.Lock()
	defer c.conn.mu.Unlock()
	delete(c.conn.calls, c.id)
	for _, a := range c.answers {
		c.conn.waits(-len(a.messages))
	}
}

func (c *call) signal() {
	select {
	case c.wake <- struct{}{}:
	default: // it is already awake
	}
}

// read returns the next message. A large one holds its places until it is delivered and taken.
func (c *call) read() ([]byte, error) {
	var header [5]byte
	if err := c.in.ReadMessageHeader(header[:]); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(header[1:])
	switch {
	case header[0] != 0:
		return nil, status.Error(codes.Code(wire.CallNotServed), "gRPC compression is not served: turn it off at the client")
	case size > wire.MaxSendBytes:
		return nil, status.Errorf(codes.ResourceExhausted, "a request of %d bytes exceeds the limit of %d: send fewer or smaller messages", size, wire.MaxSendBytes)
	}
	data, err := c.in.Read(int(min(size, smallBytes)))
	defer func() { data.Free() }()
	if err == nil && size > smallBytes {
		var rest mem.BufferSlice
		rest, err = c.readLarge(int(size))
		data = append(data, rest...)
	}
	if err != nil {
		return nil, status.Errorf(codes.InvalidArgument, "the request ends inside a message: %v", err)
	}
	return data.Materialize(), nil
}

// readLarge reads what follows the first smallBytes of a message.
func (c *call) readLarge(size int) (mem.BufferSlice, error) {
	conn := c.conn
	select {
	case conn.large <- struct{}{}:
	case <-c.ctx.Done():
		return nil, c.ctx.Err()
	}
	if !conn.server.large.Take(int64(size), c.ctx.Done()) {
		<-conn.large
		return nil, c.ctx.Err()
	}
	limit := conn.server.o.Frame
	defer time.AfterFunc(limit, func() { conn.Close(fmt.Errorf("a gRPC message has not ended after %v", limit)) }).Stop()
	data, err := c.in.Read(size - smallBytes)
	if err != nil {
		conn.releaseLarge(size)
	}
	return data, err
}

// readStream delivers the further messages of a client's stream, and then its end.
func (c *call) readStream() {
	for {
		message, err := c.read()
		if err != nil {
			c.deliver(wire.NewRequest(wire.ReqCallEnd, c.id, nil, nil))
			return
		}
		c.deliver(wire.NewRequest(wire.ReqCallMessage, c.id, nil, message))
	}
}

func (c *call) deliver(f wire.Frame) {
	select {
	case c.conn.credit <- struct{}{}:
		c.conn.sink.Deliver(&f, int32(len(f.Body)))
	case <-c.conn.done:
		if len(f.Body) > smallBytes {
			c.conn.releaseLarge(len(f.Body))
		}
	}
}

// answer writes the machine's answers, and reports whether it has written the one that ends the call.
func (c *call) answer(st grpc.ServerStream) (ended bool, err error) {
	for {
		a, ok, finishing := c.next()
		switch {
		case ok:
			if err := c.write(st, a.messages); err != nil || a.status != wire.CallOpen {
				return err == nil, cmp.Or(err, status.Error(codes.Code(a.status), a.text))
			}
			continue
		case finishing:
			return false, errStopping
		}
		select {
		case <-c.wake:
		case <-c.ctx.Done():
			return false, status.FromContextError(c.ctx.Err()).Err()
		}
	}
}

func (c *call) next() (a answer, ok, finishing bool) {
	c.conn.mu.Lock()
	defer c.conn.mu.Unlock()
	if ok = len(c.answers) > 0; ok {
		a, c.answers[0] = c.answers[0], answer{}
		c.answers = c.answers[1:]
	}
	return a, ok, c.conn.finishing
}

func (c *call) write(st grpc.ServerStream, messages []byte) error {
	for queued := 0; len(messages) > 0; {
		message, rest, err := wire.NextCallMessage(messages)
		if err == nil {
			err = st.SendMsg(mem.SliceBuffer(message))
		}
		if err != nil {
			c.conn.mu.Lock()
			defer c.conn.mu.Unlock()
			c.conn.waits(-queued - len(messages)) // gRPC drops what it has queued for the call
			return err
		}
		messages, queued = rest, len(message)
	}
	return nil
}
