package harness

type figures map[string]int64

// Figure adds a measurement to the run's report.
func (r *Run) Figure(name string, value int64) {
	all := State[figures](r)
	if *all == nil {
		*all = figures{}
	}
	(*all)[name] = value
}

// MeasureFromNow restarts the recovery clock: earlier faults only prepared the one that comes now.
func (r *Run) MeasureFromNow() { r.Judge.MeasureFrom(r.World.Now()) }
