package benchcmd

import (
	"context"
	"fmt"
	"time"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

// retryPause follows an error. It is the resolution of a failover gap.
const retryPause = 20 * time.Millisecond

// link is a connection to the master of one broker group. It reconnects after an error.
type link struct {
	o      *options
	queues wire.QueueData
	master string // empty: ask the name servers
	conn   *remoting.Conn
}

// links returns an unconnected link for each broker group of the topic.
func (o *options) links() (links []link, err error) {
	route, err := o.Route(o.topic)
	if err != nil {
		return nil, fmt.Errorf("route of topic %q: %w", o.topic, err)
	}
	for _, q := range route.QueueDatas {
		for _, b := range route.BrokerDatas {
			if b.BrokerName == q.BrokerName && q.WriteQueueNums > 0 {
				links = append(links, link{o: o, queues: q, master: b.BrokerAddrs[0]})
			}
		}
	}
	if len(links) == 0 {
		return nil, fmt.Errorf("topic %q has no write queues: choose another --topic", o.topic)
	}
	return links, nil
}

// ensureTopic creates a missing topic on every master, and leaves an existing one as it is.
func (o *options) ensureTopic(ctx context.Context) ([]link, error) {
	links, err := o.links()
	if !remoting.HasCode(err, wire.CodeTopicNotExist) {
		return links, err
	}
	groups, err := o.Brokers()
	if err != nil {
		return nil, err
	}
	for name, g := range groups {
		if g.BrokerAddrs[0] == "" {
			return nil, fmt.Errorf("broker group %q has no master: try again once it has one", name)
		}
		head := &wire.CreateTopicRequest{Topic: o.topic, DefaultTopic: "TBW102", ReadQueueNums: int32(o.queues), WriteQueueNums: int32(o.queues),
			Perm: wire.PermRead | wire.PermWrite, TopicFilterType: wire.FilterTypeSingleTag}
		if _, err := o.Call(g.BrokerAddrs[0], wire.NewRequest(wire.ReqCreateTopic, 0, head, nil)); err != nil {
			return nil, fmt.Errorf("create topic %q in %q: %w", o.topic, name, err)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, o.Timeout)
	defer cancel()
	for {
		if links, err = o.links(); len(links) >= len(groups) || !pause(ctx, retryPause) {
			return links, err
		}
	}
}

func (l *link) connect() (err error) {
	if l.master == "" {
		links, err := l.o.links()
		if err != nil {
			return err
		}
		for _, other := range links {
			if other.queues.BrokerName == l.queues.BrokerName {
				l.master = other.master
			}
		}
	}
	if l.master == "" {
		return fmt.Errorf("broker group %q has no master", l.queues.BrokerName)
	}
	if l.conn, err = l.o.Dial(l.master); err == nil {
		l.conn.ForLoad()
	}
	return err
}

// call returns a response that is valid until the next call.
func (l *link) call(request wire.Frame) (wire.Frame, error) {
	if l.conn == nil {
		if err := l.connect(); err != nil {
			return wire.Frame{}, err
		}
	}
	return l.conn.Call(request)
}

// failed counts an error and reports whether to try again.
func (l *link) failed(ctx context.Context, m *meter, err error) bool {
	m.fail(err)
	l.close()
	return m.stalled(time.Now()) == nil && pause(ctx, retryPause)
}

func (l *link) close() {
	if l.conn != nil {
		l.conn.Close()
	}
	l.conn, l.master = nil, ""
}
