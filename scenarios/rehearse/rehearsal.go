// Package rehearse reviews a configuration: it states the reliability contract, measures each
// row of the failure matrix in the simulator, and checks both against requirements.
//
// # Bandwidth at peak load
//
// The budget for a Peak is arithmetic. It assumes:
//
//   - The log adds 250 bytes to a body, the indexes 60, and TCP 4.6 %. Add large properties to --body-bytes.
//   - The master's one link carries the streams of all slaves and learners, and of one consumer group. Each further
//     group needs as much as "incoming".
//   - Syncs and reads cost the disk no bandwidth.
//
// One run of three real brokers checked it, with 100 messages a second of 4,096 bytes. The master's replication port
// was limited to 24 Mbit/s with tc, and no consumer used that link. The disks were not limited.
//
// Without the consumer group, the arithmetic gave 30.3 % of the link and a catch-up of 130 s. The run gave 31.2 % and
// 133 s.
//
// # The first seed
//
// If a heartbeat or the check of the set has a period over 0.5 s, the first seed repeats the fault at up to 20 points
// of the period.
//
// docs/reference/rehearsals.md compares the worst waits of the first seed with those of the real Java client. Each
// row is of three runs on a busy machine, with two to six producers and consumers, spread over the poll interval.
// The exception is the 12.5 s of a killed proxy behind a load balancer. That is the worst of three kills in one run
// with four producers, on an idle machine. With a load average over 30 on two cores, producers waited 13.9 s.
package rehearse

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lockstep/internal/properties"
	"lockstep/node/broker"
	"lockstep/scenarios"
	"lockstep/scenarios/internal/drills/matrix"
	"lockstep/scenarios/internal/harness/setup"
)

// Input is a configuration to rehearse.
type Input struct {
	Files    []*properties.File // at least one; the first gives the rehearsal its name
	Settings []scenarios.Option // of the files and the command line
	Notes    []string           // what the runs leave out or assume
	Program  string             // how drill is called
	Flags    string             // that give drill replay the same settings
	Peak     *Peak              // nil asks for no Budget
	// FirstSeed is the seed whose runs take the worst phase of the timers.
	FirstSeed uint64
}

// Rehearsal is the review of one configuration.
type Rehearsal struct {
	Name          string    `json:"name"`
	Cluster       string    `json:"cluster"`
	ClientProfile string    `json:"clientProfile"`
	Contract      []Clause  `json:"contract"`
	Faults        []*Fault  `json:"faults"`
	Advice        []Advice  `json:"advice"`
	Defaults      []Default `json:"defaults"`
	Notes         []string  `json:"notes,omitempty"`
	Budget        *Budget   `json:"bandwidth,omitempty"`

	in    Input
	setup scenarios.Setup
}

// New reviews the settings. The caller then runs the Jobs of each fault that is not left out,
// gives the reports to Add, and calls Summarize.
func New(in Input) (*Rehearsal, error) {
	r := &Rehearsal{Name: in.Files[0].Name, Notes: in.Notes, in: in}
	rows := scenarios.FailureMatrix()
	always := rows[slices.IndexFunc(rows, func(row scenarios.MatrixRow) bool { return row.Variant == masterExit })]
	s, err := scenarios.SetupOf(always.Drill, 1, always.Settings(in.Settings))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.Name, err)
	}
	r.setup = *s
	r.Cluster = fmt.Sprintf("%v mode; replicas %d, controllers %d, name servers %d, zones %d; %d sends/s", s.Mode, s.Replicas, s.Controllers, s.Namesrvs, s.Zones, s.Rate)
	if s.Proxies > 0 {
		r.Cluster += fmt.Sprintf("; proxies %d", s.Proxies)
	}
	if delay := s.BalancerNotices(); delay > 0 {
		const note = "the proxies share a proxyHost, so the runs have a load balancer that notices a dead proxy after %v; --set balancerDelay=TIME states yours"
		r.Notes = append(slices.Clone(r.Notes), fmt.Sprintf(note, delay))
	}
	r.ClientProfile, r.Contract, r.Advice, r.Defaults = s.Profile.String(), contract(s), r.advise(), r.differingDefaults()
	if in.Peak != nil {
		r.Budget = budgetOf(s, *in.Peak)
	}
	for _, row := range matrix.RowsIn(s.Mode) {
		canLose := setup.ContractOf(s).CanLose(matrix.LeftBy(s, row.Variant))
		several := row.Variant == brokersCut || (row.Variant == quorumLoss && s.Controllers >= 3)
		f := &Fault{ID: row.Variant, Name: row.Fault, Remedy: row.Remedy, CanLose: canLose, Formula: formula(s, row),
			Single: !several, row: row, settings: row.Settings(in.Settings)}
		if row.Variant == proxyExit || row.Variant == proxyPowerLoss {
			f.settings = append(f.settings, scenarios.Option{Name: "proxies", Value: strconv.Itoa(s.Proxies)})
		}
		var unfit *scenarios.UnfitError
		if err := scenarios.Check(row.Drill, 1, f.settings); errors.As(err, &unfit) {
			f.LeftOut = "needs " + unfit.Needs
		} else if err != nil {
			return nil, fmt.Errorf("%s: %w", r.Name, err)
		}
		r.Faults = append(r.Faults, f)
		if row.Variant == masterZone {
			r.Faults = append(r.Faults, placeZones(s, f))
		}
	}
	for _, f := range r.Faults {
		placeMasters(s, f)
		f.firstSeed, f.shifts = in.FirstSeed, shiftsOver(timerPeriod(s, f.row))
	}
	return r, nil
}

// Measured lists the faults that this configuration can be run with.
func (r *Rehearsal) Measured() []*Fault {
	return slices.DeleteFunc(slices.Clone(r.Faults), func(f *Fault) bool { return f.LeftOut != "" })
}

// WarningPrefix begins the notes about a risk that no run can show.
const WarningPrefix = "warning: "

// Warnings lists those notes.
func (r *Rehearsal) Warnings() []string {
	return slices.DeleteFunc(slices.Clone(r.Notes), func(note string) bool { return !strings.HasPrefix(note, WarningPrefix) })
}

// brokerOptions are those of the weakest broker that can become master.
func brokerOptions(s *scenarios.Setup) broker.Options { return s.Weakest() }
