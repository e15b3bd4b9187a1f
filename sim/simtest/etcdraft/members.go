package etcdraft

import (
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
)

func joint(members *pb.ConfState) bool { return len(members.VotersOutgoing) > 0 }

func votes(members *pb.ConfState, id uint64) bool {
	return slices.Contains(members.Voters, id) || slices.Contains(members.VotersOutgoing, id)
}

func belongs(members *pb.ConfState, id uint64) bool {
	return votes(members, id) || slices.Contains(members.Learners, id)
}

// hasQuorum reports whether the voters that meet a condition are a majority, in both halves of a joint configuration.
func hasQuorum(members *pb.ConfState, meets func(id uint64) bool) bool {
	for _, voters := range [][]uint64{members.Voters, members.VotersOutgoing} {
		others := slices.DeleteFunc(slices.Clone(voters), meets)
		if len(voters) > 0 && 2*len(others) >= len(voters) {
			return false
		}
	}
	return true
}

func describe(members *pb.ConfState) string {
	text := fmt.Sprint("voters ", members.Voters)
	if joint(members) {
		text += fmt.Sprint(" jointly with ", members.VotersOutgoing)
	}
	if learners := slices.Concat(members.Learners, members.LearnersNext); len(learners) > 0 {
		text += fmt.Sprint(", learners ", learners)
	}
	return text
}

// obey carries out a command if this server leads and the command fits its members. Raft
// ignores a change while an earlier one is not applied, so none is based on old members.
func (s *server) obey(c Command) {
	members := s.store.members
	if c.Action == campaign {
		_ = s.raft.Campaign() // Raft decides whether this server may
		return
	}
	if !s.leads() {
		return
	}
	if c.Action == transfer {
		s.raft.TransferLeader(members.Voters[c.Pick%len(members.Voters)])
		return
	}
	change := &pb.ConfChangeV2{}
	if !joint(members) {
		if change = s.cluster.changeFor(c, members); len(change.Changes) == 0 {
			return
		}
	} else if get(members.AutoLeave) {
		return
	}
	_ = s.raft.ProposeConfChange(toRaft(change)) // an empty change leaves a joint configuration
}

// changeFor is empty if the command does not fit. At least firstVoters voters stay.
func (o Options) changeFor(c Command, members *pb.ConfState) *pb.ConfChangeV2 {
	var outsiders []uint64
	for _, name := range servers {
		if !belongs(members, idOf(name)) {
			outsiders = append(outsiders, idOf(name))
		}
	}
	var spareVoters []uint64
	if len(members.Voters) > firstVoters {
		spareVoters = members.Voters
	}
	change := &pb.ConfChangeV2{}
	add := func(kind pb.ConfChangeType, among []uint64, n int) {
		for i := range min(n, len(among)) {
			change.Changes = append(change.Changes, singleChange(kind, among[(c.Pick+i)%len(among)]))
		}
	}
	switch c.Action {
	case addLearner:
		add(pb.ConfChangeAddLearnerNode, outsiders, 1)
	case promote:
		add(pb.ConfChangeAddNode, members.Learners, 1)
	case demote:
		add(pb.ConfChangeAddLearnerNode, spareVoters, 1)
	case remove:
		add(pb.ConfChangeRemoveNode, spareVoters, 1)
		if len(spareVoters) == 0 {
			add(pb.ConfChangeRemoveNode, members.Learners, 1)
		}
	case replace:
		n := 1
		if o.ReplaceMajority {
			n = 2
		}
		add(pb.ConfChangeAddNode, slices.Concat(members.Learners, outsiders), n)
		add(pb.ConfChangeRemoveNode, members.Voters, len(change.Changes))
	case swap:
		add(pb.ConfChangeAddNode, slices.Concat(members.Learners, outsiders), 1)
		add(pb.ConfChangeAddLearnerNode, members.Voters, len(change.Changes))
		change.Transition = field(pb.ConfChangeTransitionJointExplicit)
	}
	return change
}
