// Package damage puts each kind of damage into each file and folder of a simulated broker or
// controller, and judges what becomes of it. docs/reference/recovery.md has the resulting table.
//
// Drill D9 lists the files of simulated stores that have run, so it covers a new file without an edit.
// A cell is one kind of damage to one file or folder in one place. It passes if nothing is hidden or
// wrong, and the node heals or a remedy that it names works. Cells also run beside a diverged tail, a
// lagging peer with a slow copy, and a busy disk. Stories add longer histories, such as a crash during
// a copy.
//
//	LOCKSTEP_DEPTH=3 go test ./scenarios/internal/drills/damage        # all single faults in every circumstance, and pairs; -update rewrites the tables
//	go test ./scenarios/internal/drills/damage -cells 'classic 3 stop master commitlog/N:last zeroed' -events -v
//	go test -tags daemons -timeout 30m ./chaos/damage                  # real daemons and Pebble, without unreadable sectors
//
// "make test" runs a sample, and "make nightly" everything. Random worlds mix such damage with other
// faults.
//
// Three pairs can fail when they are drawn. The manual lists these limits, and the judge has no exemption for them:
//
//   - A replica loses both lockstep/ and its oldest segment, and a peer has that segment. The files are then
//     those of a store that was copied after retention, so the start cannot know that messages are hidden.
//   - A DLedger member loses lockstep/, and its first records are bad but not all zeros. It exits, because the
//     log may be another mode's.
//   - Both replicas of a group in controller mode lose the same confirmed end, and an address is silent. Each cuts
//     its log, and an election that counts as unclean follows. No operator is asked.
package damage
