package model

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"lockstep/checker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/setup"
)

// filter is a consumer's expression. Of SQL92 the model reads only the comparison of one property with a text.
// The workload "filters" judges the rest of the grammar.
type filter struct {
	sql, illegal, unread bool
	tags                 []string // in order; nil for any
	property, value      string
	differs              bool // the property must have another value
}

// brokenSQL is the one expression that the model knows to be illegal.
const brokenSQL = "TAGS = = 'a'"

var comparison = regexp.MustCompile(`^([A-Z_]+) (=|<>) '([^']*)'$`)

func parseFilter(kind, expression string) filter {
	switch {
	case kind == wire.ExpressionSQL92:
		if parts := comparison.FindStringSubmatch(expression); parts != nil {
			return filter{sql: true, property: parts[1], differs: parts[2] == "<>", value: parts[3]}
		}
		return filter{sql: true, unread: true, illegal: expression == brokenSQL}
	case kind != "" && kind != wire.ExpressionTag:
		return filter{illegal: true}
	case expression == "" || expression == "*":
		return filter{}
	}
	var tags []string
	for tag := range strings.SplitSeq(expression, "||") {
		if tag = strings.TrimSpace(tag); tag != "" {
			tags = append(tags, tag)
		}
	}
	return filter{tags: sortedSet(tags), illegal: len(tags) == 0}
}

func (f filter) takesAll() bool { return !f.sql && f.tags == nil }

// selects says whether a consumer with the filter gets a record. A pull compares only the hashes of tags.
func (f filter) selects(rec *checker.Record) Fact {
	switch {
	case rec.Skipped:
		return Known(false)
	case f.unread:
		return Maybe(true)
	case f.sql:
		value := rec.Property(f.property)
		return Known(value != nil && (string(value) == f.value) != f.differs)
	case f.tags == nil:
		return Known(true)
	}
	tag := string(rec.Property("TAGS"))
	collides := slices.ContainsFunc(f.tags, func(t string) bool { return javaHash(t) == javaHash(tag) })
	return Fact{collides, slices.Contains(f.tags, tag)}
}

func javaHash(text string) (hash int32) {
	for _, r := range text {
		hash = 31*hash + r
	}
	return hash
}

func (x *Exchange) refusesFilter(f filter) {
	x.RefusesIf(Known(f.illegal).Or(Maybe(f.unread)), wire.CodeSubscriptionParseFailed, "the filter does not parse")
	if f.sql {
		x.RefusesIf(x.setting(hasPropertyFilter).Not(), wire.CodeSystemError, "SQL92 is switched off")
	}
}

// subscription names a consumer group and a topic.
type subscription struct{ group, topic string }

// reading is what the requests of a run say about how a group reads a topic.
type reading struct {
	filters []string // each kind and expression, with a blank between them
	reset   bool
	resetAt int64 // when the last one arrived
	pops    bool
	// asks says that a consumer has pulled with its own subscription. Such a pull can fix the start that offset queries tell.
	asks bool
	// positioned says that a consumer has pulled, committed or asked for its offset.
	positioned bool
	// pulledTo is the highest offset of a pull. A member that has chosen its own position gives its filter that start.
	pulledTo int64
}

// resetEnds reports a reset that may end the wait of a pull which arrived at an instant. It may first search its queues.
func (r *reading) resetEnds(asked int64) bool {
	return r.reset && r.resetAt >= faultmodel.Lately(asked)
}

func (m *Model) reading(group, topic string) *reading {
	r := m.readings[subscription{group, topic}]
	if r == nil {
		r = &reading{}
		m.readings[subscription{strings.Clone(group), strings.Clone(topic)}] = r
	}
	return r
}

func (m *Model) noteFilter(group, topic, kind, expression string) {
	r, text := m.reading(group, topic), cmp.Or(kind, wire.ExpressionTag)+" "+cmp.Or(expression, "*")
	if !slices.Contains(r.filters, text) {
		r.filters = append(r.filters, text)
	}
}

// soleFilter returns the filter of a group that has only ever had one. Other groups go back for messages that one
// filter has passed over for another. The workloads "application" and "filters" judge that by what consumers get in the end.
func (r *reading) soleFilter() (f filter, sole bool) {
	if len(r.filters) != 1 {
		return filter{unread: true, sql: true}, false
	}
	kind, expression, _ := strings.Cut(r.filters[0], " ")
	return parseFilter(kind, expression), true
}

var ownTags = []string{"a", "b", "c"}

// filterOf is what one of the client's groups subscribes. The first keeps one filter for each topic during a run.
func (d *Draw) filterOf(group, topic string) wire.SubscriptionData {
	if group != ownGroups[0] {
		return d.legalFilter(topic, d.Rnd.Intn(4))
	}
	if !slices.Contains(ownTopics, topic) {
		return d.legalFilter(topic, 0)
	}
	return d.legalFilter(topic, int(d.seed%4))
}

func (d *Draw) legalFilter(topic string, which int) wire.SubscriptionData {
	s := wire.SubscriptionData{Topic: topic, ExpressionType: wire.ExpressionTag, SubString: []string{"*", "a", "a || b", "TAGS <> 'a'"}[which]}
	if which == 3 {
		s.ExpressionType = wire.ExpressionSQL92
	}
	s.TagsSet = parseFilter(s.ExpressionType, s.SubString).tags
	return s
}

func (d *Draw) anyFilter(topic string) wire.SubscriptionData {
	return setup.Pick(d.Rnd, d.legalFilter(topic, d.Rnd.Intn(4)), d.legalFilter(topic, 3), d.illegalFilter(topic))
}

func (d *Draw) illegalFilter(topic string) wire.SubscriptionData {
	return setup.Pick(d.Rnd,
		wire.SubscriptionData{Topic: topic, ExpressionType: wire.ExpressionSQL92, SubString: brokenSQL},
		wire.SubscriptionData{Topic: topic, ExpressionType: wire.ExpressionTag, SubString: "||"},
		wire.SubscriptionData{Topic: topic, ExpressionType: "REGEX", SubString: "a"})
}
