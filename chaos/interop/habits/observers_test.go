package habits

import (
	"bytes"
	"regexp"
	"slices"
	"time"

	"lockstep/chaos/interop/driver"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/storage"
)

// observers has a method for each field of wire.Habits, with the field's name. It returns whether the client has the habit.
type observers struct{ *scene }

const (
	commit = wire.ReqUpdateConsumerOffset
	query  = wire.ReqQueryConsumerOffset
	// movedOffset is where code 21 or a reset sends a consumer. It is before firstOffset.
	movedOffset int64 = 3
	// The properties of a message that the listener accepts, and of one that it always fails.
	good = "TAGS\x01a\x02"
	bad  = driver.FailProperty + "\x011000\x02"
)

// Connections

func (s observers) CannotReadGo() bool {
	s.produce()
	try, result := s.send("m", driver.Awaited)
	answer := s.usualAnswer(try)
	answer.Head.Language = wire.LanguageGo
	try.write(answer)
	return <-result != nil
}

func (s observers) OmitsOneWayFlag() bool {
	s.produce()
	try, _ := s.send("m", driver.OneWay)
	consumer := s.another()
	consumer.start(driver.Request{})
	periodic := consumer.await(commit)
	return s.agree(!try.Head.Oneway(), !periodic.Head.Oneway())
}

// A pull shows this best: its time-out is much longer than the pause after its failure.
// The client must be idle. After a failed write, Java 4 closes the connection itself and fails its requests too.
func (s observers) FailsRequestsOnClose() bool {
	_ = s.settle().conn.Close()
	return s.sees(wire.ReqPull, 2*soon)
}

// The connection closes just after a periodic heartbeat, so the next one is 30 s away.
func (s observers) HeartbeatsOnConnect() bool {
	s.settle()
	old := s.await(wire.ReqHeartbeat).conn
	_ = old.Close()
	first := s.awaitThat("a new connection", func(r request) bool { return r.to(s.broker) && r.conn != old })
	return first.is(wire.ReqHeartbeat) || s.sees(wire.ReqHeartbeat, soon)
}

func (s observers) SignsBeforeUniqueKey() bool {
	const user, secret = "user", "secret"
	s.call(driver.Request{Op: driver.Tool, User: user, Secret: secret, Handle: "message.QueryMsgByUniqueKeySubCommand -t T -i " + s.messageID()})
	r := s.await(wire.ReqQueryMessage)
	signedWithout := func(field string) bool {
		again := r
		again.Head.Ext = slices.DeleteFunc(slices.Clone(r.Head.Ext), func(f wire.Field) bool { return f.Key == field })
		acl.NewSigner(user, secret).Sign(&again.Frame)
		return again.field(wire.SignatureField) == r.field(wire.SignatureField)
	}
	return s.agree(signedWithout("_UNIQUE_KEY_QUERY"), !signedWithout(wire.SignatureField))
}

// Routes

// The route has one queue, and its orderTopicConf two.
func (s observers) IgnoresOrderConf() bool {
	s.change(func() { s.reroute = func(r *wire.RouteData) { r.OrderTopicConf = brokerName + ":2" } })
	s.produce()
	for _, body := range []string{"first", "second"} {
		try, result := s.send(body, driver.Awaited)
		try.write(s.usualAnswer(try))
		s.ignore(<-result)
		if try.number("queueId")+try.number("e") == 1 {
			return false
		}
	}
	return true
}

// New producers send one key to a topic with two groups. The Go driver has two producers in each instance, so each order is as likely.
func (s observers) ReversesGroups() bool {
	toSecond := map[bool]bool{}
	for i := 0; i < 16 && len(toSecond) < 2; i++ {
		p := s.another()
		p.change(func() {
			p.reroute = func(r *wire.RouteData) {
				r.BrokerDatas = append(r.BrokerDatas, wire.BrokerData{BrokerName: "b", BrokerAddrs: map[int64]string{0: p.storeHost}})
				r.QueueDatas = append(r.QueueDatas, r.QueueDatas[0])
				r.QueueDatas[1].BrokerName = "b"
			}
		})
		p.start(driver.Request{Op: driver.Producer})
		keyed := sendRequest("m", driver.Awaited)
		keyed.Message.Group = "key"
		s.ignore(<-p.call(keyed))
		toSecond[p.await(sends...).to(p.storeHost)] = true
	}
	return len(toSecond) == 2
}

// Some Java clients look the default topic up by themselves, so only the lookups of a second send count.
func (s observers) UsesDefaultTopicWithoutMaster() bool {
	s.change(func() { s.brokerID = 1 })
	s.start(driver.Request{Op: driver.Producer})
	s.ignore(<-s.call(sendRequest("first", driver.Awaited)))
	before := len(s.requests())
	s.ignore(<-s.call(sendRequest("second", driver.Awaited)))
	return slices.ContainsFunc(s.requests()[before:], func(r request) bool { return r.is(wire.ReqGetRoute) && r.field("topic") == "TBW102" })
}

// Sends

// Version 3 has no key, and tries a broker group only once.
func (s observers) RenewsKeyInRetry() bool {
	key := func(try request) []byte {
		value, _ := storage.Property([]byte(try.field("properties")+try.field("i")), "UNIQ_KEY")
		return value
	}
	s.produce()
	first, _ := s.send("m", driver.Awaited)
	systemError(first)
	return len(key(first)) > 0 && !bytes.Equal(key(first), key(s.await(sends...)))
}

// The second send is answered after the first one's time-out of 3 s, and before its own.
func (s observers) RepeatsOpenSendsAfterTimeout() bool {
	s.produce()
	first, _ := s.send("first", driver.Awaited)
	time.Sleep(time.Until(first.at.Add(2 * time.Second)))
	second, _ := s.send("second", driver.Awaited)
	time.Sleep(time.Until(first.at.Add(4 * time.Second)))
	second.write(s.usualAnswer(second))
	_, repeated := s.within(soon, func(r request) bool { return bytes.Equal(r.Body, second.Body) && r.conn != second.conn })
	return repeated
}

// The decoder takes a limit of 0 for none, so this reads the header's JSON.
func (s observers) WritesZeroRetryLimit() bool {
	s.produce()
	try, _ := s.send("m", driver.Awaited)
	return regexp.MustCompile(`"(maxReconsumeTimes|l)":"?0`).Match(try.raw)
}

// Rebalances

// loseQueue lets a settled consumer of two queues give up the second. It returns the open pull of the first.
func (s observers) loseQueue() (pull request) {
	s.change(func() { s.queues = 2 })
	s.start(driver.Request{})
	pull = s.awaitThat("a pull of queue 0", func(r request) bool { return r.is(wire.ReqPull) && r.number("queueId") == 0 })
	s.await(commit)
	s.change(func() { s.members = append(s.members, "~sorted last") })
	s.rebalance(pull)
	return pull
}

func (s observers) AnnouncesRebalance() bool {
	s.loseQueue()
	before := s.requests()[:s.read]
	heartbeat, seen := s.within(soon, func(r request) bool { return r.is(wire.ReqHeartbeat) })
	return seen && !slices.ContainsFunc(before, func(r request) bool { return r.subVersion() >= heartbeat.subVersion() })
}

// dropsQueues lets one request for the members go wrong. A consumer that has dropped its queue asks for the offset after the next.
func (s observers) dropsQueues(answer func(request)) bool {
	pull := s.settle()
	s.withhold(wire.ReqGetConsumerList)
	answer(s.rebalance(pull))
	s.withhold()
	s.await(wire.ReqGetConsumerList)
	return s.sees(query, soon)
}

func (s observers) TakesListErrorForNoMembers() bool {
	if (observers{s.another()}).dropsQueues(timeOut) {
		s.t.Error("the client drops its queues after a time-out")
	}
	return s.dropsQueues(systemError)
}

func timeOut(request)       {}
func systemError(r request) { r.fail(wire.CodeSystemError) }

// Offsets

func (s observers) KeepsOffsetsAtSlave() bool {
	s.change(func() { s.brokerID = 1 })
	s.start(driver.Request{})
	s.await(wire.ReqHeartbeat)
	return s.agree(s.sees(query, 6*soon), s.sees(commit, 3*soon))
}

// beginsAfresh lets the offset query go wrong. A consumer that does not begin as a new group asks again.
func (s observers) beginsAfresh(answer func(request)) bool {
	s.withhold(query)
	s.start(driver.Request{})
	answer(s.await(query))
	return s.await(query, wire.ReqGetMaxOffset).is(wire.ReqGetMaxOffset)
}

func (s observers) TakesQueryErrorForNoOffset() bool   { return s.beginsAfresh(systemError) }
func (s observers) TakesQueryTimeoutForNoOffset() bool { return s.beginsAfresh(timeOut) }

func (s observers) CommitsNoOffset() bool {
	s.withhold(query)
	s.start(driver.Request{})
	s.await(query).fail(wire.CodeQueryNotFound)
	s.await(wire.ReqPull)
	_, seen := s.within(4*soon, func(r request) bool { return r.is(commit) && r.number("commitOffset") == -1 })
	return seen
}

// The pull fails, because any other answer would give the consumer a new progress.
func (s observers) ForgetsOtherOffsets() bool {
	pull := s.loseQueue()
	s.awaitThat("a commit of queue 1", func(r request) bool { return r.is(commit) && r.number("queueId") == 1 })
	systemError(pull)
	return s.await(wire.ReqPull).number("commitOffset") == -1
}

func (s observers) CopiesReportedOffsets() bool {
	s.call(driver.Request{Op: driver.Tool, Handle: "offset.CloneGroupOffsetCommand -t T -d new -s " + oldGroup})
	r := s.await(commit, wire.ReqCloneGroupOffset)
	return r.field("consumerGroup") == "new" && r.number("commitOffset") == firstOffset && !r.Head.Oneway()
}

// Pulls

func (s observers) PullsWithSubscription() bool {
	pull := s.consume(driver.Request{Filter: "a"})
	return s.agree(int32(pull.number("sysFlag"))&wire.PullSubscription != 0, pull.field("subscription") == "a")
}

func (s observers) PullsWithoutVersion() bool {
	pull := s.consume(driver.Request{Filter: "a > 1", SQL: !s.client.entry.LacksSelectors})
	return s.agree(pull.number("subVersion") == 0, pull.field("expressionType") == wire.ExpressionTag)
}

func (s observers) LacksSelectors() bool {
	s.start(driver.Request{})
	heartbeat := s.await(wire.ReqHeartbeat)
	return s.agree(!bytes.Contains(heartbeat.Body, []byte("expressionType")), s.await(wire.ReqPull).field("expressionType") == "")
}

// The shortest pause of any client is 1 s.
func (s observers) RepeatsFailedPullAtOnce() bool {
	pull := s.consume(driver.Request{})
	failed := time.Now()
	systemError(pull)
	return s.await(wire.ReqPull).at.Sub(failed) < time.Second
}

func move(pull request) {
	pull.write(pull.response(wire.CodePullOffsetMoved, wire.PullResponse{NextBeginOffset: movedOffset, MaxOffset: movedOffset}, nil))
}

// followsMove reports a commit or a pull at movedOffset.
func followsMove(r request) bool {
	return r.is(commit) && r.number("commitOffset") == movedOffset || r.is(wire.ReqPull) && r.number("queueOffset") == movedOffset
}

func (s observers) DelaysMove() bool {
	pull := s.settle()
	moved := time.Now()
	move(pull)
	commitsOld := false
	first := s.awaitThat("the move", func(r request) bool {
		commitsOld = commitsOld || r.is(commit) && r.number("commitOffset") == firstOffset
		return followsMove(r)
	})
	return commitsOld && first.is(commit) && first.at.Sub(moved) >= 10*time.Second
}

func (s observers) KeepsOffsetAfterMove() bool {
	s.deliver(s.consume(driver.Request{}), good)
	move(s.await(wire.ReqPull))
	s.deliver(s.awaitThat("a pull at the new offset", func(r request) bool { return r.is(wire.ReqPull) && followsMove(r) }), good)
	committed := s.commitAfter(s.await(wire.ReqPull), soon)
	return s.agree(committed == firstOffset+1, committed != movedOffset+1)
}

// Java and Go pause for 10 s before they follow.
func (s observers) CannotReadReset() bool {
	body := wire.MarshalBody(wire.ResetOffsets{OffsetTable: map[wire.MessageQueue]int64{firstQueue: movedOffset}})
	s.settle().notify(wire.ReqResetClientOffset, wire.ResetOffsetRequest{Topic: topic, Group: s.actor, Timestamp: 1, Force: true}, body)
	_, follows := s.within(6*soon, followsMove)
	s.await(commit, wire.ReqGetConsumerList) // it is still alive
	return !follows
}

// Retries

// commitsFailed lets the send-back of a failed message go wrong. The retry topic has no route, so no client can send it there itself.
func (s observers) commitsFailed(answer func(request)) bool {
	s.withhold(wire.ReqSendBack)
	s.deliver(s.consume(driver.Request{}), bad)
	back := s.await(wire.ReqSendBack)
	answer(back)
	return s.commitAfter(back, 3*soon) > firstOffset
}

func (s observers) IgnoresSendBackErrors() bool {
	return s.commitsFailed(systemError) && !observers{s.another()}.commitsFailed(timeOut)
}

func (s observers) CommitsAfterFailedSendBack() bool {
	return s.commitsFailed(timeOut) && observers{s.another()}.commitsFailed(systemError)
}

func (s observers) SendsBackWholeBatch() bool {
	s.deliver(s.consume(driver.Request{}), good, bad, good)
	sentBack := map[int64]bool{}
	s.awaitThat("the commit of the batch", func(r request) bool {
		if r.is(wire.ReqSendBack) {
			sentBack[r.number("offset")] = true
		}
		return r.is(commit) && r.number("commitOffset") == firstOffset+3
	})
	return s.agree(len(sentBack) == 3, len(sentBack) != 1)
}

func (s observers) SendsBackToStoreHost() bool {
	s.deliver(s.consume(driver.Request{}), bad)
	return s.await(wire.ReqSendBack).to(s.storeHost)
}

// An orderly consumer tries again after 1 s. Some have no limit of attempts, and never send a message back.
func (s observers) OrderlySendsBackToStoreHost() bool {
	atStoreHost := func(r request) bool { return r.is(wire.ReqSendBack) && r.to(s.storeHost) }
	s.deliver(s.consume(driver.Request{Op: driver.Orderly, MaxAttempts: 2}), bad)
	first := s.await(listenerCalled, wire.ReqSendBack) // the driver's report can come after the request
	_, later := s.within(3*soon, atStoreHost)
	return atStoreHost(first) || later
}
