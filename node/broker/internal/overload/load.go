package overload

import "lockstep/node"

// load tells a loader, which keeps a fixed number of sends in flight, from clients that send on whether they are answered or
// not. The bytes that a loader awaits jump to a level and stay there. That shows without any estimate of the capacity.
type load struct {
	began node.Time
	large node.Time // when the backlog last exceeded the smallest wide window
	level Bytes     // the most that was awaited at first, above half the floor; 0 while there is no backlog
	grown bool
}

// observe takes the bytes that are open or queued, and those of them that clients still await.
func (d *load) observe(now node.Time, backlog, awaited Bytes, l Limits) {
	if backlog <= l.Floor/2 {
		// A change of role or a proxy can interrupt a large backlog that has grown. It then returns with a jump.
		if !d.grown || now.Sub(d.large) > l.span() {
			*d = load{}
		}
		return
	}
	if d.level == 0 {
		d.began = now
	}
	if backlog > wideFloors*l.Floor {
		d.large = now
	}
	switch age, gained := now.Sub(d.began), awaited-l.Floor/2; {
	case age < l.span()/2:
		d.level = max(d.level, gained, 1)
	case age < l.Patience/2: // few clients have repeated a send yet
		d.grown = d.grown || gained > d.level+d.level/2
	default: // repeats can double a loader's bytes
		d.grown = d.grown || awaited > 3*(d.level+l.Floor/2)
	}
}
