package simtest

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// maxMessage bounds the JSON form of a message, in bytes.
const maxMessage = 1 << 20

// Env is all that a node may use of the world. It ends with the node's life.
type Env[M any] struct {
	Name string
	Rand *rand.Rand
	// Disk outlives the node. A power loss keeps any part of what was not synced.
	// A crash can end a handler inside any call that changes the disk.
	Disk vfs.FS

	m *machine[M]
}

// Now is the node's wall clock, which can jump.
func (e *Env[M]) Now() time.Time { return time.UnixMilli(e.m.clock().Wall).UTC() }

// Uptime is the node's monotonic clock, which can drift.
func (e *Env[M]) Uptime() time.Duration { return e.m.clock().Mono.Sub(e.m.born) }

// After calls f once d has passed.
func (e *Env[M]) After(d time.Duration, f func()) {
	e.m.run.handlers.note("after", "", int64(d))
	e.m.after(d, f)
}

// Send sends a copy of m, which may be lost, delayed, duplicated or overtaken.
func (e *Env[M]) Send(to string, m M) {
	invariant.That(slices.Contains(e.m.run.names, to), "Send to %q, which is not among Servers and Clients", to)
	body, err := json.Marshal(m)
	invariant.That(err == nil, "Send needs a message that encoding/json can write: %v", err)
	invariant.That(len(body) <= maxMessage, "Send takes at most %d bytes of JSON, and got %d", maxMessage, len(body))
	if log := e.m.run.handlers; log != nil { // spares other runs the copy
		log.note(to, string(body), 0)
	}
	e.m.send(to, body, shapeOf(m))
}

// Sync syncs a file in the disk's own time, and then calls done. Other disk calls take no time.
func (e *Env[M]) Sync(f vfs.File, done func(error)) {
	m := e.m
	m.run.handlers.note("sync", "", 0)
	m.lastOp++
	m.syncs[m.lastOp] = pendingSync{file: f, done: done, origin: m.cause.origin}
	m.out.Disk = append(m.out.Disk, storage.Op{ID: m.lastOp, Lane: storage.LaneSync, Kind: storage.OpSync})
}

// Exit ends the node's life when the present call returns. It is started again.
func (e *Env[M]) Exit(why error) {
	if e.m.exit == nil {
		e.m.exit = &node.Exit{Code: node.ExitFailed, Reason: fmt.Sprint(why)}
		e.m.run.handlers.note("exit", e.m.exit.Reason, 0)
	}
}

// Log records an event for the timeline.
func (e *Env[M]) Log(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	e.m.run.handlers.note("log", text, 0)
	e.m.out.Emit(event.Event{Kind: event.Mark, Text: text})
	e.m.run.narrate(e.Name, text)
}

// Role labels the node's lane on the timeline from now on, and highlights it if it leads.
// Faults are aimed at leaders and at changes of role; without Role they go by the messages.
// An empty text says that the node is idle, so that it does not count as a follower.
func (e *Env[M]) Role(text string, leads bool) { e.m.run.role(e.Name, text, leads) }

// Call records the begin of an operation for the Model, and returns the function that records its
// end. An operation that never ends has the output nil, and may take effect at any later time.
func (e *Env[M]) Call(input any) (end func(output any)) {
	record := e.m.run.history.begin(slices.Index(e.m.run.names, e.Name), input)
	return func(output any) {
		if !e.m.unwound { // the node's own recover may have caught its crash
			record(output)
			e.m.run.storm.progressed()
			e.m.run.record.answered(e.m.run.history.last, e.m.cause.origin)
		}
	}
}

// FaultsOver reports whether the phase of the faults has ended. It is for the load and the checks, not for the protocol.
func (e *Env[M]) FaultsOver() bool { return e.m.run.faultsOver() }

// Reach records that one of Test.Sometimes has happened.
func (e *Env[M]) Reach(name string) {
	r := e.m.run
	invariant.That(slices.Contains(r.test.Sometimes, name), "Reach of %q, which is not among Sometimes", name)
	if !slices.Contains(r.reached, name) {
		r.reached = append(r.reached, name)
	}
}

// Buggify reports whether the node should take a rare but legal branch now, such as a snapshot
// after one entry. Each name is switched on in some seeds. It is false once the faults are over.
func (e *Env[M]) Buggify(name string) bool {
	taken := !e.FaultsOver() && e.m.run.noise.branch(e.Name, name)
	if taken {
		e.Log("takes the rare branch %q", name)
	}
	return taken
}
