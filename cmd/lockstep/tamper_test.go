package main

import (
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"lockstep/internal/ha"
	"lockstep/internal/sample"
	"lockstep/node/host/launcher"
	"lockstep/node/wire"
)

// lie is a change to one replication frame on its way.
type lie struct {
	kind wire.ReplicaKind // of the frame; appends only with a body
	bend func(h *wire.Replica, body []byte) []byte
	want string // what the receiver's log says of it
}

// liar is a relay in front of a broker's replication port. It changes one frame for each
// lie and seals it again, as a peer would that means it.
type liar struct {
	next *atomic.Pointer[lie]
	mu   sync.Mutex
	open []net.Conn
}

// listen relays to a port and returns the address to dial instead.
func (x *liar) listen(t *testing.T, port int) string {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	go func() {
		for {
			slave, err := ln.Accept()
			if err != nil {
				return // the test is over
			}
			master, err := net.Dial("tcp", join(launcher.Host, port))
			if err != nil {
				slave.Close()
				continue
			}
			x.mu.Lock()
			x.open = append(x.open, slave, master)
			x.mu.Unlock()
			go x.relay(slave, master)
			go x.relay(master, slave)
		}
	}()
	return ln.Addr().String()
}

// hangUp ends all sessions, so that slaves greet again.
func (x *liar) hangUp() {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, c := range x.open {
		c.Close()
	}
	x.open = nil
}

func (x *liar) relay(from, to net.Conn) {
	defer from.Close()
	defer to.Close()
	d := wire.Decoder{Link: wire.Replication}
	var in []byte
	piece := make([]byte, 64<<10)
	for {
		n, err := from.Read(piece)
		in = append(in, piece[:n]...)
		for {
			f, used, bad := d.DecodeCopy(in)
			if bad != nil {
				return
			}
			if used == 0 {
				break
			}
			in = in[used:]
			out, bad := wire.AppendFrame(nil, x.bend(&f), wire.JSON)
			if _, failed := to.Write(out); bad != nil || failed != nil {
				return
			}
		}
		if err != nil {
			return
		}
	}
}

func (x *liar) bend(f *wire.Frame) *wire.Frame {
	l := x.next.Load()
	if l == nil || f.Replica.Kind != l.kind || l.kind == wire.ReplicaAppend && len(f.Body) == 0 || !x.next.CompareAndSwap(l, nil) {
		return f
	}
	f.Body = l.bend(f.Replica, f.Body)
	return f
}

// TestLyingReplicas: on the replication port, frames that are well formed and wrong end
// their session with the reason in the log, in both directions; what was being
// replicated is replicated again, and acknowledged.
func TestLyingReplicas(t *testing.T) {
	sample.LeaveToCI(t)
	t.Parallel()
	dir := t.TempDir()
	p, err := launcher.OpenPlan(dir, launcher.Shape{Groups: 1, Replicas: 2, Controllers: 1, Namesrvs: 1}, 0)
	if err == nil {
		err = p.WriteConfs()
	}
	if err != nil {
		t.Fatal(err)
	}
	x := &liar{next: &atomic.Pointer[lie]{}}
	for _, n := range p.Nodes {
		if n.Kind != "broker" {
			continue
		}
		if err := os.WriteFile(p.ConfPath(n), []byte(p.ConfText(n)+"haServerAddr="+x.listen(t, n.Second)+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c := startCluster(t, dir, "--replicas", "2", "--controllers", "1")
	header := func(bend func(h *wire.Replica)) func(*wire.Replica, []byte) []byte {
		return func(h *wire.Replica, body []byte) []byte { bend(h); return body }
	}
	for i, l := range []*lie{
		{wire.ReplicaAppend, header(func(h *wire.Replica) { h.Offset += 8 }), "gap: chunk at "},
		{wire.ReplicaAppend, header(func(h *wire.Replica) { h.Offset -= 8 }), "overlap: chunk at "},
		{wire.ReplicaAppend, header(func(h *wire.Replica) { h.Epoch-- }), "chunk of epoch 0 after epoch 1"},
		{wire.ReplicaAppend, func(_ *wire.Replica, b []byte) []byte { return []byte(strings.Repeat("x", len(b))) }, "record at "},
		{wire.ReplicaAck, header(func(h *wire.Replica) { h.Offset += 1 << 20 }), ", sent were "},
		{wire.ReplicaAck, header(func(h *wire.Replica) { h.Class = ha.ClassReceived }), "acknowledgement of class received on a session of class durable"},
		{wire.ReplicaHello, header(func(h *wire.Replica) { h.SegmentBytes = 1 << 30 }), "mappedFileSizeCommitLog is 65536 here and 1073741824 on the slave: make them equal"},
		{wire.ReplicaHello, header(func(h *wire.Replica) { h.Self.Boot-- }), "is outdated: broker "},
	} {
		told := func() bool { return logged(dir, "broker-a-0", l.want) || logged(dir, "broker-a-1", l.want) }
		x.next.Store(l)
		if l.kind == wire.ReplicaHello { // a slave that is refused tries again after seconds
			x.hangUp()
			until(t, l.want+" is told", told)
			until(t, "it is back in the set", func() bool { _, set := c.master(); return set == 2 })
		}
		c.send(fmt.Sprintf("lie%d-", i), 2)
		until(t, l.want+" is told", told)
	}
	c.signal(syscall.SIGTERM)
	c.ends(0)
}
