package migrate

import (
	"errors"
	"fmt"
	"slices"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/cmd/lockstep/internal/topicchange"
	"lockstep/node/wire"
)

// topicBatch bounds the topics that one request changes.
const topicBatch = 500

// brokerGroup is a connection to a group's master. After a failure it looks the master up again.
type brokerGroup struct {
	world    world
	namesrvs *nameServers
	name     string
	addr     string
	members  map[int64]string // the addresses by broker id; 0 is the master
	conn     conn
	open     *bool // whether this master answers without a signature; nil until it was tried
}

func (g *brokerGroup) close() {
	if g.conn != nil {
		g.conn.Close()
		g.conn, g.open = nil, nil
	}
}

// connect follows the name servers, so that a former master is not mistaken for the group.
func (g *brokerGroup) connect() error {
	members, err := g.namesrvs.members(g.name)
	addr := members[0]
	g.members = members
	if err == nil && (addr != g.addr || g.conn == nil) {
		g.close()
		g.addr = addr
		g.conn, err = g.world.dial(addr, asOperator)
	}
	return g.failed(err)
}

// failed names the group in an error, and drops a connection that has failed.
func (g *brokerGroup) failed(err error) error {
	if err == nil {
		return nil
	}
	if !remoting.Answered(err) {
		g.close()
	}
	return fmt.Errorf("broker group %s: %w", g.name, err)
}

func (g *brokerGroup) call(request wire.Frame) (wire.Frame, error) {
	answers, err := g.callAll([]wire.Frame{request})
	if err != nil {
		return wire.Frame{}, err
	}
	return answers[0].Frame, answers[0].Err
}

// callAll never connects by itself: one look must not mix the answers of two masters.
func (g *brokerGroup) callAll(requests []wire.Frame) ([]remoting.Answer, error) {
	if g.conn == nil {
		return nil, g.failed(errors.New("the connection was lost"))
	}
	answers, err := callAll(g.conn, requests)
	if err != nil {
		return nil, g.failed(err)
	}
	for i := range answers {
		answers[i].Err = g.failed(answers[i].Err)
	}
	return answers, nil
}

func (g *brokerGroup) get(code int32) (wire.Frame, error) {
	return g.call(wire.NewRequest(code, 0, nil, nil))
}

// bounds are the offsets of a queue's stored messages.
type bounds struct{ first, end int64 }

// after counts the stored messages from an offset on.
func (b bounds) after(offset int64) int64 { return max(0, b.end-max(b.first, offset)) }

// queue also works for RocketMQ's internal topics, which may be missing from its topic table.
func (g *brokerGroup) queue(topic string, id int32) (bounds, error) {
	request := wire.QueueOffsetRequest{Topic: topic, QueueID: id}
	first, firstErr := remoting.Header[wire.OffsetResponse](g.call(wire.NewRequest(wire.ReqGetMinOffset, 0, request, nil)))
	if firstErr != nil {
		return bounds{}, firstErr
	}
	end, err := remoting.Header[wire.OffsetResponse](g.call(wire.NewRequest(wire.ReqGetMaxOffset, 0, request, nil)))
	return bounds{max(first.Offset, 0), max(end.Offset, 0)}, err
}

// withPerm changes nothing but the stored permission, which survives a restart, unlike that at the name servers.
func withPerm(c wire.TopicConfig, perm int32) wire.TopicConfig {
	c.Perm, c.Attributes = perm, map[string]string{}
	return c
}

// putTopics changes topics in batches, because RocketMQ writes its whole table for each request.
// A broker that refuses a batch, as those before 5.3 do, gets its topics one by one.
func (g *brokerGroup) putTopics(topics []wire.TopicConfig, done func(topic string)) error {
	for batch := range slices.Chunk(topics, topicBatch) {
		together := len(batch) > 1
		if together {
			_, err := g.call(wire.NewRequest(wire.ReqCreateTopicList, 0, nil, wire.MarshalBody(wire.TopicConfigList{Topics: batch})))
			if err != nil && !remoting.Answered(err) {
				return err
			}
			together = err == nil
		}
		for _, c := range batch {
			if !together {
				if _, err := g.call(topicchange.Put(c)); err != nil {
					return fmt.Errorf("topic %s: %w", c.TopicName, err)
				}
			}
			done(c.TopicName)
		}
	}
	return nil
}

// setBrokerPermission limits every route of the group, also those of its system topics.
func setBrokerPermission(perm int32) wire.Frame {
	return wire.NewRequest(wire.ReqUpdateBrokerConfig, 0, nil, fmt.Appendf(nil, "%s=%d\n", keyPermission, perm))
}

// admitsStrangers reports whether the master answers a request without a signature.
func (g *brokerGroup) admitsStrangers() (bool, error) {
	if g.open != nil {
		return *g.open, nil
	}
	c, err := g.world.dial(g.addr, asStranger)
	if err == nil {
		defer c.Close()
		_, err = c.Call(wire.NewRequest(wire.ReqGetBrokerConfig, 0, nil, nil))
	}
	if err != nil && !remoting.Answered(err) {
		return false, g.failed(err)
	}
	g.open = new(err == nil)
	return *g.open, nil
}
