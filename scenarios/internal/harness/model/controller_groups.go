package model

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node/controller"
	"lockstep/node/wire"
)

// heartbeatOf reads the fields that the answer depends on. Heartbeats are too frequent to decode all.
func heartbeatOf(f *wire.Frame) (h wire.BrokerHeartbeat) {
	h.BrokerID = ha.NoBroker
	for _, field := range f.Head.Ext {
		switch v := field.Value; field.Key {
		case "clusterName":
			h.ClusterName = v
		case "brokerName":
			h.BrokerName = v
		case "brokerId":
			h.BrokerID = ha.BrokerID(number(v))
		case "lsStore":
			h.Store = ha.StoreID(v)
		case "lsBoot":
			h.Boot = ha.Boot(number(v))
		case "lsNonce":
			h.Nonce, _ = parseUnsigned(v)
		case "lsSequence":
			h.Sequence, _ = parseUnsigned(v)
		case "lsLevel":
			h.Level = feature.Level(number(v))
		case "lsLeaseWanted":
			h.LeaseWanted = true
		case "lsRepairing":
			h.Repairing = true
		}
	}
	return h
}

func allowsBrokerHeartbeat(x *Exchange) {
	h := heartbeatOf(x.Request)
	if h.BrokerName == "" || h.BrokerID == ha.NoBroker {
		x.refusesMalformed()
		return
	}
	member := Holds(x.states(), func(s *appliedState) bool {
		return isRegistered(s.recordOf(h.ClusterName, h.BrokerName), h.BrokerID, h.Identity) && !h.Repairing && (!h.Known() || h.Level >= feature.Floor)
	})
	x.RefusesIf(member.Not().And(x.leading()), wire.CodeBrokerNeedsRegister, "this life of the broker is not registered")
	got, ok := Header[wire.HeartbeatResponse](x)
	if !ok {
		return
	}
	Is(x, "the sequence number", got.Sequence, h.Sequence)
	x.Within("the term", int64(got.Term), Span{int64(x.termThen), int64(x.controller.term)})
	if echoesOnly := len(x.Answer.Head.Ext) <= 2 && got.Stamp == 0; echoesOnly && !member.Always { // a follower may be behind
		return
	}
	x.Within("the stamp", int64(got.Stamp), Span{int64(x.monoThen), int64(x.world.Clock(x.name).Mono)})
	if got.Advised && !x.leading().Ever || !got.Advised && x.leading().Always {
		x.Wrong("exactly the leader advises")
	}
	from := uint64(0)
	if got.Granted() {
		from = x.committed
		if got.Generation <= x.controller.generation {
			x.Wrong("the lease's generation must be above %d", x.controller.generation)
		}
		x.controller.generation = got.Generation
	}
	x.inSomeState(from, func(s *appliedState) {
		if rec := s.recordOf(h.ClusterName, h.BrokerName); rec == nil {
			x.Wrong("the group is unknown")
		} else {
			Is(x, "the group's feature level", got.GroupLevel, rec.Level)
			x.allowsLease(rec, &h, got.LeaseGrant)
			x.allowsAdvice(rec, h.BrokerID, &got)
		}
	})
}

func isRegistered(rec *controller.Record, id ha.BrokerID, life wire.Identity) bool {
	if rec == nil || rec.Member(id) == nil {
		return false
	}
	m := rec.Member(id)
	return m.Registered && m.Incarnation() == life.Of(id) && m.Nonce == life.Nonce
}

// allowsLease demands that only the recorded master gets a lease, and of the configured length.
func (x *Exchange) allowsLease(rec *controller.Record, h *wire.BrokerHeartbeat, got wire.LeaseGrant) {
	want := wire.LeaseGrant{Broker: ha.NoBroker}
	if o := x.controller.machine.Options(); got.Granted() && h.LeaseWanted && x.leading().Ever && !rec.Lost && rec.MasterAt == h.Of(h.BrokerID) {
		want = wire.LeaseGrant{Broker: rec.Master, Boot: rec.MasterAt.Boot, Epoch: rec.Epoch, Generation: got.Generation,
			DurationMillis: o.LeaseDuration.Milliseconds(), MarginMillis: o.LeaseMargin.Milliseconds(), Doubted: got.Doubted && x.mayDoubt(rec)}
	}
	Is(x, "the lease", got, want)
}

// allowsAdvice demands a cause for each order that a heartbeat's answer gives.
func (x *Exchange) allowsAdvice(rec *controller.Record, id ha.BrokerID, got *wire.HeartbeatResponse) {
	needs := func(given bool, what string, cause bool) {
		if given && (!cause || !x.leading().Ever) {
			x.Wrong("nothing explains %s", what)
		}
	}
	reported := func(says func(*beat) bool) bool {
		return slices.ContainsFunc(rec.Members, func(m controller.Member) bool {
			b := x.controller.reports[brokerID{rec.Group, m.ID}]
			return m.ID != id && b != nil && says(b)
		})
	}
	slaves := func(ids ...ha.BrokerID) bool {
		return id == rec.Master && !slices.ContainsFunc(ids, func(slave ha.BrokerID) bool { return slave == id || !rec.Set.Has(slave) })
	}
	troubled := x.judge.FirstFault > 0 || !x.truth.Unscripted
	needs(got.Successor != ha.NoBroker, "a successor", id == rec.Master && got.Successor != id && rec.Member(got.Successor) != nil)
	needs(got.StepDown, "the order to step down", got.Successor != ha.NoBroker)
	needs(got.Isolated, "the verdict that the master is isolated", id == rec.Master && troubled)
	needs(got.SlowDisk, "the verdict that the master's disk is slow", id == rec.Master)
	needs(got.SwitchTo != ha.NoBroker, "a switch", id == rec.Master && x.controller.orders[order{wire.ReqSwitchMaster, rec.Group}])
	needs(got.Rebuild, "a rebuild", id != rec.Master && x.controller.orders[order{wire.ReqRebuildReplica, rec.Group}])
	needs(got.Verify != "", "a range to verify", got.Verify != "" && reported(func(b *beat) bool { return slices.Contains(b.damage, got.Verify) }))
	needs(got.PeerStrained, "the news of a strained peer", got.PeerStrained && reported(func(b *beat) bool { return b.strained }))
	needs(got.Unelectable != "", "those unelectable members", slaves(got.Unelectable.IDs()...))
	needs(got.Impaired != "", "those impaired members", slaves(got.Impaired.IDs()...))
	needs(got.Withhold != 0, "the order to withhold confirmations", troubled)
	var addrs []string
	for _, other := range got.Probe.IDs() {
		needs(true, "that probe", id != rec.Master && other != id && rec.Member(other) != nil)
		if m := rec.Member(other); m != nil {
			addrs = append(addrs, m.HAAddr)
		}
	}
	Is(x, "the list of addresses to probe", got.ProbeAddrs, strings.Join(addrs, ";"))
}

// describes demands what every answer about a master says of the record. It returns the master's address.
func (x *Exchange) describes(s *appliedState, rec *controller.Record, got wire.MasterView) (addr string) {
	want := wire.MasterView{MinInSync: rec.MinInSync, Floor: rec.Floor, Unclean: rec.Unclean, Term: got.Term, GroupLevel: rec.Level,
		PolicyWanted: s.Level >= feature.AckPolicy && rec.Policy == ha.AckUnknown, ReplicaLease: rec.ReplicaLease, MayBeDeposed: got.MayBeDeposed && x.mayDoubt(rec)}
	if rec.Elected() {
		want.Store, want.Boot = rec.MasterAt.Store, rec.MasterAt.Boot
	}
	for _, m := range rec.Members {
		if m.ID == rec.Master {
			addr, want.HAAddress = m.Addr, m.HAAddr
		}
		if m.Registered && m.Store != "" {
			want.Members = append(want.Members, m.Incarnation())
		}
		if m.Electable && rec.Retained.Has(m.ID) {
			want.Retained = append(want.Retained, m.ID)
		}
	}
	x.Within("the term", int64(got.Term), Span{int64(x.termThen), int64(x.controller.term)})
	OneOf(x, "the view of the master", got, want)
	return addr
}

func (x *Exchange) hasBody(body any) {
	if want := wire.MarshalBody(body); string(want) != string(x.Answer.Body) {
		x.Wrong("allowed is the same%s", difference(x.Answer.Body, want))
	}
}

func (x *Exchange) hasSet(rec *controller.Record) {
	x.hasBody(wire.SyncStateSetBody{SyncStateSet: rec.Set, SyncStateSetEpoch: rec.SetEpoch})
}

// longestText bounds a name or a value at a controller, in bytes.
const longestText = 256

func legalAtController(name string) bool {
	return name != "" && len(name) <= longestText && !strings.ContainsAny(name, "\x00\n\r")
}

// ofGroup judges a request about one group by each state from an entry on. An unknown group is refused with a code.
func (x *Exchange) ofGroup(from uint64, cluster, group string, unknown int32, allows func(s *appliedState, rec *controller.Record)) {
	if !legalAtController(group) {
		x.refusesMalformed()
		return
	}
	x.inSomeState(from, func(s *appliedState) {
		if rec := s.recordOf(cluster, group); rec != nil {
			allows(s, rec)
		} else {
			refusalWith(unknown, "the group is unknown")(x)
		}
	})
}

func allowsReplicaInfo(x *Exchange, h *wire.ReplicaInfoRequest) {
	x.ofGroup(x.committed, h.ClusterName, h.BrokerName, wire.CodeBrokerMetadataNotExist, func(s *appliedState, rec *controller.Record) {
		got, ok := Header[wire.ReplicaInfoResponse](x)
		if !ok {
			return
		}
		want := wire.ReplicaInfoResponse{MasterBrokerID: rec.Master, MasterAddress: x.describes(s, rec, got.MasterView), MasterEpoch: rec.Epoch, MasterView: got.MasterView}
		for _, m := range rec.Members {
			if h.Address != "" && m.Addr == h.Address {
				want.AtAddress = append(want.AtAddress, m.ID)
			}
		}
		OneOf(x, "the header", got, want)
		x.hasSet(rec)
	})
}

// allowsAlter demands a conditional write: of the recorded master's life, epoch and set epoch, with registered members.
func allowsAlter(x *Exchange, h *wire.AlterSyncStateSetRequest) {
	var asked wire.SyncStateSetBody
	if wire.UnmarshalRequest(x.Request.Body, &asked) != nil || h.MasterEpoch <= 0 || asked.SyncStateSetEpoch < 0 || !slices.Contains(asked.SyncStateSet, h.MasterBrokerID) {
		x.refusesMalformed()
		return
	}
	set := ha.NewIDs(asked.SyncStateSet...)
	had := func(test func(*controller.Record) bool) Fact {
		return Holds(x.states(), func(s *appliedState) bool {
			rec := s.recordOf(h.ClusterName, h.BrokerName)
			return rec != nil && test(rec)
		})
	}
	someMember := func(test func(*controller.Record, *controller.Member) bool) Fact {
		return had(func(rec *controller.Record) bool {
			return slices.ContainsFunc(set, func(id ha.BrokerID) bool { return rec.Member(id) == nil || test(rec, rec.Member(id)) })
		})
	}
	x.RefusesIf(had(func(rec *controller.Record) bool { return rec.Lost || rec.MasterAt != h.Of(h.MasterBrokerID) }), wire.CodeInvalidMaster, "that life is not the master")
	x.RefusesIf(had(func(rec *controller.Record) bool { return rec.Epoch != h.MasterEpoch }), wire.CodeFencedMasterEpoch, "the master's epoch is another")
	x.RefusesIf(had(func(rec *controller.Record) bool { return rec.SetEpoch != asked.SyncStateSetEpoch }).And(Fact{true, !x.leapt()}), wire.CodeFencedSetEpoch, "the set's epoch is another")
	x.RefusesIf(someMember(func(_ *controller.Record, m *controller.Member) bool {
		return !m.Registered || m.Learner || m.Reused || m.Store != "" && !slices.Contains(h.Members, m.Incarnation())
	}), wire.CodeInvalidReplicas, "a proposed life is not registered, or may not be in a set")
	x.RefusesIf(Fact{
		Ever: someMember(func(rec *controller.Record, m *controller.Member) bool { return !x.alive(rec, m).Always }).Ever,
		Always: someMember(func(rec *controller.Record, m *controller.Member) bool {
			return m.ID != rec.Master && !x.alive(rec, m).Ever
		}).Always,
	}, wire.CodeBrokerNotAlive, "a proposed member has long been silent")
	x.ofGroup(x.committed, h.ClusterName, h.BrokerName, wire.CodeAlterSetFailed, func(s *appliedState, rec *controller.Record) {
		if got, ok := Header[wire.AlterSyncStateSetResponse](x); ok {
			Is(x, "the new set epoch", got.NewSyncStateSetEpoch, asked.SyncStateSetEpoch+1)
			Is(x, "the recorded set epoch", rec.SetEpoch, got.NewSyncStateSetEpoch)
			OneOf(x, "the recorded set", rec.Set, set)
			x.describes(s, rec, got.MasterView)
			x.hasSet(rec)
		}
	})
	for old, rec := range x.entries(h.ClusterName, h.BrokerName) {
		if x.Answer.Head.Code == wire.CodeSuccess && old.SetEpoch == asked.SyncStateSetEpoch && rec.SetEpoch != old.SetEpoch {
			x.alters(old, rec, h)
		}
	}
}

// alters demands the rest of what a change of the set records. Members that leave a set which is too small stay electable.
func (x *Exchange) alters(old, rec *controller.Record, h *wire.AlterSyncStateSetRequest) {
	Is(x, "the recorded master", [2]any{rec.MasterAt, rec.Epoch}, [2]any{old.MasterAt, old.Epoch})
	Is(x, "the recorded minInSyncReplicas", rec.MinInSync, cmp.Or(h.MinInSync, old.MinInSync))
	Is(x, "whether the recorded set prolongs the lease", rec.ReplicaLease, h.ReplicaLease && h.Policy == ha.AckAll)
	x.Within("the recorded floor", int64(rec.Floor), Span{int64(old.Floor), int64(max(old.Floor, h.Floor))})
	var retained ha.IDs
	if len(rec.Set) < int(rec.MinInSync) && rec.MinInSync >= old.MinInSync {
		retained = slices.DeleteFunc(slices.Clone(old.History()), rec.Set.Has)
	}
	Lists(x, "the record's list of retained members", rec.Retained, retained, nil)
	for _, id := range rec.Set {
		Is(x, "whether each member of the set is electable", rec.Member(id).Electable, true)
	}
}

// entries gives a group's record before and after each log entry of the exchange, as far as the model has seen both.
func (x *Exchange) entries(cluster, group string) iter.Seq2[*controller.Record, *controller.Record] {
	return func(yield func(old, rec *controller.Record) bool) {
		for s := x.stateThen; s.next != nil; s = s.next {
			old, rec := s.recordOf(cluster, group), s.next.recordOf(cluster, group)
			if s.next.index == s.index+1 && old != nil && rec != nil && !yield(old, rec) {
				return
			}
		}
	}
}

// replacesLife demands that a new life neither goes on as master, nor inherits the right to lead without the old one's log.
func (x *Exchange) replacesLife(old, rec *controller.Record, h *wire.RegisterToControllerRequest) {
	was, is := old.Member(h.BrokerID), rec.Member(h.BrokerID)
	if !h.Known() || was == nil || !was.Registered || isRegistered(old, h.BrokerID, h.Identity) || !isRegistered(rec, h.BrokerID, h.Identity) {
		return
	}
	Is(x, "whether the record says that the master is lost", rec.Lost, old.Lost || old.Master == h.BrokerID)
	repeatsBoot := was.Store == h.Store && h.Boot <= was.BootFloor
	if is.Electable && (!was.Electable || was.Store != h.Store || repeatsBoot || h.Claim == ha.ClaimBroken) || repeatsBoot && !is.Reused || is.BootFloor < h.Boot {
		x.Wrong("the record trusts this life too much: %+v", *is)
	}
}

// leapt reports that the exchange has had a state which the model has not seen.
func (x *Exchange) leapt() bool {
	return x.controller.latest.index-x.stateThen.index >= uint64(len(x.states()))
}

func allowsRegistration(x *Exchange, h *wire.RegisterToControllerRequest) {
	if x.Answer.Head.Code == wire.CodeSuccess {
		x.controller.refused[h.BrokerName+" at "+h.BrokerAddress]--
	}
	x.inSomeState(x.committed, func(s *appliedState) {
		rec := s.recordOf(h.ClusterName, h.BrokerName)
		var m *controller.Member
		if rec != nil {
			m = rec.Member(h.BrokerID)
		}
		x.RefusesIf(Known(m == nil), wire.CodeBrokerNeedsRegister, "the id is unknown")
		rival := m != nil && m.Registered && !isRegistered(rec, h.BrokerID, h.Identity) && (m.Store != h.Store || h.Boot <= m.Boot)
		x.RefusesIf(Maybe(rival || h.Known() && h.Level < feature.Floor || rec != nil && h.Level < rec.Level || !x.truth.Unscripted), wire.CodeBrokerIDInvalid, "")
		got, ok := Header[wire.RegisterToControllerResponse](x)
		if !ok || m == nil {
			return
		}
		if !isRegistered(rec, h.BrokerID, h.Identity) || m.Addr != h.BrokerAddress || m.HAAddr != h.HAAddress || m.Learner != h.Learner || m.Replicas != h.TotalReplicas ||
			m.Class != h.Class || rec.Highest < max(h.HighestEpoch, h.LastEpoch) {
			x.Wrong("the record has another life or address: %+v", *m)
		}
		want := wire.RegisterToControllerResponse{ClusterName: h.ClusterName, BrokerName: h.BrokerName, MasterBrokerID: ha.NoBroker, MasterView: got.MasterView}
		if m.Reused {
			want.BootFloor = m.BootFloor
		}
		addr := x.describes(s, rec, got.MasterView)
		if master := rec.Member(rec.Master); master != nil && !rec.Lost {
			if alive := x.alive(rec, master); alive.Always || alive.Ever && got.MasterBrokerID != ha.NoBroker {
				want.MasterBrokerID, want.MasterAddress, want.MasterEpoch, want.SyncStateSetEpoch = rec.Master, addr, rec.Epoch, rec.SetEpoch
			}
		}
		OneOf(x, "the header", got, want)
		x.hasSet(rec)
	})
	for old, rec := range x.entries(h.ClusterName, h.BrokerName) {
		x.replacesLife(old, rec, h)
	}
}

// namesMaster judges the answer to a request for an election. It names the recorded master.
func (x *Exchange) namesMaster(s *appliedState, rec *controller.Record) {
	var got wire.ElectMasterResponse
	if err := x.Answer.Header(&got); err != nil || !rec.Elected() {
		x.Wrong("the group has no master, or the header does not decode: %v", err)
	}
	OneOf(x, "the header", got, wire.ElectMasterResponse{MasterBrokerID: rec.Master, MasterAddress: x.describes(s, rec, got.MasterView),
		MasterEpoch: rec.Epoch, SyncStateSetEpoch: rec.SetEpoch, MasterView: got.MasterView})
	body := wire.ElectMasterBody{SyncStateSet: rec.Set}
	if x.Answer.Head.Code == wire.CodeSuccess {
		body.Group = &wire.BrokerMemberGroup{Cluster: rec.Cluster, BrokerName: rec.Group, BrokerAddrs: map[int64]string{}}
		for _, m := range rec.Members {
			body.Group.BrokerAddrs[int64(m.ID)] = m.Addr
		}
	}
	x.hasBody(body)
}

// reelected reports that the group has got a new epoch during the exchange.
func (x *Exchange) reelected(rec *controller.Record) bool {
	old := x.stateThen.recordOf(rec.Cluster, rec.Group)
	return old == nil || old.Epoch < rec.Epoch
}

// allowsElection leaves to other judges who may be elected, and how long that may take.
func allowsElection(x *Exchange, h *wire.ElectMasterRequest) {
	x.ofGroup(x.committed, h.ClusterName, h.BrokerName, wire.CodeBrokerNeedsRegister, func(s *appliedState, rec *controller.Record) {
		m, master := rec.Member(h.BrokerID), rec.Member(rec.Master)
		x.RefusesIf(Known(h.DesignateElect && h.BrokerID == ha.NoBroker), wire.CodeInvalidRequest, "it designates nobody")
		x.RefusesIf(Known(h.BrokerID != ha.NoBroker && (m == nil || !m.Registered)), wire.CodeBrokerNeedsRegister, "that broker is not registered")
		needed := Maybe(master == nil || rec.Lost || rec.Doubted || h.DesignateElect || !x.alive(rec, master).Always || x.judge.FirstFault > 0)
		x.RefusesIf(needed, wire.CodeElectMasterFailed, "")
		x.RefusesIf(needed, wire.CodeMasterNotAvailable, "")
		if x.Answer.Head.Code == wire.CodeMasterStillExist {
			x.namesMaster(s, rec)
		} else if x.Succeeded() {
			x.namesMaster(s, rec)
			Is(x, "whether there was an election", x.reelected(rec), true)
			Is(x, "whether the designated broker has won", !h.DesignateElect || rec.Master == h.BrokerID, true)
		}
	})
}

// ofReplica judges an operator's request about a broker, or about any if the id is below 1.
func (x *Exchange) ofReplica(h *wire.ReplicaAction, allows func(s *appliedState, rec *controller.Record)) {
	x.ofGroup(0, h.ClusterName, h.BrokerName, wire.CodeBrokerMetadataNotExist, func(s *appliedState, rec *controller.Record) {
		x.RefusesIf(Known(h.BrokerID > 0 && rec.Member(h.BrokerID) == nil), wire.CodeInvalidRequest, "the group has no such broker")
		allows(s, rec)
	})
}

func allowsSwitch(x *Exchange, h *wire.ReplicaAction) {
	x.ofReplica(h, func(s *appliedState, rec *controller.Record) {
		x.RefusesIf(Maybe(true), wire.CodeElectMasterFailed, "") // a slave may lag, or another switch be under way
		if x.Succeeded() {
			x.namesMaster(s, rec)
			Is(x, "whether the wanted broker is master", rec.Master == h.BrokerID || h.BrokerID <= 0 && x.reelected(rec), true)
		}
	})
}

func consents(k wire.Consent) bool { return k.AcceptLoss && strings.TrimSpace(k.Reason) != "" }

// audited demands that the last state has a record of the exchange with the operator's reason.
func (x *Exchange) audited(k wire.Consent) {
	latest := x.controller.latest
	if latest == x.stateThen || !slices.ContainsFunc(latest.Audit, func(r wire.AuditRecord) bool { return r.Reason == k.Reason }) {
		x.Wrong("the audit log has no record of it")
	}
}

func allowsForcedElection(x *Exchange, h *wire.ReplicaAction) {
	x.ofReplica(h, func(s *appliedState, rec *controller.Record) {
		x.RefusesIf(Maybe(rec.Elected()), wire.CodeMasterStillExist, "")
		x.RefusesIf(Maybe(true), wire.CodeElectMasterFailed, "") // a lease may last
		x.RefusesIf(Maybe(!consents(h.Consent)), wire.CodeLossNotAccepted, "")
		if x.Succeeded() {
			x.namesMaster(s, rec)
			x.audited(h.Consent)
			Is(x, "whether the wanted broker was elected", x.reelected(rec) && (h.BrokerID <= 0 || rec.Master == h.BrokerID), true)
		}
	})
}

func allowsRebuild(x *Exchange, h *wire.ReplicaAction) {
	x.ofReplica(h, func(_ *appliedState, rec *controller.Record) {
		x.RefusesIf(Fact{Ever: true, Always: h.BrokerID <= 0 || h.BrokerID == rec.Master}, wire.CodeInvalidRequest, "it names no slave")
		x.RefusesIf(Known(!consents(h.Consent)), wire.CodeLossNotAccepted, "nobody has accepted the loss")
		if x.Succeeded() {
			x.audited(h.Consent)
		}
	})
}

func allowsClean(x *Exchange, h *wire.CleanBrokerDataRequest) {
	x.RefusesIf(Maybe(true), wire.CodeInvalidCleanBrokerData, "") // a broker may count as alive
	x.RefusesIf(Maybe(!consents(h.Consent)), wire.CodeLossNotAccepted, "")
	if !x.Succeeded() {
		return
	}
	x.audited(h.Consent)
	for text := range strings.SplitSeq(strings.TrimSuffix(h.IDs, ";"), ";") {
		has := Holds(x.states(), func(s *appliedState) bool {
			rec := s.recordOf(h.ClusterName, h.BrokerName)
			return rec != nil && (h.IDs == "" || rec.Member(ha.BrokerID(number(text))) != nil)
		})
		if !has.Ever || has.Always {
			x.SkipIf(x.leapt())
			x.Wrong("the record has not lost that broker")
		}
	}
}

func allowsNextID(x *Exchange, h *wire.NextBrokerIDRequest) {
	if !legalAtController(h.ClusterName) || !legalAtController(h.BrokerName) {
		x.refusesMalformed()
		return
	}
	x.inSomeState(x.committed, func(s *appliedState) {
		want := wire.NextBrokerIDResponse{ClusterName: h.ClusterName, BrokerName: h.BrokerName, NextBrokerID: 1}
		if rec := s.recordOf(h.ClusterName, h.BrokerName); rec != nil {
			want.NextBrokerID = rec.NextID
			Is(x, "whether the id is free", rec.Member(rec.NextID) == nil, true)
		}
		x.says(wire.EncodeExt(want), nil)
	})
}

func allowsApplyID(x *Exchange, h *wire.ApplyBrokerIDRequest) {
	x.inSomeState(x.committed, func(s *appliedState) {
		var holder *controller.Member
		if rec := s.recordOf(h.ClusterName, h.BrokerName); rec != nil {
			holder = rec.Member(h.AppliedBrokerID)
		}
		x.RefusesIf(Known(h.AppliedBrokerID < 1 || holder != nil && holder.CheckCode != h.RegisterCheckCode), wire.CodeBrokerIDInvalid, "the id is impossible or taken")
		if x.Succeeded() {
			Is(x, "whether the record has the id", holder != nil, true)
			x.says(wire.EncodeExt(wire.ApplyBrokerIDResponse{ClusterName: h.ClusterName, BrokerName: h.BrokerName}), nil)
		}
	})
}

func allowsSyncStateData(x *Exchange, groups *[]string) {
	got, ok := Body[wire.SyncStateData](x)
	if !ok {
		return
	}
	x.inSomeState(x.committed, func(s *appliedState) {
		want := wire.SyncStateData{ReplicasInfoTable: map[string]wire.ReplicasInfo{}}
		for _, name := range *groups {
			if rec := s.recordOf("", name); rec != nil {
				want.ReplicasInfoTable[name] = x.replicasOf(rec, got.ReplicasInfoTable[name])
			}
		}
		x.hasBody(want)
	})
}

// replicasOf takes from the answer whether a member is alive, where both are allowed.
func (x *Exchange) replicasOf(rec *controller.Record, got wire.ReplicasInfo) wire.ReplicasInfo {
	want := wire.ReplicasInfo{MasterBrokerID: rec.Master, MasterEpoch: rec.Epoch, SyncStateSetEpoch: rec.SetEpoch}
	for _, m := range rec.Members {
		state := wire.ReplicaState{BrokerName: rec.Group, BrokerID: m.ID, BrokerAddress: m.Addr, Alive: true}
		alive := x.alive(rec, &m)
		state.Alive = alive.Always || alive.Ever && !x.disconnected(rec, &m) && slices.Contains(slices.Concat(got.InSync, got.NotInSync), state)
		if m.ID == rec.Master {
			want.MasterAddress = m.Addr
		}
		if rec.Set.Has(m.ID) {
			want.InSync = append(want.InSync, state)
		} else {
			want.NotInSync = append(want.NotInSync, state)
		}
	}
	return want
}
