package model

// The count policy: a record is acknowledged once Rules.Count members hold it, so a
// member of the set may lack it (P21). The policy needs a lease. The model has no clock,
// so an election that waits for it ends the old master's acknowledgements at once.

// Counting returns every rule on, with acknowledgement by count members.
func Counting(count int) Rules {
	r := All()
	r.Count, r.ReadQuorum, r.IntactWitness, r.KeepCopies = count, true, true, true
	return r
}

// copies counts the members that master m knows to hold its log up to end.
func (b *broker) copies(m int, members set, end int) (n int) {
	for j := range Brokers {
		if j == m || members.has(j) && b.sessionBoot[j] == b.memberBoot[j] && b.acks[j] >= end {
			n++
		}
	}
	return n
}

// countedEnd is how far master m may acknowledge. Only members of the committed set and
// of every unresolved proposal count.
func (w *Walk) countedEnd(m int, b *broker) int {
	if b.epoch <= w.leaseEnded {
		return 0
	}
	certain := b.set
	for _, p := range b.proposals {
		certain &= p.members
	}
	end := b.durable
	for end > 0 && b.copies(m, certain, end) < w.rules.Count {
		end--
	}
	return end
}

// keepsCopies reports whether a proposed set holds every acknowledged record as often as
// the policy asks, or on all its members.
func (w *Walk) keepsCopies(m int, b *broker, next set) bool {
	return !w.rules.KeepCopies || b.copies(m, next, w.ackedEnd(b)) >= min(w.rules.Count, next.size())
}

// complete keeps the candidates that must hold every acknowledged record, judging by
// the members that the election happens to hear.
func (w *Walk) complete(candidates []int, eligible set) (out []int) {
	var heard set
	for _, j := range candidates {
		heard |= 1 << j
	}
	if !w.rules.IntactWitness {
		heard = eligible
	}
	heard &^= 1 << w.rnd.Intn(Brokers+1) // at most one is paused
	for _, j := range candidates {
		var covered set
		for k := range Brokers {
			if heard.has(k) && !longer(w.brokers[k].synced(), w.brokers[j].synced()) {
				covered |= 1 << k
			}
		}
		enough := covered.size() > w.ctl.behind || covered.has(w.ctl.master)
		if heard.has(j) && (w.rules.ReadQuorum && enough || !w.rules.ReadQuorum && covered == heard) {
			out = append(out, j)
		}
	}
	return out
}
