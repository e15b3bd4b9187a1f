package mutants

// Work that grows with rows which it does not concern. No drill sees that. "make growth" kills these mutants; see costs_test.go.
var _ = add(
	Mutant{
		Name: "each-tag-meets-each-tag", Rule: "costs",
		Why:  "a heartbeat that adds one tag compares each tag with each tag of each earlier list, and stalls the master",
		File: "node/broker/internal/position/overlap.go",
		Old:  "_, has := slices.BinarySearch(own, tag); has ||", New: "slices.Contains(own, tag) ||",
		Drills: []string{"R"}, Survivor: true,
	},
	Mutant{
		Name: "fifo-topic-rewrites-the-file", Rule: "costs",
		Why:  "the name server writes all FIFO topics again for each new one",
		File: "node/namesrv/journal.go",
		Old:  "kv.due = kv.failed || !kv.journal.add(c)", New: "kv.due = true",
		Drills: []string{"R"}, Survivor: true,
	},
	Mutant{
		Name: "new-topic-wakes-every-pop", Rule: "costs",
		Why:  "each new topic or group makes all waiting pops search their queues",
		File: "node/broker/internal/pop/serve.go",
		Old:  "everything || c == metadata.Change{}", New: "true",
		Drills: []string{"M-pop"}, Survivor: true,
	},
	Mutant{
		Name: "view-reads-the-largest-message", Rule: "costs",
		Why:  "to show one message, a broker reads and checks 4 MiB of its log",
		File: "node/broker/internal/consume/queueoffsets.go",
		Old:  "Off: at, Max: 1}", New: "Off: at, Max: cs.o.MaxRecordBytes()}",
		Drills: []string{"R"}, Survivor: true,
	},
	Mutant{
		Name: "route-visits-every-group", Rule: "costs",
		Why:    "a route query looks its topic up in every broker group",
		File:   "node/namesrv/route.go",
		Old:    "range n.groups.carriers[topic] {\n\t\tq := g.topics[topic]\n\t\tif len(g.members) == 0 {",
		New:    "range n.groups.sorted() {\n\t\tq, carries := g.topics[topic]\n\t\tif !carries || len(g.members) == 0 {",
		Drills: []string{"R"}, Survivor: true,
	},
	Mutant{
		Name: "group-notices-visit-all-offsets", Rule: "costs",
		Why:  "the notices of one group cost a walk through the offsets of all",
		File: "node/broker/internal/monitor/parked.go",
		Old:  "rows = q.Tables.RowsOf(q.Group)", New: "_ = rows",
		Drills: []string{"R"}, Survivor: true,
	},
	Mutant{
		Name: "command-checks-every-group", Rule: "costs",
		Why:  "a controller checks all groups after each command, so its start takes the square of their number",
		File: "node/controller/internal/state/command.go",
		Old:  "if r := s.Group(key); r != nil {", New: "if r := s.Group(key); r != nil && false {",
		Drills: []string{"R"}, Survivor: true,
	},
	Mutant{
		Name: "start-keeps-an-entry-for-each-queue", Rule: "costs",
		Why:  "groups that never commit cost memory for each queue of each topic",
		File: "node/broker/internal/metadata/starts.go",
		Old:  "return md.log.GroupLevel() >= feature.StartByLogOffset", New: "return md.log.GroupLevel() >= feature.StartByLogOffset && false",
		Drills: []string{"R"}, Survivor: true,
	},
	// TestTenTimesTheKeysCostAtMostThreeTimesTheReads, in package storage
	Mutant{
		Name: "key-query-reads-every-run", Rule: "key index",
		Why:  "a query by key opens every index file",
		File: "storage/internal/keyindex/keylookup.go",
		Old:  "case s.mayHave(&r.keyRun):", New: "default:",
		Drills: []string{"R"}, Survivor: true,
	},
)
