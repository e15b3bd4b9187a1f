package harness

// ElectsEarly reports whether a master whose process exits is replaced at once (P22).
func (s *Setup) ElectsEarly() bool {
	return s.All && s.Replicas > 1 && s.Controllers > 0 && s.controllerOptions(0).EnableEarlyElection
}

// WaitForLease turns early elections off, for a drill that needs the time between a
// master's exit and the election.
func (s *Setup) WaitForLease() { s.Daemons = append(s.Daemons, Option{"enableEarlyElection", "false"}) }
