package drillfile

import (
	"fmt"

	"lockstep/scenarios/internal/harness"
)

const inFlightKey = "in-flight"

// isLoader reports whether the item starts a loader. It then has no targets.
func (f *fault) isLoader() bool { return f.key == harness.LoaderStage }

// readLoader reads an item such as {loader: 3000, in-flight: 40, at: 5s}.
func (p *parser) readLoader(item entry) (f fault) {
	for _, e := range p.mapping(item, harness.LoaderStage, inFlightKey, "at", "for") {
		switch e.key {
		case "at":
			f.at = p.times(e)
		case "for":
			f.lasts = p.length(e)
		case inFlightKey:
			f.inFlight = p.count(e, harness.MaxLoaderThreads, "sends")
		default:
			f.entry = e
			f.arg = int64(p.count(e, harness.MaxLoaderMessages, "messages"))
			f.written = fmt.Sprint(f.arg)
		}
	}
	if f.inFlight == 0 {
		p.fail(f.entry, fmt.Sprintf("add %q with the number of sends that it keeps in flight", inFlightKey))
	}
	return f
}

// count reads a number from 1 to most.
func (p *parser) count(e entry, most int64, unit string) int {
	n := p.integer(e)
	if n < 1 || n > most {
		p.fail(e, fmt.Sprintf("write 1 to %d %s", most, unit))
	}
	return int(n)
}
