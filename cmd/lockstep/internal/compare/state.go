package compare

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/properties"
	"lockstep/node/broker"
	"lockstep/node/wire"
)

// State is what one broker group stores, apart from messages and offsets.
type State struct {
	Name     string
	Java     bool
	Settings map[string]string
	Topics   map[string]wire.TopicConfig
	Groups   map[string]wire.SubscriptionGroupConfig
	Modes    map[string]map[string]wire.RequestMode // by topic and consumer group
	// ModesUnseen is why the group has refused to list its consume modes, as when they do not fit one answer.
	ModesUnseen error
	Accounts
}

// Read asks a group's master for its state. Without a salt it does not ask for the accounts.
func Read(name string, call remoting.Caller, salt Salt) (*State, error) {
	f, err := call(wire.NewRequest(wire.ReqGetBrokerConfig, 0, nil, nil))
	if err != nil {
		return nil, err
	}
	topics, err := remoting.Topics(call)
	if err != nil {
		return nil, err
	}
	groups, err := remoting.Groups(call)
	if err != nil {
		return nil, err
	}
	modes, err := remoting.Body[wire.RequestModes](call(wire.NewRequest(wire.ReqGetAllMessageRequestMode, 0, nil, nil)))
	if err != nil && !remoting.Answered(err) {
		return nil, err
	}
	s := &State{Name: name, Settings: remoting.Settings(f), Topics: topics.Topics, Groups: groups.Groups, Modes: modes.Modes}
	if !remoting.Unsupported(err) {
		s.ModesUnseen = err
	}
	s.Java = remoting.IsRocketMQ(s.Settings)
	if salt == "" {
		return s, nil
	}
	s.Accounts, err = ReadAccounts(s, call, salt)
	return s, err
}

// Unseen says which parts of a group's state cannot be compared.
func (s *State) Unseen() (list []string) {
	if s.ModesUnseen != nil {
		list = append(list, "the consume modes on "+s.Name+" were not compared: "+s.ModesUnseen.Error())
	}
	if s.Denial != nil {
		return append(list, "the users and rules of "+s.Name+" were not compared: that needs the credentials of a super user")
	}
	for _, u := range s.Users {
		if u.Digest == "" {
			return append(list, "the secrets on "+s.Name+" were not compared: its master runs a release that gives no digests")
		}
	}
	return list
}

// On reads a boolean setting as Java does.
func (s *State) On(key string) bool {
	return strings.EqualFold(strings.TrimSpace(s.Settings[key]), "true")
}

// Number reads a numeric setting.
func (s *State) Number(key string) (n int64, ok bool) {
	n, err := strconv.ParseInt(strings.TrimSpace(s.Settings[key]), 10, 64)
	return n, err == nil
}

// Retention reads fileReservedTime as a broker does, in any unit. It returns 0 if the group does not show it.
func (s *State) Retention() time.Duration {
	var file properties.File
	var o broker.Options
	file.Set(keyRetention, strings.TrimSpace(s.Settings[keyRetention]))
	if err := file.Bind(&o); err != nil {
		return 0
	}
	return o.FileReservedTime
}

// HasTopic reports whether the group stores a topic.
func (s *State) HasTopic(name string) bool {
	_, ok := s.Topics[name]
	return ok
}

// HasGroup reports whether the group stores a consumer group.
func (s *State) HasGroup(name string) bool {
	_, ok := s.Groups[name]
	return ok
}

var (
	systemTopics = []string{
		"TBW102", "SELF_TEST_TOPIC", "BenchmarkTest", "OFFSET_MOVED_EVENT", "CHECKPOINT_TOPIC", "SCHEDULE_TOPIC_XXXX",
		"TRANS_CHECK_MAX_TIME_TOPIC", "RMQ_SYS_TRANS_HALF_TOPIC", "RMQ_SYS_TRANS_OP_HALF_TOPIC",
		"RMQ_SYS_ROCKSDB_TRANS_HALF_TOPIC", "RMQ_SYS_ROCKSDB_TRANS_OP_HALF_TOPIC",
	}
	systemGroups = []string{
		"TOOLS_CONSUMER", "FILTERSRV_CONSUMER", "SELF_TEST_C_GROUP",
		"CID_ONS-HTTP-PROXY", "CID_ONSAPI_PULL", "CID_ONSAPI_PERMISSION", "CID_ONSAPI_OWNER",
	}
)

// SystemGroup reports whether brokers make a consumer group for themselves.
func SystemGroup(name string) bool {
	return slices.Contains(systemGroups, name) || strings.HasPrefix(name, "CID_RMQ_SYS_")
}

// SystemTopic reports whether the broker makes a topic for itself.
func (s *State) SystemTopic(topic string) bool {
	cluster := s.Settings["brokerClusterName"]
	namedAfterIt := topic == s.Name || topic == cluster || topic == cluster+"_REPLY_TOPIC"
	return namedAfterIt || slices.Contains(systemTopics, topic) || strings.HasPrefix(topic, "rmq_sys_") || s.TraceTopic(topic)
}

// TraceTopic reports whether a topic is the broker's own for message traces.
func (s *State) TraceTopic(topic string) bool {
	return topic == "RMQ_SYS_TRACE_TOPIC" || (s.On("traceTopicEnable") && topic == s.Settings["msgTraceTopicName"])
}

// UserTopic reports whether a name is one that producers send to.
func (s *State) UserTopic(topic string) bool {
	return !s.SystemTopic(topic) && !strings.HasPrefix(topic, wire.RetryPrefix) && !strings.HasPrefix(topic, wire.DLQPrefix)
}
