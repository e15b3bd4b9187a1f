package explore

import (
	"crypto/rand"
	"slices"
	"testing"

	"lockstep/internal/ha"
	"lockstep/internal/search"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/internal/raftnode"
	"lockstep/node/wire"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// The search of DLedger mode runs member 1 of three. Members 2 and 3 are a model of Raft that never
// forgets anything. Each write, sync and cut of the log and each save of the vote is a step of its
// own, and the member may crash between any two steps.

const member ha.BrokerID = 1

const maxTerms = 8

const (
	votes        mark = "the member grants a vote"
	acknowledges mark = "the member acknowledges an entry"
	leads        mark = "the member becomes the leader"
	cuts         mark = "the member cuts its log"
	recovers     mark = "a new store restarts with its vote"
	losesWrites  mark = "the power fails between a write and its sync"
)

// raftBudgets bound the steps of a search.
type raftBudgets struct {
	campaigns budget // of a peer
	entries   budget // that a peer appends, beside the first of its term
	appends   budget // that reach the member
	handOvers budget // of the leadership to the member
	answers   budget // of a peer to the member's requests
	messages  budget
	crashes   budget
	wipes     budget // restarts on an empty disk
	returns   budget // restarts on the disk that the empty one has replaced, or on the backup
	absences  budget // restarts after which one peer cannot be reached
	waits     budget // for longer than a restarted member waits for its peers
}

// diskPace says which operations of the disk are steps.
type diskPace uint8

const (
	syncedWrites diskPace = iota // one operation writes and syncs, as it does for small writes
	lateSyncs                    // each sync is an operation of its own
	instantDisk                  // none: the scope is about votes after a loss, and spends its states there
)

type raftScope struct {
	name  string
	depth depth
	disk  diskPace
	// backup makes a copy of the disk before the first step, which may return.
	backup bool
	raftBudgets
	reaches []mark
}

var raftScopes = []raftScope{
	{name: "dledger-follows", depth: small, disk: lateSyncs,
		raftBudgets: raftBudgets{entries: 1, appends: 2, crashes: 1}, reaches: []mark{acknowledges, losesWrites}},
	{name: "dledger-votes", depth: small,
		raftBudgets: raftBudgets{campaigns: 2, crashes: 1}, reaches: []mark{votes}},
	{name: "dledger-leads", depth: small,
		raftBudgets: raftBudgets{handOvers: 1, answers: 4, crashes: 1}, reaches: []mark{leads}},
	{name: "dledger-wiped", depth: small,
		raftBudgets: raftBudgets{appends: 1, crashes: 2, wipes: 1}, reaches: []mark{recovers}},

	{name: "dledger-acknowledges-a-send", depth: medium, disk: lateSyncs,
		raftBudgets: raftBudgets{handOvers: 1, answers: 6, messages: 1, crashes: 1}, reaches: []mark{sendSucceeds, losesWrites}},
	{name: "dledger-votes-and-follows", depth: medium,
		raftBudgets: raftBudgets{campaigns: 1, entries: 1, appends: 2, crashes: 1}, reaches: []mark{votes, acknowledges}},
	{name: "dledger-wiped-votes", depth: medium, disk: instantDisk,
		raftBudgets: raftBudgets{campaigns: 1, entries: 1, appends: 1, crashes: 1, wipes: 1, absences: 1, waits: 1}, reaches: []mark{votes}},
	{name: "dledger-restored", depth: medium, disk: instantDisk, backup: true,
		raftBudgets: raftBudgets{campaigns: 2, entries: 1, appends: 1, crashes: 1, returns: 1}, reaches: []mark{votes}},

	{name: "dledger-deposed", depth: large,
		raftBudgets: raftBudgets{handOvers: 1, answers: 1, campaigns: 1, entries: 1, appends: 1, crashes: 1}, reaches: []mark{leads, cuts}},
	{name: "dledger-old-disk-returns", depth: large, disk: instantDisk,
		raftBudgets: raftBudgets{campaigns: 1, entries: 1, appends: 1, crashes: 2, wipes: 1, returns: 1, waits: 1}, reaches: []mark{votes}},
}

// zeros is the source of Raft's jitter, so that a step has one outcome.
type zeros struct{}

func (zeros) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}

func TestDLedger(t *testing.T) {
	random := rand.Reader
	rand.Reader = zeros{}
	defer func() { rand.Reader = random }()
	for _, s := range raftScopes {
		explore(t, s.name, s.depth, s.reaches, func(reached marks) search.System { return newRaftGroup(s, reached) })
	}
}

// raftGroup is one state of the search.
type raftGroup struct {
	host
	left     raftBudgets
	reached  marks
	peers    [2]peer
	settings string // that all members share, as the member states them
	// lastStatus is what the member has last said of itself.
	lastStatus status
	pace       diskPace
	// restarted says that the member has not heard from Raft since a restart.
	restarted bool

	terms        [maxTerms]term
	committedEnd ha.LogOffset
	// promised is the last committed entry that the member has vouched for, and
	// promisedTerm the highest term in which it has voted or acknowledged.
	promised     raftnode.Position
	promisedTerm ha.MasterEpoch
	standsWith   raftnode.Position // where its log ended when it last asked for votes
	// messageEnd is where the log ended behind the client's last message, and succeeded that it was acknowledged.
	messageEnd ha.LogOffset
	succeeded  bool

	stores     uint64   // how many the member has had
	oldDisk    *vfs.Mem // the one that a wipe has replaced, or the backup
	rolledBack bool     // the old disk has returned, and knows nothing of later promises
}

// term is what has truly happened in one term.
type term struct {
	leader    ha.BrokerID
	start     raftnode.Position // where its leader's log ended at the election
	committed storage.RaftIndex // the last entry of this term that a majority has held, or 0
	vote      ha.BrokerID       // of the member
	// stored is how much of the log each peer has taken in this term, if the member leads it.
	stored [2]int
}

// newRaftGroup founds a group in which member 2 leads term 1, and all hold its first entry.
func newRaftGroup(s raftScope, reached marks) *raftGroup {
	g := &raftGroup{reached: marks{}, pace: instantDisk, stores: 1}
	g.host = newHost(g)
	o := &g.options
	o.Mode, o.DLegerPeers, o.DLegerSelfID = broker.ModeDLedger, "n0-h1:3;n1-h2:3;n2-h3:3", "n0"
	if s.disk == lateSyncs {
		o.MaxSyncedWrite = 0
	}
	for i := range g.peers {
		g.peers[i] = peer{id: member + 1 + ha.BrokerID(i), generations: storage.RaftGenerations{1: 1, 2: 1}}
	}
	leader, other := &g.peers[0], &g.peers[1]
	for _, step := range []func(){
		func() { g.start(g.stores) },
		g.greetAll,
		g.greetAll,
		func() {
			leader.term, leader.vote = 1, leader.id
			g.votesFor(other, leader)
			g.copyLog(leader, other)
			g.sendAppend(leader)
		},
	} {
		step()
		g.settleAndCheck()
	}
	search.Require(g.promised.Index == 1, "the group does not form: %v", g.broker.Conditions())
	if s.backup {
		g.oldDisk = g.disk.CrashClone(vfs.ProcessExit, nil)
	}
	g.left, g.reached, g.pace = s.raftBudgets, reached, s.disk
	return g
}

// Steps implements search.System.
func (g *raftGroup) Steps() []search.Step {
	l := stepList{after: g.settleAndCheck}
	if g.broker == nil {
		g.restartSteps(&l) // what the peers do meanwhile, they can do before the crash or after the restart
		return l.steps
	}
	for lane, ops := range g.lanes {
		if len(ops) > 0 {
			l.add(func() { g.complete(lane) }, "the member's disk %s", delayed[ops[0].Kind])
		}
	}
	for i := range g.peers {
		g.peerSteps(&l, &g.peers[i], &g.peers[1-i])
	}
	if g.broker.Status().Writable {
		l.addBounded(&g.left.messages, func() {
			g.produce()
			g.settle()
			g.messageEnd = g.broker.Status().End
		}, "a producer sends a message")
	}
	if g.restarted {
		l.addBounded(&g.left.waits, g.wait, "six election time-outs pass")
	}
	l.addBounded(&g.left.crashes, func() { g.stop(vfs.PowerLoss) }, "the member loses power")
	if g.pace == lateSyncs { // otherwise nothing is written and unsynced
		l.addBounded(&g.left.crashes, func() { g.stop(vfs.ProcessExit) }, "the member is killed")
	}
	return l.steps
}

// delayed names the operations that are steps. Of the small files, only the vote's is one.
var delayed = map[storage.OpKind]string{
	storage.OpAppend:   "writes to the log",
	storage.OpSync:     "syncs the log",
	storage.OpTruncate: "cuts the log",
	storage.OpSave:     "saves the vote",
}

func (g *raftGroup) delays(op *storage.Op) bool {
	g.reached[cuts] = g.reached[cuts] || op.Kind == storage.OpTruncate
	if op.Kind == storage.OpSave && op.Name != storage.NameRaftVote {
		return false
	}
	return g.pace != instantDisk && delayed[op.Kind] != ""
}

// wait outlasts the guard of a restarted member. The peers only keep their connections alive.
func (g *raftGroup) wait() {
	const timeOuts, ticksEach = 6, 10
	for range timeOuts * ticksEach {
		g.pass(g.options.DLegerElectionTimeout / ticksEach)
		g.settle()
	}
}

func (g *raftGroup) stop(kind vfs.CrashKind) {
	status := g.broker.Status()
	g.reached[losesWrites] = g.reached[losesWrites] || (kind == vfs.PowerLoss && status.Durable < status.Written)
	g.crash(kind)
	for i := range g.peers {
		p := &g.peers[i]
		p.dialledBy, p.dialling, p.inbox, p.absent = 0, 0, nil, false
	}
}

func (g *raftGroup) restartSteps(l *stepList) {
	add := func(b *budget, change func(), how string) {
		restart := func() {
			change()
			g.restart()
		}
		l.addBounded(b, restart, "the member restarts%s", how)
		for i := range g.peers {
			if p := &g.peers[i]; g.left.absences > 0 {
				l.addBounded(b, func() {
					g.left.absences--
					p.absent = true
					restart()
				}, "the member restarts%s, and cannot reach member %d", how, p.id)
			}
		}
	}
	add(new(budget(1)), func() {}, "")
	add(&g.left.wipes, func() {
		g.stores++
		if g.left.returns > 0 {
			g.oldDisk = g.disk
		}
		g.disk = vfs.NewMem(vfs.MemOptions{})
	}, " on an empty disk")
	if g.oldDisk != nil {
		add(&g.left.returns, func() { g.disk, g.oldDisk, g.rolledBack = g.oldDisk, nil, true }, " on its old disk")
	}
}

// restart checks that a store which keeps its vote has kept every promise.
func (g *raftGroup) restart() {
	recovered := g.start(g.stores)
	g.restarted = g.left.waits > 0
	search.Require(recovered.Raft != nil, "the store does not open: %+v", recovered.Hole)
	vote, entries := recovered.Raft.Vote, recovered.Raft.Entries
	if !vote.Intact || recovered.Claim != ha.ClaimHolds || g.rolledBack {
		return
	}
	g.reached[recovers] = g.reached[recovers] || g.stores > 1
	holds := slices.ContainsFunc(entries, func(e storage.RaftEntry) bool { return positionOf(e) == g.promised })
	search.Require(holds || uint64(entries[0].Index) > g.promised.Index,
		"the store keeps its vote, and lacks the committed entry %d, which the member has acknowledged", g.promised.Index)
	known := max(vote.Term, entries[len(entries)-1].Term)
	search.Require(known >= g.promisedTerm, "the store keeps its vote, and has forgotten term %d", g.promisedTerm)
	if g.terms[known].vote != 0 {
		search.Require(vote.Term == known && vote.For != 0, "the store has forgotten its vote of term %d", known)
	}
}

func positionOf(e storage.RaftEntry) raftnode.Position {
	return raftnode.Position{Term: uint64(e.Term), Index: uint64(e.Index)}
}

// noteVote records a vote of the member that has reached a peer.
func (g *raftGroup) noteVote(t ha.MasterEpoch, candidate ha.BrokerID) {
	earlier := g.terms[t].vote
	search.Require(earlier == 0 || earlier == candidate, "the member votes for %d and for %d in term %d", earlier, candidate, t)
	g.terms[t].vote, g.promisedTerm = candidate, max(g.promisedTerm, t)
}

func (g *raftGroup) noteLeader(t ha.MasterEpoch, id ha.BrokerID, start raftnode.Position) {
	search.Require(g.terms[t].leader == 0 || g.terms[t].leader == id, "term %d has two leaders", t)
	g.terms[t].leader, g.terms[t].start = id, start
}

// noteCommit records that a majority holds an entry in the entry's own term.
func (g *raftGroup) noteCommit(e storage.RaftEntry) {
	g.terms[e.Term].committed = max(g.terms[e.Term].committed, e.Index)
	g.committedEnd = max(g.committedEnd, e.End)
}

// notePromise records a commit to which the member has contributed.
func (g *raftGroup) notePromise(e storage.RaftEntry) {
	g.noteCommit(e)
	if g.promised.Before(positionOf(e)) {
		g.promised = positionOf(e)
	}
}

func (g *raftGroup) settleAndCheck() {
	if g.broker == nil {
		return
	}
	g.settle()
	if g.stores > 1 { // a new store waits until its peers have noted it
		g.greetAll()
	}
	status := g.broker.Status()
	if status.Serving || status.Role == "master in promotion" {
		g.reached[leads] = true
		g.noteLeader(status.Epoch, member, g.standsWith)
		g.noteLeadersCommits(status)
	}
	search.Require(status.Confirm <= g.committedEnd, "the member shows consumers an entry that is not committed")
	search.Require(!g.succeeded || g.messageEnd <= g.committedEnd, "the member acknowledges a message that is not committed")
	g.succeeded = false
	for t, earlier := range g.terms {
		committed := raftnode.Position{Term: uint64(t), Index: uint64(earlier.committed)}
		for _, later := range g.terms[t+1:] {
			lacks := earlier.committed != 0 && later.leader != 0 && later.start.Before(committed)
			search.Require(!lacks, "member %d leads without the committed entry %d of term %d", later.leader, committed.Index, t)
		}
	}
}

// noteLeadersCommits takes the leading member at its word that it holds what it confirms, if a peer holds that too.
func (g *raftGroup) noteLeadersCommits(status broker.Status) {
	for _, p := range g.peers {
		for _, e := range p.log {
			if e.Term == status.Epoch && e.End <= status.Confirm {
				g.notePromise(e.RaftEntry)
			}
		}
	}
}

func (g *raftGroup) dialled(d node.Dial) {
	p := g.peer(ha.BrokerID(d.Addr[1] - '0'))
	if p.absent {
		g.disconnect(d.Session)
		return
	}
	p.dialledBy = d.Session
	g.connect(d.Session, wire.Raft)
}

func (g *raftGroup) sent(to node.SessionID, f *wire.Frame) {
	if to == clientSession {
		g.succeeded = g.succeeded || f.Head.Code == wire.CodeSuccess
		g.reached[sendSucceeds] = g.reached[sendSucceeds] || g.succeeded
	}
	for i := range g.peers {
		if p := &g.peers[i]; to == p.dialledBy || to == p.dialling {
			g.peerReceives(p, f)
		}
	}
}

func (g *raftGroup) closed(node.SessionID) { search.Require(false, "the member hangs up on a peer") }
