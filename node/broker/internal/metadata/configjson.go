package metadata

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/broker/internal/names"
	"lockstep/node/wire"
	"lockstep/storage"
)

// importTables takes the JSON tables that a Java broker wrote into this store. They are
// published at the next mastership; until then they change nothing, because the state
// is a function of the log alone (M2). epoch is the log's last one when they were found.
// A table that does not read is an error only where the log has no tables of its own:
// going on without it would lose it for ever.
func (md *Tables) importTables(files []storage.ConfigFile, epoch ha.MasterEpoch) error {
	md.imports, md.importsEpoch = nil, epoch
	for _, file := range files {
		entries, err := importFile(file)
		if i := slices.IndexFunc(entries, func(e Entry) bool { return md.TooLarge(e) != "" }); i >= 0 {
			err = fmt.Errorf("%s: %s", names.QuoteShort(entries[i].Name), md.TooLarge(entries[i]))
		}
		switch {
		case errors.Is(err, wire.ErrTableTooLarge) && !file.Unexplained:
			return fmt.Errorf("%s of the store is too large (keep it, start RocketMQ on the store, and delete unused groups or topics): %w", file.Name, err)
		case err != nil && md.meta.records == 0 && !file.Unexplained:
			return fmt.Errorf("%s of the store cannot be read (repair it, or remove it to start without it): %w", file.Name, err)
		case err != nil:
			md.rejectTable(file, "it cannot be read: "+err.Error())
		case file.Unexplained && !md.meta.olderThan(entries[len(entries)-1]):
			md.rejectTable(file, "it has changed, and nothing shows that another broker ran on the store")
		default:
			md.imports = append(md.imports, entries...)
		}
	}
	md.imports = slices.DeleteFunc(md.imports, func(e Entry) bool {
		systemTopic := e.Kind == PutTopic && md.SystemTopic(e.Name)
		systemGroup := e.Kind == PutGroup && names.SystemGroup(e.Name)
		return systemTopic || systemGroup
	})
	if len(md.imports) > 0 {
		md.env.Emit(event.Event{Kind: event.TablesFound, Broker: md.store.BrokerID(), Epoch: epoch, Count: int64(len(md.imports)),
			Text: "another broker changed the JSON tables in this store: they go into the log when this one is the next master"})
	}
	if md.meta.end > 0 {
		md.outdatedImports(md.meta.end - 1)
	}
	return nil
}

// rejectTable warns that a JSON table is ignored.
func (md *Tables) rejectTable(file storage.ConfigFile, why string) {
	text := "table " + file.Name + " is ignored and will be rebuilt from the log: " + why
	if file.Copy != "" {
		text += "; a copy is kept as " + file.Copy
	}
	md.env.Emit(event.Event{Kind: event.TablesFound, Broker: md.store.BrokerID(), Text: text})
}

// olderThan reports whether a table's version entry shows a change that the log lacks. A
// broker raises counter and time together; damage to one number does not.
func (st *State) olderThan(e Entry) bool {
	own := st.OffsetsVersion
	switch e.Kind {
	case TopicVersion:
		own = st.TopicsVersion
	case GroupVersion:
		own = st.GroupsVersion
	}
	return st.records > 0 && e.Version.Counter > own.Counter && e.Version.Timestamp > own.Timestamp
}

// noteJavaPending reports the messages that a Java broker had yet to deliver.
func (md *Tables) noteJavaPending(p storage.Pending) {
	md.javaPending = p.Total() > 0 && md.JavaUnlisted()
	if md.javaPending {
		md.env.Emit(event.Event{Kind: event.TablesFound, Broker: md.store.BrokerID(), Count: p.Total(), Text: "the store holds pending messages of a Java broker: " +
			p.String() + "; the master takes them over once all members of the group run this release, and no segment expires before that"})
	}
}

// outdatedImports drops what importTables took once the group's tables have gone on
// without it: the record at at belongs to an epoch that began after it was found.
func (md *Tables) outdatedImports(at ha.LogOffset) {
	if len(md.imports) == 0 {
		return
	}
	e, _, _ := md.log.Epochs().At(at, md.log.End())
	if e.Epoch <= md.importsEpoch {
		return
	}
	md.imports = nil
	md.env.Emit(event.Event{Kind: event.TablesFound, Broker: md.store.BrokerID(), Epoch: e.Epoch, Off: at,
		Text: "what another broker changed in the JSON tables of this store is dropped: the group's own have changed since, under a later master"})
}

// importFile reads one JSON table as entries, in order of names; its version is the last.
func importFile(file storage.ConfigFile) ([]Entry, error) {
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

func importTopics(text []byte) (out []Entry, err error) {
	var t wire.TopicConfigWrapper
	if err = wire.UnmarshalTable(text, &t); err != nil {
		return nil, err
	}
	for _, name := range names.SortedKeys(t.TopicConfigTable) {
		c := t.TopicConfigTable[name]
		if why := names.CheckTopicName(name); why != "" || c.TopicName != name {
			return nil, fmt.Errorf("topic %s: %s", names.QuoteShort(name), why)
		}
		if why := CheckQueueNums(c.ReadQueueNums, c.WriteQueueNums); why != "" {
			return nil, fmt.Errorf("topic %s: %s", name, why)
		}
		out = append(out, Entry{Kind: PutTopic, Name: name, config: c})
	}
	return append(out, Entry{Kind: TopicVersion, Version: t.DataVersion}), nil
}

func importGroups(text []byte) (out []Entry, err error) {
	var t wire.GroupConfigWrapper
	if err = wire.UnmarshalTable(text, &t); err != nil {
		return nil, err
	}
	for _, name := range names.SortedKeys(t.Groups) {
		c := t.Groups[name]
		if why := names.CheckName("group", name, names.MaxSystemTopicName); why != "" || c.GroupName != name {
			return nil, fmt.Errorf("group %s: %s", names.QuoteShort(name), why)
		}
		if why := CheckQueueNums(c.RetryQueueNums, 0); why != "" {
			return nil, fmt.Errorf("group %s: retry topic: %s", name, why)
		}
		out = append(out, Entry{Kind: PutGroup, Name: name, Group: c})
	}
	return append(out, Entry{Kind: GroupVersion, Version: t.DataVersion}), nil
}

func importOffsets(text []byte) (out []Entry, err error) {
	var t wire.ConsumerOffsets
	if err = wire.UnmarshalTable(text, &t); err != nil {
		return nil, err
	}
	for _, row := range names.SortedKeys(t.OffsetTable) {
		topic, group, ok := strings.Cut(row, "@")
		if !ok || topic == "" || group == "" || len(row) > MaxMetaName {
			return nil, fmt.Errorf("row %s is not topic@group", names.QuoteShort(row))
		}
		for _, queue := range sortedQueues(t.OffsetTable[row]) {
			off := t.OffsetTable[row][queue]
			if queue < 0 || queue >= names.MaxQueues || off < 0 {
				return nil, fmt.Errorf("row %s: queue %d has offset %d", names.QuoteShort(row), queue, off)
			}
			out = append(out, Entry{Kind: PutOffset, Name: group, Topic: topic, Queue: queue, offset: off})
		}
	}
	return append(out, Entry{Kind: OffsetVersion, Version: t.DataVersion}), nil
}

func sortedQueues(m map[int32]int64) []int32 {
	keys := make([]int32, 0, len(m))
	for k := range m { // tidy:unordered the keys are sorted below
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}
