package model

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"lockstep/internal/ha"
	"lockstep/internal/health"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/judge"
)

// These rows judge the reports that "lockstep admin" and "lockstep status" act on.

// report returns the body of a success, for a type of package health.
func report[R any](x *Exchange) (r R, ok bool) {
	if !x.Succeeded() {
		return r, false
	}
	if err := json.Unmarshal(x.Answer.Body, &r); err != nil {
		x.Malformed("its body does not decode: %v", err)
		return r, false
	}
	return r, true
}

func allowsHealth(x *Exchange) {
	got, ok := report[health.Broker](x)
	if !ok {
		return
	}
	o, mode := x.options(), x.truth.Mode()
	Is(x, "the group", got.Group, x.group())
	Is(x, "the mode", string(got.Mode), mode.String())
	Is(x, "the role of a learner", got.Learner, o.AsyncLearner)
	x.tells("the role of a master", got.Master != nil, x.leads())
	x.tells("its recovery", got.Recovering, Maybe(!x.steady))
	x.atOnce(func() {
		ready := x.writable && x.epoch != 0 && !x.truth.Troubled(x.name, x.Asked) || x.settled() && !x.mayBeDamaged()
		x.tells("a reason why it is not ready", got.Unready != "", Maybe(!ready || strings.HasPrefix(got.Unready, health.DiskSpeed)))
	})
	x.endsLog("the log's end", got.End)
	var controllers []string
	if mode == broker.ModeController {
		controllers = o.ControllerAddr
	}
	Lists(x, "the list of controllers", got.Controllers, controllers, nil)
	for _, link := range got.Unreached {
		OneOf(x, "a server that it cannot reach", link.Addr, slices.Concat(o.NamesrvAddr, controllers)...)
	}
	x.showsDisk(&got)
	if !x.steady {
		return
	}
	if mode == broker.ModeClassic {
		OneOf(x, "the id", got.ID, 0, x.truth.ID(x.name)) // an operator may have swapped the roles
	} else {
		Is(x, "the id", got.ID, x.truth.ID(x.name))
	}
	if x.epoch != 0 && got.Master != nil {
		Is(x, "the epoch", got.Epoch, x.epoch)
		x.atOnce(func() {
			x.showsPolicy(got.Master)
			x.showsReplicas(got.Master.Replicas, got.End)
		})
	}
}

func (x *Exchange) showsDisk(got *health.Broker) {
	OneOf(x, "the disk's problem", got.DiskProblem, "", health.DiskDamaged, health.DiskFull, health.DiskFullAndDamaged, health.NoInodes)
	harmed := got.Damage != "" || got.Suspect || got.MissesFiles || got.Unlinked || got.Moved
	x.tells("the damage of the store", harmed, Maybe(x.harmed() || x.epoch == 0 && x.mayBeDamaged()))
	x.tells("the damage of the log", got.Gap != "" || len(got.Unrepaired)+len(got.DamagedFiles) > 0, Maybe(x.mayBeDamaged()))
	if got.Master != nil {
		x.tells("the lack of space", got.Master.OutOfSpace, Maybe(health.LacksSpace(got.DiskProblem)))
	}
	if r := got.Retention; r != nil {
		Is(x, "cleanFileForciblyEnable", r.Forced, x.options().CleanFileForciblyEnable)
		x.beginsLog("the log's start", r.First)
	}
}

// showsPolicy judges the numbers from which "lockstep admin ok-to-stop" tells whether sends go on without a broker.
func (x *Exchange) showsPolicy(got *health.Master) {
	o, all := x.asMaster(), int64(x.setup.Brokers())
	unadvised := time.Duration(x.Answered-x.broker.advice.at) > 2*o.BrokerHeartbeatInterval || !x.Calm(x.name, x.Asked)
	x.tells("the refusal of writes", got.Refusal != "", Maybe(!x.writable))
	x.tells("the loss of the controllers", got.ControllersLost, Maybe(o.Mode == broker.ModeController && unadvised))
	if x.truth.Mode() == broker.ModeDLedger {
		majority := int(all/2 + 1)
		Is(x, "the expected replicas, the floor and the acknowledgements", [3]int{got.Expected, got.Floor, got.Acks}, [3]int{int(all), majority, majority})
		Is(x, "allAck", got.AllAck, false)
		return
	}
	policy, floor := o.Policy(), Span{int64(o.MinInSync()), int64(o.MinInSync())}
	for _, peer := range x.peerOptions() { // the controllers keep what an earlier master has asked for
		floor.Most = max(floor.Most, int64(peer.MinInSync()))
	}
	x.Within("the floor", int64(got.Floor), floor)
	Is(x, "allAck", got.AllAck, policy.Kind == broker.AllInSyncSet)
	x.Within("the number of acknowledgements", int64(got.Acks), Span{int64(max(1, o.PolicyFor(1).Count)), int64(max(1, policy.Count))})
	inSync := got.Count(func(r health.Replica) bool { return r.InSync })
	most := max(o.TotalReplicas, got.Needed(), 1+len(got.Replicas), int(all))
	x.Within("the number of expected replicas", int64(got.Expected), Span{int64(1 + inSync), int64(most)})
}

// showsReplicas demands the slaves that the streams and the committed set show. In a settled group, each is in sync and well.
func (x *Exchange) showsReplicas(got []health.Replica, end ha.LogOffset) {
	whole, raft := x.settled() && !x.mayBeDamaged(), x.truth.Mode() == broker.ModeDLedger
	var listed, must, may []ha.BrokerID
	for _, r := range got {
		listed = append(listed, r.ID)
		if judge.HostOf(x.truth.Truth, x.group(), r.ID) != "" || x.mayBeDamaged() { // a lost disk has had another id
			may = append(may, r.ID)
		}
		x.Within("a slave's offset", int64(r.Acked), Span{0, int64(end)})
		x.tells("impaired", r.Impaired, Maybe(x.broker.advice.against || raft && x.groupTroubled(0)))
		if raft {
			Is(x, "whether a follower is a learner or unelectable", r.Learner || r.Unelectable, false)
		} else {
			x.showsSlave(r)
		}
		if whole {
			Is(x, "whether a slave is connected and in sync", [2]bool{r.Connected, r.InSync}, [2]bool{true, !r.Learner})
		}
	}
	for _, t := range x.transfers(false) {
		may = append(may, t.slave.Broker)
		if t.runs.Always {
			must = append(must, t.slave.Broker)
		}
	}
	if set, known := x.knownSet(); known {
		must = append(must, set.Without(x.truth.ID(x.name))...)
	}
	Lists(x, "the list of replicas", listed, must, may)
	if whole || raft {
		Is(x, "the number of replicas", len(got), x.setup.Brokers()-1)
	}
}

func (x *Exchange) showsSlave(r health.Replica) {
	streams := slices.DeleteFunc(x.transfers(false), func(t transfer) bool { return t.slave.Broker != r.ID })
	runs := Known(false)
	for _, t := range streams {
		runs = runs.Or(t.runs)
	}
	x.tells("the connection of a slave", r.Connected, runs)
	set, known := x.knownSet()
	if known {
		Is(x, "whether a slave is in sync", r.InSync, set.Has(r.ID))
	}
	if !r.Connected {
		Is(x, "the role and the offset of a slave without a stream", [2]any{r.Learner, r.Acked}, [2]any{false, ha.LogOffset(0)})
		return
	}
	if !slices.ContainsFunc(streams, func(t transfer) bool { return t.learner == r.Learner && t.acks.Has(int64(r.Acked)) }) {
		x.Wrong("no stream of slave %d has that offset and that role", r.ID)
	}
	if known {
		restarted := Holds(streams, func(t transfer) bool { return !x.judge.InSet(x.group(), t.slave) })
		x.tells("unelectable", r.Unelectable, restarted.Or(Maybe(x.broker.advice.against)))
	}
}

// from counts a queue's visible messages from an offset on.
func (q queue) from(offset Span) Span {
	return Span{max(0, q.end.Least-max(offset.Most, q.start.Most)), max(0, q.end.Most-max(offset.Least, q.start.Least))}
}

// backlog bounds the messages of a topic after a group's offsets. Without a group, it counts all.
func (x *Exchange) backlog(group, topic string) (sum Span) {
	queues := each(x.topic(topic), allQueues)
	for id := range slices.Max(append(queues, 0)) {
		var done Span
		if stored := x.offsetsOf(group, topic, id); group != "" {
			done = Span{slices.Min(stored.values), slices.Max(stored.values)}
			if stored.lowered {
				done.Least = 0
			}
		}
		n := x.queue(topic, id).from(done)
		sum.Most += n.Most
		if id < slices.Min(queues) && !absent(x.topic(topic)).Ever {
			sum.Least += n.Least
		}
	}
	return sum
}

// lag is backlog for a consumer group. Its start, its filter and its pops may have taken it further than its offsets.
func (x *Exchange) lag(group, topic string) Span {
	lag, reading := x.backlog(group, topic), x.reading(group, topic)
	f, _ := reading.soleFilter()
	plain := !reading.pops && f.takesAll() && Holds(x.topic(topic), func(t *wire.TopicConfig) bool { return t != nil && t.ReadQueueNums == allQueues(t) }).Always
	for id := range slices.Max(append(each(x.topic(topic), readQueues), 0)) {
		plain = plain && !x.offsetsOf(group, topic, id).none().Ever
	}
	if !plain {
		lag.Least = 0
	}
	return lag
}

// allowsUsage judges the lists of topics, subscriptions and dead letters. A broker reuses a scan of very many queues.
func allowsUsage(x *Exchange) {
	got, ok := report[health.Usage](x)
	if !ok || x.SkipIf(!x.truth.Unscripted || max(got.TopicCount, got.SubscriptionCount) > health.MaxRows) {
		return
	}
	var topics, withDeadLetters, listed []string
	for _, t := range got.Topics {
		topics = append(topics, t.Name)
		OneOf(x, "the number of queues of "+t.Name, t.Queues, each(x.topic(t.Name), allQueues)...)
		x.Within("the number of messages of "+t.Name, t.Messages, x.backlog("", t.Name))
		if group, dead := strings.CutPrefix(t.Name, wire.DLQPrefix); dead && t.Messages > 0 {
			withDeadLetters = append(withDeadLetters, group)
		}
	}
	must, may := x.names("topic ")
	Lists(x, "the list of topics", topics, slices.DeleteFunc(must, x.isSystemTopic), may)
	Is(x, "the number of topics", got.TopicCount, len(topics))
	for _, d := range got.DeadLetters {
		listed = append(listed, d.Group)
		x.Within("the number of dead letters", d.Stored, x.backlog("", wire.DLQPrefix+d.Group))
		x.Within("the number of waiting dead letters", d.Waiting, x.backlog(health.ReplayGroup, wire.DLQPrefix+d.Group))
	}
	Lists(x, "the list of groups with dead letters", listed, withDeadLetters, nil)
	Is(x, "the number of groups with dead letters", got.DeadLetterGroups, len(listed))
	x.showsSubscriptions(&got)
}

func (x *Exchange) showsSubscriptions(got *health.Usage) {
	var listed []string
	var backlog int64
	for _, s := range got.Subscriptions {
		listed, backlog = append(listed, s.Topic+"@"+s.Group), backlog+s.Lag
		x.Within("the lag of "+s.Group, s.Lag, x.lag(s.Group, s.Topic))
		x.tells("the connection of "+s.Group, s.Online, nobody(x.consumers(s.Group)).Not())
	}
	must, may := x.withOffsets(func(k groupQueue) string { return k.topic + "@" + k.group })
	may = append(may, must...)
	must = slices.DeleteFunc(must, func(name string) bool {
		topic, group, _ := strings.Cut(name, "@")
		return !x.owesProgress(group, topic) || absent(x.storedGroup(group)).Ever
	})
	Lists(x, "the list of subscriptions", listed, must, may)
	Is(x, "the number of subscriptions", got.SubscriptionCount, len(listed))
	Is(x, "the backlog", got.Backlog, backlog)
}

func allowsNotices(x *Exchange) { x.showsParked("") }

func allowsGroupNotices(x *Exchange, h *wire.ConsumerGroupRequest) {
	x.RefusesIf(Known(h.ConsumerGroup == ""), wire.CodeInvalidParameter, "it names no group")
	x.showsParked(h.ConsumerGroup)
}

// showsParked demands a cause for each row, and a master's row for the dead letters that wait. The group "" stands for all.
func (x *Exchange) showsParked(group string) {
	got, ok := report[health.Notices](x)
	if !ok || x.SkipIf(len(got.Parked) >= health.MaxRows) {
		return
	}
	Is(x, "the number of further rows", got.Unlisted, 0)
	var dead, owed []string
	for _, row := range got.Parked {
		cause, messages := x.parks(row)
		x.tells("the presence of "+text(row), true, Maybe(cause && x.ledEver && (group == "" || row.Group == group)))
		x.Within("the number of parked messages", row.Messages, Span{max(messages.Least, 1), messages.Most})
		if row.Reason == health.ParkedDeadLetters {
			dead = append(dead, row.Group)
		}
	}
	groups, _ := x.names("topic " + wire.DLQPrefix)
	for _, g := range groups {
		if x.epoch != 0 && (group == "" || g == group) && x.backlog(health.ReplayGroup, wire.DLQPrefix+g).Least > 0 {
			owed = append(owed, g)
		}
	}
	Lists(x, "the list of groups with dead letters", dead, owed, dead)
}

// parks reports whether messages may wait for a row's reason, and how many.
func (x *Exchange) parks(row health.Parked) (cause bool, messages Span) {
	const plenty = 1 << 40
	topic := x.topic(row.Topic)
	_, used := x.topicsOf(row.Group)
	reads := slices.Contains(used, row.Topic)
	sure, connected := x.consumers(row.Group)
	subscribed := slices.Contains(subscribedTopics(sure), row.Topic)
	switch row.Reason {
	case health.ParkedDeadLetters:
		return row.Topic == wire.DLQPrefix+row.Group, x.backlog(health.ReplayGroup, row.Topic)
	case health.ParkedRetries:
		return strings.HasPrefix(row.Topic, wire.RetryPrefix+row.Group) && !subscribed, Span{1, x.backlog(row.Group, row.Topic).Most}
	case health.ParkedRemovedQueues:
		return !absent(topic).Always && (reads || row.Group == "" || strings.HasPrefix(row.Topic, wire.RetryPrefix)), Span{1, plenty}
	case health.ParkedUnreadable:
		barred := x.setting(func(o *broker.Options) bool { return o.BrokerPermission&wire.PermRead == 0 }).
			Or(Holds(topic, func(t *wire.TopicConfig) bool { return t != nil && t.Perm&wire.PermRead == 0 }))
		return reads && barred.Ever, x.lag(row.Group, row.Topic)
	case health.ParkedDisabled:
		disabled := Holds(x.storedGroup(row.Group), func(g *wire.SubscriptionGroupConfig) bool { return g != nil && !g.ConsumeEnable })
		return reads && disabled.Ever, x.lag(row.Group, row.Topic)
	case health.ParkedUnsubscribed:
		return reads && len(connected) > 0 && !subscribed, x.lag(row.Group, row.Topic)
	case health.ParkedDiscarded:
		return row.Topic == discardedTopic && row.Group == "", Span{1, plenty}
	case health.ParkedNoProducer:
		return row.Topic == "", Span{1, plenty}
	}
	return false, Span{}
}
