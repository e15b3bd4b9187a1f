package judge

import (
	"maps"
	"math"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
)

// records follows what is asked of the groups' records: who wants the set changed or
// reads the record, and what the answer is. It looks at the frames of those who ask,
// never at what the controllers say of themselves; only the instants of commits are
// theirs.
type records struct {
	history map[string][]checker.RegisterOp // by group
	asked   map[requestID]askedRecord
	sets    map[string]replicaSet // by the body of an answer
	// committedAt is when each group's record last changed.
	committedAt map[string]int64
	// staleUntil is a group's first election after a rollback of the controllers that may have lost a change
	// of its record. Reads of the record that began before it are not judged, and exempt counts them.
	staleUntil map[string]int64
	exempt     func()
	checks     *checker.Checks
}

// replicaSet is what the body of an answer says.
type replicaSet struct {
	set   string
	epoch ha.SetEpoch
}

// askedRecord is a request on a record that has not been answered.
type askedRecord struct {
	group string
	at    int64
	op    int // index in the group's history; -1 of a read, which is entered when it is answered
}

func newRecords() records {
	return records{
		checks:  new(checker.Checks),
		history: map[string][]checker.RegisterOp{}, asked: map[requestID]askedRecord{},
		sets: map[string]replicaSet{}, committedAt: map[string]int64{}, staleUntil: map[string]int64{},
	}
}

// rolledBack notes that the controllers have lost entries from after an instant.
func (k *records) rolledBack(imageTaken int64) {
	for group, at := range k.committedAt { // tidy:unordered each group is decided alone
		if at < imageTaken {
			continue
		}
		k.staleUntil[group] = math.MaxInt64
		// A request and its repetition may each commit, on two branches.
		maps.DeleteFunc(k.asked, func(_ requestID, asked askedRecord) bool { return asked.group == group })
	}
}

func (k *records) add(group string, op checker.RegisterOp) int {
	k.history[group] = append(k.history[group], op)
	return len(k.history[group]) - 1
}

// committed enters an election or a changed set at the instant of its commit.
func (k *records) committed(e event.Event, rebuilt bool) {
	op := checker.RegisterOp{Kind: checker.RegisterRead, Invoke: e.At, Return: e.At, Status: checker.Done,
		Result: checker.RegisterState{Master: e.Broker, Epoch: e.Epoch, SetEpoch: e.SetEpoch, Set: e.Set.String()}}
	if e.Kind == event.Elected {
		op.Kind, op.Rebuilt = checker.RegisterElect, rebuilt
		k.staleUntil[e.Group] = min(k.staleUntil[e.Group], e.At)
	}
	k.committedAt[e.Group] = e.At
	k.add(e.Group, op)
}

// markReuse notes that the election which was just entered has an epoch that no broker knew.
func (k *records) markReuse(group string) {
	ops := k.history[group]
	ops[len(ops)-1].ReusesEpoch = true
}

// request notes a request that leaves a node, if it is about a record.
func (k *records) request(from string, s node.SessionID, f *wire.Frame, at int64) {
	switch f.Head.Code {
	case wire.ReqAlterSyncStateSet:
		var h wire.AlterSyncStateSetRequest
		var b wire.SyncStateSetBody
		if wire.DecodeExt(f.Head.Ext, &h) != nil || wire.UnmarshalBody(f.Body, &b) != nil {
			return // it is refused, or taken for something else: then nobody asked for that
		}
		op := k.add(h.BrokerName, checker.RegisterOp{Client: clientOf(from), Kind: checker.RegisterAlter, Invoke: at, Return: checker.Open, Status: checker.Unknown,
			Base: checker.RegisterState{Master: h.MasterBrokerID, Epoch: h.MasterEpoch, SetEpoch: b.SyncStateSetEpoch, Set: ha.NewIDs(b.SyncStateSet...).String()}})
		k.asked[requestID{from, s, f.Head.Opaque}] = askedRecord{h.BrokerName, at, op}
	case wire.ReqGetReplicaInfo:
		var h wire.ReplicaInfoRequest
		if wire.DecodeExt(f.Head.Ext, &h) == nil {
			k.asked[requestID{from, s, f.Head.Opaque}] = askedRecord{h.BrokerName, at, -1}
		}
	}
}

// answer takes the answer that a node gets.
func (k *records) answer(to string, s node.SessionID, f *wire.Frame, at int64) {
	id := requestID{to, s, f.Head.Opaque}
	asked, ok := k.asked[id]
	if !ok {
		return
	}
	delete(k.asked, id)
	b, ok := k.setOf(f.Body)
	if f.Head.Code == wire.CodeSuccess && !ok {
		return // whoever asked learns nothing either
	}
	if asked.op < 0 {
		var h wire.ReplicaInfoResponse
		if f.Head.Code != wire.CodeSuccess || wire.DecodeExt(f.Head.Ext, &h) != nil || h.MasterEpoch == 0 || h.MasterBrokerID <= 0 {
			return // nobody was elected yet
		}
		if asked.at < k.staleUntil[asked.group] {
			k.exempt()
			return
		}
		k.checks.Made(checker.RecordRead)
		k.add(asked.group, checker.RegisterOp{Client: clientOf(to), Kind: checker.RegisterRead, Invoke: asked.at, Return: at, Status: checker.Done,
			Result: checker.RegisterState{Master: h.MasterBrokerID, Epoch: h.MasterEpoch, SetEpoch: b.epoch, Set: b.set}})
		return
	}
	op := &k.history[asked.group][asked.op]
	switch {
	case refusedAlter(f.Head.Code):
		op.Status, op.Return = checker.Refused, at
	case f.Head.Code == wire.CodeSuccess:
		var h wire.AlterSyncStateSetResponse
		if wire.DecodeExt(f.Head.Ext, &h) == nil {
			op.Status, op.Return = checker.Done, at
			op.Result = checker.RegisterState{Master: op.Base.Master, Epoch: op.Base.Epoch, SetEpoch: h.NewSyncStateSetEpoch, Set: b.set}
		}
	}
}

// setOf reads a body; most are alike.
func (k *records) setOf(body []byte) (replicaSet, bool) {
	if known, ok := k.sets[string(body)]; ok {
		return known, true
	}
	var b wire.SyncStateSetBody
	if wire.UnmarshalBody(body, &b) != nil {
		return replicaSet{}, false
	}
	s := replicaSet{ha.NewIDs(b.SyncStateSet...).String(), b.SyncStateSetEpoch}
	k.sets[string(body)] = s
	return s, true
}

// refusedAlter says which answers mean that this request changed nothing and never will;
// all others leave it open.
func refusedAlter(code int32) bool {
	switch code {
	case wire.CodeInvalidRequest, wire.CodeAlterSetFailed, wire.CodeInvalidMaster, wire.CodeFencedMasterEpoch, wire.CodeFencedSetEpoch,
		wire.CodeInvalidReplicas, wire.CodeBrokerNotAlive:
		return true
	}
	return false
}

// down forgets what a life has asked: the next numbers its sessions anew.
func (k *records) down(name string) {
	maps.DeleteFunc(k.asked, func(id requestID, _ askedRecord) bool { return id.node == name })
}

// Of is the history of a group's record. In a world whose events and frames have clocks of
// their own, only elections can be placed.
func (k *records) Of(group string, simulated bool) (out []checker.RegisterOp) {
	if simulated {
		return checker.SettleRegister(k.history[group])
	}
	for _, op := range k.history[group] {
		if op.Kind == checker.RegisterElect {
			out = append(out, op)
		}
	}
	return out
}

// clientOf numbers whoever asks.
func clientOf(name string) (n int) {
	for _, c := range []byte(name) {
		n = n<<8 | int(c)
	}
	return n
}
