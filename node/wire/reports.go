package wire

import (
	"slices"
	"strconv"
	"strings"

	"lockstep/internal/ha"
)

// Requests for monitoring. The answers' bodies are standard JSON.
const (
	ReqGetHealth = ReqRelayHello + 30 // a broker's or controller's report
	ReqGetUsage  = ReqRelayHello + 31 // a broker's largest topics and consumer lags

	ReqGetNotices      = ReqRelayHello + 32 // any daemon's warnings about its settings, and a master's parked messages
	ReqGetGroupNotices = ReqRelayHello + 33 // ConsumerGroupRequest: the parked messages of one consumer group
)

// IDList is broker ids separated by spaces. Unlike a slice, it keeps a header comparable.
type IDList string

// With appends an id.
func (l IDList) With(id ha.BrokerID) IDList {
	return IDList(strings.TrimSpace(string(l) + " " + strconv.FormatInt(int64(id), 10)))
}

// Has reports whether the list holds an id.
func (l IDList) Has(id ha.BrokerID) bool {
	return slices.Contains(strings.Fields(string(l)), strconv.FormatInt(int64(id), 10))
}

// ListOf spells a set of ids.
func ListOf(ids ha.IDs) (l IDList) {
	for _, id := range ids {
		l = l.With(id)
	}
	return l
}

// IDs returns the ids in the order of the list. A word that is no id gives 0.
func (l IDList) IDs() (ids []ha.BrokerID) {
	for word := range strings.FieldsSeq(string(l)) {
		id, _ := strconv.ParseInt(word, 10, 32)
		ids = append(ids, ha.BrokerID(id))
	}
	return ids
}
