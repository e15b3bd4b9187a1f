package remoting

import (
	"context"
	"net"
	"slices"
	"time"

	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

// Conn is a connection to one server. One goroutine may send while another receives.
type Conn struct {
	client  *Client
	addr    string
	conn    net.Conn
	signer  *acl.Signer
	decoder wire.Decoder
	in, out []byte
	opaque  int32
	reused  []byte // see ForLoad
	plain   bool   // requests are not sealed
}

// Dial connects to a name server, controller, broker or proxy.
func (c *Client) Dial(addr string) (*Conn, error) {
	as, err := c.credentials()
	if err != nil {
		return nil, err
	}
	if err := c.silence.earlierTimeout(addr); err != nil {
		return nil, err
	}
	conn, err := c.connect(context.Background(), as, addr)
	if err != nil {
		c.silence.note(addr, err)
		return nil, err
	}
	return &Conn{client: c, addr: addr, conn: conn, signer: as.signer(), decoder: wire.Decoder{Link: wire.Remoting}}, nil
}

// Close closes the connection.
func (c *Conn) Close() { _ = c.conn.Close() } // no data is buffered

// Send seals the requests and sends them in one write.
func (c *Conn) Send(requests ...wire.Frame) (err error) {
	c.out = c.out[:0]
	for _, request := range requests {
		c.signer.Sign(&request)
		request.Head.Sealed = !c.plain
		if c.out, err = wire.AppendFrame(c.out, &request, wire.JSON); err != nil {
			return err
		}
	}
	if err := c.conn.SetWriteDeadline(time.Now().Add(c.client.Timeout)); err != nil {
		return err
	}
	_, err = c.conn.Write(c.out)
	c.client.silence.note(c.addr, err)
	return err
}

// Receive returns the next response, whatever its code. It skips the server's requests.
func (c *Conn) Receive() (wire.Frame, error) {
	err := c.conn.SetReadDeadline(time.Now().Add(c.client.Timeout))
	for {
		f, used, bad := c.decoder.Decode(c.in)
		c.in = c.in[used:]
		switch {
		case bad != nil || used > 0 && f.Head.Response():
			return f, bad
		case used > 0:
		case err != nil:
			c.client.silence.note(c.addr, err)
			return f, err
		default:
			err = c.explainClose(c.fill())
		}
	}
}

// ForLoad makes the connection fit for measuring. Requests are not sealed, like those of stock
// clients, and a response is valid only until the next Receive.
func (c *Conn) ForLoad() { c.plain, c.reused = true, make([]byte, 0, 1024) }

func (c *Conn) fill() error {
	if len(c.in) == 0 && c.reused != nil {
		c.in = c.reused
	}
	if len(c.in) == cap(c.in) {
		if c.in = slices.Grow(c.in, 64<<10); c.reused != nil {
			c.reused = c.in[:0]
		}
	}
	n, err := c.conn.Read(c.in[len(c.in):cap(c.in)])
	c.in = c.in[:len(c.in)+n]
	return err
}

// Call numbers and sends a request and waits for its response. A response other than
// success is returned together with a *ResponseError or an *UnsupportedError.
func (c *Conn) Call(request wire.Frame) (wire.Frame, error) {
	c.opaque++
	request.Head.Opaque = c.opaque
	if err := c.Send(request); err != nil {
		return wire.Frame{}, err
	}
	f, err := c.Receive()
	for late := c.opaque - 1; late > 0 && err == nil && f.Head.Opaque != c.opaque; late-- {
		f, err = c.Receive() // skip the responses to calls that timed out
	}
	switch {
	case err != nil || f.Head.Code == wire.CodeSuccess:
		return f, err
	case c.sealSpoiltSignature(&f.Head):
		c.plain = true
		return c.Call(request)
	}
	return f, failure(request.Head.Code, &f.Head)
}

// failure returns the error that a response stands for, or nil.
func failure(request int32, response *wire.Head) error {
	switch response.Code {
	case wire.CodeSuccess:
		return nil
	case wire.CodeRequestCodeNotSupported:
		return &UnsupportedError{request}
	}
	return &ResponseError{response.Code, response.Remark}
}

// sealSpoiltSignature recognises RocketMQ's access control, which takes the seal for a signed field
// and refuses the request unread. ACL 1.0 calls that a system error. Lockstep would seal its answer.
func (c *Conn) sealSpoiltSignature(answer *wire.Head) bool {
	refused := answer.Code == wire.CodeNoPermission || answer.Code == wire.CodeSystemError
	return refused && c.signer != nil && !c.plain && !answer.Sealed
}
