package remoting

import (
	"net"
	"slices"
	"time"

	"lockstep/node/wire"
)

const (
	// namesrvPatience is how long a name server may be silent before the next is asked too.
	namesrvPatience = 150 * time.Millisecond
	// secondOpinion is how long the others get to contradict a name server that lacks what was asked for.
	secondOpinion = time.Second
)

// lookupConn is a client machine's connection to a name server. It has no CloseWrite, so a stopping host
// closes it without waiting for the peer, which may be silent. Only queries can be lost that way.
type lookupConn struct{ net.Conn }

// namesrvAnswer is the result of a call to the name server with that index.
type namesrvAnswer struct {
	index int
	frame wire.Frame
	err   error
}

// askNamesrvs returns the first success. It asks the name servers in order, and the next one as soon as one has
// failed or is late. The request must change nothing. Calls that lose end by themselves within the timeout.
func (c *Client) askNamesrvs(addrs []string, request wire.Frame) (wire.Frame, error) {
	answers, errs := make(chan namesrvAnswer, len(addrs)), make([]error, len(addrs))
	var giveUp <-chan time.Time
	for asked, failed := 0, 0; failed < len(addrs); {
		var late <-chan time.Time
		if asked < len(addrs) {
			own := request
			own.Head.Ext = slices.Clone(request.Head.Ext) // A signature adds fields.
			go func(i int) {
				f, err := c.Call(addrs[i], own)
				answers <- namesrvAnswer{i, f, err}
			}(asked)
			asked++
			late = time.After(namesrvPatience)
		}
		select {
		case <-late:
		case <-giveUp:
			return wire.Frame{}, joinFailures(addrs, errs)
		case a := <-answers:
			if a.err == nil {
				return a.frame, nil
			}
			errs[a.index] = a.err
			failed++
			if giveUp == nil && (HasCode(a.err, wire.CodeTopicNotExist) || HasCode(a.err, wire.CodeQueryNotFound)) {
				giveUp = time.After(secondOpinion + time.Duration(len(addrs)-asked)*namesrvPatience)
			}
		}
	}
	return wire.Frame{}, joinFailures(addrs, errs)
}
