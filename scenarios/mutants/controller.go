package mutants

// What the controllers decide: elections, sets, incarnations.

var _ = add(
	Mutant{
		Name: "elected-outside-the-set", Rule: "restricted election",
		Why:  "a live replica that is not in the SyncStateSet is elected: it lacks what was acknowledged since it left",
		File: ruleDir + "tally.go",
		Old:  "r.intact = t.history.Has(m.ID) && m.Electable", New: "r.intact = m.Electable",
		Drills: []string{"M-outside-set"}, Scope: "all-in-sync",
	},
	Mutant{
		Name: "new-set-keeps-old-members", Rule: "elections",
		Why:    "the set of a new epoch keeps the members of the old one, which have not been aligned with the new master",
		File:   "node/controller/internal/ballot/elect.go",
		Old:    "\trec.Set = ha.NewIDs(win.Life.Broker)\n\trec.Retained = nil\n\tif rec.MinInSync > 1 && ch.Way != Unclean {\n\t\trec.Retained = others\n\t}\n",
		New:    "\trec.Set = others.With(win.Life.Broker)\n\trec.Retained = nil\n",
		Drills: []string{"A3"}, Scope: "two-elections-without-restarts-two-of-three",
	},
	Mutant{
		Name: "longer-log-wins", Rule: "elections",
		Why:  "an election compares ends before epochs: a long branch of a deposed epoch beats the log that holds the newer one's messages. Among clean candidates any is right, so it shows in unclean elections alone",
		File: ruleDir + "evidence.go",
		Old:  "cmp.Compare(p.Epoch, q.Epoch), cmp.Compare(p.End, q.End)", New: "cmp.Compare(p.End, q.End), cmp.Compare(p.Epoch, q.Epoch)",
		Drills: []string{"M-longer-log"}, Scope: "wiped-after-an-election",
	},
	Mutant{
		Name: "p1-store-id", Rule: "P1",
		Why:  "a member that comes back with its identity and another store stays electable: it holds none of what it acknowledged",
		File: "node/controller/internal/state/registercmd.go",
		Old:  "\tcase m.Registered && m.Store != r.Store:\n\t\treturn fmt.Sprintf(\"its store is another one than %s\", m.Incarnation())\n",
		New:  "",
		Edits: []Edit{{
			File: "node/controller/internal/state/registercmd.go",
			Old:  "counted := m.Store == c.Report.Store || m.BootFloor > 0",
			New:  "counted := m.Store == c.Report.Store",
		}},
		Drills: []string{"M-kept-identity"}, Scope: "two-of-three",
	},
	Mutant{
		Name: "p1-boot", Rule: "P1",
		Why:    "a boot number that was used before stays electable: a restored backup or a rolled-back machine",
		File:   "node/controller/internal/state/registercmd.go",
		Old:    "\tcase c.reused(m):\n\t\treturn fmt.Sprintf(\"boot %d of its store was used before (up to %d): an older copy of the store\", r.Boot, m.BootFloor)\n",
		New:    "",
		Drills: []string{"P-restored-backup"},
	},
	Mutant{
		Name: "p1-claim", Rule: "P1",
		Why:    "a member whose claim to hold what it acknowledged is broken stays electable",
		File:   "node/controller/internal/state/registercmd.go",
		Old:    "\tcase r.Claim == ha.ClaimBroken:\n\t\treturn \"it may have lost what it acknowledged\"\n",
		New:    "",
		Drills: []string{"M-broken-claim"}, Scope: "two-of-three",
	},
	Mutant{
		Name: "p1-floor", Rule: "P1",
		Why:  "a candidate whose log ends below the confirm offset of the last alter is elected: a store that lost its tail without noticing",
		File: ruleDir + "tally.go",
		Old:  " && r.End >= rec.Floor", New: "",
		Edits: []Edit{
			{"node/controller/internal/state/registercmd.go", "case m.Registered && !c.same(m) && r.End < c.Heard:", "case false && c.Heard > 0:"},
		},
		Drills: []string{"M-rolled-back-log"},
	},
	Mutant{
		Name: "p1-heard", Rule: "P1",
		Why:  "a store that comes back shorter than the controllers had heard of it stays electable: a backup of the running boot, put back, holds less than was acknowledged",
		File: "node/controller/internal/state/registercmd.go",
		Old:  "case m.Registered && !c.same(m) && r.End < c.Heard:", New: "case false && c.Heard > 0:",
		Drills: []string{"P-restored-backup"},
	},
	Mutant{
		Name: "p2-incarnation", Rule: "P2",
		Why:  "an alter names ids and not lives: a member that lost its store between proposal and commit is let in and becomes electable",
		File: "node/controller/internal/state/alter.go",
		Old: `		case m.Store != "" && !slices.Contains(c.Members, m.Incarnation()):
			return refused(wire.CodeInvalidReplicas, "broker %d of %s is registered as %s; the request names another life or none", id, c.Key, m.Incarnation())
`,
		New:    "",
		Drills: []string{"M-late-alter"}, Scope: "two-restarts",
	},
	Mutant{
		Name: "p6-retained", Rule: "P6",
		Why:  "members removed while the set is below the floor stop being electable: one more loss and nobody can lead, although they hold everything",
		File: "node/controller/internal/ballot/elect.go",
		Old:  "		rec.Retained = others\n", New: "		rec.Retained = others[:0]\n",
		Edits:  []Edit{{"node/controller/internal/state/alter.go", "		rec.Retained = removed\n", "		rec.Retained = removed[:0]\n"}},
		Drills: []string{"P-last-standing"}, Scope: "all-in-sync",
	},
	Mutant{
		Name: "p16-first-comer", Rule: "P16",
		Why:  "a group that lost power as a whole elects the best of those who are back, while one that may hold more is missing",
		File: ruleDir + "rule.go",
		Old:  "case len(t.absentMembers()) == 0:", New: "case len(t.absentMembers()) < len(t.history):",
		Drills: []string{"P-blackout-async"}, Scope: "all-in-sync",
	},
	Mutant{
		Name: "p17-first-comer", Rule: "P17",
		Why:  "controllers that lost the record elect the best of whoever is there, and not of all replicas: a laggard that comes first cuts what the others acknowledged",
		File: ruleDir + "first.go",
		Old:  "allBack := len(absent) == 0 && t.rec.Registered() >= t.rec.Replicas()", New: "allBack := true",
		Drills: []string{"P-controller-amnesia", "P-amnesia-after-failovers"}, Scope: "wiped-controllers",
	},
	Mutant{
		Name: "p17-longest-log", Rule: "P17",
		Why:  "controllers that lost the record take the longest log, whatever its last epoch: the branch of a deposed master beats what the newest epoch acknowledged",
		File: ruleDir + "evidence.go",
		Old:  "cmp.Compare(p.Epoch, q.Epoch), cmp.Compare(p.End, q.End)", New: "cmp.Compare(p.End, q.End), cmp.Compare(p.Epoch, q.Epoch)",
		Drills: []string{"P-amnesia-after-failovers"}, Scope: "wiped-after-an-election",
	},
)
