package workload

import (
	"fmt"
	"strconv"
	"time"

	"lockstep/checker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/load"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

// Probed marks a probe whose requests have all succeeded.
const Probed = "every request of a workload succeeded"

const (
	// Probes have a topic with one queue in the first broker group, so they disturb no workload's accounts.
	probeTopic = "DrillProbe"
	probeGroup = "drill-probe"
	// probeListed is a group with a member, which probeGroup must not have.
	probeListed = "drill-probe-listed"
	// probePrefix begins the keys and names that probes make up.
	probePrefix = "probe-"
	// probePause follows a failed attempt.
	probePause = 500 * time.Millisecond
	// probeRepeats is how often an attempt makes a request again whose outcome is unknown.
	probeRepeats = 3
)

// probe is one attempt to make each kind of a workload's requests succeed in the healed cluster. Under faults any
// request may be refused, so no other judge would notice one that never works.
//
// Each request runs the world until its answer is there. After the first failure the others do nothing and
// return empty answers, so a probe reads as a plain list of requests.
type probe struct {
	*Client
	addr    string        // of a proxy, or else of the first group's master
	timeout time.Duration // of each request
	failure string
}

// runProbe makes attempts until one succeeds or the cluster counts as stuck. It reports whether the world found nothing.
func (c *Client) runProbe(workload string, requests func(*probe)) bool {
	patient, timeout := c.Patience(), answerTimeout
	for !c.NeedsOperator(0) {
		master := c.One("@master/a")
		p := &probe{Client: c, addr: setup.Addr(master, setup.BrokerPort), timeout: timeout}
		if c.Setup.Proxies > 0 {
			p.addr = c.Broker()
		}
		p.expect(master != "", "there is no master")
		requests(p)
		switch {
		case len(c.World.Findings()) > 0:
			return false
		case p.failure == "":
			c.Mark(Probed)
			return true
		case master != "" && !c.Setup.Strict && !c.canReadLog(master):
			return true
		case !patient():
			c.Overdue("workload", "never-succeeds", "stuck after healing: in the workload %s, %s", workload, p.failure)
			return true
		}
		timeout = p.timeout
		if !c.World.Run(c.World.Now() + int64(probePause)) {
			return false
		}
	}
	return true
}

// expect fails the attempt unless a condition holds.
func (p *probe) expect(holds bool, format string, args ...any) {
	if !holds && p.failure == "" {
		p.failure = fmt.Sprintf(format, args...)
	}
}

// await sends a request, and runs the world until send has called done. A time-out replaces the connection, and doubles
// the next one: a user's settings may make an answer slow.
func (p *probe) await(what, addr string, send func(done func())) {
	if p.failure != "" {
		return
	}
	open := true
	send(func() { open = false })
	p.World.RunWhile(p.World.Now()+int64(p.timeout), func() bool { return open })
	p.expect(!open, "%s gets no answer from %s", what, addr)
	if open {
		p.post.HangUp(addr)
		p.timeout = min(2*p.timeout, setup.LongestWait)
	}
}

// insist repeats a request whose refusals are withheld, as those of a Go client's send-back are. Each would otherwise
// double the time-out, and leave a world in which writes often time out too few attempts.
func (p *probe) insist(request func()) {
	if p.failure != "" {
		return
	}
	timeout := p.timeout
	request()
	for i := 0; i < probeRepeats && p.failure != ""; i++ {
		p.failure, p.timeout = "", timeout
		request()
	}
}

// succeedAt demands a success from an address, and returns it. It repeats a write that has timed out: on a lossy
// network so many do that a whole attempt may never pass without one.
func (p *probe) succeedAt(addr string, f wire.Frame) *wire.Frame {
	answer := p.ask(addr, f)
	for i := 0; i < probeRepeats && answer.Head.Code == wire.CodeFlushSlaveTimeout; i++ {
		answer = p.ask(addr, f)
	}
	p.expect(answer.Head.Code == wire.CodeSuccess, "%s gets %s from %s: %s",
		wire.RequestName(f.Head.Code), wire.ResponseName(answer.Head.Code), addr, answer.Head.Remark)
	return answer
}

func (p *probe) ask(addr string, f wire.Frame) *wire.Frame {
	what, answer := wire.RequestName(f.Head.Code), new(wire.Frame)
	p.await(what, addr, func(done func()) {
		p.post.Ask(addr, f, func(got *wire.Frame) {
			p.expect(got != nil, "%s loses its connection to %s", what, addr)
			if got != nil {
				*answer = load.KeepFrame(got)
			}
			done()
		})
	})
	return answer
}

// succeed demands a success from the first broker group, and returns it.
func (p *probe) succeed(f wire.Frame) *wire.Frame { return p.succeedAt(p.addr, f) }

// succeedAtLeader demands a success from the controllers' leader, and returns it.
func (p *probe) succeedAtLeader(f wire.Frame) *wire.Frame {
	leader := p.One("@leader")
	p.expect(leader != "", "the controllers have no leader")
	return p.succeedAt(setup.Addr(leader, setup.ControllerPort), f)
}

// unique returns a name that no earlier request has had.
func (p *probe) unique() string { return probePrefix + strconv.FormatInt(p.World.Now(), 36) }

// create makes the probes' topic, and a consumer group.
func (p *probe) create(group string) {
	topic := topicUpdate(probeTopic, 1)
	topic.Head.Ext.Set("attributes", "+message.type=MIXED")
	p.succeed(topic)
	p.succeed(request(wire.ReqUpdateGroup, wire.MarshalBody(wire.NewSubscriptionGroup(group))))
}

// sendHeader names the producer group of PendingLoad, which rolls back a transaction that a failed attempt has left open.
func (p *probe) sendHeader(properties []byte) *wire.SendMessageRequest {
	return &wire.SendMessageRequest{ProducerGroup: pendingGroup, Topic: probeTopic, DefaultTopic: "TBW102", DefaultTopicQueueNums: 1,
		Properties: string(storage.AppendProperty(properties, "UNIQ_KEY", p.unique()))}
}

// send stores a message in the probes' topic.
func (p *probe) send(properties []byte) wire.SendMessageResponse {
	answer, err := judge.AnswerOf(p.succeed(wire.NewRequest(wire.ReqSendMessage, 0, p.sendHeader(properties), []byte("p"))))
	p.expect(err == nil, "the answer to a send does not parse: %v", err)
	return answer
}

// pull reads a message of the probes' topic.
func (p *probe) pull(offset int64) {
	h := wire.PullRequest{ConsumerGroup: probeGroup, Topic: probeTopic, QueueOffset: offset, MaxMsgNums: 1, Subscription: "*", ExpressionType: "TAG",
		SysFlag: wire.PullSubscription}
	p.awaitVisible(offset)
	rec, err := checker.ParseRecord(p.succeed(headerRequest(wire.ReqPull, h)).Body)
	p.expect(err == nil && rec.QueueOffset == offset, "a pull of offset %d gets offset %d (%v)", offset, rec.QueueOffset, err)
}

// awaitVisible waits until consumers may read a message. Under a weak policy, its acknowledgement comes first.
func (p *probe) awaitVisible(offset int64) {
	query := wire.QueueOffsetRequest{Topic: probeTopic}
	for pause := 10 * time.Millisecond; p.failure == ""; pause *= 2 {
		var end wire.OffsetResponse
		if p.succeed(headerRequest(wire.ReqGetMaxOffset, query)).Header(&end) == nil && end.Offset > offset {
			return
		}
		p.expect(pause < setup.LongestWait && p.World.Run(p.World.Now()+int64(pause)), "offset %d does not become visible", offset)
	}
}

// commit stores an offset of probeGroup, and reads it back.
func (p *probe) commit(offset int64) {
	p.succeed(headerRequest(wire.ReqUpdateConsumerOffset, wire.UpdateOffsetRequest{ConsumerGroup: probeGroup, Topic: probeTopic, CommitOffset: offset}))
	p.expectOffset("a commit", offset)
}

func (p *probe) expectOffset(after string, want int64) {
	var got wire.OffsetResponse
	query := wire.QueryOffsetRequest{ConsumerGroup: probeGroup, Topic: probeTopic, KeepUnset: true}
	err := p.succeed(headerRequest(wire.ReqQueryConsumerOffset, query)).Header(&got)
	p.expect(err == nil && got.Offset == want, "after %s the offset is %d, and should be %d", after, got.Offset, want)
}

// probePull makes the requests of a pull consumer.
func probePull(p *probe) {
	p.create(probeGroup)
	sent := p.send(nil)
	p.succeed(heartbeatOf(probeGroup, probeListed, probeTopic))
	p.succeed(headerRequest(wire.ReqGetConsumerList, wire.ConsumerGroupRequest{ConsumerGroup: probeListed}))
	p.pull(sent.QueueOffset)
	const toDeadLetters = -1 // leaves no timer behind
	p.insist(func() {
		p.succeed(headerRequest(wire.ReqSendBack, wire.SendBackRequest{Offset: int64(judge.LogOf(&sent)), Group: probeGroup, DelayLevel: toDeadLetters}))
	})
	p.commit(sent.QueueOffset + 1)
}
