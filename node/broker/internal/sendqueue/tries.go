package sendqueue

import (
	"crypto/sha256"
	"io"
	"slices"
	"strings"
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/fifo"
	"lockstep/node/wire"
	"lockstep/storage"
)

// tryKey is what the tries of one call have in common.
type tryKey struct {
	session node.SessionID
	content [16]byte
	unnamed bool // the content lacks the message's key, so another call may have it too
}

// keyOf describes a send of the Go or C++ client.
func keyOf(s node.SessionID, f *wire.Frame) tryKey {
	header, _ := f.SendRequest() // A malformed send is refused at its turn.
	const separator = string(rune(storage.PropertySeparator))
	properties := strings.Split(header.Properties, separator)
	isKey := func(pair string) bool { return strings.HasPrefix(pair, "UNIQ_KEY") }
	if wire.ClientOf(&f.Head).RenewsKeyInRetry {
		properties = slices.DeleteFunc(properties, isKey)
	}
	unnamed := !slices.ContainsFunc(properties, isKey) // Go gives a batch no key
	slices.Sort(properties)                            // Go writes them in another order each time
	h := sha256.New()
	_, _ = io.WriteString(h, header.Topic+separator+strings.Join(properties, separator)+separator) // a hash takes all
	h.Write(f.Body)
	return tryKey{s, [16]byte(h.Sum(nil)), unnamed}
}

// call is what is known of the equal sends of one connection.
type call struct {
	key     tryKey
	waiting int // in the queue
	// recurs says that an equal send has come without an error before it. The application sends such messages itself.
	recurs bool
	// repeatUntil ends the time in which an equal send is the client's reaction to an error. It is 0 otherwise.
	repeatUntil node.Time
	first       *Ticket // the try that was answered early, while it waits

	failed, followed bool // it is counted so in its connection's habit
}

// habit is how a connection's calls have reacted to their first error.
type habit struct {
	calls            int // that are known
	failed, followed int // followed promptly by an equal send
}

// listens reports that equal sends follow most errors. In a one-way job some do so by chance, such as equal lines of a log.
func (h habit) listens() bool {
	const beyondChance = 8
	return h.followed >= beyondChance && 2*h.followed > h.failed
}

// tries tells the repeats of a client that listens from new sends. It knows the sends that wait, and those that have just
// got an error, so the queue's limit bounds it.
type tries struct {
	calls  map[tryKey]*call          // looked up, never ranged over
	habits map[node.SessionID]*habit // likewise
	failed fifo.Queue[failure]
}

type failure struct {
	call  *call
	until node.Time
}

// arrive notes a send that begins to wait. It reports a repeat, which supersedes the first try.
func (t *tries) arrive(now node.Time, key tryKey) (c *call, repeat bool) {
	h := t.habits[key.session]
	if h == nil {
		h = &habit{}
		t.habits[key.session] = h
	}
	if c = t.calls[key]; c == nil {
		c = &call{key: key}
		t.calls[key] = c
		h.calls++
	}
	prompt := now < c.repeatUntil
	if prompt && !c.followed {
		c.followed = true
		h.followed++
	}
	repeat = prompt && (!key.unnamed || h.listens())
	if repeat && c.first != nil {
		c.first.superseded = true
	}
	c.recurs = c.recurs || !prompt && c.waiting > 0
	c.waiting++
	c.repeatUntil, c.first = 0, nil
	return c, repeat
}

// expectRepeat notes that a try has got an error. Stock clients repeat at once. The time is short, because a
// message that the application sends again by itself within it takes the place of the first.
func (t *tries) expectRepeat(now node.Time, p *Ticket, patience time.Duration) {
	c := p.call
	if c == nil || c.recurs {
		return
	}
	if !c.failed {
		c.failed = true
		t.habits[c.key.session].failed++
	}
	c.repeatUntil, c.first = now.Add(patience/4), p
	t.failed.Push(failure{c, c.repeatUntil})
}

// leave notes that a try waits no longer.
func (t *tries) leave(p *Ticket) {
	c := p.call
	if c == nil {
		return
	}
	p.call = nil
	c.waiting--
	if c.first == p {
		c.first = nil
	}
	t.release(c)
}

// expire ends the expectations whose time is over.
func (t *tries) expire(now node.Time) {
	for t.failed.Len() > 0 && now >= t.failed.Front().until {
		if f := t.failed.Pop(); f.call.repeatUntil == f.until {
			f.call.repeatUntil, f.call.first = 0, nil
			t.release(f.call)
		}
	}
}

func (t *tries) release(c *call) {
	if c.waiting > 0 || c.repeatUntil != 0 {
		return
	}
	delete(t.calls, c.key)
	h := t.habits[c.key.session]
	if h.calls--; h.calls == 0 {
		delete(t.habits, c.key.session)
	}
}
