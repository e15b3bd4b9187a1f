package migrate

import (
	"time"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

// world is all that a move needs from outside. Tests replace it with a model of a cluster.
type world interface {
	namesrvs() []string
	dial(addr string, how manner) (conn, error)
	now() time.Time
	sleep(time.Duration)
}

// conn is a remoting.Conn.
type conn interface {
	Call(wire.Frame) (wire.Frame, error)
	CallAll([]wire.Frame) ([]remoting.Answer, error)
	Close()
}

// manner is how a connection is used.
type manner uint8

const (
	asOperator manner = iota
	asStranger        // without a signature
	impatient         // for requests that a broker passes on to clients, which need not answer
)

const clientPatience = 5 * time.Second

type realWorld struct{ client *remoting.Client }

func (w realWorld) namesrvs() []string { return w.client.Namesrvs() }
func (realWorld) now() time.Time       { return time.Now() }

// sleep ends a round. A name server that was silent in it may be back for the next.
func (w realWorld) sleep(d time.Duration) {
	time.Sleep(d)
	w.client.AskAgain()
}

func (w realWorld) dial(addr string, how manner) (conn, error) {
	client := *w.client
	if how == impatient {
		client.Timeout = min(client.Timeout, clientPatience)
	}
	if how == asStranger && client.Credentials != nil {
		client.Credentials = func() (remoting.Credentials, error) {
			c, err := w.client.Credentials()
			return remoting.Credentials{TLS: c.TLS}, err
		}
	}
	c, err := client.Dial(addr)
	if err != nil {
		return nil, err
	}
	return c, nil
}

// callAll sends the first request alone, as remoting.Conn.CallAll asks.
func callAll(c conn, requests []wire.Frame) ([]remoting.Answer, error) {
	if len(requests) == 0 {
		return nil, nil
	}
	f, err := c.Call(requests[0])
	if err != nil && !remoting.Answered(err) {
		return nil, err
	}
	rest, restErr := c.CallAll(requests[1:])
	return append([]remoting.Answer{{Frame: f, Err: err}}, rest...), restErr
}
