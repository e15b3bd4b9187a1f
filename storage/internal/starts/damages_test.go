package starts

import (
	"errors"
	"io/fs"
	"slices"
	"strings"

	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/storage"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/identity"
	"lockstep/storage/internal/sidefile"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
	"lockstep/storage/vfs/spoil"
)

// damage changes one file or folder of a stopped store. apply returns spoil.ErrNoEffect if the disk lacks its target.
type damage struct {
	target string
	kind   spoil.Kind
	// minor keeps it out of pairs and crashes, because another kind has the same effect on a file.
	minor bool
	apply func(*vfs.Mem, *driver) error
}

func (m damage) String() string { return m.target + " " + string(m.kind) }

// overlaps reports whether two damages concern the same file.
func (m damage) overlaps(other damage) bool {
	return strings.HasPrefix(m.target+"/", other.target+"/") || strings.HasPrefix(other.target+"/", m.target+"/")
}

const (
	nameReset = storefs.DirLockstep + "/reset"

	// ofLastRun is spoil.Older, with the version that the previous run has left.
	ofLastRun    spoil.Kind = "of the last run"
	ofNeighbour  spoil.Kind = "names a neighbour"
	ofStranger   spoil.Kind = "names another group"
	ofOtherSize  spoil.Kind = "names another segment size"
	withoutIDs   spoil.Kind = "of the first release"
	firstSlot    spoil.Kind = "flipped in its first slot"
	secondSlot   spoil.Kind = "flipped in its second slot"
	headerAtStop spoil.Kind = "with the first header behind the last stop zeroed"
)

var sideFiles = []string{
	storefs.DirLockstep, storefs.DirConsumeQueue, storefs.DirConfig,
	storefs.NameAbort, storefs.NameCheckpoint, storage.NameIdentity, storage.NameEpochFile, storefs.NameEpochBackup,
	storefs.NameStore, storefs.NameBoot, storefs.NameFloor, storefs.NameClean, storage.NameHighestEpoch, consumequeue.NameQueues,
	storage.NameReceivedAcks, storage.NameBrokenClaim, storefs.NameSuspect, storefs.NameCut, nameReset,
	storage.NameRaftVote, storefs.DirLockstep + "/mode", storage.NameClassicRole, storage.NameRepairState,
}

var damages = slices.Concat(sideFileDamages(), aimedDamages, logDamages)

// unscarred hides from spoil that a disk is simulated. It then keeps no scars, which no rule here reads.
type unscarred struct{ *vfs.Mem }

func sideFileDamages() (all []damage) {
	for _, name := range sideFiles {
		for _, kind := range []spoil.Kind{spoil.Missing, spoil.Flipped, spoil.Empty, spoil.Halved, spoil.Zeroed, spoil.Unreadable} {
			likeFlipped := kind != spoil.Missing && kind != spoil.Flipped
			all = append(all, damage{name, kind, likeFlipped, func(m *vfs.Mem, _ *driver) error {
				return spoil.Apply(unscarred{m}, name, kind, prng.HashString(name))
			}})
		}
		all = append(all, older(name)...)
	}
	return all
}

func older(name string) []damage {
	replace := func(m, from *vfs.Mem) error {
		if from == nil {
			return spoil.ErrNoEffect
		}
		return spoil.Replace(unscarred{m}, name, from)
	}
	return []damage{
		{target: name, kind: spoil.Older, apply: func(m *vfs.Mem, d *driver) error { return replace(m, d.earlier) }},
		{target: name, kind: ofLastRun, apply: func(m *vfs.Mem, d *driver) error { return replace(m, d.lastRun) }},
	}
}

// aimedDamages are those that a random bit would seldom cause.
var aimedDamages = []damage{
	rewritten(storage.NameIdentity, ofNeighbour, func([]byte) []byte { return storage.EncodeIdentity(cluster, group, brokerID^1) }),
	rewritten(storage.NameIdentity, ofStranger, func([]byte) []byte { return storage.EncodeIdentity(cluster, "f", brokerID) }),
	minor(rewritten(storefs.NameStore, ofStranger, func(b []byte) []byte {
		s, _, _, _ := identity.DecodeStoreFile(b) // it is whole
		return identity.EncodeStoreFile(s, identity.Owner{Cluster: cluster, Group: "f"})
	})),
	minor(rewritten(storefs.NameStore, ofOtherSize, func(b []byte) []byte {
		s, _, _, _ := identity.DecodeStoreFile(b) // it is whole
		s.Segment *= 2
		return identity.EncodeStoreFile(s, identity.Owner{Cluster: cluster, Group: group})
	})),
	minor(rewritten(storage.NameIdentity, "names broker 0", func([]byte) []byte { return storage.EncodeIdentity(cluster, group, 0) })),
	minor(damage{target: "the disk", kind: "nearly full", apply: func(m *vfs.Mem, _ *driver) error {
		u, err := m.Usage(".")
		m.SetCapacity(u.Total - u.Free + storage.ReserveBytes(segment) - vfs.PageSize)
		return err
	}}),
	rewritten(storefs.NameBoot, withoutIDs, func(b []byte) []byte {
		s, _ := sidefile.Decode("boot", b) // it is whole
		return sidefile.Encode("boot", sidefile.Field("boot", s.Get("boot")))
	}),
	rewritten(storefs.NameFloor, firstSlot, flipAt(20)),
	rewritten(storefs.NameFloor, secondSlot, flipAt(vfs.PageSize+20)),
	rewritten(storefs.NameFloor, "flipped in both slots", flipAt(20, vfs.PageSize+20)),
}

func minor(d damage) damage {
	d.minor = true
	return d
}

func flipAt(positions ...int) func([]byte) []byte {
	return func(b []byte) []byte {
		for _, at := range positions {
			b[at] ^= 1
		}
		return b
	}
}

func rewritten(name string, kind spoil.Kind, change func([]byte) []byte) damage {
	return damage{target: name, kind: kind, apply: func(m *vfs.Mem, _ *driver) error {
		b, err := vfs.ReadFile(m, name)
		if err != nil {
			return noEffectIfMissing(err)
		}
		return vfs.WriteAtomic(m, name, change(b))
	}}
}

func noEffectIfMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return spoil.ErrNoEffect
	}
	return err
}

var logDamages = append(older(storefs.DirCommitLog),
	inLog("missing", func(m *vfs.Mem, _ []*entry, _ *driver) error { return remove(m, storefs.DirCommitLog) }),
	inLog("without its first segment", func(m *vfs.Mem, owed []*entry, _ *driver) error { return remove(m, segmentFile(owed[0].at)) }),
	inLog("without its second segment", func(m *vfs.Mem, owed []*entry, _ *driver) error { return remove(m, segmentFile(owed[0].at+segment)) }),
	inLog("without its last written segment", func(m *vfs.Mem, owed []*entry, _ *driver) error { return remove(m, segmentFile(last(owed).at)) }),
	inLog("without any written segment", func(m *vfs.Mem, owed []*entry, _ *driver) (err error) {
		for at := segmentOf(owed[0].at); at <= last(owed).at && err == nil; at += segment {
			err = remove(m, segmentFile(at))
		}
		return err
	}),
	inLog("with its last written segment halved", func(m *vfs.Mem, owed []*entry, _ *driver) error {
		return spoil.Apply(unscarred{m}, segmentFile(last(owed).at), spoil.Halved, 0)
	}),
	inLog("with its file ending in its last acknowledged record", func(m *vfs.Mem, owed []*entry, _ *driver) error {
		return cutFile(m, last(owed).at+storage.MinRecord)
	}),
	inLog("with its file ending in front of its last acknowledged record", func(m *vfs.Mem, owed []*entry, _ *driver) error {
		return cutFile(m, last(owed).at)
	}),
	inLog("with its last written segment zeroed", func(m *vfs.Mem, owed []*entry, _ *driver) error {
		return spoil.Apply(unscarred{m}, segmentFile(last(owed).at), spoil.Zeroed, 0)
	}),
	inLog("with its first record flipped", func(m *vfs.Mem, owed []*entry, _ *driver) error { return editLog(m, owed[0].at, flipBody) }),
	inLog("with its last acknowledged record flipped", func(m *vfs.Mem, owed []*entry, _ *driver) error { return editLog(m, last(owed).at, flipBody) }),
	inLog("with the end of its last acknowledged record zeroed", func(m *vfs.Mem, owed []*entry, _ *driver) error {
		return editLog(m, last(owed).end()-8, func(b []byte) { clear(b[:8]) })
	}),
	inLog(headerAtStop, func(m *vfs.Mem, _ []*entry, d *driver) error {
		return editLog(m, d.stopped, func(b []byte) { clear(b[:storage.BlankHeader]) })
	}),
	inLog("zeroed from its last checkpointed record on", func(m *vfs.Mem, owed []*entry, d *driver) error {
		return editLog(m, d.lastCheckpointed(owed).at, func(b []byte) { clear(b) })
	}),
	inLog("with a bad sector at its beginning", func(m *vfs.Mem, owed []*entry, _ *driver) error { return badSector(m, owed[0].at) }),
	inLog("with a bad sector in its last checkpointed record", func(m *vfs.Mem, owed []*entry, d *driver) error {
		return badSector(m, d.lastCheckpointed(owed).end()-1)
	}),
	inLog("with a bad sector in the page of its durable offset", func(m *vfs.Mem, _ []*entry, d *driver) error {
		return badSector(m, d.checkpointed-d.checkpointed%vfs.PageSize)
	}),
)

// inLog makes a damage that needs acknowledged records to aim at.
func inLog(kind spoil.Kind, apply func(m *vfs.Mem, owed []*entry, d *driver) error) damage {
	return damage{target: storefs.DirCommitLog, kind: kind, apply: func(m *vfs.Mem, d *driver) error {
		owed := d.owed()
		if len(owed) == 0 {
			return spoil.ErrNoEffect
		}
		return noEffectIfMissing(apply(m, owed, d))
	}}
}

func last(records []*entry) *entry { return records[len(records)-1] }

// lastCheckpointed returns the last record below the recorded durable offset, or else the first record.
func (t *truth) lastCheckpointed(owed []*entry) *entry {
	found := owed[0]
	for _, e := range owed {
		if e.end() <= t.checkpointed {
			found = e
		}
	}
	return found
}

func segmentFile(at ha.LogOffset) string {
	return storefs.SegmentName(storefs.DirCommitLog, int64(segmentOf(at)))
}

func remove(m *vfs.Mem, name string) error { return spoil.Apply(unscarred{m}, name, spoil.Missing, 0) }

// cutFile lets a segment end at a log offset.
func cutFile(m *vfs.Mem, at ha.LogOffset) error {
	f, err := m.Open(segmentFile(at))
	if err != nil {
		return err
	}
	return errors.Join(f.Truncate(int64(at%segment)), f.Sync(), f.Close())
}

// flipBody changes a bit in the body of the record that b begins with.
func flipBody(b []byte) { b[storage.MinRecord] ^= 1 }

// editLog durably changes a segment from a log offset on.
func editLog(m *vfs.Mem, at ha.LogOffset, edit func([]byte)) error {
	b, whole := m.CachedAt(segmentFile(at), int64(at%segment), int(segment-at%segment))
	if !whole {
		return spoil.ErrNoEffect
	}
	b = slices.Clone(b)
	edit(b)
	f, err := m.Open(segmentFile(at))
	if err != nil {
		return err
	}
	_, err = f.WriteAt(b, int64(at%segment))
	return errors.Join(err, f.Sync(), f.Close())
}

func badSector(m *vfs.Mem, at ha.LogOffset) error {
	if err := editLog(m, at, func([]byte) {}); err != nil { // only a page that was written back can fail
		return err
	}
	f, err := m.Open(segmentFile(at))
	if err != nil {
		return err
	}
	return errors.Join(m.SyncDir(storefs.DirCommitLog), m.BadSector(segmentFile(at), int64(at%segment)), f.DropCache(0, segment), f.Close())
}
