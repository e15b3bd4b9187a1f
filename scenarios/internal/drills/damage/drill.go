package damage

import (
	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
)

// The size of one run of the drill. The package's tests run all cells.
const drawnSingles, drawnPairs, drawnVaried = 12, 6, 3

var _ = harness.Register("disks", &harness.Drill{
	ID: "D9", Name: "every-file", Brief: "Each file of a store is damaged",
	Story: "The files and folders of stores that have run are listed, and a drawn few are made missing, empty, halved, zeroed, flipped, unreadable, older or exchanged, alone and in pairs: " +
		"on lone brokers, masters and slaves of each mode and on controllers, after a clean stop and after a crash. " +
		"Some have a diverged tail, a lagging peer, a slow copy or a busy disk beside them.",
	Assertions: []harness.Assertion{
		{Name: string(NothingHidden), Text: "no acknowledged message is hidden, no queue offset is given out twice, and nothing wrong is served"},
		{Name: string(Heals), Text: "what a peer holds, or the log gives, comes back without an operator and survives another crash"},
		{Name: string(Refuses), Text: "otherwise the node destroys nothing, and names the file and a remedy that works"},
	},
	Pure: func(rnd *prng.Source) (checked int, findings []checker.Finding) {
		all := sites()
		at := []site{all[rnd.Intn(len(all))], all[rnd.Intn(len(all))], {Place{harness.Pick(rnd, modes...), 3, rnd.Chance(1, 2)}, Master}}
		singles, err := singlesAt(at, rnd.Uint64())
		if err != nil {
			return 0, []checker.Finding{{Judge: "damage", Name: string(Heals), Text: err.Error()}}
		}
		cells := Pairs(singles, drawnPairs, rnd)
		for range drawnSingles {
			cells = append(cells, harness.Pick(rnd, singles...))
		}
		for range drawnVaried {
			cells = append(cells, harness.Pick(rnd, Varied(singles)...))
		}
		cells = append(cells, harness.Pick(rnd, known(rnd.Uint64())...))
		story := harness.Pick(rnd, Stories...)
		if wrong := story.Play(rnd.Uint64()); wrong != "" {
			findings = append(findings, checker.Finding{Judge: "damage", Name: string(NothingHidden), Text: story.Name + ": " + wrong})
		}
		for _, cell := range cells {
			switch v := Run(cell); v.Outcome {
			case NoEffect:
			case Broken:
				findings = append(findings, checker.Finding{Judge: "damage", Name: string(v.Duty), Text: cell.String() + ": " + v.Detail})
			default:
				checked++
			}
		}
		return checked, findings
	},
})
