package controller

import (
	"fmt"
	"slices"

	"lockstep/internal/event"
	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node/wire"
)

// raiseClusterLevel commits the feature level of the controllers. It is the first
// entry that a controller of a lower level cannot read.
type raiseClusterLevel struct{ level feature.Level }

func (c *raiseClusterLevel) kind() commandKind    { return kindClusterLevel }
func (c *raiseClusterLevel) needs() feature.Level { return c.level }

// put writes nothing: the level is the command's version.
func (c *raiseClusterLevel) put(*writer) {}

func (c *raiseClusterLevel) apply(s *State) outcome {
	if c.level <= s.Level {
		return outcome{}
	}
	s.Level = c.level
	return outcome{}.with(event.Event{Kind: event.LevelRaised, Text: fmt.Sprintf("the controllers use feature level %d", c.level)})
}

// raiseGroupLevel commits the feature level of a broker group, unless a broker has
// registered since the announcements were collected.
type raiseGroupLevel struct {
	key       Key
	level     feature.Level
	announced []ha.Incarnation
}

func (c *raiseGroupLevel) kind() commandKind    { return kindGroupLevel }
func (c *raiseGroupLevel) needs() feature.Level { return feature.GroupLevels }

func (c *raiseGroupLevel) put(w *writer) {
	w.key(c.key)
	w.uint(uint64(c.level))
	w.uint(uint64(len(c.announced)))
	for _, m := range c.announced {
		w.member(m)
	}
}

func readRaiseGroupLevel(r *reader) *raiseGroupLevel {
	c := &raiseGroupLevel{key: r.key(), level: feature.Level(r.uint32())}
	for range r.count(maxMembers) {
		c.announced = append(c.announced, r.member())
	}
	return c
}

func (c *raiseGroupLevel) apply(s *State) outcome {
	rec := s.group(c.key)
	if rec == nil || c.level <= rec.Level {
		return outcome{}
	}
	for i := range rec.Members {
		if m := &rec.Members[i]; m.Registered && !slices.Contains(c.announced, m.Incarnation()) {
			return refused(wire.CodeInvalidReplicas, "broker %s has not announced feature level %d", m.Incarnation(), c.level)
		}
	}
	rec.Level = c.level
	return outcome{}.with(event.Event{Kind: event.LevelRaised, Group: rec.Group, Text: fmt.Sprintf("the group uses feature level %d", c.level)})
}
