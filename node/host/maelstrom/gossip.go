package maelstrom

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"lockstep/node"
	"lockstep/node/host/maelstrom/rpc"
)

// gossip serves the broadcast workload: a set of values that every node learns.
// The node that a client has given a value sends it to all others at once, so it takes one hop.
// They pass it on along the topology without haste, in case that node is cut off or dead.
// Each neighbour has a list of what it is not known to have; the list is sent as
// one message, again until it is acknowledged, so a neighbour behind a cut gets all
// of it when the cut is over. Values are written to a file before they are
// acknowledged to anybody: a process that is killed has them when it starts again.
type gossip struct {
	h      *Host
	file   *os.File
	end    int64  // of the file's lines
	torn   bool   // a write failed: what it left behind the end is still there
	batch  uint64 // number of the newest message to a neighbour
	values []json.RawMessage
	known  map[string]bool
	near   []*neighbour // all other nodes; empty before the topology, or a value, came
}

// neighbour is one node that values are sent to.
type neighbour struct {
	name    string
	relayed bool  // it also gets the values that other nodes have sent
	missing []int // indices of values, in order; the first sent are under way
	sent    int
	batch   uint64    // number of the message under way: no other one has it, in this life or another
	at      node.Time // of the next message
	due     node.Time // of the values that are not under way, or Never
}

// gossipMessage is what nodes and clients say about values.
type gossipMessage struct {
	Type     string              `json:"type"`
	Message  json.RawMessage     `json:"message,omitempty"`
	Topology map[string][]string `json:"topology,omitempty"`
	Batch    uint64              `json:"batch,omitempty"`
	Values   []json.RawMessage   `json:"values,omitempty"`
}

// Types of messages between nodes.
const (
	gossipType   = "gossip"
	gossipOKType = "gossip_ok"
)

// Limits and times of gossip.
const (
	maxValues     = 1 << 22
	maxValue      = 64 << 10 // bytes
	maxBatch      = 4096     // values
	maxBatchBytes = 1 << 20
	// gossipPause gathers values into one message.
	gossipPause = 30 * time.Millisecond
	// relayPause gathers the values that a neighbour has most likely got from their first node.
	relayPause = time.Second
	// gossipAgain is the time after which a batch is sent again.
	gossipAgain = 400 * time.Millisecond
)

// openGossip reads the values of earlier lives. A last line without its end was
// never acknowledged and is cut.
func openGossip(h *Host, dir *folder) (*gossip, error) {
	f, err := os.OpenFile(dir.file("broadcast"), os.O_CREATE|os.O_RDWR, 0o640)
	if err != nil {
		return nil, fmt.Errorf("data folder: %w", err)
	}
	g := &gossip{h: h, file: f, known: map[string]bool{}, batch: dir.life << 20}
	r := bufio.NewReader(f)
	for {
		line, err := r.ReadBytes('\n')
		if err != nil {
			if !errors.Is(err, io.EOF) {
				f.Close() // nothing was written
				return nil, fmt.Errorf("read %s: %w", f.Name(), err)
			}
			break
		}
		g.end += int64(len(line))
		if v := bytes.TrimSpace(line); json.Valid(v) && !g.known[string(v)] {
			g.known[string(v)] = true
			g.values = append(g.values, slices.Clone(v))
		}
	}
	if err := f.Truncate(g.end); err != nil {
		f.Close() // the reason to end is err
		return nil, fmt.Errorf("%s: %w", f.Name(), err)
	}
	return g, nil
}

// receive takes a message of a client or a neighbour.
func (g *gossip) receive(now node.Now, m *rpc.Message, say *gossipMessage) {
	switch say.Type {
	case "topology":
		g.topology(now, say.Topology)
		g.h.reply(m, typeOnly{"topology_ok"})
	case "broadcast":
		if err := g.learn(now, "", []json.RawMessage{say.Message}); err != nil {
			g.h.reply(m, err)
			return
		}
		g.h.reply(m, typeOnly{"broadcast_ok"})
	case "read":
		g.h.reply(m, struct {
			Type     string            `json:"type"`
			Messages []json.RawMessage `json:"messages"`
		}{"read_ok", append([]json.RawMessage{}, g.values...)})
	case gossipType:
		if err := g.learn(now, m.Src, say.Values); err != nil {
			g.h.o.Log.Warn("values of a neighbour were not taken", "node", g.h.self, "from", m.Src, "error", err)
			return // it sends them again
		}
		g.h.send(m.Src, gossipMessage{Type: gossipOKType, Batch: say.Batch})
	case gossipOKType:
		for _, n := range g.near {
			if n.name == m.Src && n.batch == say.Batch && n.sent > 0 {
				n.missing, n.sent = n.missing[n.sent:], 0
				n.at = max(n.due, now.Mono)
			}
		}
	}
}

// topology says to which nodes the values of others are passed on.
func (g *gossip) topology(now node.Now, t map[string][]string) {
	g.all(now)
	for _, n := range g.near {
		n.relayed = slices.Contains(t[g.h.self], n.name)
	}
}

// all makes every other node a neighbour; what each of them has is unknown.
func (g *gossip) all(now node.Now) {
	if len(g.near) > 0 {
		return
	}
	for _, name := range g.h.nodes {
		if name != g.h.self {
			n := &neighbour{name: name, relayed: true, due: node.Never}
			n.queue(0, len(g.values), now.Mono)
			g.near = append(g.near, n)
		}
	}
}

// queue adds the values [first, end), which are to be sent at a time or with an earlier message.
func (n *neighbour) queue(first, end int, due node.Time) {
	for i := first; i < end; i++ {
		n.missing = append(n.missing, i)
		n.due = min(n.due, due)
	}
	if n.sent == 0 {
		n.at = n.due
	}
}

// learn takes in values, all or none: the new ones are written down, then known, and
// queued for other nodes. from is the node that has sent them, or "" for a client.
func (g *gossip) learn(now node.Now, from string, values []json.RawMessage) *rpc.RPCError {
	g.all(now)
	fresh, refused := g.fresh(values)
	if refused != nil || len(fresh) == 0 {
		return refused
	}
	if err := g.write(fresh); err != nil {
		return rpc.NewRPCError(rpc.Crash, "the value was not written down: "+err.Error())
	}
	first := len(g.values)
	for _, v := range fresh {
		g.known[string(v)] = true
		g.values = append(g.values, v)
	}
	for _, n := range g.near {
		switch {
		case from == "":
			n.queue(first, len(g.values), now.Mono.Add(gossipPause))
		case n.relayed && n.name != from:
			n.queue(first, len(g.values), now.Mono.Add(relayPause))
		}
	}
	return nil
}

// fresh is which of the values are not known, as canonical text and each once.
func (g *gossip) fresh(values []json.RawMessage) ([]json.RawMessage, *rpc.RPCError) {
	var out []json.RawMessage
	met := map[string]bool{}
	for _, raw := range values {
		if tooDeep(raw) {
			return nil, rpc.NewRPCError(rpc.MalformedRequest, fmt.Sprintf("a value is nested more than %d levels deep", maxDepth))
		}
		v, err := canonical(raw)
		if err != nil || len(v) > maxValue {
			return nil, rpc.NewRPCError(rpc.MalformedRequest, fmt.Sprintf("a value is missing or has more than %d bytes", maxValue))
		}
		if !g.known[string(v)] && !met[string(v)] {
			met[string(v)] = true
			out = append(out, v)
		}
	}
	if len(g.values)+len(out) > maxValues {
		return nil, rpc.NewRPCError(rpc.Abort, fmt.Sprintf("there are %d values already, at most %d", len(g.values), maxValues))
	}
	return out, nil
}

// write appends values to the file. What a write that failed has left is cut first: a
// line behind half a line would be a value that nobody ever sent.
func (g *gossip) write(values []json.RawMessage) error {
	if g.torn {
		if err := g.file.Truncate(g.end); err != nil {
			return err
		}
		g.torn = false
	}
	var text []byte
	for _, v := range values {
		text = append(append(text, v...), '\n')
	}
	if _, err := g.file.WriteAt(text, g.end); err != nil {
		g.torn = true
		return err
	}
	g.end += int64(len(text))
	return nil
}

// settle sends what is due to each neighbour.
func (g *gossip) settle(now node.Now) {
	if len(g.values) > 0 {
		g.all(now)
	}
	for _, n := range g.near {
		if len(n.missing) == 0 || now.Mono < n.at {
			continue
		}
		if n.sent == 0 {
			g.batch++
			n.batch = g.batch
			for size := 0; n.sent < len(n.missing) && n.sent < maxBatch && size < maxBatchBytes; n.sent++ {
				size += len(g.values[n.missing[n.sent]])
			}
			if n.sent == len(n.missing) {
				n.due = node.Never
			}
		}
		// Sent again it is the same message, so that an answer to either one counts.
		say := gossipMessage{Type: gossipType, Batch: n.batch}
		for _, i := range n.missing[:n.sent] {
			say.Values = append(say.Values, g.values[i])
		}
		g.h.send(n.name, say)
		n.at = now.Mono.Add(gossipAgain)
	}
}

// close gives the file back.
func (g *gossip) close() error { return g.file.Close() }

func (g *gossip) deadline() node.Time {
	t := node.Never
	for _, n := range g.near {
		if len(n.missing) > 0 {
			t = min(t, n.at)
		}
	}
	return t
}
