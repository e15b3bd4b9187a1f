package worlds

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// step is one link of a dense world's chain. It begins when the step before it has acted.
// Its plan entry reads "do:then VERB TARGET [on=EVENT#K] [within=D] [after=D] [disk=N] [files=TEXT]".
type step struct {
	verb     sim.FaultKind // a fault or one of actions
	target   string
	cue      cue
	after    time.Duration // between the cue and the act
	diskStep int           // crash inside this file operation of the target
	files    string        // that a disk fault is limited to
	lasts    time.Duration // 0: until liveness has been judged
	arg      int64
}

// cue is what a step waits for. When the time is up, the step acts without it.
type cue struct {
	name   cueName
	count  int
	within time.Duration
}

// cueName is one of recoveryEvents, or one of the constants.
type cueName string

const (
	anyEvent cueName = "any" // any of recoveryEvents
	acked    cueName = "ack" // a SEND_OK
)

// recoveryEvents are the events that a step can wait for.
var recoveryEvents = append([]event.Kind{event.BrokerRegistered, event.BrokerSilent, event.Elected, event.SetAltered, event.SlaveLeft, event.RebuildNeeded}, moments...)

func (s step) entry() *sim.Fault {
	text := fmt.Sprintf("%s%s %s", harness.ChainPrefix, s.verb, s.target)
	if s.cue.name != "" {
		text += fmt.Sprintf(" on=%s#%d within=%v", s.cue.name, s.cue.count, s.cue.within)
	}
	if s.after > 0 {
		text += fmt.Sprintf(" after=%v", s.after)
	}
	if s.diskStep > 0 {
		text += fmt.Sprintf(" disk=%d", s.diskStep)
	}
	if s.files != "" {
		text += " files=" + s.files
	}
	return &sim.Fault{Kind: sim.Action, Text: text, For: int64(s.lasts), Arg: s.arg}
}

func parseStep(f *sim.Fault) (step, error) {
	words := strings.Fields(strings.TrimPrefix(f.Text, harness.ChainPrefix))
	if len(words) < 2 {
		return step{}, errors.New("write a verb and a target, such as: crash @master/a")
	}
	s := step{verb: sim.FaultKind(words[0]), target: words[1], lasts: time.Duration(f.For), arg: f.Arg}
	if s.verb == sim.Action || actions[s.verb] == nil && !slices.Contains(sim.Kinds(), s.verb) {
		return step{}, fmt.Errorf("%q is neither a fault nor an action; docs/reference/plans.md lists them", s.verb)
	}
	for _, word := range words[2:] {
		if err := s.set(word); err != nil {
			return step{}, fmt.Errorf("%s: %w", word, err)
		}
	}
	return s, nil
}

func (s *step) set(word string) (err error) {
	switch key, value, _ := strings.Cut(word, "="); key {
	case "on":
		name, count, _ := strings.Cut(value, "#")
		s.cue.name = cueName(name)
		s.cue.count, err = strconv.Atoi(count)
		known := slices.ContainsFunc(recoveryEvents, func(k event.Kind) bool { return k.String() == name })
		if err != nil || s.cue.count < 1 || !known && s.cue.name != anyEvent && s.cue.name != acked {
			return fmt.Errorf("write EVENT#K with K from 1, where EVENT is %s, %s or one of %v", anyEvent, acked, recoveryEvents)
		}
	case "within":
		s.cue.within, err = parseWait(value)
	case "after":
		s.after, err = parseWait(value)
	case "disk":
		s.diskStep, err = strconv.Atoi(value)
	case "files":
		s.files = value
	default:
		err = errors.New("write on=, within=, after=, disk= or files=")
	}
	return err
}

func parseWait(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 || d > 24*time.Hour {
		return 0, errors.New("write a duration from 0s to 24h")
	}
	return d, nil
}
