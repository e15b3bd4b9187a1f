package checker

import "time"

// Tally counts the histories that were found linearizable. One that is rejected or undecided adds nothing.
type Tally struct {
	Histories  int `json:"histories"`
	Operations int `json:"operations"`
	// ByPorcupine is how many of the operations porcupine has ordered. Each of the others overlapped
	// no operation, and was checked directly against the same model.
	ByPorcupine int `json:"byPorcupine"`
}

// add counts one history. A nil Tally counts nothing.
func (t *Tally) add(operations, byPorcupine int) {
	if t == nil || operations == 0 {
		return
	}
	t.Histories++
	t.Operations += operations
	t.ByPorcupine += byPorcupine
}

// CheckRegister is the function of that name, and counts the history if it is linearizable.
func (t *Tally) CheckRegister(group string, ops []RegisterOp, limit time.Duration) []Finding {
	return checkRegister(group, ops, limit, t)
}

// Compared is how many answers the ledger has compared with the replicas' disks as they left a broker.
func (l *Ledger) Compared() int { return l.compared }
