package metadata

import (
	"bytes"
	"slices"
	"strings"

	"lockstep/internal/invariant"
	"lockstep/node/broker/internal/names"
	"lockstep/node/wire"
)

// configRow is a row of the topic table or the group table.
type configRow interface {
	wire.TopicConfig | wire.SubscriptionGroupConfig
}

// rowTexts keeps the JSON of a table's rows. Checkpoints, files, registrations and lists then only copy it.
type rowTexts[Row configRow] struct {
	byName map[string][]byte
	order  keyOrder[string]
	bytes  int // of all texts
}

func (t *rowTexts[Row]) put(table map[string]Row, name string, row Row) {
	if t.byName == nil {
		t.byName = map[string][]byte{}
	}
	_, known := table[name]
	text := wire.MarshalBody(row)
	t.bytes += len(text) - len(t.byName[name])
	table[name], t.byName[name] = row, text
	if !known {
		addKey(&t.order, table, name, strings.Compare)
	}
}

func (t *rowTexts[Row]) drop(table map[string]Row, name string) {
	delete(table, name)
	t.bytes -= len(t.byName[name])
	delete(t.byName, name)
	t.order.removed = true
}

func (t *rowTexts[Row]) names(table map[string]Row) []string {
	return orderedKeys(&t.order, table, strings.Compare)
}

func (t *rowTexts[Row]) text(table map[string]Row, name string) []byte {
	if text := t.byName[name]; text != nil {
		return text
	}
	return wire.MarshalBody(table[name])
}

// listing adds the rows that exist by configuration, unless the table has one of that name.
func (t *rowTexts[Row]) listing(member string, table, system map[string]Row) Listing {
	all := slices.Compact(mergeKeys(t.names(table), names.SortedKeys(system), strings.Compare))
	return Listing{Names: all, member: member, text: func(name string) []byte {
		if row, isSystem := system[name]; isSystem && t.byName[name] == nil {
			return wire.MarshalBody(row)
		}
		return t.text(table, name)
	}}
}

// Listing is a table on its way into a JSON body. It is valid until the next metadata record.
type Listing struct {
	Names  []string // in order; the caller's own
	member string
	text   func(name string) []byte
}

// TopicListing has the replicated topics and those that exist by configuration.
func (md *Tables) TopicListing() Listing {
	return md.meta.topicTexts.listing("topicConfigTable", md.meta.Topics, md.systemTopics())
}

// GroupListing has the replicated groups and those that always exist.
func (md *Tables) GroupListing() Listing {
	system := map[string]wire.SubscriptionGroupConfig{}
	for _, name := range names.SystemGroups {
		system[name] = wire.NewSubscriptionGroup(name)
	}
	return md.meta.groupTexts.listing("subscriptionGroupTable", md.meta.Groups, system)
}

// Page cuts one page out of a listing; limit 0 means the rest.
func (l Listing) Page(from, limit int32) Listing {
	l.Names = l.Names[min(int(max(from, 0)), len(l.Names)):]
	if limit > 0 && int(limit) < len(l.Names) {
		l.Names = l.Names[:limit]
	}
	return l
}

// Fill puts the rows into an encoded body whose table is empty.
func (l Listing) Fill(body []byte) []byte {
	opening := []byte(`"` + l.member + `":{`)
	before, after, found := bytes.Cut(body, opening)
	invariant.That(found, "a body without %s", l.member)
	texts, size := make([][]byte, len(l.Names)), len(body)
	for i, name := range l.Names {
		texts[i] = l.text(name)
		size += len(name) + len(`"":,`) + len(texts[i])
	}
	out := append(append(make([]byte, 0, size), before...), opening...)
	for i, name := range l.Names {
		if i > 0 {
			out = append(out, ',')
		}
		out = append(append(wire.AppendText(out, name), ':'), texts[i]...)
	}
	return append(out, after...)
}
