package remoting

import (
	"fmt"

	"lockstep/node/wire"
)

// Peer sends requests to one server over one connection, which it opens when it has none.
// A connection for each request would use up the local ports on a large table. It is not safe for concurrent use.
type Peer struct {
	client     *Client
	name, addr string
	conn       *Conn
}

// Peer does not connect yet. The name stands in front of each error.
func (c *Client) Peer(name, addr string) *Peer { return &Peer{client: c, name: name, addr: addr} }

// Close closes the connection. The next request opens another.
func (p *Peer) Close() {
	if p.conn != nil {
		p.conn.Close()
		p.conn = nil
	}
}

// Call is Conn.Call.
func (p *Peer) Call(request wire.Frame) (f wire.Frame, err error) {
	if p.conn == nil {
		p.conn, err = p.client.Dial(p.addr)
	}
	if err == nil {
		f, err = p.conn.Call(request)
	}
	return f, p.failed(err)
}

// CallAll is Conn.CallAll, but returns no answers if the connection fails.
func (p *Peer) CallAll(requests []wire.Frame) ([]Answer, error) {
	return p.callAll(requests, pipelineDepth)
}

// commitDepth bounds the outstanding commits. Their answers are small, so the broker never waits for them to be read.
const commitDepth = 2048

// CommitAll is CallAll for commits of offsets. A broker collects those for a while before it answers, so many must be outstanding.
func (p *Peer) CommitAll(requests []wire.Frame) ([]Answer, error) {
	return p.callAll(requests, commitDepth)
}

func (p *Peer) callAll(requests []wire.Frame, depth int) ([]Answer, error) {
	if len(requests) == 0 {
		return nil, nil
	}
	var answers []Answer
	if p.conn == nil { // Conn.CallAll needs a Call first
		f, err := p.Call(requests[0])
		if err != nil && !Answered(err) {
			return nil, err
		}
		answers, requests = []Answer{{f, err}}, requests[1:]
	}
	rest, err := p.conn.callAll(requests, depth)
	if err != nil {
		return nil, p.failed(err)
	}
	for _, a := range rest {
		answers = append(answers, Answer{a.Frame, p.failed(a.Err)})
	}
	return answers, nil
}

// failed names the server in an error, and drops a connection that has failed.
func (p *Peer) failed(err error) error {
	if err == nil {
		return nil
	}
	if !Answered(err) {
		p.Close()
	}
	return fmt.Errorf("%s: %w", p.name, err)
}
