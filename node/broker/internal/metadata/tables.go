package metadata

import (
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
	"lockstep/storage"
)

// Tables are topics, groups and offsets, and the changes on their way into the log.
type Tables struct {
	o       *config.Options
	env     *env.Env
	log     replog.Log
	store   Store
	consume Consumers
	polls   []Polls

	meta           State                       // a function of the log up to its end
	imports        []Entry                     // tables of a Java broker, published at the next mastership (M2, M10)
	importsEpoch   ha.MasterEpoch              // the log's last one when they were found: later changes outdate them
	tables         jsonTables                  // the tables as Java's files
	commits        offsetCommits               // offset commits not yet in the log (M4, M6)
	edits          subscriptionEdits           // changes of subscriptions not yet in the log
	searches       startSearches               // for starts in their queues
	held           map[heldKey]heldOffset      // commits at a classic slave
	heldOrder      []heldKey                   // the keys of held, oldest first
	reads          firstReads                  // at a classic slave
	told           toldConnections             // see CopiedOffset
	resets         map[GroupQueue]*openReset   // see openReset
	groups         groupWishes                 // groups met while the log was not writable (M6)
	system         map[string]wire.TopicConfig // topics that exist by configuration, see systemTopics
	topicUpdates   []wire.TopicConfigWrapper   // see TakeTopicUpdates
	topicsGen      uint64                      // rises when the topic table must be registered again
	javaPending    bool                        // a Java broker left pending messages in this store
	commitCount    int64
	resetCount     int64
	metaRefused    uint64 // metadata records of a version this broker cannot read
	auditedClock   Millis // the group clock after the step before; 0 after a truncation
	auditedOffsets offsetsAudit

	OnDeleted DeletionListener   // may be nil
	OnChanged func(Change)       // may be nil
	OnCreated func(topic string) // follows a record that adds topics; may be nil
	replaying bool               // ResetMeta applies records again

	takesSlaveCommits bool
	hint              hintFile
}

// Connect sets what this part works with. It comes before any other call.
func (md *Tables) Connect(o *config.Options, e *env.Env, log replog.Log, store Store, consume Consumers) {
	md.o, md.env, md.log, md.store, md.consume = o, e, log, store, consume
}

// Open derives the tables from the recovered log and looks at a Java broker's files.
func (md *Tables) Open(r storage.Recovered) error {
	md.commits, md.resets = newOffsetCommits(), map[GroupQueue]*openReset{}
	md.ResetMeta(r.Meta)
	if err := md.importTables(r.Config, r.ConfigEpoch); err != nil {
		return err
	}
	md.noteJavaPending(r.Pending)
	return nil
}

// Settle writes the groups and offset commits that wait; none is written while user
// records would be refused (M6).
func (md *Tables) Settle(now node.Now) {
	if len(md.groups.names) > 0 {
		md.settleGroups(now)
	}
	md.settleSubscriptions(now)
	if now.Mono >= md.commits.due {
		md.settleCommits(now)
	}
	md.settleAwaitedCommits(now)
}

// Deadline is the earliest of d and the instants at which groups, commits or JSON tables are due.
func (md *Tables) Deadline(d node.Time) node.Time {
	if md.groups.pausedUntil != 0 {
		d = min(d, md.groups.pausedUntil)
	}
	d = min(d, md.commits.deadline())
	if md.tables.due < d {
		return min(d, md.jsonTablesDeadline())
	}
	return d
}

// RoleChanged drops what was not written yet; a new master publishes the tables.
func (md *Tables) RoleChanged(now node.Now) {
	md.topicsChanged()
	md.commits.drop(md)
	md.groups.drop()
	md.edits = subscriptionEdits{}
	clear(md.resets)
	if md.log.IsMaster() {
		md.restoreTornRelease(now)
		Pop{md}.restoreTornDeadLetters(now)
		md.publishTables(now)
		md.adoptHeldCommits(now)
	}
}

// State is what the log says. It changes only through WriteMeta.
func (md *Tables) State() *State { return &md.meta }

// Commits counts offset commits since the start.
func (md *Tables) Commits() int64 { return md.commitCount }

// PendingCommits counts the offsets that are not in the log yet.
func (md *Tables) PendingCommits() int { return len(md.commits.dirty) }

// Unread counts the metadata records that this version cannot read.
func (md *Tables) Unread() uint64 { return md.metaRefused }
