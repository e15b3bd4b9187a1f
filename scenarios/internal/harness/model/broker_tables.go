package model

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"lockstep/internal/properties"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/promise"
	"lockstep/scenarios/internal/harness/setup"
)

// decoded returns a row's value as a T, or nil for an absent row. Nobody may change it.
func decoded[T any](m *Model, text string) *T {
	if text == "" {
		return nil
	}
	v, known := m.decoded[text].(*T)
	if !known {
		v = new(promise.FromJSON[T](text))
		m.decoded[text] = v
	}
	return v
}

// settings lists the options that the broker has had during the exchange, with an operator's changes.
func (x *Exchange) settings() (all []*broker.Options) {
	for _, text := range x.values(promise.OverridesRow) {
		o := x.broker.overridden[text]
		if o == nil {
			o = new(*x.broker.o)
			var changes properties.File
			for pair := range strings.FieldsSeq(text) {
				key, value, _ := strings.Cut(pair, "=")
				changes.Set(key, value)
			}
			x.SkipIf(changes.Bind(o) != nil)
			x.broker.overridden[text] = o
		}
		all = append(all, o)
	}
	return all
}

func (x *Exchange) setting(test func(o *broker.Options) bool) Fact { return Holds(x.settings(), test) }

// The limits of names and tables, as docs/reference/limits.md states them.
const (
	longestTopic      = 127
	longestRetryTopic = 255
	longestGroup      = 120
	longestClientID   = 512
	mostQueues        = 16384
	mostAttributes    = 64
)

func isName(name string, longest int) bool {
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789%|_-"
	return name != "" && len(name) <= longest && strings.Trim(name, letters) == ""
}

func isTopicName(name string) bool {
	if strings.HasPrefix(name, wire.RetryPrefix) || strings.HasPrefix(name, wire.DLQPrefix) {
		return isName(name, longestRetryTopic)
	}
	return isName(name, longestTopic)
}

func isGroupName(name string) bool { return isName(name, longestGroup) }

const (
	templateTopic  = "TBW102"
	scheduleTopic  = "SCHEDULE_TOPIC_XXXX"
	discardedTopic = "TRANS_CHECK_MAX_TIME_TOPIC"
	readAndWrite   = wire.PermRead | wire.PermWrite
)

// closedTopics take no sends.
var closedTopics = []string{
	scheduleTopic, "RMQ_SYS_TRANS_HALF_TOPIC", "RMQ_SYS_TRANS_OP_HALF_TOPIC", discardedTopic, "SELF_TEST_TOPIC", "OFFSET_MOVED_EVENT",
}

var systemGroups = []string{
	"TOOLS_CONSUMER", "FILTERSRV_CONSUMER", "SELF_TEST_C_GROUP", "CID_ONS-HTTP-PROXY",
	"CID_ONSAPI_PULL", "CID_ONSAPI_PERMISSION", "CID_ONSAPI_OWNER", "CID_RMQ_SYS_TRANS",
}

func isSystemGroup(name string) bool {
	return slices.Contains(systemGroups, name) || strings.HasPrefix(name, "CID_RMQ_SYS_")
}

// configuredTopics exist without a record.
func configuredTopics(o *broker.Options) map[string]*wire.TopicConfig {
	all := map[string]*wire.TopicConfig{}
	add := func(name string, queues, perm int32) {
		all[name] = &wire.TopicConfig{
			TopicName: name, ReadQueueNums: queues, WriteQueueNums: queues, Perm: perm,
			TopicFilterType: wire.FilterTypeSingleTag, Attributes: map[string]string{},
		}
	}
	add("SELF_TEST_TOPIC", 1, readAndWrite)
	add("BenchmarkTest", 1024, readAndWrite)
	add("OFFSET_MOVED_EVENT", 1, readAndWrite)
	add(o.BrokerClusterName+"_REPLY_TOPIC", 1, readAndWrite)
	add(o.BrokerClusterName, 16, readAndWrite|wire.PermInherit)
	add(o.BrokerName, 1, readAndWrite|wire.PermInherit)
	if o.TraceTopicEnable {
		add("RMQ_SYS_TRACE_TOPIC", 1, readAndWrite)
	}
	if o.AutoCreateTopicEnable {
		add(templateTopic, o.DefaultTopicQueueNums, readAndWrite|wire.PermInherit)
	}
	return all
}

// isSystemTopic reports a topic that nobody may create or delete.
func (x *Exchange) isSystemTopic(name string) bool {
	reserved := name == templateTopic || name == "RMQ_SYS_TRACE_TOPIC" || slices.Contains(closedTopics, name)
	return reserved || strings.HasPrefix(name, "rmq_sys_") || x.broker.configured[name] != nil
}

// topic lists what a topic has been during the exchange. Nil stands for its absence.
func (x *Exchange) topic(name string) (all []*wire.TopicConfig) {
	for _, text := range x.values(promise.TopicRow(name)) {
		if text != "" || !x.isSystemTopic(name) {
			all = append(all, decoded[wire.TopicConfig](x.Model, text))
			continue
		}
		for _, o := range x.settings() {
			configured := x.broker.configured
			if o != x.broker.o {
				configured = configuredTopics(o)
			}
			all = append(all, configured[name])
		}
	}
	return all
}

func (x *Exchange) defaultGroup(name string) *wire.SubscriptionGroupConfig {
	g := x.defaultGroups[name]
	if g == nil {
		g = decoded[wire.SubscriptionGroupConfig](x.Model, string(wire.MarshalBody(wire.NewSubscriptionGroup(name))))
		x.defaultGroups[g.GroupName] = g
	}
	return g
}

// storedGroup is topic for a consumer group.
func (x *Exchange) storedGroup(name string) (all []*wire.SubscriptionGroupConfig) {
	for _, text := range x.values(promise.GroupRow(name)) {
		if text == "" && isSystemGroup(name) {
			all = append(all, x.defaultGroup(name))
		} else {
			all = append(all, decoded[wire.SubscriptionGroupConfig](x.Model, text))
		}
	}
	return all
}

// usableGroup is storedGroup with the defaults of a group that its first use creates.
func (x *Exchange) usableGroup(name string) []*wire.SubscriptionGroupConfig {
	all := x.storedGroup(name)
	if !slices.Contains(all, nil) || !isGroupName(name) {
		return all
	}
	creates := x.setting(func(o *broker.Options) bool { return o.AutoCreateSubscriptionGroup })
	if creates.Always {
		all = present(all)
	}
	if creates.Ever {
		all = append(all, x.defaultGroup(name))
	}
	return all
}

func absent[T any](values []*T) Fact { return Holds(values, func(v *T) bool { return v == nil }) }

func present[T any](values []*T) []*T {
	return slices.DeleteFunc(slices.Clone(values), func(v *T) bool { return v == nil })
}

// each applies a function to the values that exist.
func each[T, V any](values []*T, of func(*T) V) (all []V) {
	for _, v := range present(values) {
		all = append(all, of(v))
	}
	return all
}

func itself[T any](v *T) T { return *v }

// names lists the names of the rows with a prefix: those that have always existed during the exchange, and those that ever have.
func (x *Exchange) names(prefix string) (must, may []string) {
	for _, row := range x.tables().Rows(prefix, x.from) {
		name := strings.TrimPrefix(string(row), prefix)
		may = append(may, name)
		if !slices.Contains(x.values(row), "") {
			must = append(must, name)
		}
	}
	return must, may
}

func (x *Exchange) versions(row promise.Row) (all []wire.DataVersion) {
	for _, text := range x.values(row) {
		var v wire.DataVersion
		_, _ = fmt.Sscan(text, &v.StateVersion, &v.Timestamp, &v.Counter) // an absent row leaves zeros
		all = append(all, v)
	}
	return all
}

// topicNames is names for the topics, with those that exist by configuration.
func (x *Exchange) topicNames() (must, may []string) {
	must, may = x.names("topic ")
	for _, o := range x.settings() {
		for _, name := range slices.Sorted(maps.Keys(configuredTopics(o))) {
			may = append(may, name)
			if !absent(x.topic(name)).Ever {
				must = append(must, name)
			}
		}
	}
	return sortedSet(must), sortedSet(may)
}

func sortedSet(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// page demands one page of a table. While rows come or go, only its size and its rows are known.
func (x *Exchange) page(got, must, may []string, from, limit, total int32) {
	x.Within("the total", int64(total), Span{int64(len(must)), int64(len(may))})
	size := max(total-max(from, 0), 0)
	if limit > 0 {
		size = min(size, limit)
	}
	Is(x, "the size of the page", int32(len(got)), size)
	var owed []string
	if len(must) == len(may) && int(total) == len(must) {
		owed = must[min(max(from, 0), total):][:size]
	}
	Lists(x, "the page", got, owed, may)
}

func allowsTopicConfig(x *Exchange, h *wire.TopicRequest) {
	topic := x.topic(h.Topic)
	x.RefusesIf(absent(topic), wire.CodeTopicNotExist, "the topic does not exist")
	if got, ok := Body[wire.TopicConfig](x); ok {
		OneOf(x, "the topic", got, each(topic, itself)...)
	}
}

func allowsTopicSettings(x *Exchange, h *wire.TopicRequest) {
	x.needsMaster()
	allowsTopicConfig(x, h)
}

func allowsAllTopics(x *Exchange, h *wire.AllTopicConfigRequest) {
	got, ok := Body[wire.TopicConfigWrapper](x)
	if !ok {
		return
	}
	head, _ := Header[wire.AllTopicConfigResponse](x)
	must, may := x.topicNames()
	names := slices.Sorted(maps.Keys(got.TopicConfigTable))
	x.page(names, must, may, h.TopicSeq, h.MaxTopicNum, head.TotalTopicNum)
	for _, name := range names {
		OneOf(x, "the topic "+name, got.TopicConfigTable[name], each(x.topic(name), itself)...)
	}
	versions := x.versions(promise.TopicsVersionRow)
	for i := range versions { // name servers take the state version for the master's epoch
		versions[i].StateVersion = max(versions[i].StateVersion, int64(x.epoch))
		if x.epoch == 0 {
			versions[i].StateVersion = max(versions[i].StateVersion, got.DataVersion.StateVersion)
		}
	}
	OneOf(x, "the version", got.DataVersion, versions...)
	Is(x, "the number of static topics", len(got.MappingDetails)+len(got.MappingInfos), 0)
	Is(x, "the version of static topics", got.MappingDataVersion, wire.DataVersion{})
}

func allowsSystemTopics(x *Exchange) {
	if got, ok := Body[wire.TopicList](x); ok {
		must, may := x.topicNames()
		ofUsers := func(name string) bool { return !x.isSystemTopic(name) }
		Lists(x, "the list", got.TopicList, slices.DeleteFunc(must, ofUsers), slices.DeleteFunc(may, ofUsers))
		Is(x, "the address", got.BrokerAddr, "")
	}
}

func allowsGroupConfig(x *Exchange, h *wire.GroupConfigRequest) { x.showsGroup(x.storedGroup(h.Group)) }

func allowsGroupSettings(x *Exchange, h *wire.GroupSettingsRequest) {
	x.needsMaster()
	x.showsGroup(x.usableGroup(h.ConsumerGroup))
}

func (x *Exchange) showsGroup(group []*wire.SubscriptionGroupConfig) {
	x.RefusesIf(absent(group), wire.CodeGroupNotExist, "the group does not exist")
	if got, ok := Body[wire.SubscriptionGroupConfig](x); ok {
		OneOf(x, "the group", got, each(group, itself)...)
	}
}

func allowsAllGroups(x *Exchange, h *wire.AllGroupConfigRequest) {
	got, ok := Body[wire.GroupConfigWrapper](x)
	if !ok {
		return
	}
	head, _ := Header[wire.AllGroupConfigResponse](x)
	must, may := x.names("group ")
	names := slices.Sorted(maps.Keys(got.Groups))
	x.page(names, sortedSet(append(must, systemGroups...)), sortedSet(append(may, systemGroups...)), h.GroupSeq, h.MaxGroupNum, head.TotalGroupNum)
	for _, name := range names {
		OneOf(x, "the group "+name, got.Groups[name], each(x.storedGroup(name), itself)...)
	}
	OneOf(x, "the version", got.DataVersion, x.versions(promise.GroupsVersionRow)...)
	Is(x, "the number of forbidden groups", len(got.ForbiddenTable), 0)
}

// topicAttributes has the values of each attribute. reserve.time is a number.
var topicAttributes = map[string][]string{
	"queue.type": {"SimpleCQ"}, "cleanup.policy": {"DELETE"}, "lite.topic.expiration": {"-1"},
	"message.type": {"UNSPECIFIED", "NORMAL", "FIFO", "DELAY", "TRANSACTION", "MIXED"},
}

// alteredTopic is a topic after a change of its attributes, or nil if that is illegal. old is nil for a new topic.
func alteredTopic(old *wire.TopicConfig, asked wire.TopicConfig, changes []string) *wire.TopicConfig {
	asked.Attributes = map[string]string{}
	if old != nil {
		maps.Copy(asked.Attributes, old.Attributes)
	}
	for _, change := range changes {
		key, value, hasValue := strings.Cut(strings.TrimSpace(change), "=")
		millis, err := strconv.ParseInt(value, 10, 64)
		name, sets := strings.CutPrefix(key, "+")
		switch {
		case sets && (slices.Contains(topicAttributes[name], value) || name == "reserve.time" && err == nil && millis >= -1):
			asked.Attributes[name] = value
		case strings.HasPrefix(key, "-") && !hasValue && old != nil:
			delete(asked.Attributes, key[1:])
		default:
			return nil
		}
	}
	return &asked
}

// updatesTopic names the refusals of one topic's change. The result demands the row after a success.
func (x *Exchange) updatesTopic(asked wire.TopicConfig, changes []string) (stored func()) {
	queues := Span{0, mostQueues}
	legal := isTopicName(asked.TopicName) && !x.isSystemTopic(asked.TopicName) &&
		queues.Has(int64(asked.ReadQueueNums)) && queues.Has(int64(asked.WriteQueueNums)) && asked.Perm&^(readAndWrite|wire.PermInherit) == 0 &&
		(asked.TopicFilterType == wire.FilterTypeSingleTag || asked.TopicFilterType == wire.FilterTypeMultiTag)
	x.RefusesIf(Known(!legal), wire.CodeInvalidParameter, "the topic is illegal")
	var results []*wire.TopicConfig
	for _, old := range x.topic(asked.TopicName) {
		results = append(results, alteredTopic(old, asked, changes))
	}
	x.RefusesIf(absent(results), wire.CodeSystemError, "an attribute is illegal")
	return func() { becomes(x, "topic", x.topic(asked.TopicName), results) }
}

// becomes demands that a row has had one of the wanted values.
func becomes[T any](x *Exchange, what string, values, wanted []*T) {
	text := func(v *T) string { return string(wire.MarshalBody(*v)) }
	got, allowed := each(values, text), each(wanted, text)
	if !slices.ContainsFunc(got, func(v string) bool { return slices.Contains(allowed, v) }) {
		x.Wrong("the log has the %s as %v, and allowed is %v", what, got, allowed)
	}
}

func allowsTopicUpdate(x *Exchange, h *wire.CreateTopicRequest) {
	x.writesAsMaster()
	stored := x.updatesTopic(wire.TopicConfig{
		TopicName: h.Topic, ReadQueueNums: h.ReadQueueNums, WriteQueueNums: h.WriteQueueNums, Perm: h.Perm,
		TopicFilterType: h.TopicFilterType, TopicSysFlag: h.TopicSysFlag, Order: h.Order,
	}, strings.FieldsFunc(h.Attributes, func(r rune) bool { return r == ',' }))
	if x.Succeeded() {
		stored()
	}
}

func allowsTopicsUpdate(x *Exchange, list *wire.TopicConfigList) {
	x.writesAsMaster()
	x.RefusesIf(Known(len(list.Topics) == 0), wire.CodeInvalidParameter, "the list is empty")
	stored := map[string]func(){}
	for _, topic := range list.Topics {
		var changes []string
		for _, key := range slices.Sorted(maps.Keys(topic.Attributes)) {
			if strings.HasPrefix(key, "-") {
				changes = append(changes, key)
			} else {
				changes = append(changes, "+"+strings.TrimPrefix(key, "+")+"="+topic.Attributes[key])
			}
		}
		stored[topic.TopicName] = x.updatesTopic(topic, changes)
	}
	x.storesAll(stored)
}

// storesAll demands the rows of a list after its success. Of two rows with one name, the later has counted.
func (x *Exchange) storesAll(stored map[string]func()) {
	if x.Succeeded() {
		for _, name := range slices.Sorted(maps.Keys(stored)) {
			stored[name]()
		}
	}
}

// allowsTopicDeletion demands that the messages go with the topic. A slave answers with success, and does nothing.
func allowsTopicDeletion(x *Exchange, h *wire.TopicRequest) {
	x.writes()
	x.RefusesIf(Known(strings.TrimSpace(h.Topic) == "" || x.isSystemTopic(h.Topic)), wire.CodeInvalidParameter, "the topic cannot be deleted")
	if !x.Succeeded() || x.epoch == 0 || x.topic(h.Topic)[0] == nil {
		return
	}
	for _, k := range x.log().Queues() {
		if k.Topic != h.Topic {
			continue
		}
		q := x.queue(k.Topic, k.ID)
		if floor := slices.Max(x.numbers(promise.FloorRow(k), 0)); max(floor, q.start.Most) < q.stored.Least {
			x.Wrong("queue %d keeps its messages from offset %d on", k.ID, floor)
		}
	}
}

// alteredGroup is alteredTopic for a group.
func alteredGroup(old *wire.SubscriptionGroupConfig, asked wire.SubscriptionGroupConfig) *wire.SubscriptionGroupConfig {
	changes := asked.Attributes
	asked.Attributes = map[string]string{}
	if old != nil {
		maps.Copy(asked.Attributes, old.Attributes)
	}
	for _, key := range slices.Backward(slices.Sorted(maps.Keys(changes))) { // a name with a sign sorts first, and counts
		name := strings.TrimLeft(key, "+-")
		_, alsoSet := changes["+"+name]
		switch removes := strings.HasPrefix(key, "-"); {
		case name == "" || len(key) > len(name)+1 || removes && alsoSet:
			return nil
		case removes:
			delete(asked.Attributes, name)
		default:
			asked.Attributes[name] = changes[key]
		}
	}
	if max(len(changes), len(asked.Attributes)) > mostAttributes {
		return nil
	}
	return &asked
}

func (x *Exchange) updatesGroup(asked wire.SubscriptionGroupConfig) (stored func()) {
	legal := isGroupName(asked.GroupName) && Span{0, mostQueues}.Has(int64(asked.RetryQueueNums)) && asked.RetryMaxTimes >= -1 &&
		min(asked.BrokerID, asked.WhichBrokerWhenConsumeSlowly) >= 0
	if pauses := asked.GroupRetryPolicy.Customized; pauses != nil && len(pauses.Next) > 0 {
		legal = legal && slices.Min(pauses.Next) >= 0
	}
	x.RefusesIf(Known(!legal), wire.CodeInvalidParameter, "the group is illegal")
	var results []*wire.SubscriptionGroupConfig
	for _, old := range x.storedGroup(asked.GroupName) {
		results = append(results, alteredGroup(old, asked))
	}
	x.RefusesIf(absent(results), wire.CodeSystemError, "an attribute is illegal")
	return func() { becomes(x, "group", x.storedGroup(asked.GroupName), results) }
}

func allowsGroupUpdate(x *Exchange, group *wire.SubscriptionGroupConfig) {
	allowsGroupsUpdate(x, &wire.GroupConfigList{Groups: []wire.SubscriptionGroupConfig{*group}})
}

func allowsGroupsUpdate(x *Exchange, list *wire.GroupConfigList) {
	x.writesAsMaster()
	x.RefusesIf(Known(len(list.Groups) == 0), wire.CodeInvalidParameter, "the list is empty")
	stored := map[string]func(){}
	for _, group := range list.Groups {
		stored[group.GroupName] = x.updatesGroup(group)
	}
	x.storesAll(stored)
}

// allowsGroupDeletion demands that the offsets go if that is asked for, and that a retry topic with messages stays.
func allowsGroupDeletion(x *Exchange, h *wire.DeleteGroupRequest) {
	x.writesAsMaster()
	x.RefusesIf(Known(h.GroupName == "" || isSystemGroup(h.GroupName)), wire.CodeInvalidParameter, "the group cannot be deleted")
	if !x.Succeeded() {
		return
	}
	if kept, _ := x.names("offset " + h.GroupName + " "); h.CleanOffset && len(kept) > 0 {
		for _, name := range kept {
			if values := x.values(promise.Row("offset " + h.GroupName + " " + name)); len(values) == 1 {
				x.Wrong("the offset of %s stays", name)
			}
		}
	}
	retries := wire.RetryPrefix + h.GroupName
	if topic := x.topic(retries); topic[0] != nil && absent(topic).Ever && x.queue(retries, 0).stored.Least > 0 {
		x.Wrong("the retry topic is deleted with its messages")
	}
}

// The client changes only its own topics and groups.
var (
	ownTopics = []string{"DrillAsked0", "DrillAsked1"}
	ownGroups = []string{"drill-asker0", "drill-asker1"}
)

func (d *Draw) ownTopic() string { return setup.Pick(d.Rnd, ownTopics...) }
func (d *Draw) ownGroup() string { return setup.Pick(d.Rnd, ownGroups...) }

// rarely returns one of the odd values in one draw of eight, and otherwise the usual one.
func rarely[T any](d *Draw, usual T, odd ...T) T {
	if d.Rnd.Chance(1, 8) {
		return setup.Pick(d.Rnd, odd...)
	}
	return usual
}

// row draws the words after the prefix of any row that has it. It returns nil without one.
func (d *Draw) row(prefix string) []string {
	_, end := d.log().Range()
	rows := d.log().Rows(prefix, end)
	if len(rows) == 0 {
		return nil
	}
	return strings.Fields(strings.TrimPrefix(string(setup.Pick(d.Rnd, rows...)), prefix))
}

// topic draws any topic.
func (d *Draw) topic() string {
	if stored := d.row("topic "); stored != nil && d.Rnd.Chance(2, 3) {
		return stored[0]
	}
	return setup.Pick(d.Rnd, setup.Topic, setup.Topic, d.ownTopic(), templateTopic, absentTopic)
}

// subscription draws any group, mostly with a topic that it reads.
func (d *Draw) subscription() (group, topic string) {
	if p := d.processes[d.Node]; p != nil && d.Rnd.Chance(1, 2) {
		if all := p.broker.clients.where(func(r *membership) bool { return r.left == 0 && len(r.Subscriptions) > 0 }); len(all) > 0 {
			r := setup.Pick(d.Rnd, all...)
			return r.GroupName, setup.Pick(d.Rnd, r.Subscriptions...).Topic
		}
	}
	if row := d.row("offset "); row != nil && d.Rnd.Chance(3, 4) {
		return row[0], row[1]
	}
	return setup.Pick(d.Rnd, d.ownGroup(), d.ownGroup(), absentGroup, systemGroups[0]), d.topic()
}

// absentGroup is never used.
const absentGroup = "drill-absent"

func drawAboutTopic(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame { return ask(code, wire.TopicRequest{Topic: d.topic()}) }
}

func drawAboutGroup(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		group, _ := d.subscription()
		return ask(code, wire.ConsumerGroupRequest{ConsumerGroup: group})
	}
}

func drawAboutSubscription(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		group, topic := d.subscription()
		return ask(code, wire.GroupTopicRequest{Group: group, Topic: topic})
	}
}

func drawAllTopics(d *Draw) wire.Frame {
	return ask(wire.ReqGetAllTopicConfig, wire.AllTopicConfigRequest{TopicSeq: int32(d.around(0, 9)), MaxTopicNum: int32(d.Rnd.Intn(5))})
}

func drawAllGroups(d *Draw) wire.Frame {
	return ask(wire.ReqGetAllGroupConfig, wire.AllGroupConfigRequest{GroupSeq: int32(d.around(0, 9)), MaxGroupNum: int32(d.Rnd.Intn(5))})
}

func (d *Draw) topicConfig() wire.TopicConfig {
	c := wire.TopicConfig{
		TopicName: d.ownTopic(), ReadQueueNums: int32(d.Rnd.Between(1, 3)), WriteQueueNums: int32(d.Rnd.Between(1, 3)),
		Perm: rarely(d, readAndWrite, wire.PermRead, wire.PermWrite), TopicSysFlag: int32(d.Rnd.Intn(2)), Order: d.Rnd.Chance(1, 8),
		TopicFilterType: rarely(d, wire.FilterTypeSingleTag, wire.FilterTypeMultiTag),
	}
	c.Attributes = setup.Pick(d.Rnd, nil, nil, map[string]string{"+message.type": "NORMAL", "+reserve.time": "-1"},
		map[string]string{"+cleanup.policy": "DELETE"}, map[string]string{"-cleanup.policy": ""})
	switch d.Rnd.Intn(16) {
	case 0:
		c.TopicName = setup.Pick(d.Rnd, "a b", strings.Repeat("t", longestTopic+1), scheduleTopic)
	case 1:
		c.ReadQueueNums = setup.Pick[int32](d.Rnd, -1, mostQueues+1)
	case 2:
		c.Perm, c.TopicFilterType = setup.Pick(d.Rnd, 8, c.Perm), setup.Pick(d.Rnd, "NONE", c.TopicFilterType)
	case 3:
		c.Attributes = map[string]string{setup.Pick(d.Rnd, "+message.type", "+reserve.time", "+colour"): "other"}
	}
	return c
}

func drawTopicUpdate(d *Draw) wire.Frame {
	c := d.topicConfig()
	var changes []string
	for _, key := range slices.Sorted(maps.Keys(c.Attributes)) {
		changes = append(changes, strings.TrimSuffix(key+"="+c.Attributes[key], "="))
	}
	return ask(wire.ReqCreateTopic, wire.CreateTopicRequest{
		Topic: c.TopicName, DefaultTopic: templateTopic, ReadQueueNums: c.ReadQueueNums, WriteQueueNums: c.WriteQueueNums, Perm: c.Perm,
		TopicFilterType: c.TopicFilterType, TopicSysFlag: c.TopicSysFlag, Order: c.Order, Attributes: strings.Join(changes, ","),
	})
}

func drawTopicsUpdate(d *Draw) wire.Frame {
	return askWithBody(wire.ReqCreateTopicList, wire.TopicConfigList{Topics: []wire.TopicConfig{d.topicConfig(), d.topicConfig()}})
}

func drawTopicDeletion(d *Draw) wire.Frame {
	return ask(wire.ReqDeleteTopicInBroker, wire.TopicRequest{Topic: setup.Pick(d.Rnd, ownTopics[1], ownTopics[1], absentTopic, scheduleTopic)})
}

func (d *Draw) groupConfig() wire.SubscriptionGroupConfig {
	g := wire.NewSubscriptionGroup(d.ownGroup())
	g.RetryMaxTimes, g.GroupSysFlag = int32(d.Rnd.Between(1, 4)), int32(d.Rnd.Intn(2))
	g.ConsumeEnable, g.ConsumeBroadcastEnable = !d.Rnd.Chance(1, 12), !d.Rnd.Chance(1, 8)
	g.GroupRetryPolicy = setup.Pick(d.Rnd, g.GroupRetryPolicy,
		wire.GroupRetryPolicy{Type: "CUSTOMIZED", Customized: &wire.CustomizedRetryPolicy{Next: []int64{1000, 2000}}},
		wire.GroupRetryPolicy{Type: "EXPONENTIAL", Exponential: &wire.ExponentialRetryPolicy{Initial: 1000, Max: 4000, Multiplier: 2}})
	g.Attributes = setup.Pick(d.Rnd, nil, map[string]string{"+colour": "red", "size": "1"}, map[string]string{"-size": ""})
	switch d.Rnd.Intn(16) {
	case 0:
		g.GroupName = setup.Pick(d.Rnd, "a b", "", strings.Repeat("g", longestGroup+1))
	case 1:
		g.RetryMaxTimes, g.BrokerID, g.RetryQueueNums = int32(d.Rnd.Between(-2, -1)), -int64(d.Rnd.Intn(2)), -int32(d.Rnd.Intn(2))
	case 2:
		g.Attributes = setup.Pick(d.Rnd, map[string]string{"+-colour": "red"}, map[string]string{"+colour": "red", "-colour": ""})
	}
	return g
}

func drawGroupUpdate(d *Draw) wire.Frame { return askWithBody(wire.ReqUpdateGroup, d.groupConfig()) }

func drawGroupsUpdate(d *Draw) wire.Frame {
	return askWithBody(wire.ReqUpdateGroupList, wire.GroupConfigList{Groups: []wire.SubscriptionGroupConfig{d.groupConfig(), d.groupConfig()}})
}

func drawGroupDeletion(d *Draw) wire.Frame {
	group := setup.Pick(d.Rnd, ownGroups[1], ownGroups[1], absentGroup, systemGroups[0])
	return ask(wire.ReqDeleteGroup, wire.DeleteGroupRequest{GroupName: group, CleanOffset: d.Rnd.Chance(2, 3), CleanRetryTopic: d.Rnd.Chance(2, 3)})
}
