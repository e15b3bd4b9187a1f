package report

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"lockstep/checker"
	"lockstep/internal/program"
)

// Verdict is how a run ended.
type Verdict string

// The verdicts. Everything but Pass and Miss fails a sweep.
const (
	Pass    Verdict = "pass"
	Fail    Verdict = "fail"    // a judge or an assertion of the drill found a breach
	Miss    Verdict = "miss"    // all findings are misses, and a sweep of fresh seeds counts them; see AllowMisses
	Vacuous Verdict = "vacuous" // the run was too quiet to show anything
	Stale   Verdict = "stale"   // a plan's entries did not fire
	Broken  Verdict = "broken"  // the run itself could not be carried out
)

// Class says what a random world promises.
type Class string

// The classes.
const (
	Strict Class = "strict" // inside the fault model: nothing is lost, and no operator is needed
	Open   Class = "open"   // any settings and faults
)

// Names of Report.Figures that measure the recoveries of a dense world.
const (
	// LastRecovery is the longest pause of a group's acknowledgements from the last start or end of a fault on.
	LastRecovery = "recovery from the last fault ms"
	// LastingRecovery is the same while a lasting fault is in place.
	LastingRecovery = "recovery beside a lasting fault ms"
)

// ExpiredUnread is the figure of a drill file for the lost messages that retention deleted before anybody read them.
const ExpiredUnread = "messages that expired unread"

// Report is one run in the schema of DRILLS.md; the simulator and the real
// processes write the same.
type Report struct {
	Seed             uint64           `json:"seed"`
	Drill            string           `json:"drill"`
	Host             string           `json:"host"`            // "sim", "live", "process", or "pure" where there was no node to host
	Class            Class            `json:"class,omitempty"` // of a random world
	Verdict          Verdict          `json:"verdict"`
	Reason           string           `json:"reason"` // first finding; "" on pass
	Findings         []string         `json:"findings"`
	Assertions       []AssertionMade  `json:"assertions"`
	Hash             string           `json:"hash"`
	SimulatedSeconds float64          `json:"simulatedSeconds"`
	WallSeconds      float64          `json:"wallSeconds"`
	Events           uint64           `json:"events"`
	Sent             int              `json:"sent"`
	Acknowledged     int              `json:"acknowledged"`
	Unknown          int              `json:"unknown"`
	Refused          int              `json:"refused"`
	Lost             int              `json:"lost"`
	LossAllowed      int              `json:"lossAllowed"`
	Duplicates       int              `json:"duplicates"`
	Stored           int              `json:"stored"`   // keys that were sent and are in the last master's log
	Rates            Rates            `json:"rates"`    // shares of sent
	Consumed         int              `json:"consumed"` // deliveries
	ResultCodes      map[string]int   `json:"resultCodes"`
	RTOMillis        map[string]int64 `json:"rtoMillis"`               // by stage, since StagesFrom, of the slowest group; absent stages were not reached
	ClientProfile    string           `json:"clientProfile,omitempty"` // the client that the times were measured with
	SendMillis       Latencies        `json:"sendMillis"`              // of acknowledged sends
	ConsumeMillis    Latencies        `json:"consumeMillis"`           // from the begin of a send to its first delivery
	WriteGapMillis   int64            `json:"writeGapMillis"`          // longest time without an acknowledged send in one group
	ConsumeGapMillis int64            `json:"consumeGapMillis"`        // the same without a delivery
	TruncatedBytes   int64            `json:"truncatedBytes"`
	Options          []Option         `json:"options"`
	Set              []Option         `json:"set,omitempty"` // those that the command line set
	Timeline         []TimelineEntry  `json:"timeline"`
	Roles            []RoleChange     `json:"roles"`
	Marks            map[string]int   `json:"marks"`            // named states that were reached, and how often
	Pace             int64            `json:"pace,omitempty"`   // of a live run: seconds of the nodes in a real one
	Mapped           []string         `json:"mapped,omitempty"` // of a live run: how faults were carried out
	// StallMillis is the longest time, real, for which the computer held up the nodes of
	// a live run; Disturbed are earlier runs that failed by times alone and were held up
	// for too long to be judged.
	StallMillis int64       `json:"stallMillis,omitempty"`
	Disturbed   []string    `json:"disturbed,omitempty"`
	Unlike      bool        `json:"unlike,omitempty"` // the run was made twice and the two differ
	Answers     FourAnswers `json:"answers"`
	// Coverage lists what the faults struck, and in which phase.
	Coverage []Cell `json:"coverage,omitempty"`
	// Excuses lists what the judges let pass, and why.
	Excuses []checker.ExcuseUse `json:"excuses,omitempty"`
	// Figures are the drill's own measurements; each name includes its unit.
	Figures map[string]int64 `json:"figures,omitempty"`
	// Faults says what became of each fault.
	Faults []FaultOutcome `json:"faults,omitempty"`
	// ClientWait is the longest wait of a producer. Drill files, exercises and the failure matrix have it; see RTO.
	ClientWait *Wait `json:"clientWait,omitempty"`
	// ConsumerGapMillis is the longest time between two deliveries to one consumer. Runs with a ClientWait have it.
	ConsumerGapMillis int64 `json:"consumerGapMillis,omitempty"`
	// WriteGapOpen and ConsumeGapOpen say that an outage lasted to the end of the run. The gap is then a lower bound.
	WriteGapOpen   bool `json:"writeGapOpen,omitempty"`
	ConsumeGapOpen bool `json:"consumeGapOpen,omitempty"`
	// UntilRepair says that writes stayed down until the fault was repaired, although all timers had run out.
	// WriteGapMillis then only shows how long the drill has waited. Exercises and the failure matrix set it.
	UntilRepair bool `json:"untilRepair,omitempty"`
	// DownAtRepair is the second of a repair at which writes were still down. Drill files have it too.
	DownAtRepair float64 `json:"downAtRepair,omitempty"`
	// StagesFrom is the second of the fault that caused the failover, or else of the first fault.
	StagesFrom float64 `json:"stagesFrom,omitempty"`
	// LossCause says what has let LossAllowed happen, such as "with flushDiskType=ASYNC_FLUSH: …".
	LossCause string `json:"lossCause,omitempty"`
	// Advice is for the user's settings that have lost messages, or that keep only one copy.
	Advice []Advice `json:"advice,omitempty"`
	// Consequences are findings that merely follow from the first of Findings.
	Consequences []string `json:"consequences,omitempty"`
	// AfterWarmUp is of a run with a fault phase of fixed beginning.
	AfterWarmUp Service `json:"afterWarmUp,omitzero"`
	// NoFailover says that no other broker began to serve a group after the first fault.
	NoFailover bool `json:"noFailover,omitempty"`
	// CommandError, in the last report of a file, says why the command failed although its runs may have passed.
	CommandError string `json:"commandError,omitempty"`
	// FileDigest identifies the contents of File.
	FileDigest string `json:"fileDigest,omitempty"`
	// Changed lists how the nodes' options differed from the user's files, apart from addresses and paths.
	Changed []Change `json:"changed,omitempty"`
	// LeftOut lists what the user's settings have ruled out.
	LeftOut []Omission `json:"leftOut,omitempty"`
	// Checked is absent where no judge saw the disks.
	Checked Checked `json:"checked,omitzero"`
	// Checks counts the checks that a judge may skip, and those of the bounds that a run may miss.
	Checks checker.Checks `json:"checks,omitempty"`
	// Misses names those of Findings that are misses. Each name is also a key of Checks.
	Misses []checker.Check `json:"misses,omitempty"`
	// Habits is there only between a worker and a sweep that compares them; see package habit.
	Habits []string `json:"habits,omitempty"`
	// Lies is there only between a worker and the gate of answers; see package lies.
	Lies Lies `json:"lies,omitzero"`
	// Narrative is there only if the run's record was asked for.
	Narrative *Narrative `json:"narrative,omitempty"`
	// Path is File from the root, and Flags are the words of a shell that gave Set. Only a run that has not passed has them.
	Path  string `json:"path,omitempty"`
	Flags string `json:"flags,omitempty"`

	Version string `json:"version,omitempty"` // of the build that made the run
	File    string `json:"file,omitempty"`    // of a drill that was read from YAML
	Shard   *Shard `json:"shard,omitempty"`   // of a sweep's run
}

// Option is one drawn option.
type Option struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// TimelineEntry is one fault beginning or ending, or what an operator did, in T+ seconds
// of the run.
type TimelineEntry struct {
	At   float64 `json:"at"`
	What string  `json:"what"`
}

// RoleChange is one committed change of a group's master or set.
type RoleChange struct {
	At       float64 `json:"at"`
	Group    string  `json:"group"`
	Master   int64   `json:"master"`
	Epoch    int32   `json:"epoch"`
	SetEpoch int32   `json:"setEpoch"`
	Set      string  `json:"set"`
	Why      string  `json:"why,omitempty"`
}

// AssertionMade is one named assertion of the drill and how it came out.
type AssertionMade struct {
	Name   string `json:"name"`
	Holds  bool   `json:"holds"`
	Moot   bool   `json:"moot,omitempty"` // its premise did not come about: nothing was tested
	Detail string `json:"detail,omitempty"`
	Note   string `json:"note,omitempty"` // what the settings mean for it, such as why it was not tested
}

// Latencies, milliseconds, by when the send began: before the first fault, until every
// group acknowledged again, and after.
type Latencies struct {
	Before Percentiles `json:"before"`
	During Percentiles `json:"during"`
	After  Percentiles `json:"after"`
}

// Rates are the reconciliation by key in shares of what was sent.
type Rates struct {
	Stored     float64 `json:"stored"`
	Unknown    float64 `json:"unknown"`
	Refused    float64 `json:"refused"`
	Lost       float64 `json:"lost"`
	Duplicates float64 `json:"duplicates"`
}

// Percentiles of one phase.
type Percentiles struct {
	P50 float64 `json:"p50"`
	P99 float64 `json:"p99"`
}

// FourAnswers are the questions of chapter 13.18: "a new master appeared" is not
// a verdict.
type FourAnswers struct {
	AckReached string `json:"ackReached"` // where did an acknowledgement reach
	CouldLead  string `json:"couldLead"`  // who could succeed
	WasCut     string `json:"wasCut"`     // was data cut
	TimeItems  string `json:"timeItems"`  // which time items made up the recovery
}

// WriteJSON writes the report as one object on one line. Every list and table is there,
// if empty: whoever reads reports need not ask.
func (r *Report) WriteJSON(w io.Writer) error {
	x := *r
	x.Findings, x.Assertions, x.Options, x.Timeline, x.Roles = some(x.Findings), some(x.Assertions), some(x.Options), some(x.Timeline), some(x.Roles)
	if x.ResultCodes == nil {
		x.ResultCodes = map[string]int{}
	}
	if x.RTOMillis == nil {
		x.RTOMillis = map[string]int64{}
	}
	if x.Marks == nil {
		x.Marks = map[string]int{}
	}
	b, err := json.Marshal(&x)
	if err != nil {
		return fmt.Errorf("report of %s seed %d: %w", r.Drill, r.Seed, err)
	}
	if _, err := w.Write(append(b, '\n')); err != nil {
		return fmt.Errorf("write report: %w", err)
	}
	return nil
}

// some is the list, which is not nil.
func some[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// Repeat is the command that brings the run back, with everything that the command
// line said about it; drill is how drill is called.
func (r *Report) Repeat(drill string) string {
	var b strings.Builder
	b.WriteString(drill)
	source := program.Quoted(cmp.Or(r.Path, r.Source()))
	switch {
	case r.Unlike: // one run by itself may well pass
		fmt.Fprintf(&b, " sweep --drill %s --seeds %d..%d --twice 1", source, r.Seed, r.Seed)
	case r.Host == "live":
		fmt.Fprintf(&b, " live %s --seed %d", source, r.Seed)
	case r.Host == "process":
		fmt.Fprintf(&b, ` chaos --data "$(mktemp -d)" --seed %d`, r.Seed)
		for _, o := range r.Set {
			fmt.Fprintf(&b, " --%s %s", o.Name, o.Value)
		}
		return b.String()
	default:
		fmt.Fprintf(&b, " run %s --seed %d", source, r.Seed)
	}
	if flags := cmp.Or(r.Flags, SetFlags(r.Set)); flags != "" {
		b.WriteString(" " + flags)
	}
	if r.Pace > 0 {
		fmt.Fprintf(&b, " --pace %d", r.Pace)
	}
	return b.String()
}

// SetFlags spells settings as the words of a shell.
func SetFlags(settings []Option) string {
	var words []string
	for _, o := range settings {
		words = append(words, "--set", program.Quoted(o.Name+"="+o.Value))
	}
	return strings.Join(words, " ")
}

// OneCopy reports whether messages were acknowledged that the master alone had, though
// others could be elected: its loss may lose them.
func (r *Report) OneCopy() bool {
	has := func(name, value string) bool { return slices.Contains(r.Options, Option{name, value}) }
	return has("allAckInSyncStateSet", "false") && has("inSyncReplicas", "1") && !has("replicas", "1")
}

// Breach reports whether the run found something wrong, as against having been
// too quiet to find anything.
func (r *Report) Breach() bool { return r.Verdict == Fail || r.Verdict == Broken }
