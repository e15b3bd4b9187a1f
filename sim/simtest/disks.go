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

	damaged []string       // sorted; a server stays in it for the rest of the run
	waiting []*pendingFail // failed syncs that wait for their server's next sync
	harms   []harm
}

// harm is what one fault has done to one disk.
type harm struct {
	at     time.Duration
	server string
	effect effect
	text   string // which bytes it took
	file   string // of a failed sync
	again  bool   // the same strike has failed a sync of this server before
	moot   bool   // the server has removed that file in the instant of the failure, as vfs.WriteAtomic does
}

func (d *disks) note(h harm) {
	h.at = d.nemesis.now()
	d.harms = append(d.harms, h)
	d.show(h)
}

// removed notes that a server removes a file.
func (d *disks) removed(server, file string) {
	for i := len(d.harms) - 1; i >= 0 && d.harms[i].at == d.nemesis.now(); i-- {
		if h := &d.harms[i]; h.server == server && h.file == file {
			h.moot = true
		}
	}
}

// summary prints the last harms up to an instant, one on each line. It leaves out the moot ones if there are others.
func (d *disks) summary(until time.Duration) string {
	all := slices.DeleteFunc(slices.Clone(d.harms), func(h harm) bool { return h.at > until })
	shown := slices.DeleteFunc(slices.Clone(all), func(h harm) bool { return h.moot })
	if len(shown) == 0 {
		shown = all
	}
	shown = shown[max(0, len(shown)-maxHarms):]
	var lines []string
	for _, h := range shown {
		lines = append(lines, fmt.Sprintf("%10.6fs %s: %s", h.at.Seconds(), h.server, h.text))
	}
	if len(shown) < len(all) {
		lines = append(lines, fmt.Sprintf("  and %d more, which the replay prints", len(all)-len(shown)))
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
	if r.lanes != nil && !h.again { // the others would crowd the row of faults, and show below the server's lane
		instant := &sim.Fault{Kind: failedSync.kind(), Label: string(failedSync), Nodes: []string{h.server}}
		r.lanes.OnFault(instant, false)
		r.lanes.OnFault(instant, true)
	}
}
