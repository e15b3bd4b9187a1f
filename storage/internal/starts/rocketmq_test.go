package starts

import (
	"errors"
	"fmt"
	"io/fs"
	"path"

	"lockstep/storage"
	"lockstep/storage/internal/checkpoint"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/tables"
	"lockstep/storage/vfs"
)

// rocketMQ performs a driver's operations as a RocketMQ broker would. It knows nothing of the folder lockstep/.
type rocketMQ struct {
	disk     *vfs.Mem
	unsynced []string
}

// startRocketMQ begins a run of RocketMQ.
func (d *driver) startRocketMQ() {
	d.do = (&rocketMQ{disk: d.disk}).do
	d.rocketMQRuns, d.rocketMQWrote = true, true
	d.save(storefs.NameAbort, []byte("1"))
	d.save(storage.NameIdentity, storage.EncodeIdentity(cluster, group, brokerID))
	d.save(storage.NameOffsetTable, []byte(`{"offsetTable":{}}`))
	d.save(storage.NameOffsetTable+tables.Backup, []byte(`{"offsetTable":{}}`))
}

func (r *rocketMQ) do(op storage.Op) storage.Result {
	var err error
	switch op.Kind {
	case storage.OpAppend:
		err = r.write(storefs.DirCommitLog, segment, int64(op.Off), op.Data[0])
	case storage.OpSync:
		err = r.sync()
	case storage.OpQueue:
		for _, e := range op.Entries {
			unit := consumequeue.Unit{Log: int64(e.Log), Size: e.Size, Tag: e.Tag}.Append(nil)
			err = errors.Join(err, r.write(consumequeue.Dir(e.Topic, e.Queue), queueUnits*consumequeue.UnitBytes, e.Offset*consumequeue.UnitBytes, unit))
		}
		err = errors.Join(err, r.sync())
	case storage.OpCheckpoint:
		c := checkpoint.Native{PhysicMillis: op.WallMillis, LogicsMillis: op.WallMillis, IndexMillis: op.WallMillis, Confirm: op.Confirm}
		err = vfs.WriteAtomic(r.disk, storefs.NameCheckpoint, c.Encode(make([]byte, checkpoint.NativeBytes)))
	case storage.OpSave:
		err = errors.Join(vfs.MkdirAllSync(r.disk, path.Dir(op.Name)), vfs.WriteAtomic(r.disk, op.Name, op.Blob))
	case storage.OpCleanStop:
		err = storefs.RemoveDurably(r.disk, storefs.NameAbort)
	default:
		err = fmt.Errorf("no history needs RocketMQ to perform operation %d", op.Kind)
	}
	return storage.Result{Err: err}
}

// write puts bytes into a series of files of one size.
func (r *rocketMQ) write(dir string, fileBytes, off int64, b []byte) error {
	for len(b) > 0 {
		name := storefs.SegmentName(dir, off-off%fileBytes)
		f, err := r.open(name, fileBytes)
		if err != nil {
			return err
		}
		n, err := f.WriteAt(b[:min(int64(len(b)), fileBytes-off%fileBytes)], off%fileBytes)
		if err := errors.Join(err, f.Close()); err != nil {
			return err
		}
		r.unsynced, off, b = append(r.unsynced, name), off+int64(n), b[n:]
	}
	return nil
}

func (r *rocketMQ) open(name string, size int64) (vfs.File, error) {
	f, err := r.disk.Open(name)
	if !errors.Is(err, fs.ErrNotExist) {
		return f, err
	}
	if err := errors.Join(vfs.MkdirAllSync(r.disk, path.Dir(name)), vfs.WriteAtomic(r.disk, name, make([]byte, size))); err != nil {
		return nil, err
	}
	return r.disk.Open(name)
}

func (r *rocketMQ) sync() error {
	names := r.unsynced
	r.unsynced = nil
	return vfs.SyncAll(r.disk, names, nil)
}
