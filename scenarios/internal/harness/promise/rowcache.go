package promise

import "lockstep/node/wire"

// rowCache holds what the judge has decoded from the values of rows in one run. Every replica's log has
// the same values, and every checkpoint repeats them.
type rowCache struct {
	topics, groups map[string]Row // by value
	descriptions   map[rowValue]string
}

type rowValue struct {
	row   Row
	value string
}

func newRowCache() *rowCache {
	return &rowCache{topics: map[string]Row{}, groups: map[string]Row{}, descriptions: map[rowValue]string{}}
}

func (c *rowCache) topic(value string) Row {
	return cached(c.topics, value, func() Row { return TopicRow(FromJSON[wire.TopicConfig](value).TopicName) })
}

func (c *rowCache) group(value string) Row {
	return cached(c.groups, value, func() Row { return GroupRow(FromJSON[wire.SubscriptionGroupConfig](value).GroupName) })
}

func (c *rowCache) describe(row Row, value string) string {
	return cached(c.descriptions, rowValue{row, value}, func() string { return describe(row, value) })
}

func cached[K comparable, V ~string](known map[K]V, key K, compute func() V) V {
	value, ok := known[key]
	if !ok {
		value = compute()
		known[key] = value
	}
	return value
}
