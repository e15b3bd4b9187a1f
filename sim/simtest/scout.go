package simtest

import (
	"path"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode"

	"lockstep/internal/prng"
	"lockstep/storage/vfs"
)

const (
	// A message or write is fresh if its node has made none of its shape for freshAfter. It is rare
	// if it is fresh, or if another shape is rareRatio times as frequent.
	freshAfter = time.Second
	rareRatio  = 8
	// busyWindow is the time over which a server's messages are counted, to guess the leader.
	busyWindow = 500 * time.Millisecond
)

// scout watches the nodes, and gives the nemesis its cues. Where nodes do not call Env.Role, it
// infers leaders and changes of role from their messages.
type scout struct {
	nemesis                 *nemesis
	up                      func(node string) bool
	lastTo                  map[string]string   // the receiver of each node's last message
	unsynced                map[string][]string // by node, the files and directories with changes since their last sync
	roles                   map[string]string
	leading                 []string // by their own word, the newest last
	saysWhoLeads            bool
	declaredRoles           bool // only a server that has named its role counts as a follower
	retired                 map[string]bool
	sends, requests, writes habits
	recent                  []sighting // within busyWindow
	syncs                   syncWatch
}

type sighting struct {
	at   time.Duration
	node string
}

// shape tells kinds of messages or disk operations apart.
type shape uint64

// habits counts shapes.
type habits struct {
	counts map[shape]int
	most   int
	last   map[habit]spell
}

type habit struct {
	node  string
	shape shape
}

// spell is a time in which a node did something again and again.
type spell struct{ from, to time.Duration }

func (h *habits) note(node string, s shape, now time.Duration) (fresh, rare bool) {
	if h.counts == nil {
		h.counts, h.last = map[shape]int{}, map[habit]spell{}
	}
	h.counts[s]++
	h.most = max(h.most, h.counts[s])
	last, known := h.last[habit{node, s}]
	if !known || now-last.to > freshAfter {
		last.from = now
	}
	h.last[habit{node, s}] = spell{last.from, now}
	fresh = last.from == now
	return fresh, fresh || h.counts[s]*rareRatio <= h.most
}

func (s *scout) isServer(node string) bool { return slices.Contains(s.nemesis.servers, node) }

func (s *scout) started(node string) {
	if s.isServer(node) {
		s.nemesis.cue([]cue{onStart}, node, nil)
	}
}

// stepDown notes that a node no longer leads, by its own word or after a restart.
func (s *scout) stepDown(node string) {
	s.leading = slices.DeleteFunc(s.leading, func(name string) bool { return name == node })
}

// role reports whether the role is a new one.
func (s *scout) role(node, text string, leads bool) bool {
	led := slices.Contains(s.leading, node)
	if old, known := s.roles[node]; known && old == text && led == leads {
		return false
	}
	s.roles[node] = text
	what := []cue{onRole}
	if leads && !led {
		s.leading, s.saysWhoLeads, what = append(s.leading, node), true, append(what, onElected)
	} else if !leads {
		s.stepDown(node)
	}
	s.nemesis.cue(what, node, nil)
	return true
}

func (s *scout) sent(from string, m *outgoing, c cause) {
	now, to := s.nemesis.now(), m.to
	s.lastTo[from] = to
	if !s.isServer(from) {
		what := []cue{onRequest}
		if _, rare := s.requests.note(from, m.kind, now); rare {
			what = append(what, onRareRequest)
		}
		s.nemesis.cue(what, from, m)
		return
	}
	for len(s.recent) > 0 && s.recent[0].at < now-busyWindow {
		s.recent = s.recent[1:]
	}
	what := append(make([]cue, 0, 4), onSend)
	if s.isServer(to) {
		s.recent = append(s.recent, sighting{now, from})
	} else {
		what = append(what, onAnswer)
	}
	fresh, rare := s.sends.note(from, m.kind, now)
	if rare {
		what = append(what, onRareSend)
	}
	if rare && to == c.from && s.isServer(to) {
		what = append(what, onRareReply)
	}
	if len(s.unsynced[from]) > 0 {
		what = append(what, onUnsyncedSend)
	}
	if c.early && to == c.from {
		what = append(what, onEarlyAnswer)
	}
	s.syncs.acknowledge(c.synced)
	if s.syncs.resynced[from] {
		what = append(what, onResyncedSend)
	}
	if fresh && len(s.roles) == 0 {
		what = append(what, onRole)
	}
	// A winner hears the last vote, and tells another server something new.
	announces := fresh && c.reaction && to != c.from && s.isServer(to)
	if announces && !s.saysWhoLeads {
		what = append(what, onElected)
	}
	s.nemesis.cue(what, from, m)
}

func (s *scout) wrote(node string, op vfs.Op) {
	if !s.isServer(node) {
		return
	}
	s.noteUnsynced(node, op)
	what := []cue{onWrite}
	if _, rare := s.writes.note(node, shapeOfOp(op), s.nemesis.now()); rare {
		what = append(what, onRareWrite)
	}
	s.nemesis.cue(what, node, nil)
}

// shapeOfOp tells disk operations apart by their kind and their file's name without its numbers.
func shapeOfOp(op vfs.Op) shape {
	return shape(prng.Hash(uint64(op.Kind), prng.HashString(strings.Join(strings.FieldsFunc(op.Name, unicode.IsDigit), ""))))
}

func (s *scout) noteUnsynced(node string, op vfs.Op) {
	names := slices.DeleteFunc(s.unsynced[node], func(name string) bool { return name == op.Name })
	switch op.Kind {
	case vfs.OpWrite, vfs.OpTruncate:
		names = append(names, op.Name)
	case vfs.OpCreate, vfs.OpRename:
		if dir := path.Dir(op.Name); !slices.Contains(names, dir) {
			names = append(names, dir)
		}
	}
	s.unsynced[node] = names
}

// leader is the running node among some that said last that it leads, or else the server that sends most to other servers.
func (s *scout) leader(among []string) string {
	for _, name := range slices.Backward(s.leading) {
		if s.up(name) && slices.Contains(among, name) {
			return name
		}
	}
	sent := map[string]int{}
	for _, x := range s.recent {
		if s.up(x.node) {
			sent[x.node]++
		}
	}
	return slices.MaxFunc(s.launched(), func(a, b string) int { return sent[a] - sent[b] })
}

// tagNames are the endings of field names that usually hold the kind of a message.
var tagNames = []string{"Kind", "Type", "Op", "Tag", "Cmd", "Phase", "Method"}

// shapeOf guesses the kind of a message from its tag, its flags and the parts that are present.
func shapeOf[M any](message M) shape {
	v := reflect.Indirect(reflect.ValueOf(message))
	if v.Kind() != reflect.Struct {
		return shape(outline(v, false))
	}
	var sum uint64
	for i := range v.NumField() {
		field := v.Type().Field(i)
		isTag := slices.ContainsFunc(tagNames, func(tag string) bool { return strings.HasSuffix(field.Name, tag) })
		sum = prng.Hash(sum, outline(v.Field(i), isTag))
	}
	return shape(sum)
}

func outline(v reflect.Value, isTag bool) uint64 {
	switch kind := v.Kind(); {
	case !v.IsValid() || v.IsZero():
		return 0
	case isTag && kind == reflect.String:
		return prng.HashString(v.String())
	case isTag && v.CanInt():
		return uint64(v.Int())
	case isTag && v.CanUint():
		return v.Uint()
	case kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8: // an encoding usually begins with the kind
		return prng.HashString(string(v.Bytes()[:min(2, v.Len())]))
	case kind == reflect.Slice || kind == reflect.Map:
		return uint64(min(v.Len(), 1))
	case kind == reflect.Pointer || kind == reflect.Bool || kind == reflect.String:
		return 1
	}
	return 0
}
