package harness

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/sim"
)

// Limits of a world. Nodes have names of one letter and a number, and the letters of
// brokers end before those of controllers.
const (
	maxGroups      = 2
	maxReplicas    = 16
	maxControllers = 15
	maxNamesrvs    = 8
	maxQueues      = 64
	minClients     = 4 // fewer cannot show an order
	maxClients     = 64
	maxRate        = 10_000 // sends a second
	// recordRoom is what a record takes beside its body, bytes, at most.
	recordRoom = 512
)

// Check reports what is wrong with settings of the command line for one run, before
// anything runs: a name that is not known, a value that cannot be read, what the daemons
// refuse to start with, and what the drill cannot do without (UnfitError).
func Check(d *Drill, seed uint64, settings []Option) error {
	_, _, err := arrange(d, seed, RunOptions{Settings: settings})
	return err
}

// Drawn returns the options that a run will have: those that its seed draws, with the
// settings laid over them.
func Drawn(d *Drill, seed uint64, settings []Option) ([]Option, error) {
	s, _, err := arrange(d, seed, RunOptions{Settings: settings})
	if err != nil {
		return nil, err
	}
	return s.Options(), nil
}

// arrange makes the setup of a run, for the seed's variant or the next that fits the settings.
func arrange(d *Drill, seed uint64, o RunOptions) (s *Setup, rnd *prng.Source, err error) {
	for skipped := range uint64(max(1, len(d.Variants))) {
		if s, rnd, err = arrangeVariant(d, seed, seed-1+skipped, o); !errors.As(err, new(*UnfitError)) {
			break
		}
	}
	return s, rnd, err
}

// arrangeVariant draws the setup of a run and lays the plan's and the command line's
// settings over it. The source goes on to draw the faults.
func arrangeVariant(d *Drill, seed, turn uint64, o RunOptions) (*Setup, *prng.Source, error) {
	rnd := prng.New(prng.Hash(seed, prng.HashString(d.ID)))
	s := Draw(rnd)
	s.drawHost(prng.New(prng.Hash(seed, prng.HashString(d.ID), prng.HashString("host"))))
	if err := s.chooseVariant(d, turn, o); err != nil {
		return nil, nil, err
	}
	if d.Pin != nil {
		d.Pin(rnd, &s)
	}
	s.condense(d, seed, o)
	s.Clamp()
	if (o.Plan != nil || s.contradictsMode(o.Settings)) && d.runsIn(broker.ModeController, s.Mode) {
		s.Mode = broker.ModeController // unless the plan or a setting names the mode
	}
	drawn := s.Mode
	if o.Plan != nil {
		if err := s.follow(o.Plan); err != nil {
			return nil, nil, fmt.Errorf("plan: %w", err)
		}
	}
	for _, x := range o.Settings {
		if err := s.Apply(x.Name, x.Value); err != nil {
			return nil, nil, fmt.Errorf("--set: %w", err)
		}
	}
	if s.Unclean && o.Plan == nil && !given(o.Settings, "fileReservedTime") {
		s.Reserved = 0 // where logs part may have expired else, and only an operator helps then
	}
	s.Clamp(o.Settings...)
	s.fitMode()
	if err := s.Validate(); err != nil {
		return nil, nil, fmt.Errorf("%s seed %d, where options that are not set are drawn or the drill's: %w", d.ID, seed, err)
	}
	if !d.runsIn(s.Mode, drawn) {
		return nil, nil, &UnfitError{d.ID, fmt.Sprintf("%v mode, not %v mode: F1 drills classic mode, F3 DLedger mode, and R any", drawn, s.Mode)}
	}
	if s.Dense && d.Dense == nil {
		return nil, nil, &UnfitError{d.ID, "dense=false: it has no dense form"}
	}
	if d.Needs != nil {
		if lack := d.Needs(&s); lack != "" {
			return nil, nil, &UnfitError{d.ID, lack}
		}
	}
	return &s, rnd, nil
}

// follow takes the options of a plan as they are: what they contradict is not drawn.
func (s *Setup) follow(p *sim.Plan) error {
	s.World, s.Daemons = sim.DefaultOptions(), nil // a plan names what differs
	s.Proxies, s.PendingRate = 0, 0
	for _, x := range p.Settings {
		if err := s.Apply(x.Name, x.Value); err != nil {
			return err
		}
	}
	return s.Validate()
}

// Clamp makes drawn values fit the others; what was set stays as it is, to be refused
// if it does not fit.
func (s *Setup) Clamp(set ...Option) {
	drawn := func(name string) bool { return !given(set, name) }
	if drawn("minInSyncReplicas") {
		s.Min = max(1, min(s.Min, s.Replicas))
	}
	if drawn("inSyncReplicas") {
		s.Count = max(1, min(s.Count, s.Replicas))
	}
	if drawn("bodyBytes") {
		s.BodyBytes = max(1, min(s.BodyBytes, s.largestBody()))
	}
}

// given reports whether a setting is on the list.
func given(set []Option, name string) bool {
	return slices.ContainsFunc(set, func(o Option) bool { return o.Name == name })
}

// largestBody is the largest body that fits a record of the store.
func (s *Setup) largestBody() int { return s.storeOptions(0).MaxRecord - recordRoom }

// Validate reports what no run can be made of: numbers of the world out of range, and
// options that the broker, its store or the controller refuses, in their own words.
func (s *Setup) Validate() error {
	for _, x := range []struct {
		name          string
		value, lo, hi int
	}{
		{"zones", s.Zones, 0, maxZones},
		{"groups", s.Groups, 1, maxGroups},
		{"replicas", s.Replicas, 1, maxReplicas},
		{"controllers", s.Controllers, s.leastControllers(), maxControllers},
		{"namesrvs", s.Namesrvs, 1, maxNamesrvs},
		{"proxies", s.Proxies, 0, maxProxies},
		{pendingOption, s.PendingRate, 0, 100},
		{"queues", s.Queues, 1, maxQueues},
		{"clients", s.Clients, minClients, maxClients},
		{"rate", s.Rate, 1, maxRate},
	} {
		if x.value < x.lo || x.value > x.hi {
			return fmt.Errorf("%s %d is not in %d..%d", x.name, x.value, x.lo, x.hi)
		}
	}
	if s.FaultPhase < 0 || s.FaultPhase > MaxFaultPhase {
		return fmt.Errorf("%s %v is not in 0s..%v", FaultPhaseOption, s.FaultPhase, MaxFaultPhase)
	}
	if s.Reserved < 0 {
		return fmt.Errorf("fileReservedTime %v is negative; 0 means the default", s.Reserved)
	}
	store := s.storeOptions(0)
	store.Entropy = strings.NewReader("") // each life brings its own
	if err := s.BrokerOptions(0, BrokerNode(0, 0)).Validate(); err != nil {
		return err
	}
	if err := store.Validate(); err != nil {
		return err
	}
	if most := s.largestBody(); s.BodyBytes < 1 || s.BodyBytes > most {
		return fmt.Errorf("bodyBytes %d is not in 1..%d, what a record can hold with mappedFileSizeCommitLog %d", s.BodyBytes, most, s.SegmentBytes)
	}
	if err := s.validateLoad(); err != nil {
		return err
	}
	if s.Controllers == 0 {
		return nil
	}
	return s.controllerOptions(0).Validate()
}
