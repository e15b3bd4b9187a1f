package admincmd

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"path/filepath"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/ha"
	"lockstep/internal/program"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// dumpPageRows is how many rows of a dump are aligned and printed together.
const dumpPageRows = 1000

// storeTool holds the flags of lockstep store.
type storeTool struct {
	tool
	queueFileBytes int64
	topic          string
	from, limit    uint64
}

// NewStore returns the store command, which works on the files of a stopped broker.
func NewStore() *cobra.Command {
	t := &storeTool{}
	verify := t.command("verify", "Check the log, the consume queues and the key index; exit 1 on damage", t.verify)
	rebuild := t.command("rebuild", "Rebuild the consume queues and the key index; never changes the log", t.rebuild)
	for _, c := range []*cobra.Command{verify, rebuild} {
		c.Flags().Int64Var(&t.queueFileBytes, "queue-file-size", 0, "mappedFileSizeConsumeQueue (default: that of the existing files, else 6000000)")
	}
	dump := t.command("dump", "Print the log's records; with --json, one object a line with the whole body", t.dump)
	dump.Flags().StringVarP(&t.topic, "topic", "t", "", "only this topic")
	dump.Flags().Uint64Var(&t.from, "from", 0, "first log offset")
	dump.Flags().Uint64Var(&t.limit, "limit", 0, "stop after so many records (default: all)")
	salvaged, resend := t.salvageCommands()
	c := parent("store", "Verify, dump or rebuild the store of a stopped broker, resend what it has salvaged, or prepare it for a move",
		verify, dump, rebuild, salvaged, resend)
	c.AddCommand(t.javaCommands()...)
	c.PersistentFlags().BoolVar(&t.json, "json", false, "print JSON instead of tables")
	return c
}

func (t *storeTool) command(name, short string, run func(*cobra.Command, *storage.Offline) error) *cobra.Command {
	return &cobra.Command{Use: name + " DIR", Short: short, Long: short + ".\n\nDIR is the broker's storePathRootDir. A store in use is refused.",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) != 1 || args[0] == "" {
				return remoting.UsageError("give one directory: the broker's storePathRootDir")
			}
			if err := CheckStoreLinks(args[0]); err != nil {
				return remoting.UsageError(err.Error())
			}
			fsys := vfs.OS(args[0])
			if log, err := filepath.EvalSymlinks(filepath.Join(args[0], "commitlog")); err == nil { // storePathCommitLog
				fsys = vfs.OSWithMount(args[0], "commitlog", log)
			}
			store, err := storage.OpenOffline(fsys, t.queueFileBytes)
			if err != nil {
				return remoting.UsageError(args[0] + ": " + err.Error())
			}
			return errors.Join(run(cmd, store), store.Close())
		}}
}

// CheckStoreLinks refuses a linked folder that the store cannot reach, before anything takes its files for damaged.
func CheckStoreLinks(root string) error {
	fsys := vfs.OS(root)
	for _, name := range []string{"consumequeue", "config", "lockstep"} {
		if _, err := fsys.Stat(name); errors.Is(err, vfs.ErrOutsideLink) {
			return err
		}
	}
	return nil
}

func (t *storeTool) verify(cmd *cobra.Command, store *storage.Offline) error {
	r, err := store.Verify()
	if err != nil {
		return err
	}
	text := newTable("PART", "FINDINGS", "CHECKED")
	text.row("log", number(r.Damaged[storage.PartLog]), fmt.Sprintf("%d records, offsets %d to %d", r.Records, r.MinOffset, r.EndOffset))
	text.row("queue", number(r.Damaged[storage.PartQueue]), fmt.Sprintf("%d correct entries in %d queues", r.QueueEntries, r.Queues))
	text.row("index", number(r.Damaged[storage.PartIndex]), fmt.Sprintf("%d files", r.IndexFiles))
	text.row("state", number(r.Damaged[storage.PartState]), "identity, checkpoint and marks")
	if r.TornBytes > 0 || r.StaleEntries > 0 || !r.CleanStop {
		text.row(fmt.Sprintf("The last stop was not clean. The next start cuts %d torn bytes and fixes %d queue entries.", r.TornBytes, r.StaleEntries))
	}
	if len(r.Findings) == 0 {
		text.row("No damage found.")
	} else {
		text.row()
		text.row("PART", "FILE", "BYTE", "PROBLEM")
	}
	for _, f := range r.Findings {
		if f.More > 0 {
			f.Reason += fmt.Sprintf(", and %d more entries", f.More)
		}
		text.row(string(f.Part), f.File, number(f.Byte), f.Reason)
	}
	ofRocketMQ := storage.LeftByRocketMQ(vfs.OS(cmd.Flags().Arg(0)))
	return errors.Join(show(cmd, &t.tool, r, text), damageRemedy(&r, ofRocketMQ))
}

// damageRemedy names the worst damage of a report and its remedy, or is nil. Each remedy also covers the damage below it.
func damageRemedy(r *storage.Report, ofRocketMQ bool) error {
	switch {
	case r.DiskFailed():
		return errors.New("a write or sync has failed: check the disk, and move the store away while a healthy replica is master")
	case r.Damaged[storage.PartLog] > 0 && ofRocketMQ: // a start may take the damage for the log's end
		return errors.New("the log is damaged: copy these segments from another replica before a broker starts here, and verify again")
	case r.Damaged[storage.PartLog] > 0 && r.Records == 0:
		return errors.New("the log has no record: mount the volume of commitlog/ if it has one; " +
			"otherwise start the broker, which copies the log from another replica or names the remedy")
	case r.Damaged[storage.PartLog] > 0:
		return errors.New("the log is damaged: start the broker, which copies these records from another replica or names the remedy")
	case r.Damaged[storage.PartState] > 0:
		return errors.New("the store's state is damaged: start the broker, which repairs it or names the remedy")
	case r.Damaged[storage.PartQueue]+r.Damaged[storage.PartIndex] > 0:
		return errors.New("derived data is damaged: run `lockstep store rebuild`")
	}
	return nil
}

func (t *storeTool) rebuild(cmd *cobra.Command, store *storage.Offline) error {
	r, err := store.Rebuild()
	if err != nil {
		return err
	}
	text := newTable("records read", number(r.Records))
	text.row("queue entries rewritten", number(r.QueueEntries))
	text.row("queue file size", number(r.QueueFileBytes))
	text.row("index files written", number(r.IndexFiles))
	return show(cmd, &t.tool, r, text)
}

func (t *storeTool) dump(cmd *cobra.Command, store *storage.Offline) (err error) {
	out := bufio.NewWriter(cmd.OutOrStdout())
	lines, page, count := json.NewEncoder(program.PrintableJSON(out)), newMessageTable("LOG OFFSET"), uint64(0)
	damage := store.Records(ha.LogOffset(min(t.from, math.MaxInt64)), func(r *storage.Record) bool {
		if t.topic != "" && string(r.Topic) != t.topic {
			return true
		}
		m := messageOf(r)
		count++
		if t.json {
			err = lines.Encode(m)
		} else {
			m.addTo(page, number(m.LogOffset))
			if count%dumpPageRows == 0 {
				err = show(cmd, &t.tool, count, page)
				page = &table{}
			}
		}
		return err == nil && count != t.limit
	})
	if !t.json && err == nil {
		err = show(cmd, &t.tool, count, page)
	}
	return errors.Join(err, out.Flush(), damage)
}
