package simtest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/sim"
	"lockstep/storage/vfs"
)

// maxHarms is how many harms a failure lists.
const maxHarms = 10

// disks carries out the strikes that take bytes from a disk: failed syncs (failedsync.go) and damage (damage.go).
type disks struct {
	nemesis *nemesis
	// toleratesDamage is the test's word on a sorted set of servers.
	toleratesDamage func(damaged []string) bool
	// show gets each harm as it happens.
	show func(harm)

	damaged []string      // sorted; a server stays in it for the rest of the run
	waiting []pendingFail // failed syncs that wait for their server's next sync
	harms   []harm
}

// harm is what one fault has done to one disk.
type harm struct {
	at     time.Duration
	server string
	effect effect
	text   string // which bytes it took
}

func (d *disks) note(server string, e effect, format string, args ...any) {
	h := harm{d.nemesis.now(), server, e, fmt.Sprintf(format, args...)}
	d.harms = append(d.harms, h)
	d.show(h)
}

// summary prints the last harms up to an instant, one on each line.
func (d *disks) summary(until time.Duration) string {
	var lines []string
	for _, h := range d.harms {
		if h.at <= until {
			lines = append(lines, fmt.Sprintf("%10.6fs %s: %s", h.at.Seconds(), h.server, h.text))
		}
	}
	if earlier := len(lines) - maxHarms; earlier > 0 {
		lines = slices.Replace(lines, 0, earlier, fmt.Sprintf("  (%d earlier ones are on the timeline)", earlier))
	}
	return strings.Join(lines, "\n")
}

// harmsUnderFinding prints a summary of harms below the finding that followed them.
func harmsUnderFinding(summary string) string {
	if summary == "" {
		return ""
	}
	return "\nafter these faults of disks:\n" + summary
}

// shownParts is how many ranges or files a harm names.
const shownParts = 4

// listParts joins the first parts of a list, and counts the others.
func listParts(parts []string) string {
	if len(parts) <= shownParts {
		return strings.Join(parts, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(parts[:shownParts], ", "), len(parts)-shownParts)
}

// describeBytes names ranges of a file by their first and last offsets.
func describeBytes(file string, ranges ...vfs.Range) string {
	if len(ranges) == 1 && ranges[0].End-ranges[0].Off == 1 {
		return fmt.Sprintf("byte %d of %q", ranges[0].Off, file)
	}
	var parts []string
	for _, r := range ranges {
		parts = append(parts, fmt.Sprintf("%d to %d", r.Off, r.End-1))
	}
	return fmt.Sprintf("bytes %s of %q", listParts(parts), file)
}

// showHarm puts a harm into the output and the timeline.
func (r *run[M]) showHarm(h harm) {
	r.narrate(h.server, h.text)
	if r.record != nil {
		r.record.took(h.server, h.at, h.text)
	}
	if h.effect != failedSync { // the engine knows the others as faults of its own
		return
	}
	r.applied[string(failedSync)]++
	if r.lanes != nil {
		instant := &sim.Fault{Kind: failedSync.kind(), Label: string(failedSync), Nodes: []string{h.server}}
		r.lanes.OnFault(instant, false)
		r.lanes.OnFault(instant, true)
	}
}
