// Package hostnames gives each node one name in a report: that of its simulated host.
//
// Machines and judges know a broker only by its id, which the controllers assign in the order of arrival.
// Faults and frames name hosts. So a report's text is rewritten on its way out, and no run is changed:
//
//	broker 2 is not in the set {1 3}   →   broker a3 is not in the set {a1 a2}
//
// An id counts only after a word such as "broker" or "master", in a set, in an incarnation, and in GROUP/ID.
// It stays a number if its group is unclear, or if no host or several have had it.
package hostnames

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness/setup"
)

// Holder is a host with a broker id that it has, or has had.
type Holder struct {
	Host string
	ID   ha.BrokerID
}

// Names rewrites texts. A nil Names leaves them alone.
type Names struct {
	groups []string
	hosts  map[string]map[string]string // by group, then by printed id; "" where several hosts have had the id
}

// New takes every holder once. A host that has had several ids gets a name for each, such as a2#3 and a2#4,
// because they are different replicas.
func New(holders []Holder) *Names {
	idsOf := map[string]int{}
	for _, h := range holders {
		idsOf[h.Host]++
	}
	n := &Names{hosts: map[string]map[string]string{}}
	for _, h := range holders {
		group, id, name := setup.GroupOf(h.Host), strconv.FormatInt(int64(h.ID), 10), h.Host
		if n.hosts[group] == nil {
			n.groups, n.hosts[group] = append(n.groups, group), map[string]string{}
		}
		if _, shared := n.hosts[group][id]; shared {
			name = ""
		} else if idsOf[h.Host] > 1 {
			name += "#" + id
		}
		n.hosts[group][id] = name
	}
	return n
}

var (
	// groupWord is a group's name, or the name of one of its hosts.
	groupWord = regexp.MustCompile(`\bbroker-[a-z]\b|(?:^|[ ,>|(])[ab][1-9]\b`)
	// brokerIDs are the phrases in which each number is a broker's id.
	brokerIDs = regexp.MustCompile(strings.Join([]string{
		`\b(?:[Bb]roker|master|masterBrokerId|slave|replica)[ =]\d+(?:\.\d)?\w*`, // with a fraction or a unit, the number is no id
		`\bbrokers (?:\[[\d ]+\]|\d+(?:, \d+)+)`,
		`(?:waiting for|\),) \d+ \(`, // the brokers that an election awaits, each with its reason
		`\{[\d ]+\}`,
		`\b\d+@[0-9a-f]{6}/`, // an incarnation
	}, "|"))
	// memberIDs may also be those of controllers or consumers, so they count only beside a group or a broker.
	memberIDs = regexp.MustCompile(`\b(?:member|leader) \d+(?:\.\d|'s)?\w*`)
	fullName  = regexp.MustCompile(`\bbroker-[a-z]/\d+\b`)
	// number is the first of its word: the rest of an incarnation is no id.
	number = regexp.MustCompile(`\d[\w.'@]*`)
	// controllerIDs are what the events of the controllers' own Raft group have in the fields for brokers.
	controllerIDs = regexp.MustCompile(`(` + event.LeaderChanged.String() + ` broker=\d+|` + event.MembersChanged.String() + ` .*set=\{[\d ]+\})`)
)

// In rewrites a text. Each line is about the first group or broker that it names, or else about the only group.
func (n *Names) In(text string) string { return n.About("", text) }

// About is In for a text whose subject, a node or a group, is known but not written in it.
func (n *Names) About(subject, text string) string {
	if n == nil {
		return text
	}
	var out strings.Builder
	for line := range strings.Lines(text) {
		out.WriteString(n.rewrite(line, groupIn(line+" "+subject)))
	}
	return out.String()
}

func groupIn(line string) string {
	word := strings.TrimLeft(groupWord.FindString(line), " ,>|(")
	if setup.IsBroker(word) {
		return setup.GroupOf(word)
	}
	return word
}

func (n *Names) rewrite(line, group string) string {
	if controllerIDs.MatchString(line) {
		return controllerIDs.ReplaceAllStringFunc(line, nameControllers)
	}
	line = fullName.ReplaceAllStringFunc(line, func(name string) string {
		group, id, _ := strings.Cut(name, "/")
		if host := n.hosts[group][id]; host != "" {
			return host
		}
		return name
	})
	rename := func(phrase string) string { return n.rename(phrase, group) }
	if group != "" {
		line = memberIDs.ReplaceAllStringFunc(line, rename)
	} else if len(n.groups) == 1 {
		group = n.groups[0]
	}
	return brokerIDs.ReplaceAllStringFunc(line, rename)
}

// rename replaces the ids of a phrase. Braces with a number that was never an id hold a printed struct, and stay.
func (n *Names) rename(phrase, group string) string {
	isIDs := true
	renamed := number.ReplaceAllStringFunc(phrase, func(word string) string {
		id, _, _ := strings.Cut(word, "@")
		host, known := n.hosts[group][id]
		if isIDs = isIDs && known; host == "" {
			return word
		}
		return host + word[len(id):]
	})
	if !isIDs {
		return phrase
	}
	if members, isSet := strings.CutPrefix(renamed, "{"); isSet {
		return "{" + strings.Join(slices.Sorted(slices.Values(setup.ParseSet(members))), " ") + "}"
	}
	return renamed
}

// nameControllers rewrites the last field of a phrase.
func nameControllers(phrase string) string {
	last := strings.LastIndexByte(phrase, '=')
	return strings.Replace(phrase[:last], " broker", " leader", 1) + number.ReplaceAllString(phrase[last:], "c$0")
}
