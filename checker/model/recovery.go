package model

import "fmt"

// Recovery of the controllers (P23). At any moment the record is replaced by an older copy,
// while the masters and messages of the lost controllers live on. The copy is never older
// than the previous recovery: two recoveries from one copy would skip to the same epoch.

const (
	recoveryPeriod = 250  // mean steps between two recoveries, and between two backups
	epochGap       = 1000 // more than the elections of one walk
)

// Recovering returns r with recoveries, and with every rule for them on.
func Recovering(r Rules) Rules {
	r.Recover, r.DiscardSet, r.SkipEpochs, r.AwaitLease, r.AwaitAll = true, true, true, true, true
	return r
}

// recovery is what outlasts the controllers.
type recovery struct {
	backup    record
	lostEpoch int // the highest that lost controllers gave out
	fenced    int // masters up to this epoch have no lease
}

// operate sometimes backs the record up, and sometimes restores it.
func (w *Walk) operate() {
	r, c := &w.recovery, &w.ctl
	switch w.rnd.Intn(recoveryPeriod) {
	case 0:
		r.backup = *c
	case 1:
		if w.Acks == 0 { // there is nothing to lose yet
			return
		}
		r.lostEpoch = max(r.lostEpoch, c.epoch)
		*c = r.backup
		c.recovered = true
		if w.rules.SkipEpochs {
			c.epoch += epochGap
		}
		r.backup = *c
		w.tracef("recover set %03b epoch %d", c.set, c.epoch)
	}
}

// electRecovered is the first election after a recovery (P17).
func (w *Walk) electRecovered() {
	c := &w.ctl
	best, highest := -1, c.epoch
	for j := range w.brokers {
		b := &w.brokers[j]
		if !b.up || b.boot != c.boot[j] {
			if w.rules.AwaitAll {
				return
			}
			continue
		}
		highest = max(highest, b.epoch)
		if (w.rules.DiscardSet || c.set.has(j)) && (best < 0 || longer(b.synced(), w.brokers[best].synced())) {
			best = j
		}
	}
	if best < 0 {
		return
	}
	if w.rules.AwaitLease {
		w.recovery.fenced = w.recovery.lostEpoch
	}
	*c = record{master: best, masterBoot: c.boot[best], epoch: highest + 1, set: 1 << best, setEpoch: c.setEpoch + 1, store: c.store, boot: c.boot}
	w.Elected++
	w.Rebuilt++
	w.tracef("elect %d epoch %d after a recovery", best, c.epoch)
	if c.epoch <= w.recovery.lostEpoch {
		w.Loss = fmt.Sprintf("epoch %d is given out twice", c.epoch)
	}
}

func (b *broker) synced() []entry { return b.log[:b.durable] }
