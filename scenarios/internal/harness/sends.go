package harness

import (
	"fmt"

	"lockstep/node/client"
	"lockstep/node/wire"
)

// SendEnded is how a client's send ended, for drills that ask who answered.
type SendEnded struct {
	At     int64
	Status client.Status
	Code   int32
	Group  string // of the last try
	Addr   string // of the last try
	Tried  string // group of the first try
	Free   bool   // it might go to any group
}

// MovedOn is a send that began at one group and was stored by another.
const MovedOn = "a send moved on to another group"

// RecordEnds keeps how each send of the run ends; Begin calls it.
func (r *Run) RecordEnds() {
	r.Load.OnDone = func(o *client.Outcome, free bool, at int64) {
		e := SendEnded{At: at, Status: o.Status, Code: wire.SendCode(o.Code, o.Remark), Group: o.Broker, Free: free}
		if n := len(o.Tries); n > 0 {
			e.Addr, e.Tried = o.Tries[n-1].Addr, o.Tries[0].Broker
		}
		if free && e.Status == client.Done && e.Group != e.Tried {
			r.Mark(MovedOn)
		}
		r.Sends = append(r.Sends, e)
	}
}

// OnlyUnknown finds a send to group a that ended in the interval and was told success
// or failure; some must have ended.
func (r *Run) OnlyUnknown(from, to int64) string {
	unknown := 0
	for i := range r.Sends {
		e := &r.Sends[i]
		switch {
		case e.Group != GroupName(0) || e.At < from || e.At > to:
		case e.Status != client.Unknown:
			return fmt.Sprintf("a send ends %v with code %d at %s", e.Status, e.Code, Instant(e.At))
		default:
			unknown++
		}
	}
	if unknown == 0 {
		return "no send ended"
	}
	return ""
}
