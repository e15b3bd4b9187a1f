package verdict

import "slices"

// Reason names the row that has decided. Compare it with a constant; its text is for people.
type Reason string

// row is one case of a decision about the evidence E, with the answer A.
type row[E, A any] struct {
	reason  Reason
	applies func(E) bool
	answer  A
}

// table is a decision. Its last row always applies.
type table[E, A any] []row[E, A]

// Trace hears of each row that decides. It is nil except in tests, which set it before any store is opened.
var Trace func(Reason)

func (t table[E, A]) decide(e E) (Reason, A) {
	r := t[slices.IndexFunc(t, func(r row[E, A]) bool { return r.applies(e) })]
	if Trace != nil {
		Trace(r.reason)
	}
	return r.reason, r.answer
}

func (t table[E, A]) reasons() (all []Reason) {
	for _, r := range t {
		all = append(all, r.reason)
	}
	return all
}

// Reasons lists the rows of all tables.
func Reasons() []Reason {
	return slices.Concat(
		origins.reasons(), owners.reasons(), identityFiles.reasons(), brokerIDs.reasons(), storeIDs.reasons(), boots.reasons(),
		runs.reasons(), lists.reasons(), floors.reasons(), expectations.reasons(), beginnings.reasons(), ends.reasons(), claims.reasons(),
		epochSources.reasons(), listedEpochs.reasons(), epochFiles.reasons(), queueStarts.reasons(),
	)
}

func always[E any](E) bool { return true }
