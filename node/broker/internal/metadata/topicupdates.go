package metadata

import (
	"lockstep/node/wire"
	"lockstep/storage"
)

// maxTopicUpdates bounds the updates of one batch. Beyond it, the whole table is registered.
const maxTopicUpdates = 1024

// noteTopicRecord queues an update for an applied record that puts exactly one topic. Other
// changes need the whole table, because a name server takes one change for each data version.
func (md *Tables) noteTopicRecord(body []byte) {
	h, rest, _ := storage.ParseMetaHeader(body)
	if !h.Checkpoint && len(md.topicUpdates) < maxTopicUpdates {
		if e, err := decodeEntries(h.Version, rest); err == nil && len(e) == 2 && e[0].Kind == PutTopic {
			md.topicUpdates = append(md.topicUpdates, md.versioned(map[string]wire.TopicConfig{e[0].Name: e[0].config}))
			md.env.News = true
			return
		}
	}
	md.topicsChanged()
}

// TakeTopicUpdates returns the changes since the last call that did not raise
// RegistrationGeneration, in order, each as a table of one topic.
func (md *Tables) TakeTopicUpdates() []wire.TopicConfigWrapper {
	updates := md.topicUpdates
	md.topicUpdates = nil
	return updates
}
