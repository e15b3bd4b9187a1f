package narrate

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim/testbed/report"
)

// react tells an event, if an operator would care about it.
func (n *narrator) react(e event.Event) {
	switch {
	case setup.IsController(e.Node):
		n.ofController(e)
	case harness.IsBroker(e.Node):
		n.ofRole(e)
		n.ofStore(e)
	}
}

func (n *narrator) subjectOf(e event.Event) string { return Hosts(n.run, e.Group, e.Broker)[0] }

var (
	// byID matches "broker 2", and a set such as "{1 2}".
	byID   = regexp.MustCompile(`\bbroker \d+\b|\{[\d ]*\}`)
	number = regexp.MustCompile(`\d+`)
)

// because is the event's own text, with hosts in place of ids.
func (n *narrator) because(e event.Event) string {
	if e.Text == "" {
		return ""
	}
	text := strings.NewReplacer("service not available: ", "", ": handing over", "").Replace(e.Text)
	return ": " + byID.ReplaceAllStringFunc(text, func(words string) string {
		var ids []ha.BrokerID
		for _, digits := range number.FindAllString(words, -1) {
			id, _ := strconv.Atoi(digits) // the pattern has checked it
			ids = append(ids, ha.BrokerID(id))
		}
		hosts := Hosts(n.run, e.Group, ids...)
		if strings.HasPrefix(words, "{") {
			return fmt.Sprint(hosts)
		}
		return hosts[0]
	})
}

func (n *narrator) ofController(e event.Event) {
	switch e.Kind {
	case event.LeaderChanged:
		leads := e.Broker > 0 && e.Node == harness.ControllerNode(int(e.Broker)-1)
		if leads {
			n.leader = e.Node
			n.say(report.ByCluster, "the controllers choose "+e.Node+" as their leader")
		} else if e.Node == n.leader {
			n.leader = ""
			n.say(report.ByCluster, e.Node+" steps down as the controllers' leader")
		}
	case event.BrokerSilent:
		n.sayNew(e.Group, n.named(e.Node)+" has lost contact with "+n.named(n.subjectOf(e))+n.because(e))
	case event.ElectionFailed:
		n.sayNew(e.Group+" election", "the controllers can elect no master of "+e.Group+n.because(e))
	case event.ElectedEarly:
		n.early = e
	case event.Elected:
		n.tellElection(e)
	case event.SetAltered:
		n.tellSet(e)
	}
}

func (n *narrator) tellElection(e event.Event) {
	winner, was := n.subjectOf(e), ""
	switch {
	case e.Text == event.ElectedUnclean:
		was = ", although it may lack messages,"
	case slices.Contains(n.inSync[e.Group], winner):
		was = ", which was in sync,"
	}
	n.inSync[e.Group] = Hosts(n.run, e.Group, e.Set...)
	what := fmt.Sprintf("the controllers elect %s%s as master; the in-sync set starts anew as %v", winner, was, n.inSync[e.Group])
	isEarly := n.early.At == e.At && n.early.Group == e.Group
	if isEarly && n.run.Setup.Leased() {
		what += fmt.Sprintf(". They elect early, within %[1]s's lease. That is safe: %[1]s can acknowledge nothing without %[2]s", n.subjectOf(n.early), winner)
	}
	n.sayNew(e.Group, what)
}

// leaseMargin explains why a master stops before its lease has ended, if that is the event's cause.
func (n *narrator) leaseMargin(e event.Event) string {
	if !strings.Contains(e.Text, wire.RemarkNoLease) {
		return ""
	}
	return fmt.Sprintf(". A lease counts from its last renewal, and a master stops at least %v early, in case its clock is slow",
		n.run.Setup.View().Broker(e.Node).LeaseMargin)
}

func (n *narrator) tellSet(e event.Event) {
	before, now := n.inSync[e.Group], Hosts(n.run, e.Group, e.Set...)
	n.inSync[e.Group] = now
	var changes []string
	for _, node := range before {
		if !slices.Contains(now, node) {
			changes = append(changes, node+" is out of sync")
		}
	}
	for _, node := range now {
		if !slices.Contains(before, node) {
			changes = append(changes, node+" has caught up")
		}
	}
	if len(changes) > 0 {
		n.sayNew(e.Group, fmt.Sprintf("%s: the in-sync set is now %v", strings.Join(changes, ", "), now))
	}
}

func (n *narrator) ofRole(e event.Event) {
	switch e.Kind {
	case event.PromotionBegun, event.Serving:
		if !n.serving[e.Node] && n.run.Setup.Controllers == 0 {
			n.sayNew(e.Node, e.Node+" becomes master")
		}
		n.masters[e.Group] = e.Node
		n.serving[e.Node] = true
	case event.Demoted:
		n.serving[e.Node] = false
		n.sayNew(e.Node, e.Node+" steps down as master"+n.because(e))
	case event.Writable:
		n.sayNew(e.Node, "master "+e.Node+" takes writes")
	case event.NotWritable:
		if n.serving[e.Node] {
			n.sayNew(e.Node, "master "+e.Node+" refuses writes"+n.because(e)+n.leaseMargin(e))
		}
	case event.SlaveSuspected:
		n.sayNew(e.Node+" slaves", "master "+e.Node+" gives up on slave "+n.subjectOf(e)+n.because(e))
	case event.Following:
		master := n.masters[e.Group]
		if n.run.Setup.Controllers > 0 {
			master = n.subjectOf(e)
		}
		n.sayNew(e.Node, e.Node+" replicates from "+master+", as its slave")
	}
}

// storeWords follow a broker's name, and precede the event's own text.
var storeWords = map[event.Kind]string{
	event.DiskFull:       "reports a full disk",
	event.DiskRoom:       "reports that its disk has room",
	event.DiskFailed:     "reports a failed disk",
	event.ClaimBroken:    "reports that it may have lost data",
	event.DamageFound:    "finds damage in its store",
	event.RecordRepaired: "repairs its log from another replica",
	event.RebuildNeeded:  "must copy the log anew",
}

func (n *narrator) ofStore(e event.Event) {
	if e.Kind == event.DiskFull {
		e.Text = "" // it names a file and the remedies
	}
	if words, told := storeWords[e.Kind]; told {
		n.sayNew(e.Node+" store", e.Node+" "+words+n.because(e))
	}
	if e.Kind == event.Expired && e.Text == event.ExpiredByForce {
		n.sayNew(e.Node+" cleaning", e.Node+" begins to make room by deleting its oldest segments, because it has cleanFileForciblyEnable=true")
	}
	if e.Kind == event.Truncated && e.Count > 0 {
		what := fmt.Sprintf("%s truncates %d bytes to match the master's log", e.Node, e.Count)
		if n.run.Judge.Ledger.Counts.Lost == 0 && len(n.run.Findings) == 0 {
			what += ", which loses nothing acknowledged"
		}
		n.say(report.ByCluster, what)
	}
}
