package namesrv

import (
	"encoding/json"
	"errors"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/storage"
)

const maxKVWaiters = 1024

// kvDocument is RocketMQ's kvConfig.json. RocketMQ and earlier releases skip the rosters.
type kvDocument struct {
	Table   map[string]map[string]string `json:"configTable"`
	Rosters []roster                     `json:"lockstepBrokerGroups,omitempty"`
}

// kvFile holds back the answers to KV changes until the table is saved. One save runs at a time.
type kvFile struct {
	enabled bool
	due     bool       // the roster needs a save of the whole file, for which no answer waits
	busy    bool       // a save is under way
	failed  bool       // the last save has failed, so the next registration tries again
	waiting []kvWaiter // for the next save
	saving  []kvWaiter
	saves   uint64
	journal journal
}

type kvWaiter struct {
	session node.SessionID
	request wire.Head
}

// PersistKV loads the KV table and the rosters from the contents of their file and its journal, which may be empty.
// From then on every change issues an operation for a Disk. It must precede the first fact.
func (n *NameServer) PersistKV(content, journal []byte) error {
	n.kv.enabled = true
	if len(content) == 0 {
		return nil
	}
	var doc kvDocument
	if err := json.Unmarshal(content, &doc); err != nil {
		return err
	}
	if doc.Table == nil {
		return errors.New("it has no configTable")
	}
	if len(doc.Rosters) > 0 {
		doc.Rosters[0].replay(content, journal)
	}
	n.rosters.dormant = doc.Rosters[:min(len(doc.Rosters), maxDormantRosters)]
	for space, entries := range doc.Table { // tidy:unordered copied into another table
		for key, value := range entries { // tidy:unordered copied into another table
			n.config.put(space, key, value)
		}
	}
	return nil
}

// awaitSave reports whether a change has to wait, and queues its answer if so.
func (n *NameServer) awaitSave(s node.SessionID, h *wire.Head) bool {
	if n.kv.enabled {
		n.kv.waiting = append(n.kv.waiting, kvWaiter{s, wire.Head{Opaque: h.Opaque, Flag: h.Flag, Sealed: h.Sealed}})
	}
	return n.kv.enabled
}

func (n *NameServer) settleSave() {
	kv := &n.kv
	whole := kv.due || len(kv.waiting) > 0
	if kv.busy || (!whole && len(kv.journal.pending) == 0) {
		return
	}
	kv.saving, kv.waiting = kv.waiting, nil
	kv.busy, kv.due = true, false
	kv.saves++
	op := storage.Op{ID: kv.saves, Lane: storage.LaneMeta, Kind: storage.OpSave}
	if whole {
		op.Blob = wire.MarshalBody(kvDocument{n.config.spaces, n.rosters.all()})
		kv.journal.restart(op.Blob)
	} else {
		op.Name = JournalSuffix
		op.Off = ha.LogOffset(kv.journal.size)
		op.Blob = kv.journal.pending
		kv.journal.size += len(op.Blob)
		kv.journal.pending = nil
	}
	n.out.Disk = append(n.out.Disk, op)
}

func (n *NameServer) saveDone(err error) {
	code, remark := wire.CodeSuccess, ""
	if err != nil {
		code, remark = wire.CodeSystemError, "the change is in force, but a restart would lose it: fix kvConfigPath and repeat the change: "+err.Error()
	}
	for _, w := range n.kv.saving {
		if !w.request.Oneway() && n.sessions[w.session] != nil {
			n.out.Send(w.session, wire.NewFailure(&w.request, code, remark))
		}
	}
	n.kv.saving, n.kv.busy, n.kv.failed = nil, false, err != nil
	n.kv.due = n.kv.due || errors.Is(err, ErrSaveWhole)
}
