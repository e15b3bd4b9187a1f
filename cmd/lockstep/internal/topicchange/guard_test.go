package topicchange

import (
	"strings"
	"testing"

	"lockstep/node/wire"
)

// layoutOf reads words such as "a4rw": a group, its queues and its permission.
func layoutOf(text string) Layout {
	perms := map[string]int32{"rw": readWrite, "r": wire.PermRead, "w": wire.PermWrite}
	l := Layout{}
	for word := range strings.FieldsSeq(text) {
		l[word[:1]] = wire.TopicConfig{WriteQueueNums: int32(word[1] - '0'), Perm: perms[word[2:]]}
	}
	return l
}

func TestWhichChangesMoveKeys(t *testing.T) {
	for _, c := range []struct {
		before, after string
		moves         bool
	}{
		{"", "a4rw", false},
		{"a4rw", "a4rw", false},
		{"a4rw b4rw", "a4r b4r", false},
		{"a4 b4", "a4rw b4rw", false},
		{"a4rw", "a4rw b4r", false},
		{"a4rw b4r", "a4rw b8r", false},
		{"a4rw", "a8rw", true},
		{"a4r", "a2r", true},
		{"a4rw", "a4rw b4rw", true},
		{"a4r", "a4r b4r", true},
		{"a4rw b4rw", "a4rw b4r", true},
		{"a4rw b4rw", "a4rw b4w", true},
		{"a4rw b4r", "a4r b4r", true},
		{"a4r b4r", "a4r b4rw", true},
	} {
		if MovesKeys(layoutOf(c.before), layoutOf(c.after)) != c.moves {
			t.Errorf("from %q to %q: want %t", c.before, c.after, c.moves)
		}
	}
}

func TestGuard(t *testing.T) {
	fifo, plain := map[string]bool{"g": true}, map[string]bool{"g": false}
	behind := Backlog{Stored: 5, Unread: map[string]int64{"g": 1}}
	done := Backlog{Stored: 5, Unread: map[string]int64{"g": 0}}
	for name, c := range map[string]struct {
		Evidence
		safe bool
	}{
		"unused":                   {Evidence{true, nil, []Backlog{{}}}, true},
		"consumed":                 {Evidence{true, fifo, []Backlog{done, {}}}, true},
		"unordered":                {Evidence{false, plain, []Backlog{behind, {Unknown: "down"}}}, true},
		"an unordered reader lags": {Evidence{false, map[string]bool{"g": true, "h": false}, []Backlog{done}}, true},
		"a FIFO reader lags":       {Evidence{false, fifo, []Backlog{done, behind}}, false},
		"a FIFO topic has a lag":   {Evidence{true, plain, []Backlog{behind}}, false},
		"never read":               {Evidence{true, nil, []Backlog{{Stored: 1}}}, false},
		"read on one group":        {Evidence{true, fifo, []Backlog{done, {Stored: 1}}}, false},
		"a group is down":          {Evidence{true, fifo, []Backlog{done, {Unknown: "down"}}}, false},
		"producers run":            {Evidence{true, fifo, []Backlog{{Growing: true}}}, false},
	} {
		if objections := c.Objections(); (len(objections) == 0) != c.safe {
			t.Errorf("%s: %q", name, objections)
		}
	}
}

func TestAHiddenQueueCountsWhole(t *testing.T) {
	queues := map[int32]wire.TopicOffset{0: {MinOffset: 4, MaxOffset: 5}, 1: {MaxOffset: 10}}
	stats := wire.ConsumeStats{OffsetTable: map[wire.MessageQueue]wire.ConsumeOffset{{QueueID: 0}: {BrokerOffset: 5}}}
	if n := unread(queues, stats); n != 11 {
		t.Errorf("%d are unread", n)
	}
}
