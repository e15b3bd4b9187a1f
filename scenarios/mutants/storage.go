package mutants

// What a store makes durable, and what recovery believes.

var _ = add(
	Mutant{
		Name: "truncation-not-durable", Rule: "P10",
		Why:  "a cut leaves no mark and syncs nothing: a crash in the middle leaves some of the removed segments",
		File: "storage/cut.go",
		Old: `	if err := vfs.WriteAtomic(c.fsys, storefs.NameCut, encodeCut(off)); err != nil {
		return fmt.Errorf("write %s: %w", storefs.NameCut, storefs.MapDisk(err))
	}
	return c.finish(off)
`,
		New: "	return c.finish(off)\n",
		Edits: []Edit{
			{"storage/internal/commitlog/commitlog.go", "	if err := l.cutSegment(off); err != nil {\n		return err\n	}\n	if err := l.fsys.SyncDir(storefs.DirCommitLog); err != nil {\n		return l.Fail(fmt.Errorf(\"sync %s: %w\", storefs.DirCommitLog, err))\n	}\n	return nil\n", "	return l.cutSegment(off)\n"},
			{"storage/internal/commitlog/commitlog.go", "		if err = seg.file.Allocate(l.size); err == nil {\n			err = seg.file.Sync()\n		}\n", "		err = seg.file.Allocate(l.size)\n"},
		},
		Drills: []string{"M-cut-crash"},
	},
	Mutant{
		Name: "floor-overtakes-the-epoch-file", Rule: "P9",
		Why:    "a sync raises the floor while the epoch file lists an epoch that was cut: after a crash the log passes for one that was rolled back",
		File:   "node/broker/internal/commitlog/checkpoint.go",
		Old:    " && !cl.listsCutEpoch",
		New:    "",
		Drills: []string{"scenarios/mutants/drills/floor-overtakes-the-epoch-file.yaml"}, Seeds: 40,
	},
	Mutant{
		Name: "queue-table-not-rebuilt", Rule: "P7, M1",
		Why:    "recovery does not dispatch the records that the queue files lack: the replica goes on with queues that begin where it came back, and hides what lies before when it leads",
		File:   "storage/apply.go",
		Old:    "if f.Kind == FoundRecord && at >= r.dispatched {",
		New:    "if f.Kind == FoundRecord && at >= r.tail.End {",
		Drills: []string{"M-fresh-reader"},
	},
	Mutant{
		Name: "p5-cache-drop", Rule: "P5",
		Why:  "recovery reads what the page cache holds and only syncs it: pages that a failed sync left clean are believed and never reach the device. Dropping the cache and rewriting back each other up, so both go",
		File: "storage/recovery.go",
		Old:  "	if !r.run.Clean() {\n		if err := r.dropCaches(); err != nil {\n			return err\n		}\n	}\n", New: "",
		Edits: []Edit{{"storage/apply.go", "			if err := r.rewrite(f, at); err != nil {\n				return err\n			}\n",
			"			if err := r.log.EachFile(floor, vfs.File.Sync); err != nil {\n				return err\n			}\n			rewrite = false\n"}},
		Drills: []string{"M-killed-unsynced", "P-fsync-lie-restart"},
	},
	Mutant{
		Name: "p5-rewrite", Rule: "P5",
		Why:    "what recovery reads counts as durable although only the page cache may hold it: a kill, a restart and a power loss undo acknowledgements",
		File:   "storage/apply.go",
		Old:    "rewrite := !r.run.Clean() && r.tail.Damage == nil",
		New:    "rewrite := false",
		Drills: []string{"M-killed-unsynced", "P-fsync-lie-restart"},
	},
	Mutant{
		Name: "guessed-floor-is-not-synced", Rule: "P5c",
		Why:  "a start without a floor takes the segments that a killed process wrote for durable, and never syncs them",
		File: "storage/recovery.go",
		Old:  "if r.found.Floor.Good() && !r.ids.Foreign() {",
		New:  "if !r.ids.Foreign() {",
		Plan: "floor-is-lost-beside-unsynced-segments",
	},
	Mutant{
		Name: "p5-torn-tail", Rule: "P5",
		Why:    "every bad record is taken for a torn tail: recovery cuts acknowledged data behind a rotten byte",
		File:   "storage/internal/commitlog/tail.go",
		Old:    "		return t, t.Judge(r, x)\n",
		New:    "		err = t.lookBehind(r, x.Stop)\n		t.Later, t.lost = -1, true\n		return t, err\n",
		Drills: []string{"D9"}, Seeds: 200,
	},
	Mutant{
		Name: "p9-epoch-file-believed", Rule: "P9",
		Why:    "the epoch list comes from the epoch file alone: a crash between an epoch's data and its file makes a member cut what it acknowledged",
		File:   "storage/store.go",
		Old:    "r.epochsWith(derived, lastList, rec.End), newest",
		New:    "r.epochsWith(derived[:0], lastList[:0], rec.End), newest",
		Drills: []string{"M-epoch-file"},
	},
	Mutant{
		Name: "queue-entry-dropped", Rule: "P7, M1",
		Why:    "one queue entry in a hundred reaches the disk empty: what is read from the files, and not from memory, lacks messages",
		File:   "storage/internal/consumequeue/queuewrite.go",
		Old:    "Unit{Log: log, Size: e.Size, Tag: e.Tag}.Append(q.pending)",
		New:    "Unit{Log: log, Size: e.Size * int32(min(1, e.Offset%101)), Tag: e.Tag}.Append(q.pending)",
		Drills: []string{"R", "M-fresh-reader"},
	},
	Mutant{
		Name: "m3-checkpoint-expires", Rule: "M3",
		Why:    "segments expire with the metadata in them, and no checkpoint of it stands behind: a replica that begins with what is left knows no topic and no group",
		File:   "node/broker/internal/commitlog/retention.go",
		Old:    "losesCheckpoint := end == 0 || end > cl.confirm || start < through",
		New:    "losesCheckpoint := end > cl.confirm || start < 0",
		Edits:  []Edit{{"node/broker/internal/metadata/meta.go", "\tspacing = max(spacing, 4*", "\tspacing = max(1<<50, 4*"}},
		Drills: []string{"P-expired-prefix-bootstrap"},
	},
	Mutant{
		Name: "expired-early", Rule: "P19",
		Why:    "segments are removed at a tenth of their retention time: messages that consumers may still count on are gone",
		File:   "node/broker/internal/expiry/judge.go",
		Old:    "file: j.o.FileReservedTime,",
		New:    "file: j.o.FileReservedTime / 10,",
		Drills: []string{"P-expired-prefix-bootstrap", "R"},
	},
)
