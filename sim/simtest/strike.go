package simtest

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/sim"
)

// strike is a fault whose victims and instant depend on what the nodes do. A plan holds it as an
// action with the text
//
//	[then] [heal] [stay] EFFECT [TARGETS] [on=CUE] [of=TARGET] [nth=N] [after=TIME]
type strike struct {
	at, lasts time.Duration // it waits from at on; if lasts is 0, it ends with the phase
	then      bool          // it also waits until the strike before it has fired
	heal      bool          // it ends all earlier strikes but drifts and those that stay
	stay      bool          // it lasts through the degraded phase, if the test tolerates the loss of its left side
	effect    effect
	arg       int64 // as the engine's fault has it; for a message, how many nanoseconds later it or its copy arrives

	left, right []target // right only for the network
	oneWay      bool

	on    cue
	of    target // whose cues count; "" is anybody's
	nth   int    // 0 is the first
	after time.Duration
}

// effect is a kind of the engine's faults, or one of the constants below.
type effect string

const (
	drop          effect = "drop"   // a cut that loses messages; the engine's holds them until it ends
	repeat        effect = "repeat" // all messages between two sides arrive a second time
	loseMessage   effect = "lose-message"
	delayMessage  effect = "delay-message"
	repeatMessage effect = "repeat-message"
	// These strike a message, and all of its kind for as long as they last.
	loseAlike   effect = "lose-alike"
	delayAlike  effect = "delay-alike"
	repeatAlike effect = "repeat-alike"

	crash     = effect(sim.CrashExit)
	powerLoss = effect(sim.PowerLoss)
	pause     = effect(sim.Pause)
	cut       = effect(sim.Cut)
	delay     = effect(sim.Delay)
	diskSlow  = effect(sim.DiskSlow)
	diskStall = effect(sim.DiskStall)
	diskEIO   = effect(sim.DiskEIO)
	diskFull  = effect(sim.DiskFull)
	wallStep  = effect(sim.WallStep)
	drift     = effect(sim.ClockDrift)

	failedSync  = effect(FailedSync)  // of the next sync of written bytes, or all while it lasts; arg pages reach the disk first
	changedByte = effect(ChangedByte) // arg is the place: see places
	badSector   = effect(BadSector)   // likewise
	emptyDisk   = effect(EmptyDisk)
)

var effects = []effect{crash, powerLoss, pause, drop, cut, delay, repeat, diskSlow, diskStall, diskEIO, diskFull, wallStep, drift,
	loseMessage, delayMessage, repeatMessage, loseAlike, delayAlike, repeatAlike, failedSync, changedByte, badSector, emptyDisk}

// diskKinds are the engine's names for the effects of Test.ExtraFaults.
var diskKinds = map[effect]sim.FaultKind{failedSync: sim.DiskSyncDrop, changedByte: sim.DiskRot, badSector: sim.DiskBad, emptyDisk: sim.WipeDisk}

func (e effect) damages() bool { return e == changedByte || e == badSector || e == emptyDisk }

// lastingEffects are those that can stay.
var lastingEffects = []effect{crash, powerLoss, pause, drop, cut}

// singles are the effects on one message, by those on all of its kind.
var singles = map[effect]effect{loseAlike: loseMessage, delayAlike: delayMessage, repeatAlike: repeatMessage}

func (e effect) ofKind() bool { return singles[e] != "" }

func (e effect) ofMessage() bool {
	return e == loseMessage || e == delayMessage || e == repeatMessage || e.ofKind()
}

// touch applies an effect on messages to one.
func (s strike) touch(f *fate) {
	switch s.effect {
	case loseMessage, loseAlike:
		f.lost = true
	case delayMessage, delayAlike:
		f.late = time.Duration(s.arg)
	default:
		f.again = time.Duration(s.arg)
	}
}

func (e effect) kind() sim.FaultKind {
	switch e {
	case drop:
		return sim.Cut
	case repeat: // it has the same sides and argument, and never reaches the engine
		return sim.Delay
	}
	return cmp.Or(diskKinds[e], sim.FaultKind(e))
}

// target is a node's name, or one of the constants below.
type target string

const (
	leader    target = "@leader"
	follower  target = "@follower"  // the server after the leader
	follower2 target = "@follower2" // the server before it
	rareRole  target = "@rare"      // the follower whose role the fewest others have, such as a learner
	actor     target = "@actor"     // who gave the cue, or that of the strike before
	peer      target = "@peer"      // the receiver of the actor's last message
	previous  target = "@previous"  // the first victim of the strike before
	others    target = "@others"    // all servers but the actor
	all       target = "@all"       // all servers
	rest      target = "@rest"      // the servers that are not on the other side; if there is none, the clients
)

var roles = []target{leader, follower, follower2, rareRole, actor, peer, previous, others, all, rest}

// rolePrefix begins a target that stands for the running servers whose role begins with a word, such as "@role/learner".
const rolePrefix = "@role/"

// cue is something that a node does.
type cue string

const (
	onTime         cue = ""
	onRole         cue = "role"
	onElected      cue = "elected"
	onStart        cue = "start"
	onWrite        cue = "write" // any change of a server's disk
	onRareWrite    cue = "rare-write"
	onSend         cue = "send" // by a server
	onRareSend     cue = "rare-send"
	onRareReply    cue = "rare-reply"    // a rare send to the server whose message it handles
	onUnsyncedSend cue = "unsynced-send" // by a server that has written what is not durable yet
	onAnswer       cue = "answer"        // from a server to a client
	onRequest      cue = "request"       // by a client
	onRareRequest  cue = "rare-request"
	onAckSync      cue = "ack-sync"      // a sync of written bytes begins, and a message is likely to follow it
	onPageSync     cue = "page-sync"     // a sync begins of writes that have reached the end of a page
	onResyncedSend cue = "resynced-send" // by a server whose sync has succeeded after one that dropped bytes
	onSyncing      cue = "syncing"       // a message has made a server write, and an Env.Sync is under way
	onEarlyAnswer  cue = "early-answer"  // to the copy of such a message, while a sync is still under way
)

var (
	messageCues = []cue{onSend, onRareSend, onRareReply, onAnswer, onRequest, onRareRequest}
	plainCues   = map[cue]cue{onRareWrite: onWrite, onRareSend: onSend, onRareReply: onSend, onRareRequest: onRequest, onResyncedSend: onSend}
	cues        = append([]cue{onRole, onElected, onStart, onWrite, onRareWrite, onUnsyncedSend}, messageCues...)
	// allCues has those too that only earlyAnswers and the episodes of Test.ExtraFaults draw.
	allCues = append([]cue{onAckSync, onPageSync, onResyncedSend, onSyncing, onEarlyAnswer}, cues...)
)

func joinTargets(list []target) string {
	names := make([]string, len(list))
	for i, t := range list {
		names[i] = string(t)
	}
	return strings.Join(names, ",")
}

// entry is the strike as a plan holds it.
func (s strike) entry() *sim.Fault {
	targets := joinTargets(s.left)
	if s.oneWay {
		targets += ">" + joinTargets(s.right)
	} else if s.right != nil {
		targets += "|" + joinTargets(s.right)
	}
	var words []string
	add := func(present bool, word string) {
		if present {
			words = append(words, word)
		}
	}
	add(s.then, "then")
	add(s.heal, "heal")
	add(s.stay, "stay")
	add(true, string(s.effect))
	add(targets != "", targets)
	add(s.on != onTime, "on="+string(s.on))
	add(s.of != "", "of="+string(s.of))
	add(s.nth > 1, "nth="+strconv.Itoa(s.nth))
	add(s.after > 0, "after="+s.after.String())
	return &sim.Fault{Kind: sim.Action, When: sim.Trigger{At: int64(s.at)}, For: int64(s.lasts), Arg: s.arg, Text: strings.Join(words, " ")}
}

// parseStrike reads an action of a plan. names are the nodes of the test.
func parseStrike(f *sim.Fault, names []string) (strike, error) {
	s := strike{at: time.Duration(f.When.At), lasts: time.Duration(f.For), arg: f.Arg}
	text := f.Text
	text, s.then = strings.CutPrefix(text, "then ")
	text, s.heal = strings.CutPrefix(text, "heal ")
	text, s.stay = strings.CutPrefix(text, "stay ")
	words := strings.Fields(text)
	if len(words) == 0 || !slices.Contains(effects, effect(words[0])) {
		return s, fmt.Errorf("want one of the effects %q", effects)
	}
	if f.When != (sim.Trigger{At: f.When.At}) || len(f.Nodes) > 0 {
		return s, errors.New(`want: fault action - at TIME [for TIME] [arg N] text "…"`)
	}
	s.effect = effect(words[0])
	for _, word := range words[1:] {
		if err := s.parseWord(word); err != nil {
			return s, fmt.Errorf("%s: %w", word, err)
		}
	}
	return s, s.check(names)
}

func (s *strike) parseWord(word string) (err error) {
	key, value, isClause := strings.Cut(word, "=")
	switch {
	case !isClause && s.left == nil:
		split := func(text string) (list []target) {
			for name := range strings.SplitSeq(text, ",") {
				list = append(list, target(name))
			}
			return list
		}
		s.oneWay = strings.Contains(word, ">")
		left, right, twoSides := strings.Cut(strings.Replace(word, ">", "|", 1), "|")
		s.left = split(left)
		if twoSides {
			s.right = split(right)
		}
	case key == "on" && slices.Contains(allCues, cue(value)):
		s.on = cue(value)
	case key == "of" && isClause:
		s.of = target(value)
	case key == "nth":
		s.nth, err = strconv.Atoi(value)
	case key == "after":
		s.after, err = time.ParseDuration(value)
	default:
		err = fmt.Errorf("want of=TARGET, nth=N, after=TIME, or on= with one of %q", allCues)
	}
	return err
}

func (s strike) check(names []string) error {
	targets := slices.Concat(s.left, s.right, []target{cmp.Or(s.of, all)})
	for _, t := range targets {
		word, byRole := strings.CutPrefix(string(t), rolePrefix)
		known := slices.Contains(roles, t) || slices.Contains(names, string(t)) || (byRole && nodeName.MatchString(word))
		if !known {
			return fmt.Errorf("target %q: want a node of the test, %sWORD, or one of %q", t, rolePrefix, roles)
		}
	}
	switch {
	case s.nth < 0 || s.after < 0 || s.after > maxDuration:
		return fmt.Errorf("nth and after cannot be negative, and after is at most %v", maxDuration)
	case s.on == onTime && (s.of != "" || s.nth > 0):
		return errors.New("of and nth need a cue: add on=")
	case s.stay && (s.lasts > 0 || s.oneWay || !slices.Contains(lastingEffects, s.effect)):
		return fmt.Errorf("stay takes no duration, and needs one of %q; a partition must cut both ways", lastingEffects)
	case (s.effect == changedByte || s.effect == badSector) && (s.arg < 0 || s.arg >= places || s.lasts > 0):
		return fmt.Errorf("%s takes no duration, and its arg is a place from 0 to %d", s.effect, places-1)
	case s.effect.ofMessage():
		repeats := s.effect == repeatMessage || s.effect == repeatAlike
		hasMessage := slices.Contains(messageCues, s.on) || (repeats && s.on == onSyncing)
		if s.left != nil || s.after > 0 || !hasMessage {
			return fmt.Errorf("%s takes no targets and no after, and needs on= with one of %q", s.effect, messageCues)
		}
		if loses := s.effect == loseMessage || s.effect == loseAlike; !loses && (s.arg <= 0 || s.arg > int64(maxDuration)) {
			return fmt.Errorf("%s needs an arg, in nanoseconds, of at most %v", s.effect, maxDuration)
		}
		return nil
	case s.left == nil || s.effect.kind().Network() != (s.right != nil):
		return errors.New("a fault of the network needs two sides, A|B or A>B, and any other a list of nodes")
	}
	return s.fault([]string{"a"}, []string{"b"}).Validate()
}

// fault is the engine's fault for the nodes that the targets stand for.
func (s strike) fault(left, right []string) *sim.Fault {
	f := &sim.Fault{Kind: s.effect.kind(), Arg: s.arg}
	if diskKinds[s.effect] != "" {
		f.Label = string(s.effect)
	}
	switch {
	case s.right == nil:
		f.Nodes = left
	case s.oneWay:
		f.Shape, f.Sides = sim.Away, [][]string{left, right}
	default:
		f.Shape, f.Sides = sim.Split, [][]string{left, right}
	}
	return f
}

// simpler lists strikes that are easier to understand, and may do the same.
func (s strike) simpler() (list []strike) {
	try := func(applies bool, edit func(x *strike)) {
		if x := s; applies {
			edit(&x)
			list = append(list, x)
		}
	}
	many := len(s.left) == 1 && (s.left[0] == all || s.left[0] == others)
	try(s.on != onTime && !s.effect.ofMessage(), func(x *strike) { x.on, x.of, x.nth, x.after = onTime, "", 0, 0 })
	try(s.effect.ofKind(), func(x *strike) { x.effect, x.lasts = singles[s.effect], 0 })
	try(plainCues[s.on] != onTime, func(x *strike) { x.on = plainCues[s.on] })
	try(s.then, func(x *strike) { x.then = false })
	try(s.heal, func(x *strike) { x.heal = false })
	try(s.stay, func(x *strike) { x.stay = false })
	try(s.of != "", func(x *strike) { x.of = "" })
	try(s.nth > 1, func(x *strike) { x.nth = 0 })
	try(s.effect == powerLoss || s.effect == emptyDisk, func(x *strike) { x.effect, x.arg = crash, 0 })
	try(s.effect == failedSync && s.lasts > 0, func(x *strike) { x.lasts = 0 })
	try(s.effect == failedSync && s.arg > 0, func(x *strike) { x.arg = 0 })
	for _, one := range []target{actor, follower, follower2} {
		try(many, func(x *strike) { x.left = []target{one} })
	}
	return list
}
