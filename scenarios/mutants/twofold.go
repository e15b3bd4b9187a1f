package mutants

// Faults that need two things to go wrong on one node.
var _ = add(
	Mutant{
		Name: "replaced-store-repeats-a-boot", Rule: "P1",
		Why:    "an image of a replaced store returns as the elected incarnation, and serves its old epoch",
		File:   "node/controller/internal/state/registercmd.go",
		Old:    "return s.Level >= feature.UniqueBoots && m.BootFloor < ha.MaxBoot",
		New:    "return false",
		Drills: []string{"R"}, Seeds: 1000, Plan: "replaced-store-returns-and-cuts-a-slave",
	},
	Mutant{
		Name: "wiped-store-passes-for-foreign", Rule: "R10",
		Why:    "a wiped broker refuses to start with a damaged identity file",
		File:   "storage/internal/verdict/identity.go",
		Old:    "f.BrokerIdentity.Exists() && f.NoData",
		New:    "false",
		Drills: []string{"R"}, Seeds: 1000, Plan: "wiped-broker-loses-its-identity",
	},
	Mutant{
		Name: "retention-trusts-page-caches", Rule: "M3",
		Why:    "a pending message is deleted before its delivery is durable",
		File:   "node/broker/internal/metadata/meta.go",
		Old:    "stable := min(md.log.Confirm(), md.log.Durable())",
		New:    "stable := md.log.Confirm()",
		Drills: []string{"R"}, Seeds: 1000, Plan: "retention-outruns-a-delivery",
	},
	Mutant{
		Name: "repair-clears-behind-a-bad-sector", Rule: "R2",
		Why:    "a repair zeroes valid records that share its page",
		File:   "storage/internal/commitlog/repair.go",
		Old:    "n := min(int64(len(b)), vfs.SectorSize-off%vfs.SectorSize)",
		New:    "n := int64(len(b))",
		Drills: []string{"R"}, Seeds: 1000, Plan: "repair-zeroes-records-behind-a-bad-sector",
	},
	Mutant{
		Name: "deposed-leader-replaces-a-fence", Rule: "P27",
		Why:    "a deposed leader replaces its successor's order to withhold, and then ends it",
		File:   "node/broker/internal/authority/withhold.go",
		Old:    "case ln.Withholds() && h.Term < w.term:",
		New:    "case ln.Withholds() && h.Term < w.term && h.Withhold == 0:",
		Drills: []string{"R"}, Seeds: 1000, Survivor: true, Scope: "lease-deposed-leader",
	},
	Mutant{
		Name: "dledger-store-passes-for-classic", Rule: "R10",
		Why:    "a DLedger member that has lost lockstep/ and has a log of zeros refuses its own store",
		File:   "storage/internal/identity/modemark.go",
		Old:    "case !o.RaftHasPeers,",
		New:    "case true,",
		Drills: []string{"D9"}, Seeds: 500,
	},
	Mutant{
		Name: "gap-removes-a-written-file", Rule: "R11",
		Why:    "a short first segment with a bad first record is removed as if it were empty",
		File:   "storage/extent.go",
		Old:    "file.Size() == 0",
		New:    "file.Size() >= 0",
		Drills: []string{"D9"}, Seeds: 500,
	},
	Mutant{
		Name: "unreadable-end-passes-for-records", Rule: "R12",
		Why:    "a classic master remembers the page behind a slave's unreadable end as a longer log, and waits for it",
		File:   "storage/hole.go",
		Old:    "h.Litter = max(0, rec.End-proven)",
		New:    "if !h.unread {\n\t\th.Litter = max(0, rec.End-proven)\n\t}",
		Drills: []string{"D9"}, Seeds: 500,
	},
)
