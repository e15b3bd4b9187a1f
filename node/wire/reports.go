package wire

import (
	"slices"
	"strconv"
	"strings"

	"lockstep/internal/ha"
)

// Requests for monitoring. They have no header, and the answers' bodies are standard JSON.
const (
	ReqGetHealth = ReqRelayHello + 30 // a broker's or controller's report
	ReqGetUsage  = ReqRelayHello + 31 // a broker's largest topics and consumer lags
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
