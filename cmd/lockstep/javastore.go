package main

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"lockstep/storage"
	"lockstep/storage/vfs"
)

// checkWritable finds a volume of another user before the store is touched. It walks the consume
// queues, because those are first written after sends were acknowledged.
func (p storePaths) checkWritable() error {
	for _, name := range []string{".", commitLogDir, "config", "lockstep"} {
		if err := deniesWrites(filepath.Join(p.root, name)); err != nil {
			return err
		}
	}
	return filepath.WalkDir(filepath.Join(p.root, "consumequeue"), func(path string, _ fs.DirEntry, _ error) error {
		return deniesWrites(path) // opening the store reports other errors
	})
}

func deniesWrites(path string) error {
	if err := unix.Access(path, unix.W_OK); errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) {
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
		if e := c.file.Entry(key); e != nil && strings.EqualFold(e.Value, "true") {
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
			"run until a minute after the last invisible time; or use lockstep admin migrate; or give them up with abandonJavaPending=true; see docs/migration.md#pending-messages", p.root, what)
	}
	return nil
}
