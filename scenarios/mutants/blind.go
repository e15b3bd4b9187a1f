package mutants

// Bugs that were written from the product's code alone, to measure the random worlds.
var _ = add(
	Mutant{
		Name: "one-refusal-ends-all-sends", Rule: "P3",
		Why:  "a set change commits unanswered, its repeat is refused, and the master acknowledges without the new member",
		File: "node/internal/syncset/propose.go", Old: "s.Proposals[i].Sends--", New: "s.Proposals[i].Sends = 0",
		Drills: []string{"R"}, Seeds: 1000, Survivor: true,
	},
	Mutant{
		Name: "read-quorum-forgotten-below-floor", Rule: "P21",
		Why:  "once the set falls below the floor, a lagging retained member wins without the holder's report",
		File: "node/controller/internal/group/policy.go", Old: "if len(r.Retained) == 0 {\n\t\tr.MayLack = 0\n\t}", New: "r.MayLack = 0",
		Drills: []string{"R"}, Seeds: 1000, Survivor: true, Scope: "two-of-three",
	},
	Mutant{
		Name: "old-fence-ends-new-epoch", Rule: "P12",
		Why:  "a broker that was once demoted gets no lease when it leads again, and elections go round",
		File: "node/controller/internal/election/lease.go", Old: "o.Fenced < rec.Epoch || rec.Epoch == 0", New: "o.Fenced == 0 || rec.Epoch == 0",
		Drills: []string{"R"}, Seeds: 1000,
	},
	Mutant{
		Name: "lease-granted-beside-ballot", Rule: "P12",
		Why:  "a master that returns while its successor's ballot commits gets a lease, and acknowledges what is then cut",
		File: "node/controller/internal/election/lease.go", Old: "if w.electing != 0 || w.fenced == a", New: "if w.fenced == a",
		Drills: []string{"R"}, Seeds: 1000, Plan: "master-returns-beside-a-ballot",
	},
	Mutant{
		Name: "welcome-end-taken-as-confirm", Rule: "P10",
		Why:  "a slave takes the master's unconfirmed tail as confirmed, and refuses to cut it for the next master",
		File: "node/broker/internal/replication/slave.go", Old: "upStarted, nil, u.welcome.Confirm", New: "upStarted, nil, u.welcome.Offset",
		Drills: []string{"R"}, Seeds: 1000,
	},
	Mutant{
		Name: "catch-up-read-leaks-with-session", Rule: "catch-up",
		Why:  "two sessions end during cold reads, and no slave catches up from that master's disk again",
		File: "node/broker/internal/replication/transfer.go", Old: "ms.catchupReads--\n\tvar p *replica\n\tfor _, x := range ms.replicas {\n\t\tif x.transfer.read == r.Op.ID {", New: "var p *replica\n\tfor _, x := range ms.replicas {\n\t\tif x.transfer.read == r.Op.ID {\n\t\t\tms.catchupReads--",
		Drills: []string{"R"}, Seeds: 1000,
	},
	Mutant{
		Name: "raft-answer-waits-for-old-end", Rule: "DLedger",
		Why:  "a follower acknowledges entries before it has synced them, and a power loss leaves them on a minority",
		File: "node/broker/internal/dledger/ready.go", Old: "heldMessages{m.window.last().End, messages}", New: "heldMessages{m.log.End(), messages}",
		Drills: []string{"R"}, Seeds: 1000, Scope: "dledger-follows",
	},
	Mutant{
		Name: "vote-floor-skips-absent-peer", Rule: "DLedger",
		Why:  "the leader dies while a wiped member catches up, which then elects the lagging member",
		File: guardFile, Old: "if floor.Before(w.floor) {", New: "if g.connected(w.id) && floor.Before(w.floor) {",
		Drills: []string{"M-wiped-voter"},
	},
	Mutant{
		Name: "new-segment-syncs-wrong-folder", Rule: "P5",
		Why:  "a power loss takes a new segment's name, with the acknowledged messages in it",
		File: "storage/internal/commitlog/segment.go", Old: "err = l.fsys.SyncDir(storefs.DirCommitLog)", New: "err = l.fsys.SyncDir(\".\")",
		Drills: []string{"R"}, Seeds: 1000,
	},
	Mutant{
		Name: "sync-skips-the-rolled-segment", Rule: "P11",
		Why:  "the end of a segment counts as durable without a sync, and a power loss leaves a hole in the log",
		File: "storage/internal/commitlog/commitlog.go", Old: "if s.dirty {", New: "if s.dirty && s.base+l.size >= end {",
		Drills: []string{"R"}, Seeds: 1000,
	},
	Mutant{
		Name: "pending-commits-outlive-role", Rule: "M5",
		Why:  "a master that leads again writes its old offsets over those that its successor acknowledged",
		File: "node/broker/internal/metadata/tables.go", Old: "md.commits.drop(md)\n\tmd.groups.drop()", New: "md.groups.drop()",
		Drills: []string{"R"}, Seeds: 1000,
	},
	Mutant{
		Name: "new-master-gives-owners-no-period", Rule: "C6",
		Why:  "after a failover, messages that a live push consumer holds go to another consumer",
		File: "node/broker/internal/pop/service.go", Old: "owners{since: sv.now(), longest:", New: "owners{longest:",
		Drills: []string{"M-pop"},
	},
	Mutant{
		Name: "every-stamp-counts-downtime", Rule: "timers",
		Why:  "a slave whose wall clock is ahead becomes master and delivers timers early",
		File: "node/broker/internal/pending/clock.go", Old: "if !c.started && countDowntime", New: "if countDowntime",
		Drills: []string{"R"}, Seeds: 1000,
	},
	Mutant{
		Name: "new-link-starts-writable", Rule: "proxy order",
		Why:  "held sends go to a new master together, and a later one is stored ahead of a refused one",
		File: "node/internal/relay/link.go", Old: "t.upstream, t.up, t.writable, t.overdue = 0, false, false, node.Never", New: "t.upstream, t.up, t.overdue = 0, false, node.Never",
		Drills: []string{"R"}, Seeds: 1000, Survivor: true,
	},
	Mutant{
		Name: "earlier-life-wins-the-route", Rule: "routes",
		Why:  "a name server ignores a restarted broker, and takes a late registration of its earlier life",
		File: "node/namesrv/group.go", Old: "a.id.Boot < b.id.Boot", New: "a.id.Boot > b.id.Boot",
		Drills: []string{"R"}, Seeds: 300,
	},
	Mutant{
		Name: "topic-list-keeps-a-gone-topic", Rule: "routes",
		Why:  "a name server lists a topic that no broker has any more",
		File: "node/namesrv/group.go", Old: "delete(t.carriers, topic)\n\tt.topicNames = nil", New: "delete(t.carriers, topic)",
		Drills: []string{"R"}, Seeds: 300,
	},
	Mutant{
		Name: "held-pull-is-woken-only-once", Rule: "long polls",
		Why:  "a held pull that a busy broker has looked at in vain sleeps until its time is over",
		File: "node/broker/internal/consume/longpoll.go", Old: "\t\tp.queued = false\n", New: "",
		Drills: []string{"R"}, Seeds: 300,
	},
)
