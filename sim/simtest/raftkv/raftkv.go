// Package raftkv is an example for simtest: a key-value store on etcd-raft, with four bugs that
// can be switched on.
package raftkv

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"lockstep/sim/simtest"
)

// Bugs are the switches.
type Bugs struct {
	AnswerBeforeSync bool // a server goes on without waiting for its log
	LocalReads       bool // a server that believes it leads answers reads by itself
	TrustsCache      bool // after a restart, a server takes a log that it can read and sync for durable
	AnswersRepeats   bool // a follower acknowledges a repeated append at once, although its sync may be under way
}

// Message is one of Raft's, a request or its answer.
type Message struct {
	Raft    []byte `json:",omitempty"`
	Request *Op    `json:",omitempty"`
	Answer  *Op    `json:",omitempty"`
}

// Op is a put, or a get if it has no Value. The answer to a get has the value that was read.
type Op struct {
	Client     string
	Number     int // rises with each operation of the client
	Key, Value string
}

// Servers are the members. Raft's id of each is its position plus one.
var Servers = []string{"s1", "s2", "s3"}

const tick = 50 * time.Millisecond

type server struct {
	env     *simtest.Env[Message]
	bugs    Bugs
	log     *wal
	raft    *raft.RawNode
	syncing bool
	values  map[string]string
	last    map[string]Op // each client's newest answer, so that no request is applied twice
}

// StartServer recovers a server from its disk.
func StartServer(env *simtest.Env[Message], bugs Bugs) (simtest.Node[Message], error) {
	s := &server{env: env, bugs: bugs, values: map[string]string{}, last: map[string]Op{}}
	var err error
	if s.log, err = openLog(env.Disk, bugs); err != nil {
		return nil, err
	}
	s.raft, err = raft.NewRawNode(&raft.Config{ID: uint64(slices.Index(Servers, env.Name) + 1), ElectionTick: 10, HeartbeatTick: 2,
		Storage: s.log, MaxSizePerMsg: 1 << 16, MaxInflightMsgs: 16, Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}})
	env.After(tick, s.tick)
	return s, err
}

func (s *server) tick() {
	s.env.After(tick, s.tick)
	s.raft.Tick()
	s.advance()
}

func (s *server) leads() bool { return s.raft.BasicStatus().RaftState == raft.StateLeader }

// Receive takes a peer's message or a client's request. Senders repeat what is dropped here.
func (s *server) Receive(from string, m Message) {
	var step pb.Message
	switch op := m.Request; {
	case op == nil && proto.Unmarshal(m.Raft, &step) == nil:
		if s.bugs.AnswersRepeats {
			s.answerRepeat(from, &step)
		}
		_ = s.raft.Step(&step)
	case op == nil || !s.leads():
	case op.Value == "" && s.bugs.LocalReads:
		op.Value = s.values[op.Key]
		s.env.Send(from, Message{Answer: op})
	default:
		data, _ := json.Marshal(op)
		_ = s.raft.Propose(data)
	}
	s.advance()
}

// answerRepeat acknowledges an append whose entries are in the log already.
func (s *server) answerRepeat(from string, m *pb.Message) {
	status := s.raft.BasicStatus()
	if m.GetType() != pb.MsgApp || len(m.Entries) == 0 || m.GetTerm() != status.GetTerm() {
		return
	}
	last := m.Entries[len(m.Entries)-1]
	if term, err := s.log.Term(last.GetIndex()); err == nil && term == last.GetTerm() {
		data, _ := proto.Marshal(&pb.Message{Type: new(pb.MsgAppResp), From: m.To, To: m.From, Term: m.Term, Index: last.Index})
		s.env.Send(from, Message{Raft: data})
	}
}

// advance stores what Raft has ready, and then acts on it.
func (s *server) advance() {
	for !s.syncing && s.raft.HasReady() {
		ready := s.raft.Ready()
		if err := s.log.save(ready); err != nil {
			s.env.Exit(err)
			return
		}
		wait := ready.MustSync && !s.bugs.AnswerBeforeSync
		if ready.MustSync {
			s.env.Sync(s.log.file, func(err error) {
				if err != nil {
					s.env.Exit(err)
				} else if wait {
					s.syncing = false
					s.finish(ready)
					s.advance()
				}
			})
		}
		if s.syncing = wait; !wait {
			s.finish(ready)
		}
	}
}

func (s *server) finish(ready raft.Ready) {
	status := s.raft.BasicStatus()
	s.env.Role(fmt.Sprintf("%s of term %d", status.RaftState.String()[len("State"):], status.GetTerm()), s.leads())
	for _, m := range ready.Messages {
		data, _ := proto.Marshal(m)
		s.env.Send(Servers[m.GetTo()-1], Message{Raft: data})
	}
	for _, e := range ready.CommittedEntries {
		if op := (Op{}); json.Unmarshal(e.GetData(), &op) == nil { // a new leader's entry is empty
			s.apply(op)
		}
	}
	s.raft.Advance(ready)
}

func (s *server) apply(op Op) {
	if op.Number > s.last[op.Client].Number {
		op.Value = cmp.Or(op.Value, s.values[op.Key])
		s.values[op.Key], s.last[op.Client] = op.Value, op
	}
	if answer := s.last[op.Client]; s.leads() {
		s.env.Send(op.Client, Message{Answer: &answer})
	}
}
