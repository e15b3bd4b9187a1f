package simtest

import (
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// ownFrames begin the names of functions that only pass a panic on.
var ownFrames = []string{"runtime.", "internal/", "log.", "lockstep/internal/", "lockstep/sim.", "lockstep/sim/simtest.", "lockstep/storage/",
	"github.com/anishathalye/porcupine."}

// importPath matches the part of a function's name up to its package, which may end in a major version.
var importPath = regexp.MustCompile(`^(?:[^(]*?/)??([^/(]+(?:/v\d+)?\.[^/]*)$`)

// maxFrames is how many calls a finding shows from each end of a deep stack.
const maxFrames = 10

// panicFrames lists the calls from the user's handler down to a panic, as lines to add to the
// finding. It leaves out those of the standard library and the simulator.
func panicFrames(stack string) string {
	start := strings.LastIndex(stack, "\npanic(")
	if start < 0 {
		return ""
	}
	lines := strings.Split(stack[start+1:], "\n") // a function, then its file and line
	var library string
	var frames []string
	for i := 0; i+1 < len(lines); i += 2 {
		place, _, _ := strings.Cut(strings.TrimSpace(lines[i+1]), " +0x")
		if i == 0 {
			library, _, _ = strings.Cut(place, "runtime/panic.go")
			continue
		}
		if strings.HasPrefix(lines[i], "lockstep/sim/simtest.") && len(frames) > 0 && !strings.Contains(lines[i], ".(*Env[") {
			break // the simulator has called the handler
		}
		standard := library != "" && strings.HasPrefix(place, library)
		own := slices.ContainsFunc(ownFrames, func(prefix string) bool { return strings.HasPrefix(lines[i], prefix) })
		if !standard && !own {
			function := lines[i][:max(0, strings.LastIndex(lines[i], "("))] // without its arguments, which are addresses
			frames = append(frames, "\n    "+importPath.ReplaceAllString(function, "$1")+" at "+place)
		}
	}
	slices.Reverse(frames)
	if len(frames) > 2*maxFrames {
		frames = slices.Replace(frames, maxFrames, len(frames)-maxFrames, "\n    …")
	}
	return strings.Join(frames, "")
}

// stacksOfRun shows the goroutines that run a world or its Model.
func stacksOfRun() string {
	all := make([]byte, 1<<20)
	all = all[:runtime.Stack(all, true)]
	var world string
	for stack := range strings.SplitSeq(string(all), "\n\n") {
		if strings.Contains(stack, "/porcupine.checkSingle(") {
			return "The Model is still being checked. Each operation that overlaps others or never ends can double that time: " +
				"let a client retry an operation until it ends, use fewer clients, or set the Model's Partition.\n" + stack
		}
		if strings.Contains(stack, "/simtest.serve(") {
			world = stack
		}
	}
	return world
}
