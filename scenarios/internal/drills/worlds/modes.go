package worlds

import (
	"lockstep/internal/prng"
	"lockstep/node/broker"
)

// modes are the replication modes that worlds run in.
var modes = []broker.Mode{broker.ModeController, broker.ModeClassic, broker.ModeDLedger}

// drawMode gives each other mode one world in six. It draws from a copy of the source,
// so the rest of a world does not depend on it.
func drawMode(rnd prng.Source) broker.Mode {
	if i := prng.New(rnd.Uint64()).Intn(6); i < len(modes) {
		return modes[i]
	}
	return broker.ModeController
}
