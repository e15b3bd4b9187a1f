package storage

import (
	"errors"
	"fmt"
	"path"

	"lockstep/internal/ha"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/identity"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/survey"
	"lockstep/storage/internal/verdict"
	"lockstep/storage/vfs"
)

// A small file that cannot be read, or fails its check, counts as missing (R10). It is set aside
// before recovery looks at it, so recovery knows one kind of damage for each. Marks are left
// alone: one that cannot be read is still a mark.

// smallFiles are those that a store can do without. The store file and the boot file come first, because they
// vouch for the broker's identity.
var smallFiles = []struct {
	name string
	// checked is false if bad content counts as none anyway.
	checked bool
}{
	{storefs.NameStore, true}, {storefs.NameBoot, true}, {NameIdentity, true}, {storefs.NameFloor, true},
	{storefs.NameCheckpoint, false}, {consumequeue.NameQueues, false}, {NameEpochFile, false}, {storefs.NameEpochBackup, false},
	{NameTopicTable, false}, {NameGroupTable, false}, {NameOffsetTable, false},
}

// setAside is what a recovery has set aside.
type setAside struct {
	// notes has one sentence for each file.
	notes []string
	// identity says that the identity file is one of them.
	identity bool
}

// setDamagedAside applies R10.
func (r *recovery) setDamagedAside() (aside setAside, err error) {
	if r.found.Earlier.Origin == verdict.Unknown {
		return aside, nil
	}
	for _, f := range smallFiles {
		if err := r.confirmUnreadable(f.name); err != nil {
			return aside, err
		}
		if err := r.checkOwner(); err != nil { // the store file may have been read only now
			return aside, err
		}
		damage := r.found.Problem(f.name).Unreadable
		if damage == nil && f.checked {
			damage = r.badContent(f.name)
		}
		if damage == nil {
			continue
		}
		if err := r.putAside(f.name); err != nil {
			return aside, err
		}
		aside.notes = append(aside.notes, fmt.Sprintf("%s is replaced, and kept as %s: %v", f.name, f.name+survey.AsideSuffix, damage))
		aside.identity = aside.identity || f.name == NameIdentity
	}
	return aside, nil
}

// confirmUnreadable reads a file again that could not be read. It fails unless the fault lies with that file.
func (r *recovery) confirmUnreadable(name string) error {
	err := r.found.Problem(name).Unreadable
	if errors.Is(err, vfs.ErrIO) && readsBack(r.fsys, name) {
		r.found.Again(name)
		err = r.found.Problem(name).Unreadable
		if errors.Is(err, vfs.ErrIO) {
			return nil
		}
	}
	if err != nil {
		return fmt.Errorf("%w; check the disk and the permissions of %s", err, name)
	}
	return nil
}

// badContent says why a file that could be read is damaged, or returns nil.
func (r *recovery) badContent(name string) error {
	if name != NameIdentity || !r.found.BrokerIdentity.Good() {
		return r.found.Problem(name).Damaged
	}
	named := r.found.BrokerIdentity.Value
	switch why, believed := verdict.IdentityFile(&r.found.Facts); {
	case believed:
		return nil
	case why == verdict.NamesBrokerZero:
		return errors.New("it names broker 0, and ids begin at 1")
	case why == verdict.NamesOtherGroup:
		return fmt.Errorf("it names the group %q", named.Cluster+"/"+named.Group)
	}
	return fmt.Errorf("it names broker %d, and %s broker %d", named.ID, storefs.NameBoot, r.found.Boot.Value.Broker)
}

// putAside renames a damaged file. The identity file is written anew, if the boot file has the id.
func (r *recovery) putAside(name string) error {
	if err := errors.Join(r.fsys.Rename(name, name+survey.AsideSuffix), r.fsys.SyncDir(path.Dir(name))); err != nil {
		return fmt.Errorf("set the damaged %s aside: %w", name, storefs.MapDisk(err))
	}
	if id := r.found.Boot.Value.Broker; name == NameIdentity && id > 0 {
		if err := vfs.WriteAtomic(r.fsys, NameIdentity, EncodeIdentity(r.o.Cluster, r.o.Group, id)); err != nil {
			return storefs.MapDisk(err)
		}
	}
	r.found.Earlier.FilesSetAside = true
	r.found.Again(name)
	return nil
}

// mustBeRead fails for a file that a start needs and cannot read, because nothing could replace it or the disk has just failed.
func (r *recovery) mustBeRead(names ...string) error {
	for _, name := range names {
		if err := r.found.Problem(name).Unreadable; err != nil {
			return fmt.Errorf("read %s: %w", name, err)
		}
	}
	return nil
}

// readsBack reports whether the device returns a new file beside name. That tells a bad sector
// from a disk that fails every read, on which no file may be given up.
func readsBack(fsys vfs.FS, name string) bool {
	name += vfs.AsideSuffix
	f, err := fsys.Create(name)
	if err != nil {
		return false
	}
	b := []byte{1}
	_, err = f.WriteAt(b, 0)
	return errors.Join(err, f.Sync(), f.DropCache(0, vfs.PageSize), storefs.ReadFullAt(f, b, 0), f.Close(), fsys.Remove(name)) == nil
}

// noteBrokerID copies the id of a new identity file to the boot file. The caller holds meta.
func (s *Store) noteBrokerID(content []byte) error {
	_, _, id, _, err := DecodeIdentity(content)
	if err != nil {
		id = ha.NoBroker
	}
	s.noted = id
	return identity.SaveBoot(s.fsys, s.bootFile(s.identity.Boot))
}

func (s *Store) bootFile(boot ha.Boot) identity.BootFile {
	return identity.BootFile{Store: s.identity.Store, Broker: s.noted, Boot: boot, Nonce: s.identity.Nonce}
}
