package raftstore

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"lockstep/storage/vfs"
)

// With Options.SetAside, the files of a damaged store move to damaged/N and an empty store takes
// their place (R8). It has a new identity, so it cannot vote as the member that it was.
//
// The reason is written first, as "moving", and renamed when all files have moved. Each start
// finishes a move: half a store must never open.
const (
	asideDir   = "damaged"
	nameMoving = "moving"
	nameReason = "reason"
	// maxAside bounds the stores that are kept. A disk that damages more needs an operator.
	maxAside = 8
)

// ErrRestart says that only a new process can replace a damaged store.
var ErrRestart = errors.New("the next start sets the store aside, and rejoins as a new member")

// openOrSetAside opens a store, and an empty one if that is damaged.
func openOrSetAside(fsys vfs.FS, dir string, o Options, open func() (Store, Recovered, error)) (Store, Recovered, error) {
	n, reason, err := finishMove(fsys, dir)
	if err != nil {
		return nil, Recovered{}, err
	}
	s, rec, err := open()
	if o.SetAside && errors.Is(err, errDamaged) && n < maxAside {
		to := asidePath(dir, n+1)
		cause, _, _ := strings.Cut(err.Error(), "; "+remedy)
		if failure := errors.Join(vfs.MkdirAllSync(fsys, to), vfs.WriteAtomic(fsys, path.Join(to, nameMoving), []byte(cause))); failure != nil {
			return nil, Recovered{}, errors.Join(err, failure)
		}
		if _, halted := errors.AsType[haltedError](err); halted {
			return nil, Recovered{}, fmt.Errorf("%s; %w", cause, ErrRestart)
		}
		if _, reason, err = finishMove(fsys, dir); err != nil {
			return nil, Recovered{}, err
		}
		s, rec, err = open()
	}
	if err == nil && rec.Empty() {
		rec.SetAside = reason
	}
	return s, rec, err
}

func asidePath(dir string, n int) string { return path.Join(dir, asideDir, strconv.Itoa(n)) }

// finishMove returns how many stores were set aside, and where and why the last one was.
func finishMove(fsys vfs.FS, dir string) (n int, reason string, err error) {
	for ; ; n++ {
		to := asidePath(dir, n+1)
		names, err := fsys.List(to)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return n, "", fmt.Errorf("controller store %s: %w", dir, err)
		}
		if slices.Contains(names, nameMoving) {
			if err := moveFiles(fsys, dir, to); err != nil {
				return n, "", fmt.Errorf("controller store %s: set the damaged files aside: %w", dir, err)
			}
		} else if !slices.Contains(names, nameReason) {
			return n, reason, nil
		}
		text, _ := vfs.ReadFile(fsys, path.Join(to, nameReason)) // it only explains
		reason = fmt.Sprintf("%s; its files are kept in %s", text, to)
	}
}

func moveFiles(fsys vfs.FS, dir, to string) error {
	names, err := fsys.List(dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		if name == asideDir || name == vfs.LostAndFound || name[0] == '.' {
			continue
		}
		if err := fsys.Rename(path.Join(dir, name), path.Join(to, name)); err != nil {
			return err
		}
	}
	if err := errors.Join(fsys.SyncDir(to), fsys.SyncDir(dir)); err != nil {
		return err
	}
	if err := fsys.Rename(path.Join(to, nameMoving), path.Join(to, nameReason)); err != nil {
		return err
	}
	return fsys.SyncDir(to)
}
