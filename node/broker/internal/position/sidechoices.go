package position

import (
	"slices"
	"strings"
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/metadata"
)

// With vipChannelEnabled, a Java pull consumer asks for its offset and for the end on one connection, and pulls on another.
// Nothing links the two, except that the pull names the end that was told. So the broker keeps each such answer for a
// while, and hands it over to the first other connection of that group which pulls exactly there (Q7).

const (
	// sideChoiceTime is how long a choice is kept at least. It is kept for at most twice that.
	sideChoiceTime = time.Minute
	// maxSideChoices bounds the choices in one queue. The oldest goes first.
	maxSideChoices = 16
)

// sideChoice is that of a connection without a heartbeat, which was told that a group has no offset.
type sideChoice struct {
	asker node.SessionID
	group string
	end   optionalOffset // known once it has asked for the end
}

// sideChoices has the keys of ofAnyGroup, because a request for the end names no group.
type sideChoices struct {
	recent, older map[metadata.GroupQueue][]sideChoice
	agesAt        node.Time
}

func (c *sideChoices) get(now node.Time, queue metadata.GroupQueue) []sideChoice {
	if now >= c.agesAt.Add(sideChoiceTime) {
		c.recent = nil
	}
	if now >= c.agesAt || len(c.recent) >= maxFirstPulls {
		c.recent, c.older, c.agesAt = nil, c.recent, now.Add(sideChoiceTime)
	}
	if choices, found := c.recent[queue]; found {
		return choices
	}
	return c.older[queue]
}

// set follows get. The names in queue may point into a frame.
func (c *sideChoices) set(queue metadata.GroupQueue, choices []sideChoice) {
	delete(c.older, queue)
	switch {
	case len(choices) == 0:
		delete(c.recent, queue)
	case c.recent == nil:
		c.recent = map[metadata.GroupQueue][]sideChoice{detached(queue): choices}
	default:
		c.recent[detached(queue)] = choices
	}
}

func (c *sideChoices) toldNoOffset(now node.Time, s node.SessionID, k metadata.GroupQueue) {
	queue := ofAnyGroup(k.Topic, k.Queue)
	others := slices.DeleteFunc(c.get(now, queue), func(old sideChoice) bool { return old.asker == s && old.group == k.Group })
	choices := append(others, sideChoice{asker: s, group: strings.Clone(k.Group)})
	c.set(queue, choices[max(len(choices)-maxSideChoices, 0):])
}

func (c *sideChoices) toldEnd(now node.Time, s node.SessionID, queue metadata.GroupQueue, end int64) {
	choices := c.get(now, queue)
	for i, choice := range choices {
		if choice.asker == s && !choice.end.known {
			choices[i].end = some(end)
		}
	}
}

func (c *sideChoices) sought(now node.Time, s node.SessionID, queue metadata.GroupQueue) {
	c.set(queue, slices.DeleteFunc(c.get(now, queue), func(old sideChoice) bool { return old.asker == s }))
}

// take removes the choice that explains a pull, and reports whether there was one.
func (c *sideChoices) take(now node.Time, p *Pull) bool {
	queue := ofAnyGroup(p.Queue.Topic, p.Queue.Queue)
	choices := c.get(now, queue)
	i := slices.IndexFunc(choices, func(choice sideChoice) bool {
		return choice.asker != p.Session && choice.group == p.Queue.Group && choice.end == some(p.Offset)
	})
	if i >= 0 {
		c.set(queue, slices.Delete(choices, i, i+1))
	}
	return i >= 0
}
