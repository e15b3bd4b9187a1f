// Package rules says in one sentence what must hold for each name of a finding, such as ledger/lost.
// Its test compares the table with the judges' source, and writes docs/reference/rules.md.
package rules

// anyName stands for names that a drill or a workload chooses.
const anyName = "*"

// section is the rules of one judge.
type section struct {
	judge string
	about string // what the judge looks at
	rules []rule
}

type rule struct{ name, sentence string }

// Sentence returns the rule that a finding has broken, or "" for a name that no judge of this module uses.
func Sentence(judge, name string) string {
	for _, s := range table {
		for _, r := range s.rules {
			if (s.judge == judge || s.judge == anyName) && (r.name == name || r.name == anyName) {
				return r.sentence
			}
		}
	}
	return ""
}
