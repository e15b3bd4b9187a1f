package main

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"lockstep/internal/properties"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// checkWritable finds a volume of another user before the store is touched. It walks the consume
// queues, because those are first written after sends were acknowledged. With many queues that
// is the longest part of a start, so several topics are walked at once.
func (p storePaths) checkWritable() error {
	for _, name := range []string{".", commitLogDir, "config", "lockstep", queuesDir} {
		if err := deniesWrites(filepath.Join(p.root, name)); err != nil {
			return err
		}
	}
	topics, _ := os.ReadDir(filepath.Join(p.root, queuesDir)) // opening the store reports other errors
	return vfs.Each(vfs.OS(p.root), len(topics), func(i int) error {
		return filepath.WalkDir(filepath.Join(p.root, queuesDir, topics[i].Name()), func(path string, e fs.DirEntry, _ error) error {
			if e != nil && e.IsDir() && e.Name() == vfs.LostAndFound {
				return fs.SkipDir
			}
			return deniesWrites(path)
		})
	})
}

func deniesWrites(path string) error {
	err := unix.Access(path, unix.W_OK)
	if errors.Is(err, syscall.EROFS) {
		return fmt.Errorf("%s is not writable: %w", path, err)
	}
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%s is not writable%s: %w", path, ownerHint(path), err)
	}
	return nil
}

// ownerHint names the user to run as, if the folder belongs to another one.
func ownerHint(path string) string {
	var stat unix.Stat_t
	if unix.Stat(path, &stat) != nil || int(stat.Uid) == os.Geteuid() {
		return ""
	}
	return fmt.Sprintf(` (it belongs to user id %d; in a Compose file, write user: "%[1]d:%d")`, stat.Uid, stat.Gid)
}

// unreadJavaState lists the switches in the file with which RocketMQ keeps pending messages in RocksDB.
// The keys stay unused, so that they are reported as having no effect.
func (c *conf) unreadJavaState() (on []string) {
	for _, key := range []string{"popConsumerKVServiceEnable", "timerRocksDBEnable", "transRocksDBEnable"} {
		if e := c.File.Entry(key); e != nil && strings.EqualFold(e.Value, "true") {
			on = append(on, "whatever "+key+" has left in RocksDB")
		}
	}
	return on
}

// entryOf returns the entry of the store's root that contains a directory, if one does.
func (p storePaths) entryOf(dir string) string {
	relative, _ := filepath.Rel(p.root, dir) // "" names no entry
	entry, _, _ := strings.Cut(filepath.ToSlash(relative), "/")
	return entry
}

// checkJavaPending refuses a store that RocketMQ has left with state that Lockstep would not read, or with
// messages that it would never deliver. It changes nothing, so RocketMQ can start again and drain them.
func (p storePaths) checkJavaPending(unread []string, abandon bool, log *slog.Logger) error {
	fsys, logDir := vfs.OS(p.root), p.link()
	if dir, err := p.externalLog(); err == nil && dir != "" { // opening the store reports the error
		fsys, logDir = vfs.OSWithMount(p.root, commitLogDir, dir), dir
	}
	if err := storage.CheckJavaLayout(fsys, p.entryOf(logDir)); err != nil {
		return fmt.Errorf("%s: %w", p.root, err)
	}
	if _, err := os.Stat(logDir); err != nil || !storage.LeftByRocketMQ(fsys) {
		return nil
	}
	store, err := storage.OpenOffline(fsys, 0)
	if errors.Is(err, storage.ErrInUse) {
		return nil // opening it says so
	}
	var stranded []string
	if err == nil {
		stranded, err = store.Stranded()
		err = errors.Join(err, store.Close())
	}
	if err != nil {
		stranded = append(stranded, "perhaps some that cannot be counted ("+err.Error()+")")
	}
	what := strings.Join(slices.Concat(stranded, unread), "; ")
	switch {
	case what == "":
	case abandon:
		log.Warn("abandonJavaPending=true: pending messages of RocketMQ are never delivered", "store", p.root, "messages", what)
	default:
		return fmt.Errorf("%s holds pending messages of RocketMQ that Lockstep does not take over: %s. Start RocketMQ on it, stop the producers, and let the consumers "+
			"run until a minute after the last invisible time; or use lockstep admin migrate; or give them up with abandonJavaPending=true; see docs/operate/migration.md#pending-messages", p.root, what)
	}
	return nil
}

// unreadJavaLogs returns the directories in which RocketMQ keeps segments, and Lockstep does not look.
func (c *conf) unreadJavaLogs() (dirs []string) {
	for _, key := range []string{"readOnlyCommitLogStorePaths", "storePathDLedgerCommitLog"} {
		for _, path := range properties.List(c.File.Value(key)) {
			if dir, err := absolute(path); err == nil {
				dirs = append(dirs, dir)
			}
		}
	}
	return dirs
}

// checkUnreadLogs refuses a first start that would leave RocketMQ's messages behind in such a directory.
func (p storePaths) checkUnreadLogs(dirs []string) error {
	for _, dir := range dirs {
		if !holdsStore(p.root) && dir != p.link() && dir != p.commitLog && holdsSegments(dir) {
			return fmt.Errorf("%s holds segments that Lockstep does not read, so it would serve another log than RocketMQ has: "+
				"use lockstep admin migrate, or remove readOnlyCommitLogStorePaths and storePathDLedgerCommitLog to give them up", dir)
		}
	}
	return nil
}

// holdsStore reports whether a Lockstep broker has run on a directory.
func holdsStore(root string) bool { return storage.GroupOf(vfs.OS(root)) != "" }

var segmentName = regexp.MustCompile(`^\d{20}$`)

// holdsSegments looks in a directory, and in the folder data, where DLedger keeps them.
func holdsSegments(dir string) bool {
	own, _ := os.ReadDir(dir) // what cannot be read is not known to hold any
	dledger, _ := os.ReadDir(filepath.Join(dir, "data"))
	return slices.ContainsFunc(append(own, dledger...), func(e os.DirEntry) bool { return segmentName.MatchString(e.Name()) })
}

// salvageCautions counts the files in which the store keeps undelivered messages that were cut from its log.
func (p storePaths) salvageCautions() []string {
	files := 0
	err := storage.EachSalvaged(vfs.OS(p.root), func(f *storage.SalvagedFile) error {
		files += min(f.Undelivered(), 1)
		return nil
	})
	if err != nil { // it may hold some, and the listing says what is wrong with it
		files++
	}
	if files == 0 {
		return nil
	}
	return []string{fmt.Sprintf("at its start the store had %d files with messages that were cut from its log, which no consumer gets: "+
		"lockstep store salvaged lists them, and lockstep store resend sends them again", files)}
}
