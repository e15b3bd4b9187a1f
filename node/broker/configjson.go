package broker

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/storage"
)

// importTables takes the JSON tables that a Java broker wrote into this store. They are
// published at the next mastership; until then they change nothing, because the state
// is a function of the log alone (M2). epoch is the log's last one when they were found.
// A table that does not read is an error only where the log has no tables of its own:
// going on without it would lose it for ever.
func (b *Broker) importTables(files []storage.ConfigFile, epoch ha.MasterEpoch) error {
	b.imports, b.importsEpoch = nil, epoch
	for _, file := range files {
		entries, err := importFile(file)
		if i := slices.IndexFunc(entries, func(e metaEntry) bool { return b.tooLarge(e) != "" }); i >= 0 {
			err = fmt.Errorf("%s: %s", quoteShort(entries[i].name), b.tooLarge(entries[i]))
		}
		switch {
		case err != nil && b.meta.records == 0 && !file.Unexplained:
			return fmt.Errorf("%s of the store cannot be read (repair it, or remove it to start without it): %w", file.Name, err)
		case err != nil:
			b.rejectTable(file, "it cannot be read: "+err.Error())
		case file.Unexplained && !b.meta.olderThan(entries[len(entries)-1]):
			b.rejectTable(file, "it has changed, and nothing shows that another broker ran on the store")
		default:
			b.imports = append(b.imports, entries...)
		}
	}
	b.imports = slices.DeleteFunc(b.imports, func(e metaEntry) bool {
		return e.kind == metaPutTopic && b.systemTopic(e.name) || e.kind == metaPutGroup && systemGroup(e.name)
	})
	if len(b.imports) > 0 {
		b.emit(event.Event{Kind: event.TablesFound, Broker: b.id.Broker, Epoch: epoch, Count: int64(len(b.imports)),
			Text: "another broker changed the JSON tables in this store: they go into the log when this one is the next master"})
	}
	if b.meta.end > 0 {
		b.outdatedImports(b.meta.end - 1)
	}
	return nil
}

// rejectTable warns that a JSON table is ignored.
func (b *Broker) rejectTable(file storage.ConfigFile, why string) {
	text := "table " + file.Name + " is ignored and will be rebuilt from the log: " + why
	if file.Copy != "" {
		text += "; a copy is kept as " + file.Copy
	}
	b.emit(event.Event{Kind: event.TablesFound, Broker: b.id.Broker, Text: text})
}

// olderThan reports whether a table's version entry shows a change that the log lacks. A
// broker raises counter and time together; damage to one number does not.
func (st *metaState) olderThan(e metaEntry) bool {
	own := st.offsetsVersion
	switch e.kind {
	case metaTopicVersion:
		own = st.topicsVersion
	case metaGroupVersion:
		own = st.groupsVersion
	}
	return st.records > 0 && e.version.Counter > own.Counter && e.version.Timestamp > own.Timestamp
}

// warnUndelivered warns of the messages that a Java broker had yet to deliver.
func (b *Broker) warnUndelivered(p storage.Pending) {
	if p.Total() > 0 {
		b.emit(event.Event{Kind: event.TablesFound, Broker: b.id.Broker, Count: p.Total(), Text: "the store holds pending messages that this broker does not deliver: " +
			p.String() + "; run RocketMQ on the store until they are delivered, or they expire with the log"})
	}
}

// outdatedImports drops what importTables took once the group's tables have gone on
// without it: the record at at belongs to an epoch that began after it was found.
func (b *Broker) outdatedImports(at ha.LogOffset) {
	if len(b.imports) == 0 {
		return
	}
	e, _, _ := b.epochs.At(at, b.log.end)
	if e.Epoch <= b.importsEpoch {
		return
	}
	b.imports = nil
	b.emit(event.Event{Kind: event.TablesFound, Broker: b.id.Broker, Epoch: e.Epoch, Off: at,
		Text: "what another broker changed in the JSON tables of this store is dropped: the group's own have changed since, under a later master"})
}

// importFile reads one JSON table as entries, in order of names; its version is the last.
func importFile(file storage.ConfigFile) ([]metaEntry, error) {
	switch file.Name {
	case storage.NameTopicTable:
		return importTopics(file.Text)
	case storage.NameGroupTable:
		return importGroups(file.Text)
	case storage.NameOffsetTable:
		return importOffsets(file.Text)
	}
	return nil, fmt.Errorf("no table of this name is known")
}

func importTopics(text []byte) (out []metaEntry, err error) {
	var t wire.TopicConfigWrapper
	if err = wire.UnmarshalBody(text, &t); err != nil {
		return nil, err
	}
	for _, name := range sortedKeys(t.TopicConfigTable) {
		c := t.TopicConfigTable[name]
		if why := checkTopicName(name); why != "" || c.TopicName != name {
			return nil, fmt.Errorf("topic %s: %s", quoteShort(name), why)
		}
		if why := checkQueueNums(c.ReadQueueNums, c.WriteQueueNums); why != "" {
			return nil, fmt.Errorf("topic %s: %s", name, why)
		}
		out = append(out, metaEntry{kind: metaPutTopic, name: name, config: c})
	}
	return append(out, metaEntry{kind: metaTopicVersion, version: t.DataVersion}), nil
}

func importGroups(text []byte) (out []metaEntry, err error) {
	var t wire.GroupConfigWrapper
	if err = wire.UnmarshalBody(text, &t); err != nil {
		return nil, err
	}
	for _, name := range sortedKeys(t.Groups) {
		c := t.Groups[name]
		if why := checkName("group", name, maxSystemTopicName); why != "" || c.GroupName != name {
			return nil, fmt.Errorf("group %s: %s", quoteShort(name), why)
		}
		if why := checkQueueNums(c.RetryQueueNums, 0); why != "" {
			return nil, fmt.Errorf("group %s: retry topic: %s", name, why)
		}
		out = append(out, metaEntry{kind: metaPutGroup, name: name, group: c})
	}
	return append(out, metaEntry{kind: metaGroupVersion, version: t.DataVersion}), nil
}

func importOffsets(text []byte) (out []metaEntry, err error) {
	var t wire.ConsumerOffsets
	if err = wire.UnmarshalBody(text, &t); err != nil {
		return nil, err
	}
	for _, row := range sortedKeys(t.OffsetTable) {
		topic, group, ok := strings.Cut(row, "@")
		if !ok || topic == "" || group == "" || len(row) > maxMetaName {
			return nil, fmt.Errorf("row %s is not topic@group", quoteShort(row))
		}
		for _, queue := range sortedQueues(t.OffsetTable[row]) {
			off := t.OffsetTable[row][queue]
			if queue < 0 || queue >= maxQueues || off < 0 {
				return nil, fmt.Errorf("row %s: queue %d has offset %d", quoteShort(row), queue, off)
			}
			out = append(out, metaEntry{kind: metaPutOffset, name: group, topic: topic, queue: queue, offset: off})
		}
	}
	return append(out, metaEntry{kind: metaOffsetVersion, version: t.DataVersion}), nil
}

func sortedQueues(m map[int32]int64) []int32 {
	keys := make([]int32, 0, len(m))
	for k := range m { // tidy:unordered the keys are sorted below
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}
