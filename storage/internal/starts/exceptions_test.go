package starts

import (
	"flag"
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"lockstep/storage"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
	"lockstep/storage/vfs/spoil"
)

// exception is a case in which a start breaks a rule by design. It is one row of the manual.
// applies asks the driver and the damaged disk, and of the start only which file a refusal names.
type exception struct {
	condition, outcome, remedy string
	rules                      []rule
	applies                    func(*oracle, finding) bool
}

const (
	startEmpty   = "Move the store away, and start empty."
	rebuild      = "[Rebuild](../operate/admin.md#rebuild-a-replica) this replica."
	removeQueues = "Stop the broker, and remove `consumequeue/`."
	wrongEntries = "A queue lacks messages, or has too many entries."
	exits        = "The broker exits, and names the file."
	claims       = "The store claims to hold all that it has acknowledged."
)

var exceptions = []exception{
	{
		"`lockstep/store` names another group or segment size.", exits, "Correct the configuration.",
		[]rule{refused}, func(o *oracle, _ finding) bool { return o.harmed(storefs.NameStore, ofStranger, ofOtherSize) },
	},
	{
		"`lockstep/store` is missing, and `brokerIdentity` names another group.", exits, "Correct the configuration, or remove `brokerIdentity`.",
		[]rule{refused}, func(o *oracle, _ finding) bool {
			hasSomething := o.has(storefs.NameBoot) || len(o.truth.log) > 0
			return !o.has(storefs.NameStore) && hasSomething && o.harmed(storage.NameIdentity, ofStranger)
		},
	},
	{
		"`lockstep/cut` or `lockstep/reset` is damaged.", exits, startEmpty,
		[]rule{refused}, func(o *oracle, f finding) bool { return o.namesHarmed(f, storefs.NameCut, nameReset) },
	},
	{
		"After a crash `lockstep/store` is lost, and release 0.1.0 wrote `lockstep/boot`.", exits, "Remove `lockstep/boot`.",
		[]rule{refused}, func(o *oracle, f finding) bool {
			return o.harmed(storefs.NameBoot, withoutIDs) && o.namesHarmed(f, storefs.NameStore)
		},
	},
	{
		"`lockstep/` is lost, and the last segment is short.", exits, "Extend that file with zeros to `mappedFileSizeCommitLog`.",
		[]rule{refused, holeStays}, func(o *oracle, f finding) bool {
			return o.harmed(storefs.NameStore) && strings.Contains(f.text, "mappedFileSizeCommitLog")
		},
	},
	{
		"A DLedger member has lost `lockstep/`, and its log does not begin with a whole entry. A member with peers does start if its log is all zeros.",
		"The broker exits, and may take the log for another mode's.", startEmpty,
		[]rule{refused}, func(o *oracle, f finding) bool {
			noEntry := o.truth.emptied || o.harmed(storefs.DirCommitLog)
			namesMode := strings.Contains(f.text, "lockstep/mode is missing") || strings.Contains(f.text, "enableDLegerCommitLog")
			return o.harmed(storage.NameRaftVote) && noEntry && namesMode
		},
	},
	{
		"RocketMQ has left a table that cannot be read.", exits, "Restore the file, or remove it.",
		[]rule{refused, holeStays}, func(o *oracle, f finding) bool { return o.truth.rocketMQWrote && o.namesHarmed(f, storefs.DirConfig) },
	},
	{
		"No file shows that Lockstep has run on the store, and `brokerIdentity` or `checkpoint` is damaged.",
		"The broker exits, or believes a wrong id.", "Restore the file, or remove it.",
		[]rule{refused, wrongID}, func(o *oracle, f finding) bool {
			wrong := f.rule == wrongID && o.harmed(storage.NameIdentity)
			return o.passesForRocketMQs() && (wrong || o.namesHarmed(f, storage.NameIdentity, storefs.NameCheckpoint))
		},
	},
	{
		"A program opens a store without `Options.Repair`. The log or a queue is damaged, or `lockstep/floor` is older.",
		"The store is refused, or fails at its first write. Without that file, lost segments count as expired.", startEmpty,
		[]rule{refused, noWrite, takenAsExpired}, func(o *oracle, _ finding) bool {
			return !o.disk.options.Repair && (o.harmed(storefs.DirCommitLog) || o.harmed(storefs.DirConsumeQueue) || o.rolledBack(storefs.NameFloor))
		},
	},
	{
		"After a crash, damage leaves only zeros of the log behind its durable offset. That is up to a second old, but lies [in the newest segment](#the-durable-offset).", claims,
		"None is needed if another replica [returns within 30 s](../fault-model.md#controller-mode).",
		[]rule{falseClaim}, func(o *oracle, f finding) bool {
			return o.harmed(storefs.DirCommitLog) && f.record != nil && f.record.end() > o.truth.checkpointed && !o.inLostFile(f.record)
		},
	},
	{
		"`lockstep/floor` is older or has lost its newer slot, and the log is damaged behind the offset that is left.",
		"The damage counts as that of a crash.", "The same",
		[]rule{falseClaim, wrongHole}, func(o *oracle, _ finding) bool {
			return o.floorIsOlder() && o.harmed(storefs.DirCommitLog)
		},
	},
	{
		"A power loss takes unsynced acknowledgements, and both `lockstep/received-acks` and `lockstep/epoch` are lost or older.", claims, "The same",
		[]rule{falseClaim}, func(o *oracle, _ finding) bool {
			return o.truth.unsyncedAcks && o.harmed(storage.NameReceivedAcks) && o.harmed(storage.NameHighestEpoch)
		},
	},
	{
		"`lockstep/claim-broken` is lost before the replica has caught up.", claims, "The same",
		[]rule{falseClaim}, func(o *oracle, _ finding) bool { return o.truth.behind && o.harmed(storage.NameBrokenClaim) },
	},
	{
		"A DLedger member discards its log, and `lockstep/vote` is rolled back.", claims, "None is needed if the other members answer.",
		[]rule{falseClaim}, func(o *oracle, _ finding) bool { return o.truth.emptied && o.rolledBack(storage.NameRaftVote) },
	},
	{
		"Records that RocketMQ has written are damaged or missing before Lockstep's next start. They have no durable offset, and no checksum outside their body.",
		"The log ends there, or a record is served with wrong properties.", "Compare the replicas with `lockstep store dump`.",
		[]rule{falseClaim, wrongHole, wrongRecord}, func(o *oracle, f finding) bool {
			return o.harmed(storefs.DirCommitLog) && f.record != nil && f.record.byRocketMQ
		},
	},
	{
		"The oldest segments are lost. RocketMQ has run on the store, or seems to have because `lockstep/` is lost or of an earlier run.",
		"They count as deleted by RocketMQ's retention.", "Copy them from another replica before the start.",
		[]rule{falseClaim, takenAsExpired}, func(o *oracle, f finding) bool {
			visited := o.truth.rocketMQWrote || o.harmed(storefs.NameStore) && o.harmed(storefs.NameFloor)
			return visited && o.harmed(storefs.DirCommitLog) && f.record != nil && f.record.at < o.report().Min
		},
	},
	{
		"RocketMQ has run on the store, and `lockstep/clean` is lost or `lockstep/store` is older. The same holds if Lockstep had not stopped cleanly.",
		"RocketMQ's records count as damage, and are cut. They are salvaged, except behind other damage to the log.",
		"Remove `lockstep/store` before the start.",
		[]rule{holeStays, wrongHole, destroyed}, func(o *oracle, f finding) bool {
			unrecognised := o.truth.rocketMQWrote && (o.harmed(storefs.NameClean) || o.rolledBack(storefs.NameStore))
			return unrecognised && (f.rule != destroyed || f.record.byRocketMQ && o.harmed(storefs.DirCommitLog))
		},
	},
	{
		"A record's header is zeroed just where `lockstep/clean` says that the log ends. That mark is older, or RocketMQ has gone on and `config/` is lost.",
		"The log ends there, and later records are overwritten.", rebuild,
		[]rule{falseClaim, destroyed}, func(o *oracle, _ finding) bool {
			hidden := o.rolledBack(storefs.NameClean) || o.truth.rocketMQWrote && o.harmed(storefs.DirConfig)
			return hidden && o.harmed(storefs.DirCommitLog, headerAtStop)
		},
	},
	{
		"RocketMQ has led an epoch, and `epochFileCheckpoint` is damaged or older.", "Records have no epoch, or an earlier one.", rebuild,
		[]rule{wrongEpoch, unknownEpoch}, func(o *oracle, _ finding) bool { return o.truth.rocketMQWrote && o.harmed(storage.NameEpochFile) },
	},
	{
		"`lockstep/store` is lost, and `epochFileCheckpoint` is lost or of another moment than the log.", "The same", rebuild,
		[]rule{wrongEpoch, unknownEpoch}, func(o *oracle, _ finding) bool {
			return o.harmed(storefs.NameStore) && (o.harmed(storage.NameEpochFile) || o.rolledBack(storefs.DirCommitLog))
		},
	},
	{
		"`lockstep/store` is lost, and the log is from before a cut.", "The store may pass for intact with the records that it has cut.", rebuild,
		[]rule{falseClaim, wrongQueue, refused}, func(o *oracle, _ finding) bool {
			return o.truth.wasCut && o.harmed(storefs.NameStore) && o.rolledBack(storefs.DirCommitLog)
		},
	},
	{
		"The log is from before a cut, and the start that repairs it crashes.", "The broker exits, and names a queue.", removeQueues,
		[]rule{holeStays}, func(o *oracle, f finding) bool {
			return o.truth.wasCut && o.rolledBack(storefs.DirCommitLog) && o.crash != "" && strings.Contains(f.text, "does not follow")
		},
	},
	{
		"`lockstep/store` is lost, and the end of the log's only record is zeroed.", "The record is served with wrong properties.", rebuild,
		[]rule{wrongRecord}, func(o *oracle, _ finding) bool {
			return len(o.truth.log) == 1 && o.harmed(storefs.NameStore) && o.harmed(storefs.DirCommitLog)
		},
	},
	{
		"`lockstep/queues` is from before a cut, and `lockstep/floor` is older too.", wrongEntries, removeQueues,
		[]rule{wrongQueue}, func(o *oracle, _ finding) bool {
			return o.truth.wasCut && o.rolledBack(consumequeue.NameQueues) && o.floorIsOlder()
		},
	},
	{
		"Queue files are damaged or older. The start cuts the log at a hole, or the store passes for RocketMQ's, whose queues have no list.",
		"The same", removeQueues,
		[]rule{wrongQueue}, func(o *oracle, _ finding) bool {
			unlisted := o.truth.id.Store == "" || o.harmed(storefs.NameStore) && o.harmed(consumequeue.NameQueues)
			partly := o.harmed(storefs.DirConsumeQueue) && !o.harmed(storefs.DirConsumeQueue, spoil.Missing)
			return (unlisted && partly) || (o.harmed(storefs.DirConsumeQueue) && o.harmed(storefs.DirCommitLog) && o.toldToCut)
		},
	},
	{
		"All records of a queue have expired, and its files are lost, or the log is older or cut in front of them.",
		"The store begins that queue at offset 0.", "Reset groups whose offset lies beyond the queue's end.",
		[]rule{reusedOffset}, func(o *oracle, _ finding) bool {
			return o.harmed(storefs.DirConsumeQueue) || o.harmed(storefs.DirCommitLog)
		},
	},
}

func exceptionFor(o *oracle, f finding) *exception {
	for i := range exceptions {
		if x := &exceptions[i]; slices.Contains(x.rules, f.rule) && x.applies(o, f) {
			return x
		}
	}
	return nil
}

// harmed reports a damage of a file or its folder, of one of the kinds if any is given.
func (c *trial) harmed(name string, kinds ...spoil.Kind) bool {
	return slices.ContainsFunc(c.damages, func(d damage) bool {
		return d.overlaps(damage{target: name}) && (len(kinds) == 0 || slices.Contains(kinds, d.kind))
	})
}

func (c *trial) rolledBack(name string) bool { return c.harmed(name, spoil.Older, ofLastRun) }

func (c *trial) floorIsOlder() bool {
	return c.rolledBack(storefs.NameFloor) || c.harmed(storefs.NameFloor, firstSlot, secondSlot)
}

// namesHarmed reports a refusal that names one of the files, which is damaged.
func (c *trial) namesHarmed(f finding, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return c.harmed(name) && strings.Contains(f.text, name) })
}

func (c *trial) has(name string) bool {
	found, _ := vfs.Exists(c.damaged, name) // the disk fails no lookup
	return found
}

// passesForRocketMQs reports a store with records, and with neither our folder nor our queues.
func (c *trial) passesForRocketMQs() bool {
	ours := []string{storefs.NameStore, path.Join(storefs.DirConsumeQueue, storage.BarrierTopic), path.Join(storefs.DirConsumeQueue, storage.MetaTopic)}
	return len(c.disk.log) > 0 && !slices.ContainsFunc(ours, c.has)
}

// inLostFile reports a record whose file is cut short, or is missing or empty in front of another one. That shows the loss.
func (c *trial) inLostFile(e *entry) bool {
	info, err := c.damaged.Stat(segmentFile(e.at))
	if err != nil || info.Size() == 0 {
		return c.has(segmentFile(e.at + segment))
	}
	return info.Size() < segment
}

var update = flag.Bool("update", false, "rewrite the manual's table")

func TestManualHasEachException(t *testing.T) {
	const manual, begin, end = "../../../docs/reference/recovery.md", "<!-- generated: starts -->\n", "<!-- end -->"
	table := "| If | Then | Remedy |\n|---|---|---|\n"
	for _, x := range exceptions {
		table += fmt.Sprintf("| %s | %s | %s |\n", x.condition, x.outcome, x.remedy)
	}
	old, err := os.ReadFile(manual)
	if err != nil {
		t.Fatal(err)
	}
	text := regexp.MustCompile("(?s)"+begin+".*?"+end).ReplaceAllLiteralString(string(old), begin+table+end)
	if *update {
		err = os.WriteFile(manual, []byte(text), 0o644)
	} else if !strings.Contains(string(old), begin+table+end) {
		err = fmt.Errorf("%s is outdated: run this test with -update", manual)
	}
	if err != nil {
		t.Error(err)
	}
}
