package consensus

import (
	"fmt"
	"slices"
	"strings"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"lockstep/internal/invariant"
	"lockstep/internal/metric"
	"lockstep/node"
	"lockstep/node/controller/internal/config"
	"lockstep/node/controller/internal/env"
	"lockstep/node/controller/internal/peers"
	"lockstep/node/controller/internal/state"
	"lockstep/node/internal/raftnode"
	"lockstep/node/internal/suspicion"
	"lockstep/storage/raftstore"
)

// Raft is this controller's member of the Raft group. It alone changes the replicated state.
type Raft struct {
	env    *env.Env
	o      *config.Options
	state  *state.State
	Local  *peers.Membership
	mesh   *peers.Mesh
	duties Duties

	configured config.Options // o without the run-time settings
	recovering *env.Request   // the request for a recovery, which is answered when the new cluster is durable
	loaded     bool           // the store held a membership when this controller started
	restarted  bool           // loaded, and no recovery has founded another cluster since; the store may have forgotten promises
	discarded  string         // why the store is given up; "" while it is not
	Why        string         // what an empty controller waits for, or why it is refused

	Applied     uint64 // the index of the last entry that the state covers
	appliedTerm uint64 // the term of that entry
	// replayed is the index up to which an earlier incarnation, or the sender of a snapshot, may have applied the
	// log. Those entries emit no events again.
	replayed uint64

	rn      *raftnode.Node      // nil until this controller is a member
	log     *raft.MemoryStorage // the durable entries; an append enters it when the store has finished it
	Conf    *pb.ConfState
	Leader  uint64 // the leader's Raft id, or 0 if none is known
	term    uint64
	lead    *leadership // nil unless this node leads
	store   storeLane
	saving  bool   // a snapshot of this node is being written
	snapped uint64 // the index of its newest durable snapshot
	changed uint64 // the index of the newest membership change applied

	guard    *raftnode.Guard
	doubt    logDoubt
	diverged divergedPeers
	// matched is the newest acknowledgement that this controller has sent since it started. It holds the leader's
	// term, and the index up to which their logs are equal.
	matched raftnode.Position
	hasLed  bool // this controller has led since it started

	transfers suspicion.Backoff // slows down repeated transfers of the leadership to followers that hear more brokers
	pending   []*proposal       // in order of proposal
	sequence  uint64            // numbers this controller's proposals
	Commits   metric.Histogram  // the time from a proposal until it is applied
	reads     []*read           // waiting for a read barrier, in order of arrival
	rounds    []round           // read barriers under way
	roundSeq  uint64

	NextTick node.Time
	silence  int // at least the number of ticks since the leader was last heard
}

// NewRaft returns a member that knows no cluster yet.
func NewRaft(en *env.Env, mesh *peers.Mesh, duties Duties) *Raft {
	return &Raft{env: en, o: en.Options, state: en.State, Local: mesh.Local, mesh: mesh, duties: duties, configured: *en.Options}
}

// Load restores a member from its store.
func (rf *Raft) Load(rec raftstore.Recovered) error {
	id := rec.Identity.RaftID
	if rec.Snapshot != nil {
		stored, err := state.DecodeState(rec.Snapshot.Data)
		if err != nil {
			return fmt.Errorf("controller store: snapshot at %d: %w", rec.Snapshot.Index, err)
		}
		v, ok := stored.VoterOf(rf.o.SelfID)
		if !ok && stored.RemovedAs(rf.o.SelfID) != 0 {
			return fmt.Errorf("controller %s %s", rf.o.SelfID, peers.RemovedRemedy)
		}
		if !ok || v.Store != rec.Identity.Store {
			return fmt.Errorf("controller store: the cluster knows %s with another store than this one (%s): it was replaced; "+
				"move controllerStorePath away, and it rejoins as a new member", rf.o.SelfID, rec.Identity.Store)
		}
		if err := rf.sameNodes(&stored); err != nil {
			return err
		}
		id = v.RaftID
	}
	if id == 0 {
		return fmt.Errorf("controller store: it holds a log but no membership: move controllerStorePath away, and it rejoins as a new member")
	}
	rf.Local.RaftID, rf.loaded, rf.restarted = id, true, true
	return rf.startRaft(rec)
}

// sameNodes refuses a configuration that names other controllers than the cluster
// has, unless an operator has changed them: a controller that looked for the wrong
// ones would wait for a quorum for ever.
func (rf *Raft) sameNodes(s *state.State) error {
	var members, configured []string
	for _, v := range s.Voters {
		members = append(members, v.Node)
	}
	for _, p := range rf.o.Peers {
		configured = append(configured, p.Node)
	}
	slices.Sort(members)
	slices.Sort(configured)
	if s.Reconfigured() || slices.Equal(members, configured) {
		return nil
	}
	return fmt.Errorf("controllerDLegerPeers names %s, the cluster of this controller's store has %s: name exactly those; "+
		"it learns of added and removed controllers from the others", strings.Join(configured, ", "), strings.Join(members, ", "))
}

// campaignIfAlone stands for election at once if this controller is the only voter. It need not wait for a time-out.
func (rf *Raft) campaignIfAlone() {
	if rf.rn != nil && len(rf.Conf.GetVoters()) == 1 && rf.Conf.GetVoters()[0] == rf.Local.RaftID {
		rf.campaign()
	}
}

func (rf *Raft) campaign() {
	err := rf.rn.Campaign()
	invariant.That(err == nil, "raft refused to campaign: %v", err)
}

// SettleStop ends a controller that is asked to stop. A leader first hands its leadership to a follower, and waits for
// that until env.StopBy.
func (rf *Raft) SettleStop(now node.Now) {
	if !rf.env.Stopping || rf.env.Exit != nil {
		return
	}
	if rf.lead != nil && now.Mono < rf.env.StopBy {
		to := rf.rn.Transferee(func(id uint64, pr tracker.Progress) bool { return pr.RecentActive && rf.verified(id) })
		if to != 0 {
			if !rf.lead.transferring {
				rf.lead.transferring = true
				rf.rn.TransferLeader(to)
				for rf.DrainRaft(now) {
				}
			}
			return
		}
	}
	rf.env.Leave(node.ExitClean, "stopped")
}

// leadership is Raft's side of one term of leading.
type leadership struct {
	term         uint64
	since        node.Time // when the term began, on this node's clock
	ticks        int       // how many ticks the term has lasted
	transferring bool      // SettleStop has begun to hand the leadership on
	nextTransfer node.Time // the earliest time to offer the leadership again
	offered      []uint64  // the Raft ids that nextTransferee has tried
	changeAt     node.Time // the earliest time to propose another membership change
}

// endLeadership forgets a term. Requests that wait for a barrier are answered "not
// leader"; proposals stay, because they may still commit and be answered.
func (rf *Raft) endLeadership() {
	rf.duties.EndTerm()
	rf.lead = nil
	for _, r := range rf.reads {
		rf.NotLeader(r.Session, r.Frame)
	}
	rf.reads, rf.rounds = nil, nil
}
