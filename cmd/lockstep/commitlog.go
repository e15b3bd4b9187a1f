package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"lockstep/storage"
	"lockstep/storage/vfs"
)

const (
	commitLogDir = "commitlog"
	queuesDir    = "consumequeue"
)

// storePaths are a broker's absolute directories. A commit log outside the root is recorded
// as the symbolic link root/commitlog, so that a changed file cannot silently abandon it.
type storePaths struct {
	root      string
	commitLog string // storePathCommitLog; "" follows root/commitlog
}

// openedStore is a recovered store and what releases it.
type openedStore struct {
	store     *storage.Store
	recovered storage.Recovered
	close     func() error
}

func (p storePaths) link() string { return filepath.Join(p.root, commitLogDir) }

// open recovers the store.
func (p storePaths) open(o storage.Options) (s openedStore, err error) {
	if err := vfs.MakeDir(p.root); err != nil {
		return s, fmt.Errorf("storePathRootDir: %w", err)
	}
	dir, err := p.externalLog()
	if err != nil {
		return s, err
	}
	// The log is opened as a directory of its own, so that the store stays with it if it is renamed.
	// Its path keeps its links, because the store watches where the next start would look.
	fsys := vfs.OSWithMount(p.root, commitLogDir, cmp.Or(p.commitLog, p.link()))
	unlock := func() error { return nil }
	if dir != "" {
		lock, err := p.claim(dir)
		if err != nil {
			return s, fmt.Errorf("commit log directory %s: %w", dir, err)
		}
		unlock = lock.Close
	}
	if s.store, s.recovered, err = storage.Open(fsys, o); err != nil {
		return s, errors.Join(fmt.Errorf("open storePathRootDir %s: %w", p.root, err), unlock())
	}
	s.close = func() error { return errors.Join(p.checkInPlace(fsys), s.store.Close(), unlock()) }
	if dir != "" && !sameDir(p.link(), dir) {
		if err := p.record(dir); err != nil {
			return s, errors.Join(fmt.Errorf("link to storePathCommitLog: %w", err), s.close())
		}
	}
	return s, nil
}

// checkInPlace is the last look at a store that closes. The broker has not noticed a move just before its stop.
func (p storePaths) checkInPlace(fsys vfs.FS) error {
	if vfs.Locate(fsys) != vfs.Displaced {
		return nil
	}
	return fmt.Errorf("%s or its commitlog was moved or removed while the broker ran: "+
		"if the old folder still exists, delete any copy of it, and copy it again before you start the broker", p.root)
}

// externalLog returns the commit log's directory, or "" if that is a plain root/commitlog.
func (p storePaths) externalLog() (string, error) {
	target, _ := os.Readlink(p.link()) // "" unless it is a link
	want := cmp.Or(p.commitLog, p.link())
	moved := want != p.link() && !sameDir(want, p.link())
	_, reachable := os.Stat(p.link())
	switch {
	case moved && hasSegments(p.link()):
		return "", fmt.Errorf("storePathCommitLog=%s, but this store's commit log is in %s: move its files there, or remove the line", want, cmp.Or(target, p.link()))
	case target != "" && !hasSegments(want) && (reachable != nil || p.hasQueues()):
		return "", fmt.Errorf("%s links to %s, where the commit log is missing: mount its disk, or set storePathCommitLog to where it is now; if it is lost, empty storePathRootDir too", p.link(), target)
	case moved:
		return want, nil
	case target != "":
		return filepath.EvalSymlinks(p.link())
	}
	return "", nil
}

// hasQueues reports whether the root indexes messages that a commit log must hold. A replica
// that crashed during a rebuild has deleted its log on purpose.
func (p storePaths) hasQueues() bool {
	root := os.DirFS(p.root)
	files, _ := fs.Glob(root, "consumequeue/*/*/*") // the pattern is valid
	files = slices.DeleteFunc(files, func(name string) bool { return strings.Contains(name, vfs.LostAndFound) })
	_, intact := fs.Stat(root, storage.NameBrokenClaim)
	return len(files) > 0 && intact != nil
}

// claim creates and locks an external directory. It must hold nothing else, because a
// rebuild empties it.
func (p storePaths) claim(dir string) (*os.File, error) {
	if err := vfs.MakeDir(dir); err != nil {
		return nil, err
	}
	if sameDir(dir, p.root) {
		return nil, errors.New("it is storePathRootDir; give the commit log a directory of its own")
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if !isSegment(e.Name()) && e.Name() != vfs.LostAndFound && !sameDir(dir, p.link()) {
			return nil, fmt.Errorf("it holds %q; give the commit log a directory of its own", e.Name())
		}
	}
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	// Network file systems may be unable to lock a directory. The root's lock remains.
	if errors.Is(syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB), syscall.EWOULDBLOCK) {
		return nil, errors.Join(errors.New("another broker uses it; give each its own storePathCommitLog"), f.Close())
	}
	return f, nil
}

// record replaces an empty root/commitlog, or an outdated link, with a link to dir.
func (p storePaths) record(dir string) error {
	if err := os.Remove(p.link()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.Symlink(dir, p.link()); err != nil {
		return err
	}
	return vfs.OS(p.root).SyncDir(".")
}

func sameDir(a, b string) bool {
	x, errA := os.Stat(a)
	y, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(x, y)
}

func isSegment(name string) bool { return len(name) == 20 && strings.Trim(name, "0123456789") == "" }

func hasSegments(dir string) bool {
	entries, _ := os.ReadDir(dir) // a missing directory has none
	for _, e := range entries {
		if isSegment(e.Name()) {
			return true
		}
	}
	return false
}
