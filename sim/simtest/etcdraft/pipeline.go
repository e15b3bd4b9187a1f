package etcdraft

import (
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// pipeline holds the work of two threads of a real server: one writes the log, and one applies
// committed entries. With asynchronous writes they run beside each other. Otherwise one Ready
// passes through both before the next is taken.
type pipeline struct {
	writes        []write
	syncing       bool
	durableCommit uint64 // the commit index that a power loss cannot take back

	batches      []batch
	unapplied    int // entries that Raft has handed over, and the store has yet to apply
	stalledUntil time.Duration

	inReady bool // a Ready waits for its Advance
}

type write struct {
	change   *pb.Message
	mustSync bool
	done     func()
}

type batch struct {
	entries []entry
	done    func()
}

func (p *pipeline) idle() bool {
	return len(p.writes) == 0 && !p.syncing && len(p.batches) == 0 && !p.inReady
}

// work does all that needs no waiting.
func (s *server) work() {
	for busy := true; busy && !s.failed; {
		s.showRole()
		busy = s.takeReady() || s.writeLog() || s.applyBatch()
	}
	if !s.failed {
		s.answerReads()
	}
}

func (s *server) takeReady() bool {
	if s.inReady || !s.raft.HasReady() {
		return false
	}
	ready := s.raft.Ready()
	s.reads = append(s.reads, ready.ReadStates...)
	s.unapplied += len(ready.CommittedEntries)
	if !s.cluster.asyncWrites {
		s.queueInOrder(ready)
		return true
	}
	for _, m := range ready.Messages {
		s.route(fromRaft(m))
	}
	return true
}

// queueInOrder has a Ready written, then sent, then applied.
func (s *server) queueInOrder(ready raft.Ready) {
	s.inReady = true
	advance := func() {
		s.raft.Advance(ready)
		s.inReady = false
	}
	change := changeOf(fromRaft(ready.Snapshot), ready.Entries, ready.HardState)
	s.writes = append(s.writes, write{change, ready.MustSync || change.Snapshot != nil, func() {
		for _, m := range ready.Messages {
			s.send(fromRaft(m))
		}
		if len(ready.CommittedEntries) == 0 {
			advance()
		} else {
			s.batches = append(s.batches, batch{ready.CommittedEntries, advance})
		}
	}})
}

// route takes a message of a Ready with asynchronous writes.
func (s *server) route(m *pb.Message) {
	respond := func() {
		for _, response := range m.Responses {
			s.send(fromRaft(response))
		}
	}
	switch get(m.To) {
	case raft.LocalAppendThread:
		change := changeOf(m.Snapshot, m.Entries, toRaft(&pb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit}))
		s.writes = append(s.writes, write{change, len(m.Responses) > 0, respond})
	case raft.LocalApplyThread:
		s.batches = append(s.batches, batch{m.Entries, respond})
	default:
		s.send(m)
	}
}

// writeLog writes all changes that wait, with one sync.
func (s *server) writeLog() bool {
	if s.syncing || len(s.writes) == 0 {
		return false
	}
	writes := s.writes
	s.writes = nil
	for _, w := range writes {
		if !s.check(s.wal.append(w.change)) {
			return false
		}
		s.syncing = s.syncing || w.mustSync
	}
	finish := func() {
		for _, w := range writes {
			if snapshot := w.change.Snapshot; snapshot != nil {
				s.env.Reach(reachSnapshot)
				s.check(s.install(snapshot))
			}
			w.done()
		}
	}
	if !s.syncing {
		finish()
		return true
	}
	s.env.Sync(s.wal.file, func(err error) {
		if s.check(err) {
			s.syncing, s.durableCommit = false, s.wal.commit
			finish()
			s.work()
		}
	})
	return true
}

func (s *server) applyBatch() bool {
	if len(s.batches) == 0 || s.env.Uptime() < s.stalledUntil {
		return false
	}
	b := s.batches[0]
	s.batches, s.unapplied = s.batches[1:], s.unapplied-len(b.entries)
	for _, e := range b.entries {
		if !s.check(s.apply(e)) {
			return false
		}
	}
	b.done()
	return true
}
