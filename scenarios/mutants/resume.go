package mutants

var _ = add(Mutant{
	Name: "held-entries-count-as-synced", Rule: "M1",
	Why:  "entries that recovery kept in memory are listed as synced, and never reach the files of an idle queue",
	File: "storage/internal/consumequeue/unopened.go",
	Old:  "	if len(q.held) > 0 {\n		if err := q.write", New: "	if false {\n		if err := q.write",
	Drills: []string{"R"}, Seeds: 300,
}, Mutant{
	Name: "unopened-queue-ends-as-listed", Rule: "M1",
	Why:  "an unopened queue forgets the messages since the last list, and hands out their offsets again",
	File: "storage/internal/consumequeue/unopened.go",
	Old:  "	return s.Append(rest, storefs.LogOff(limit))", New: "	for _, q := range s.holding {\n		if q.unopened {\n			q.max, q.held = q.listed.offset, nil\n		}\n	}\n	return s.Append(rest, storefs.LogOff(limit))",
	Drills: []string{"R"}, Seeds: 300,
}, Mutant{
	Name: "lost-queue-file-stays-lost", Rule: "R6",
	Why:  "a consume queue file that is gone is not restored from the log, so its messages cannot be read",
	File: "storage/internal/consumequeue/unopened.go",
	Old:  "	if unopened && (errors.Is(err, fs.ErrNotExist) ||", New: "	if false && unopened && (errors.Is(err, fs.ErrNotExist) ||",
	Drills: []string{"D9"},
})
