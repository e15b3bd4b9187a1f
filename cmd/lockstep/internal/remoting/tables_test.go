package remoting

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"lockstep/node/wire"
)

// pagingBroker lists its names as topics and as groups, the way that RocketMQ does.
type pagingBroker struct {
	names    []string
	version  wire.DataVersion
	pageSize int // 0 for a broker that does not page, and gives no total
	hidden   int // rows that the total counts and no page has
	before   func()
}

func (b *pagingBroker) call(request wire.Frame) (wire.Frame, error) {
	if b.before != nil {
		b.before()
	}
	names := b.names
	if b.pageSize > 0 {
		from, _ := strconv.Atoi(field(request, "topicSeq") + field(request, "groupSeq"))
		if field(request, "dataVersion") != string(wire.MarshalBody(b.version)) {
			from = 0
		}
		names = names[min(from, len(names)):min(from+b.pageSize, len(names))]
	}
	topics, groups := map[string]wire.TopicConfig{}, map[string]wire.SubscriptionGroupConfig{}
	for _, name := range names {
		topics[name], groups[name] = wire.TopicConfig{}, wire.SubscriptionGroupConfig{}
	}
	f := wire.Frame{Body: wire.MarshalBody(wire.TopicConfigWrapper{DataVersion: b.version, TopicConfigTable: topics})}
	key := "totalTopicNum"
	if request.Head.Code == wire.ReqGetAllGroupConfig {
		f.Body, key = wire.MarshalBody(wire.GroupConfigWrapper{DataVersion: b.version, Groups: groups}), "totalGroupNum"
	}
	if b.pageSize > 0 {
		f.Head.Ext = append(f.Head.Ext, wire.Field{Key: key, Value: strconv.Itoa(len(b.names) + b.hidden)})
	}
	return f, nil
}

func TestAListIsWholeOrAnError(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := &pagingBroker{pageSize: rapid.IntRange(0, 5).Draw(t, "page size")}
		for i := range rapid.IntRange(0, 12).Draw(t, "rows") {
			b.names = append(b.names, fmt.Sprintf("%03d", i))
		}
		if b.pageSize > 0 {
			b.hidden = rapid.IntRange(0, 1).Draw(t, "hidden")
		}
		changes := rapid.IntRange(0, 3).Draw(t, "changes")
		b.before = func() { // a change that keeps the total, and shifts every row
			if changes > 0 && len(b.names) > 0 && rapid.Bool().Draw(t, "change") {
				b.names = append(b.names[1:], fmt.Sprint(900-changes))
				b.version.Counter++
				changes--
			}
		}
		check := func(got []string, err error) {
			if b.hidden > 0 && errors.Is(err, ErrIncomplete) && len(got) == 0 {
				return
			}
			if b.hidden > 0 || err != nil || !slices.Equal(got, b.names) {
				t.Fatalf("got %v, %v; the broker has %v and hides %d", got, err, b.names, b.hidden)
			}
		}
		topics, err := Topics(b.call)
		check(slices.Sorted(maps.Keys(topics.Topics)), err)
		groups, err := Groups(b.call)
		check(slices.Sorted(maps.Keys(groups.Groups)), err)
	})
}
