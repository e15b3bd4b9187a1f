package authority

import (
	"lockstep/internal/feature"
)

// learnLevel takes the group's level from a controller's answer. Notices do not count,
// because anybody can send one.
func (g *registrar) learnLevel(level feature.Level) {
	g.level = max(g.level, min(level, feature.Supported))
}
