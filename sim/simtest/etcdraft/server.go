package etcdraft

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"lockstep/sim/simtest/kv"
)

const (
	tick          = 50 * time.Millisecond
	electionTicks = 10
	// snapshotTimeout is when a snapshot without an answer counts as lost.
	snapshotTimeout = 300 * time.Millisecond
	// applyStall is how long the state machine may stand still, as in a compaction of its own.
	applyStall = 2 * time.Second
	// replayStall is how long it may take to load after a start.
	replayStall = 1500 * time.Millisecond
)

// server is one incarnation of a member. Its handlers give their input to Raft, and then call work.
type server struct {
	env     *env
	cluster *cluster
	raft    *raft.RawNode
	wal     *wal
	store   *store
	failed  bool // the server exits when the handler returns
	pipeline

	ticks         int
	role          role
	puts          map[string]int   // by client, the number of the put that this server is to answer
	reads         []raft.ReadState // wait until the store has reached their index
	wantsSnapshot bool
}

// role is what a server has last told the simulator.
type role struct {
	name string
	term uint64
}

func startServer(e *env, c *cluster) (node, error) {
	s := &server{env: e, cluster: c, puts: map[string]int{}}
	var err error
	if s.wal, err = openWAL(e.Disk, firstSnapshot()); err != nil {
		return nil, err
	}
	s.durableCommit = s.wal.commit
	snapshot, err := s.wal.Snapshot()
	if err != nil {
		return nil, err
	}
	if err := s.install(fromRaft(snapshot)); err != nil {
		return nil, err
	}
	config := &raft.Config{
		ID:                        idOf(e.Name),
		ElectionTick:              electionTicks,
		HeartbeatTick:             2,
		Storage:                   s.wal,
		Applied:                   s.store.Index,
		AsyncStorageWrites:        c.asyncWrites,
		PreVote:                   c.preVote,
		CheckQuorum:               c.checkQuorum,
		StepDownOnRemoval:         true,
		MaxSizePerMsg:             1 << 16,
		MaxInflightMsgs:           16,
		MaxUncommittedEntriesSize: 1 << 10,
		Logger:                    &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	}
	if c.smallBatches {
		config.MaxSizePerMsg, config.MaxInflightMsgs, config.MaxInflightBytes = 1, 4, 256
	}
	if s.raft, err = raft.NewRawNode(config); err != nil {
		return nil, err
	}
	c.servers[e.Name] = s
	e.After(tick, s.tick)
	if c.slowReplay {
		s.stalledUntil = replayStall
	}
	s.work()
	return s, nil
}

// check ends the server after an error, and reports whether it goes on.
func (s *server) check(err error) bool {
	if err != nil {
		s.failed = true
		s.env.Exit(err)
	}
	return !s.failed
}

func (s *server) tick() {
	s.env.After(tick, s.tick)
	s.ticks++
	if s.ticks%electionTicks == 0 && s.env.Buggify("slow-apply") {
		s.stalledUntil = s.env.Uptime() + applyStall
	}
	s.raft.Tick()
	s.work()
	s.maybeCompact()
}

// Receive takes a message. Raft may drop a proposal or a read, and clients repeat those.
func (s *server) Receive(_ string, m Message) {
	switch {
	case m.Command != nil:
		s.obey(*m.Command)
	case m.Request != nil:
		s.request(*m.Request)
	default:
		s.step(m.Raft)
	}
	s.work()
}

func (s *server) request(op kv.Op) {
	data, err := json.Marshal(op)
	switch {
	case !s.check(err):
	case op.Value == "":
		s.cluster.beginRead(op)
		s.raft.ReadIndex(data)
	default:
		s.puts[op.Client] = max(s.puts[op.Client], op.Number)
		_ = s.raft.Propose(data)
	}
}

func (s *server) step(data []byte) {
	var m pb.Message
	if !s.check(unmarshal(data, &m)) {
		return
	}
	// Raft takes a snapshot's members at once. A change among older entries must not be applied on top of them.
	if get(m.Type) == pb.MsgSnap && s.unapplied > 0 {
		return
	}
	if get(m.Type) == pb.MsgTimeoutNow {
		s.env.Reach(reachTransfer)
	}
	_ = s.raft.Step(toRaft(&m)) // it refuses answers from a former member
}

// send gives a message to its receiver, which may be this server.
func (s *server) send(m *pb.Message) {
	to := get(m.To)
	if to == idOf(s.env.Name) {
		_ = s.raft.Step(toRaft(m)) // as in step
		return
	}
	if get(m.Type) == pb.MsgSnap {
		s.wantsSnapshot = true // a receiver refuses one from before it joined
		s.env.After(snapshotTimeout, func() { s.raft.ReportSnapshot(to, raft.SnapshotFailure) })
	}
	if data, err := marshal(m); s.check(err) {
		s.env.Send(nameOf(to), Message{Raft: data})
	}
}

func (s *server) answerReads() {
	s.reads = slices.DeleteFunc(s.reads, func(read raft.ReadState) bool {
		if read.Index > s.store.Index {
			return false
		}
		var op kv.Op
		if s.check(json.Unmarshal(read.RequestCtx, &op)) {
			s.cluster.endRead(s, op)
			op.Value = s.store.Values[op.Key]
			s.env.Send(op.Client, Message{Answer: &op})
		}
		return true
	})
}

func (s *server) leads() bool { return s.raft.BasicStatus().RaftState == raft.StateLeader }

// showRole tells the simulator where to aim its faults, and the cluster who leads.
func (s *server) showRole() {
	status, members := s.raft.BasicStatus(), s.store.members
	now := role{term: get(status.Term)}
	switch {
	case status.RaftState == raft.StateLeader:
		now.name = "leader"
	case status.RaftState != raft.StateFollower:
		now.name = "candidate"
	case votes(members, status.ID):
		now.name = "follower"
	case belongs(members, status.ID):
		now.name = "learner"
	}
	if now == s.role {
		return
	}
	s.role = now
	if now.name == "" {
		s.env.Role("", false)
		return
	}
	s.env.Role(fmt.Sprint(now.name, " in term ", now.term), s.leads())
	if s.leads() {
		s.cluster.elected(s, now.term)
	}
}

func (s *server) maybeCompact() {
	behind := s.store.Index - s.wal.snapshotIndex
	due := behind >= s.cluster.snapshotEvery || (behind > 0 && s.wantsSnapshot)
	if !due || s.failed || !s.idle() {
		return
	}
	s.wantsSnapshot = false
	if data, err := json.Marshal(s.store); s.check(err) {
		s.check(s.wal.compact(s.store.Index, s.store.members, data))
	}
}
