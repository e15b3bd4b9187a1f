package storage

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"

	"lockstep/internal/ha"
	"lockstep/storage/internal/checkpoint"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/identity"
	"lockstep/storage/internal/sidefile"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/tables"
	"lockstep/storage/vfs"
)

// A small file that cannot be read, or fails its check, counts as missing (R10). It is set aside
// before recovery looks at it, so recovery knows one kind of damage for each. Marks are left
// alone: one that cannot be read is still a mark.

// asideSuffix ends the name under which the last damaged version of a small file is kept.
const asideSuffix = ".damaged"

// smallFile is a file that a store can do without.
type smallFile struct {
	name string
	// check is nil if the file's reader takes bad content for none.
	check func(content []byte) error
}

// smallFiles has the store file and the boot file first, because they vouch for the broker's identity.
func (r *recovery) smallFiles() []smallFile {
	return []smallFile{
		{storefs.NameStore, func(b []byte) error { _, _, _, err := identity.DecodeStoreFile(b); return err }},
		{storefs.NameBoot, func(b []byte) error { _, err := sidefile.Decode("boot", b); return err }},
		{NameIdentity, r.checkIdentity},
		{storefs.NameFloor, checkpoint.CheckFloorSize},
		{name: storefs.NameCheckpoint}, {name: consumequeue.NameQueues},
		{name: NameEpochFile}, {name: storefs.NameEpochBackup},
		{name: NameTopicTable}, {name: NameGroupTable}, {name: NameOffsetTable},
	}
}

// hasRun reports whether a broker of ours has opened this store before, whatever its files hold now.
// The queues of our system topics tell even if our own folder is lost. A log that was copied
// after retention may have no barrier.
func hasRun(fsys vfs.FS) (bool, error) {
	barriers := path.Join(storefs.DirConsumeQueue, BarrierTopic)
	metadata := path.Join(storefs.DirConsumeQueue, MetaTopic)
	for _, name := range []string{storefs.NameStore, storefs.NameBoot, storefs.NameFloor, storefs.NameStore + asideSuffix, barriers, metadata} {
		if exists, err := vfs.Exists(fsys, name); exists || err != nil {
			return exists, err
		}
	}
	return false, nil
}

// holdsNoData reports a folder without records, queues or tables, such as a store that was emptied except for its identity file.
func holdsNoData(fsys vfs.FS) bool {
	for _, dir := range []string{storefs.DirConsumeQueue, storefs.DirConfig} {
		if names, err := storefs.ListDir(fsys, dir); err != nil || len(names) > 0 {
			return false
		}
	}
	segments, err := storefs.ListDir(fsys, storefs.DirCommitLog)
	if err != nil || len(segments) > 1 {
		return false
	}
	// A broker allocates its first segment as soon as it has a role.
	return len(segments) == 0 || isBlank(fsys, path.Join(storefs.DirCommitLog, segments[0]))
}

// isBlank reports whether a whole file can be read, and holds only zeros.
func isBlank(fsys vfs.FS, name string) bool {
	f, err := fsys.Open(name)
	if err != nil {
		return false
	}
	const chunkBytes = 64 << 10
	chunk, blank := make([]byte, chunkBytes), true
	for at := int64(0); blank && err == nil; at += chunkBytes {
		var n int
		n, err = f.ReadAt(chunk, at)
		blank = bytes.Count(chunk[:n], []byte{0}) == n
	}
	return f.Close() == nil && blank && errors.Is(err, io.EOF)
}

// setDamagedAside applies R10. A store that only RocketMQ has used has nothing to replace a file with.
// One that holds no data has nothing to lose.
func (r *recovery) setDamagedAside() (err error) {
	if r.ours, err = hasRun(r.fsys); err != nil {
		return err
	}
	named, _ := vfs.Exists(r.fsys, NameIdentity) // a failure shows when the file is read
	r.wiped = !r.ours && named && holdsNoData(r.fsys)
	if !r.ours && !r.wiped {
		return nil
	}
	if _, _, err := identity.LoadStoreFile(r.fsys, r.o.owner()); errors.Is(err, ErrForeignStore) {
		return err // nothing in it is ours to replace
	}
	for _, f := range r.smallFiles() {
		damage, err := f.damage(r.fsys)
		if err != nil {
			return err
		}
		if damage == nil {
			continue
		}
		if err := errors.Join(r.fsys.Rename(f.name, f.name+asideSuffix), r.fsys.SyncDir(path.Dir(f.name))); err != nil {
			return fmt.Errorf("set the damaged %s aside: %w", f.name, storefs.MapDisk(err))
		}
		r.setAside = append(r.setAside, fmt.Sprintf("%s is replaced, and kept as %s: %v", f.name, f.name+asideSuffix, damage))
		r.idDamaged = r.idDamaged || f.name == NameIdentity
		if id := identity.NotedBrokerID(r.fsys); f.name == NameIdentity && id != ha.NoBroker {
			if err := vfs.WriteAtomic(r.fsys, NameIdentity, EncodeIdentity(r.o.Cluster, r.o.Group, id)); err != nil {
				return storefs.MapDisk(err)
			}
		}
	}
	return nil
}

// damage says what is wrong with the file. err is a failure that says nothing about it.
func (f smallFile) damage(fsys vfs.FS) (damage, err error) {
	content, err := vfs.ReadFile(fsys, f.name)
	if errors.Is(err, vfs.ErrIO) && readsBack(fsys, f.name) {
		if content, err = vfs.ReadFile(fsys, f.name); errors.Is(err, vfs.ErrIO) {
			return err, nil
		}
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("%w; check the disk and the permissions of %s", err, f.name)
	case f.check != nil:
		return f.check(content), nil
	}
	return nil, nil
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

// checkIdentity compares RocketMQ's identity file, which has no checksum, with our own files.
// One flipped bit can make it that of a healthy neighbour.
func (r *recovery) checkIdentity(content []byte) error {
	cluster, group, id, _, err := DecodeIdentity(content)
	if err != nil {
		return err
	}
	if id == 0 {
		return errors.New("it names broker 0, and ids begin at 1")
	}
	_, owned, _ := identity.LoadStoreFile(r.fsys, r.o.owner()) // a damaged one has been set aside
	if (owned || r.wiped || len(r.setAside) > 0) && (cluster != r.o.Cluster || group != r.o.Group) {
		return fmt.Errorf("it names the group %q", cluster+"/"+group)
	}
	// RocketMQ may have got another id for this store. It leaves a backup of each table that it writes.
	visited, _ := vfs.Exists(r.fsys, NameOffsetTable+tables.Backup)
	if noted := identity.NotedBrokerID(r.fsys); noted != ha.NoBroker && noted != id && !visited {
		return fmt.Errorf("it names broker %d, and %s broker %d", id, storefs.NameBoot, noted)
	}
	return nil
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
