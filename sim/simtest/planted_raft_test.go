package simtest_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"lockstep/sim/simtest"
	"lockstep/storage/vfs"
)

// A small Raft with bugs to plant. Its state is a counter: the number of committed entries.

type bug string

const (
	noBug             bug = ""
	voteNotPersisted  bug = "vote not persisted"
	termNotPersisted  bug = "term not persisted"
	staleRead         bug = "stale read"
	commitsOldTerm    bug = "commits an entry of an old term"
	longestLogWins    bug = "longest log wins"
	countsVoteTwice   bug = "counts a vote twice"
	writesInPlace     bug = "overwrites its state in place"
	noDirectorySync   bug = "does not sync the directory"
	truncatesOnAppend bug = "truncates at a late append"
	countsLateVote    bug = "counts a vote of an earlier term"
	readsByWallClock  bug = "times its read lease by the wall clock"
	votesAfterWipe    bug = "votes after its disk was emptied"
	readsUnderLease   bug = "reads under a lease" // is correct, and the control of the one before
)

// A leader's lease ends this long after it sent an append. Its follower gives no vote for longer, despite any drift.
const readLease, voteEmbargo = 200 * time.Millisecond, 300 * time.Millisecond

type raftKind int

const (
	askVote raftKind = iota
	vote
	appendEntries
	appended
	increment
	read
	count
)

type raftMessage struct {
	Kind                 raftKind
	Term, Index, LogTerm int           `json:",omitempty"`
	Commit               int           `json:",omitempty"`
	Entries              []int         `json:",omitempty"` // their terms
	OK                   bool          `json:",omitempty"`
	Sent                 time.Duration `json:",omitempty"` // of an append, by the clock of the leader's lease
}

// raftTruth is the state of one world.
type raftTruth struct {
	leaders   map[int]string
	committed []int
	joined    map[string]bool // the operator's list of servers that have saved a state
	broken    error
}

type raftDisk struct {
	Term int
	Vote string
	Log  []int
}

type raftServer struct {
	raftDisk
	env      *simtest.Env[raftMessage]
	truth    *raftTruth
	bug      bug
	silent   bool // never calls Role
	peers    []string
	leads    bool
	votes    []string
	commit   int
	next     map[string]int
	match    map[string]int
	deadline time.Duration

	heard, leaseEnd time.Duration
}

// leaseClock is 0 on a server without leases.
func (s *raftServer) leaseClock() time.Duration {
	switch s.bug {
	case readsByWallClock:
		return time.Duration(s.env.Now().UnixNano())
	case readsUnderLease:
		return s.env.Uptime()
	}
	return 0
}

func (s *raftServer) start() error {
	text, err := vfs.ReadFile(s.env.Disk, "state")
	s.Log = []int{0}
	if err == nil {
		// What a crashed life has renamed may not be durable yet.
		err = errors.Join(json.Unmarshal(text, &s.raftDisk), s.env.Disk.SyncDir("."))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err != nil && s.truth.joined[s.env.Name] && s.bug != votesAfterWipe {
		return errors.New("the disk has lost this member's promises, so it must not take part")
	}
	s.postpone()
	every(s.env, 10*time.Millisecond, func() {
		if !s.leads && s.env.Uptime() > s.deadline {
			s.campaign()
		}
	})
	every(s.env, 100*time.Millisecond, s.replicate)
	return nil
}

func every[M any](env *simtest.Env[M], d time.Duration, f func()) {
	env.After(d, func() { every(env, d, f); f() })
}

func (s *raftServer) postpone() {
	s.deadline = s.env.Uptime() + time.Duration(300+s.env.Rand.IntN(300))*time.Millisecond
}

func (s *raftServer) save() bool {
	state := s.raftDisk
	switch s.bug {
	case voteNotPersisted:
		state.Vote = ""
	case termNotPersisted:
		state.Term = state.Log[len(state.Log)-1]
	}
	text, err := json.Marshal(state)
	switch s.bug {
	case writesInPlace:
		err = errors.Join(err, writeFile(s.env.Disk, "state", text), s.env.Disk.SyncDir("."))
	case noDirectorySync:
		if err = writeFile(s.env.Disk, "new", text); err == nil {
			err = s.env.Disk.Rename("new", "state")
		}
	default:
		err = vfs.WriteAtomic(s.env.Disk, "state", text)
	}
	if err != nil {
		s.env.Exit(err)
	} else if s.bug != noDirectorySync { // that one must be found by what it forgets
		s.truth.joined[s.env.Name] = true
	}
	return err == nil
}

func writeFile(disk vfs.FS, name string, text []byte) error {
	f, err := disk.Create(name)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(text, 0)
	return errors.Join(err, f.Sync(), f.Close())
}

func (s *raftServer) become(role string) {
	s.leads = role == "leader"
	if !s.silent {
		s.env.Role(fmt.Sprint(role, " of term ", s.Term), s.leads)
	}
}

func (s *raftServer) last() int { return len(s.Log) - 1 }

func (s *raftServer) campaign() {
	s.Term, s.Vote, s.votes = s.Term+1, s.env.Name, []string{s.env.Name}
	s.postpone()
	if s.save() {
		s.become("candidate")
		for _, p := range s.peers {
			s.env.Send(p, raftMessage{Kind: askVote, Term: s.Term, Index: s.last(), LogTerm: s.Log[s.last()]})
		}
	}
}

func (s *raftServer) replicate() {
	if s.leads {
		for _, p := range s.peers {
			s.sendEntries(p)
		}
	}
}

func (s *raftServer) sendEntries(to string) {
	const batch = 2
	n := s.next[to]
	s.env.Send(to, raftMessage{Kind: appendEntries, Term: s.Term, Index: n - 1, LogTerm: s.Log[n-1], Entries: s.Log[n:min(n+batch, len(s.Log))], Commit: s.commit,
		Sent: s.leaseClock()})
}

func (s *raftServer) Receive(from string, m raftMessage) {
	leased := s.leaseClock() > 0
	if leased && m.Kind == askVote && s.env.Uptime() < s.heard+voteEmbargo {
		return
	}
	if m.Term > s.Term {
		s.Term, s.Vote, s.votes = m.Term, "", nil
		s.become("follower")
		if !s.save() {
			return
		}
	}
	switch m.Kind {
	case askVote:
		s.onAskVote(from, m)
	case vote:
		s.onVote(from, m)
	case appendEntries:
		s.onAppend(from, m)
	case appended:
		s.onAppended(from, m)
	case increment:
		if s.leads {
			s.Log = append(s.Log, s.Term)
			if s.save() {
				s.replicate()
			}
		}
	case read:
		mayRead := s.bug == staleRead || (leased && s.leaseClock() < s.leaseEnd)
		if s.leads && mayRead && s.Log[s.commit] == s.Term {
			s.env.Send(from, raftMessage{Kind: count, Index: m.Index, Commit: s.commit})
		}
	}
}

func (s *raftServer) onAskVote(from string, m raftMessage) {
	current := m.LogTerm > s.Log[s.last()] || m.LogTerm == s.Log[s.last()] && m.Index >= s.last()
	if s.bug == longestLogWins {
		current = m.Index >= s.last()
	}
	if m.Term == s.Term && current && (s.Vote == "" || s.Vote == from) {
		s.Vote = from
		s.postpone()
		if s.save() {
			s.env.Send(from, raftMessage{Kind: vote, Term: s.Term})
		}
	}
}

func (s *raftServer) majority(n int) bool { return 2*n > len(s.peers)+1 }

func (s *raftServer) onVote(from string, m raftMessage) {
	old, twice := m.Term != s.Term && s.bug != countsLateVote, slices.Contains(s.votes, from) && s.bug != countsVoteTwice
	if s.votes == nil || old || twice {
		return
	}
	s.votes = append(s.votes, from)
	if !s.majority(len(s.votes)) {
		return
	}
	if other := s.truth.leaders[s.Term]; other != "" && other != s.env.Name {
		s.truth.broken = fmt.Errorf("%s and %s both lead term %d", other, s.env.Name, s.Term)
	}
	s.truth.leaders[s.Term], s.votes, s.next, s.match = s.env.Name, nil, map[string]int{}, map[string]int{}
	for _, p := range s.peers {
		s.next[p] = len(s.Log)
	}
	s.leaseEnd = 0
	s.become("leader")
	s.replicate()
}

func (s *raftServer) onAppend(from string, m raftMessage) {
	if m.Term == s.Term {
		s.votes, s.heard = nil, s.env.Uptime()
		s.become("follower")
		s.postpone()
	}
	if m.Term < s.Term || m.Index > s.last() || s.Log[m.Index] != m.LogTerm {
		s.env.Send(from, raftMessage{Kind: appended, Term: s.Term, Index: min(max(m.Index-1, 0), s.last())})
		return
	}
	end := m.Index + len(m.Entries)
	known := end <= s.last() && slices.Equal(s.Log[m.Index+1:end+1], m.Entries)
	if !known || s.bug == truncatesOnAppend && end < s.last() {
		s.Log = append(s.Log[:m.Index+1], m.Entries...)
		if !s.save() {
			return
		}
	}
	s.commitTo(min(m.Commit, end))
	s.env.Send(from, raftMessage{Kind: appended, Term: s.Term, Index: end, OK: true, Sent: m.Sent})
}

func (s *raftServer) onAppended(from string, m raftMessage) {
	if !s.leads || m.Term != s.Term {
		return
	}
	if m.OK {
		s.match[from] = max(s.match[from], m.Index)
		s.leaseEnd = max(s.leaseEnd, m.Sent+readLease) // one follower makes a majority of three
	}
	next := max(m.Index, s.match[from]) + 1
	moved := next != s.next[from]
	s.next[from] = next
	have := 1
	for _, p := range s.peers {
		if s.match[p] >= m.Index {
			have++
		}
	}
	if s.majority(have) && (s.Log[m.Index] == s.Term || s.bug == commitsOldTerm) {
		s.commitTo(m.Index)
	}
	if moved && next <= s.last() {
		s.sendEntries(from)
	}
}

func (s *raftServer) commitTo(index int) {
	for t := s.truth; s.commit < index; {
		s.commit++
		if s.commit == len(t.committed) {
			t.committed = append(t.committed, s.Log[s.commit])
		} else if t.committed[s.commit] != s.Log[s.commit] {
			t.broken = fmt.Errorf("%s commits another entry at %d", s.env.Name, s.commit)
		}
	}
}

// raftClient notes in each read what was committed when it began.
type raftClient struct{ truth *raftTruth }

func (c raftClient) Receive(from string, m raftMessage) {
	if m.Commit < m.Index {
		c.truth.broken = fmt.Errorf("%s reads %d after %d were committed", from, m.Commit, m.Index)
	}
}

func raftTest(b bug, size int, silent bool) simtest.Test[raftMessage] {
	servers := []string{"s1", "s2", "s3", "s4", "s5"}[:size]
	return simtest.Test[raftMessage]{Servers: servers, Clients: []string{"c"}, NewWorld: func() simtest.World[raftMessage] {
		truth := &raftTruth{leaders: map[int]string{}, committed: []int{0}, joined: map[string]bool{}}
		committedInFaults := 0
		return simtest.World[raftMessage]{
			Start: func(env *simtest.Env[raftMessage]) (simtest.Node[raftMessage], error) {
				if strings.HasPrefix(env.Name, "s") {
					peers := slices.DeleteFunc(slices.Clone(servers), func(name string) bool { return name == env.Name })
					s := &raftServer{env: env, truth: truth, bug: b, silent: silent, peers: peers}
					return s, s.start()
				}
				every(env, 60*time.Millisecond, func() {
					if !env.FaultsOver() {
						committedInFaults = len(truth.committed)
					}
					env.Send(servers[env.Rand.IntN(size)], raftMessage{Kind: increment + raftKind(env.Rand.IntN(2)), Index: len(truth.committed) - 1})
				})
				return raftClient{truth}, nil
			},
			Invariant: func(map[string]simtest.Node[raftMessage]) error { return truth.broken },
			Eventually: func(map[string]simtest.Node[raftMessage]) error {
				if len(truth.committed) == committedInFaults {
					return errors.New("nothing is committed")
				}
				return nil
			}}
	}}
}
