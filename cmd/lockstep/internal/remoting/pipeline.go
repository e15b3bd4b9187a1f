package remoting

import (
	"errors"
	"slices"

	"lockstep/node/wire"
)

// pipelineDepth bounds the requests that CallAll has outstanding.
const pipelineDepth = 128

var errStrayResponses = errors.New("the server sends responses that belong to no request")

// Answer is the result of one call.
type Answer struct {
	Frame wire.Frame
	Err   error
}

// CallAll is Call for many requests, which the server may perform in any order. If the connection
// fails, that error is returned, and it is also the answer to each request that has none.
// A Call must have come first, which finds out whether the server takes sealed requests.
func (c *Conn) CallAll(requests []wire.Frame) ([]Answer, error) {
	return c.callAll(requests, pipelineDepth)
}

func (c *Conn) callAll(requests []wire.Frame, depth int) ([]Answer, error) {
	answers := make([]Answer, len(requests))
	arrived := make([]bool, len(requests))
	var err error
	for from := 0; from < len(requests) && err == nil; from += depth {
		to := min(from+depth, len(requests))
		err = c.exchange(slices.Clone(requests[from:to]), answers[from:to], arrived[from:to])
	}
	for i := range answers {
		if !arrived[i] {
			answers[i].Err = err
		}
	}
	return answers, err
}

func (c *Conn) exchange(requests []wire.Frame, answers []Answer, arrived []bool) error {
	first, missing := c.opaque+1, len(requests)
	for i := range requests {
		c.opaque++
		requests[i].Head.Opaque = c.opaque
	}
	if err := c.Send(requests...); err != nil {
		return err
	}
	for range c.opaque { // responses to earlier calls may come in between
		f, err := c.Receive()
		if err != nil {
			return err
		}
		if i := int(f.Head.Opaque - first); i >= 0 && i < len(requests) && !arrived[i] {
			missing--
			answers[i], arrived[i] = Answer{f, failure(requests[i].Head.Code, &f.Head)}, true
		}
		if missing == 0 {
			return nil
		}
	}
	return errStrayResponses
}
