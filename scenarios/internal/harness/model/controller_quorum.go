package model

import (
	"bytes"
	"slices"
	"strings"

	"lockstep/internal/ha"
	"lockstep/internal/health"
	"lockstep/internal/properties"
	"lockstep/node/controller"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/faultmodel"
)

// namesLeader judges whom a controller takes for the leader. It may know none unless all is calm.
func (x *Exchange) namesLeader(got string) {
	leader, since := x.leaderOf(x.controller.term)
	// A removed controller may never hear of its removal.
	member := !slices.ContainsFunc(append(x.otherControllers(), x.controller), func(c *controllerState) bool {
		_, votes := c.latest.VoterOf(x.controller.machine.Options().SelfID)
		return !votes && (c.leads || c == x.controller)
	})
	mustKnow := x.leading().Always || member && since < faultmodel.Lately(x.Asked) && x.quorumCalm()
	if leader != "" && x.termThen == x.controller.term && (got != "" || mustKnow) {
		Is(x, "the leader", got, leader)
	}
}

func allowsControllerMetadata(x *Exchange) {
	got, ok := Header[wire.ControllerMetadata](x)
	if !ok {
		return
	}
	Is(x, "the group", got.Group, x.controller.machine.Options().ControllerGroup)
	x.Within("the term", int64(got.Term), Span{int64(x.termThen), int64(x.controller.term)})
	OneOf(x, "whether it leads", got.IsLeader, x.leading().Ever, x.leading().Always)
	x.namesLeader(got.LeaderID)
	x.inSomeState(0, func(s *appliedState) {
		var must, may []string
		addrs := []string{""}
		for _, p := range x.peers(s) {
			may = append(may, p.Node+":"+p.Addr)
			if p.Node == got.LeaderID {
				addrs = append(without(addrs, ""), p.Addr)
			}
		}
		listed := strings.FieldsFunc(got.Peers, func(r rune) bool { return r == ';' })
		for _, v := range s.Voters {
			if is := func(peer string) bool { return strings.HasPrefix(peer, v.Node+":") }; slices.ContainsFunc(may, is) && !slices.ContainsFunc(listed, is) {
				must = append(must, v.Node)
			}
		}
		Lists(x, "the list of controllers", listed, must, may)
		OneOf(x, "the leader's address", got.LeaderAddress, addrs...)
	})
}

func allowsControllerHealth(x *Exchange) {
	got, ok := report[health.Controller](x)
	if !ok {
		return
	}
	for _, r := range got.Refused {
		broker := r.Group + " at " + r.Addr
		Is(x, "whether it has refused "+broker, x.controller.refused[broker] > 0, true)
	}
	x.inSomeState(0, func(s *appliedState) {
		want := health.Controller{Voter: got.Voter, Voters: got.Voters, Applied: s.index, SlowDisk: got.SlowDisk, Refused: got.Refused}
		_, member := s.VoterOf(x.controller.machine.Options().SelfID)
		if !member {
			want.Voter, want.Outside = false, got.Outside
		} else if x.allVote(s) {
			want.Voter, want.Voters = true, len(s.Voters)
		}
		for _, rec := range s.Groups {
			g := health.GroupRecord{Cluster: rec.Cluster, Name: rec.Group, Epoch: rec.Epoch, Members: map[ha.BrokerID]string{}}
			for _, m := range rec.Members {
				if m.Registered {
					g.Members[m.ID] = m.Addr
				}
			}
			if len(want.Groups) < len(got.Groups) && x.leading().Ever {
				g.Blocked = got.Groups[len(want.Groups)].Blocked
			}
			if len(g.Members) > 0 {
				want.Groups = append(want.Groups, g)
			}
		}
		OneOf(x, "the report", got, want)
	})
}

func allowsControllerStatus(x *Exchange) {
	got, ok := Body[wire.ControllerStatus](x)
	if !ok {
		return
	}
	leader := ""
	for _, m := range got.Members {
		if m.Role == wire.ControllerLeader {
			leader = m.ID
		}
	}
	x.namesLeader(leader)
	x.inSomeState(0, func(s *appliedState) {
		self := x.controller.machine.Options().SelfID
		want := wire.ControllerStatus{Cluster: s.Cluster, Detail: got.Detail, Applied: int64(s.index), Level: s.Level}
		if s.Cluster == "" { // it may have heard of the cluster that it waits for
			want.Cluster = got.Cluster
		}
		for _, setting := range s.Settings {
			want.Settings = append(want.Settings, setting.String())
		}
		want.Self = x.controllerMember(s, controller.Voter{Node: self, Store: got.Self.Store}, got.Self)
		want.Self.Role, want.Self.Reachable = "", true
		for i, v := range s.Voters {
			m := x.controllerMember(s, v, append(got.Members, make([]wire.ControllerMember, len(s.Voters))...)[i])
			if v.Node == self {
				m.Reachable = true
				want.Self = m
			}
			want.Members = append(want.Members, m)
		}
		x.hasBody(want)
	})
}

// allVote reports that no controller can be a learner: none was added, and none has had a reason to join again.
func (x *Exchange) allVote(s *appliedState) bool {
	return len(s.Added)+len(s.Removed) == 0 && !x.controllersTroubled()
}

// controllerMember takes from the answer what it may choose.
func (x *Exchange) controllerMember(s *appliedState, v controller.Voter, got wire.ControllerMember) wire.ControllerMember {
	want := wire.ControllerMember{ID: v.Node, Store: v.Store, Role: wire.ControllerVoter, Reachable: got.Reachable}
	for _, p := range x.peers(s) {
		if p.Node == v.Node && (want.Address == "" || p.Addr == got.Address) {
			want.Address, want.RaftAddress = p.Addr, p.Raft
		}
	}
	settled := x.allVote(s)
	if got.Role == wire.ControllerLeader || got.Role == wire.ControllerLearner && !settled {
		want.Role = got.Role
	}
	want.Reachable = got.Reachable || settled && x.quorumCalm()
	return want
}

func allowsControllerConfig(x *Exchange) {
	if !x.Succeeded() {
		return
	}
	got := strings.Split(strings.TrimSuffix(string(x.Answer.Body), "\n"), "\n")
	x.inSomeState(0, func(s *appliedState) {
		want := properties.Format(x.controller.machine.Options())
		for _, line := range got {
			key, list, _ := strings.Cut(line, "=")
			known := func(entry string) bool {
				return slices.ContainsFunc(x.peers(s), func(p controller.Peer) bool { return entry == p.Addr || entry == p.Node+"-"+p.Raft })
			}
			if (key == "controllerDLegerPeers" || key == "controllerRPCAddrs") && len(slices.DeleteFunc(strings.Split(list, ";"), known)) == 0 {
				want = append(want, line)
			}
		}
		Lists(x, "the configuration", got, want, nil)
		x.SkipIf(x.stateThen != x.controller.latest && !slices.Equal(x.stateThen.Settings, x.controller.latest.Settings))
	})
}

// changesAtRunTime has the keys that the manual names.
var changesAtRunTime = []string{"enableEarlyElection", "enableElectUncleanMaster", "firstElectionWaitMillis", "notifyBrokerRoleChanged",
	"notifyRetryMillis", "scanNotActiveBrokerInterval", "sessionCloseGraceMillis"}

func allowsControllerSettings(x *Exchange) {
	for line := range strings.Lines(string(x.Request.Body)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		x.RefusesIf(Known(!slices.Contains(changesAtRunTime, key)), wire.CodeNoPermission, "that key cannot change at run time")
		plain := value == "true" || value == "false"
		x.RefusesIf(Maybe(!plain), wire.CodeSystemError, "")
		inForce := slices.Contains(properties.Format(x.controller.machine.Options()), key+"="+value)
		if x.Answer.Head.Code == wire.CodeSuccess && plain && !inForce {
			x.SkipIf(x.leapt())
			x.Wrong("%s is not in force", key)
		}
	}
	x.Succeeded()
}

func (x *Exchange) hasVoter(id string) Fact {
	return Holds(x.states(), func(s *appliedState) bool {
		_, member := s.VoterOf(id)
		return member
	})
}

func allowsAddController(x *Exchange, h *wire.ControllerAction) {
	incomplete := h.ID == "" || h.Address == "" || h.RaftAddress == "" || h.Store == ""
	x.RefusesIf(Known(incomplete), wire.CodeInvalidRequest, "a name or an address is missing")
	x.inSomeState(0, func(s *appliedState) {
		v, member := s.VoterOf(h.ID)
		x.RefusesIf(Known(member && v.Store != h.Store), wire.CodeInvalidRequest, "that id is a member with another store")
		x.RefusesIf(Maybe(!x.truth.Unscripted), wire.CodeInvalidRequest, "")
		if x.Succeeded() {
			Is(x, "whether it is a member", member, true)
		}
	})
}

func allowsRemoveController(x *Exchange, h *wire.ControllerAction) {
	member := x.hasVoter(h.ID)
	x.RefusesIf(Maybe(member.Ever && !x.quorumCalm()), wire.CodeInvalidRequest, "") // the rest may be no majority
	x.RefusesIf(Fact{Ever: !member.Always, Always: !member.Ever && len(x.controller.latest.Removed) == 0}, wire.CodeInvalidRequest, "it has never been a member")
	x.RefusesIf(Maybe(h.ID == x.controller.machine.Options().SelfID), wire.CodeNotLeader, "") // it hands over first
	if x.Succeeded() {
		Is(x, "whether it is still a member", member.Always, false)
	}
}

func allowsTransfer(x *Exchange, h *wire.ControllerAction) {
	self := x.controller.machine.Options().SelfID
	stranger := x.hasVoter(h.ID).Not().And(Known(h.ID != "" && h.ID != self))
	x.RefusesIf(stranger, wire.CodeInvalidRequest, "that is no member")
	x.RefusesIf(Maybe(h.ID != self), wire.CodeInvalidRequest, "") // it may be out of reach
	if got, ok := Header[wire.ControllerAction](x); ok && (got.ID != h.ID && h.ID != "" || !x.hasVoter(got.ID).Ever && got.ID != self) {
		x.Wrong("allowed is only the wanted member")
	}
}

func allowsBackup(x *Exchange) {
	if !x.Succeeded() {
		return
	}
	got, err := controller.DecodeBackup(x.Answer.Body)
	if err != nil {
		x.Wrong("the backup does not decode: %v", err)
	}
	x.Within("its term", int64(got.Term), Span{int64(x.termThen), int64(x.controller.term)})
	x.inSomeState(x.committed, func(s *appliedState) {
		Is(x, "whether it has the present state", bytes.Equal(got.State.Encode(), s.Encode()), true)
	})
}

func allowsRecovery(x *Exchange, k *wire.Consent) {
	x.RefusesIf(Known(!consents(*k)), wire.CodeLossNotAccepted, "nobody has accepted the loss")
	x.RefusesIf(Fact{Ever: true, Always: x.leading().Always}, wire.CodeInvalidRequest, "the controllers have a leader")
	x.RefusesIf(Maybe(true), wire.CodeSystemBusy, "") // it may be writing its store
	x.Succeeded()
}

func allowsAudit(x *Exchange) {
	x.inSomeState(0, func(s *appliedState) {
		if x.Answer.Head.Code == wire.CodeNotLeader && s.Cluster != "" && x.Calm(x.name, x.Asked) {
			x.Wrong("each member may read the audit log")
		}
		spare := !x.spareInvited && x.truth.Unscripted && slices.Contains(x.controllerNodes[x.setup.Controllers:], x.name)
		x.RefusesIf(Fact{Ever: s.Cluster == "", Always: s.Cluster == "" && spare}, wire.CodeNotLeader, "it is no member")
		x.says(nil, wire.MarshalBody(wire.AuditLog{Records: s.Audit}))
	})
}

func allowsAuditNote(x *Exchange, h *wire.AuditNote) {
	x.RefusesIf(Known(!consents(h.Consent)), wire.CodeLossNotAccepted, "nobody has accepted the loss")
	if x.Succeeded() && !slices.ContainsFunc(x.controller.latest.Audit, func(r wire.AuditRecord) bool {
		return r.Action == h.Action && r.Target == h.Target && r.Reason == h.Reason && r.Risk == h.Risk
	}) {
		x.Wrong("the audit log has no record of it")
	}
}

func (x *Exchange) refusesIllegalRegister(h *wire.RegisterRequest) {
	x.RefusesIf(Known(h.Name == "" || max(len(h.Name), len(h.Value), len(h.From)) > longestText), wire.CodeInvalidRequest, "a text is missing or too long")
}

func allowsReadRegister(x *Exchange, h *wire.RegisterRequest) {
	x.refusesIllegalRegister(h)
	x.inSomeState(x.committed, func(s *appliedState) {
		value, written := s.register(h.Name)
		x.RefusesIf(Known(!written), wire.CodeRegisterNotExist, "the register was never written")
		x.says(wire.EncodeExt(wire.RegisterResponse{Value: value}), nil)
	})
}

func allowsWriteRegister(x *Exchange, h *wire.RegisterRequest) {
	x.refusesIllegalRegister(h)
	if x.Succeeded() {
		x.inSomeState(max(x.committed, x.stateThen.index)+1, func(s *appliedState) {
			value, _ := s.register(h.Name)
			Is(x, "the register", value, h.Value)
		})
	}
}

func allowsSwapRegister(x *Exchange, h *wire.RegisterRequest) {
	register := func(test func(value string, written bool) bool) Fact {
		f := Holds(x.states(), func(s *appliedState) bool { return test(s.register(h.Name)) })
		return Fact{f.Ever || x.leapt(), f.Always && !x.leapt()}
	}
	x.RefusesIf(register(func(_ string, written bool) bool { return !written && !h.Create }), wire.CodeRegisterNotExist, "the register was never written")
	x.RefusesIf(register(func(value string, written bool) bool { return written && value != h.From }), wire.CodeRegisterDiffers, "the register has another value")
	before := x.states()
	if x.Answer.Head.Code == wire.CodeSuccess && len(before) > 1 && !x.leapt() && !slices.ContainsFunc(before[:len(before)-1], func(s *appliedState) bool {
		value, written := s.register(h.Name)
		return written && value == h.From || !written && h.Create
	}) {
		x.Wrong("the register had another value")
	}
	allowsWriteRegister(x, h)
}
