package setup

import (
	"time"

	"lockstep/node/broker"
)

const windowKey = "deduplicationWindowMillis"

// LongWindow is a deduplication window that outlasts a run and its clock jumps.
const LongWindow = "86400000"

// Deduplicate makes the brokers store a client's retry once.
func (s *Setup) Deduplicate() { s.SetKey(windowKey, LongWindow) }

// HasWindow reports whether some master recognises a client's retry.
func (s *Setup) HasWindow() bool {
	v := s.View()
	for i := range v.brokers {
		if o := &v.brokers[i].options; mayLead(o) && o.DeduplicationWindow > 0 {
			return true
		}
	}
	return false
}

// WindowBelow names a master's deduplication window that has ended when a message has that age.
func (v *View) WindowBelow(age time.Duration) Setting {
	return v.MasterWith(windowKey, func(o *broker.Options) bool { return o.DeduplicationWindow <= age })
}
