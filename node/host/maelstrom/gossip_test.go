package maelstrom

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/host/maelstrom/rpc"
)

// lonely is the gossip of n0 of two nodes, which hears nobody.
func lonely(t *testing.T, dir *folder) *gossip {
	t.Helper()
	n := rpc.NewNode()
	n.Stdout = io.Discard
	n.Init("n0", []string{"n0", "n1"})
	h := &Host{o: Options{Node: n, Log: slog.New(slog.DiscardHandler)}, self: "n0", nodes: []string{"n0", "n1"}, dir: dir}
	g, err := openGossip(h, dir)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func values(texts ...string) (out []json.RawMessage) {
	for _, s := range texts {
		out = append(out, json.RawMessage(s))
	}
	return out
}

// TestSlowNeighbour: an acknowledgement that takes longer than the time after which
// values are sent again counts all the same, and then the nodes are quiet.
func TestSlowNeighbour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRouter(t, 2)
		r.latency = gossipAgain
		for i := range 5 {
			r.must("n0", fmt.Sprintf(`"type":"broadcast","message":%d`, i), "broadcast_ok", time.Second)
		}
		<-time.After(20 * gossipAgain)
		if got := text(r.must("n1", `"type":"read"`, "read_ok", time.Second)["messages"]); got != "[0,1,2,3,4]" {
			t.Errorf("n1 knows %s", got)
		}
		before := r.between.Load()
		<-time.After(100 * gossipAgain)
		if n := r.between.Load() - before; n > 0 {
			t.Errorf("%d more messages though both know everything", n)
		}
	})
}

// TestUnwrittenValues: values that cannot be written down are not known, so that
// nobody is told that they are; nor is half of a message that is refused.
func TestUnwrittenValues(t *testing.T) {
	dir := &folder{path: t.TempDir(), life: 1}
	g := lonely(t, dir)
	if err := g.learn(node.Now{}, "n1", values("1", "2")); err != nil {
		t.Fatal(err)
	}
	good := g.file
	var err error
	if g.file, err = os.Open(good.Name()); err != nil { // for reading only
		t.Fatal(err)
	}
	for range 2 {
		if err := g.learn(node.Now{}, "n1", values("3")); err == nil {
			t.Fatal("a value that was not written down is acknowledged")
		}
	}
	g.file.Close()
	g.file = good
	if err := g.learn(node.Now{}, "n1", values("4", "", "5")); err == nil {
		t.Fatal("a message with a value that is none is acknowledged")
	}
	if err := g.learn(node.Now{}, "n1", values("6", "4", "6")); err != nil {
		t.Fatal(err)
	}
	want := values("1", "2", "6", "4")
	equal := func(a, b json.RawMessage) bool { return string(a) == string(b) }
	if !slices.EqualFunc(g.values, want, equal) {
		t.Errorf("the node knows %s, want %s", g.values, want)
	}
	if again := lonely(t, dir); !slices.EqualFunc(again.values, want, equal) {
		t.Errorf("its next life knows %s, want %s", again.values, want)
	}
}

// TestOneTextOfAValue: a value that comes back, from a neighbour that handed it on or
// a client that writes JSON in another way, is not a second value.
func TestOneTextOfAValue(t *testing.T) {
	g := lonely(t, &folder{path: t.TempDir(), life: 1})
	for _, v := range []string{`"<é"`, `"\u003cé"`, `"\u003c\u00e9"`, `{"b":[1, 2],"a":null}`, `{"a":null,"b":[1,2]}`, `1e400`, `1`, `1.0`} {
		if err := g.learn(node.Now{}, "", values(v)); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := fmt.Sprintf("%s", g.values), `["\u003cé" {"a":null,"b":[1,2]} 1e400 1 1.0]`; got != want {
		t.Errorf("the node knows %s, want %s", got, want)
	}
	if handedOn, err := json.Marshal(g.values[0]); err != nil || string(handedOn) != string(g.values[0]) {
		t.Errorf("a neighbour gets %s: %v", handedOn, err)
	}
}

// TestStaleAcknowledgement: what a neighbour acknowledged to an earlier life, which
// may have sent other values, counts for nothing.
func TestStaleAcknowledgement(t *testing.T) {
	dir := &folder{path: t.TempDir(), life: 1}
	var now node.Now
	g := lonely(t, dir)
	batches := map[uint64]bool{}
	for ; dir.life < 4; dir.life++ {
		g = lonely(t, dir)
		if err := g.learn(now, "", values(fmt.Sprint(dir.life))); err != nil {
			t.Fatal(err)
		}
		now.Mono = now.Mono.Add(time.Second)
		g.settle(now)
		b := g.near[0].batch
		if batches[b] {
			t.Errorf("two messages have the number %d", b)
		}
		batches[b] = true
	}
}

// TestInitAgain: what kept a node from beginning is put right; the next init works.
func TestInitAgain(t *testing.T) {
	data := t.TempDir()
	n := rpc.NewNode()
	n.Stdout = io.Discard
	h := &Host{o: Options{Node: n, Data: data, Profile: DefaultProfile(1), Log: slog.New(slog.DiscardHandler)}, clock: testClock, done: make(chan struct{})}
	h.box.wake = make(chan struct{}, 1)
	inTheWay := data + "/n0/broadcast"
	if err := os.MkdirAll(inTheWay, 0o750); err != nil {
		t.Fatal(err)
	}
	if err := h.initialise("c0", "n0", []string{"n0"}); err == nil {
		t.Fatal("a node begins without its file")
	}
	if err := os.Remove(inTheWay); err != nil {
		t.Fatal(err)
	}
	if err := h.initialise("c0", "n0", []string{"n0"}); err != nil {
		t.Fatal(err)
	}
	h.box.put(fact{kind: factStop})
	<-h.done
}

// TestGossipGlomersLimits runs challenge 3d in virtual time: 25 nodes in a grid, 100 ms between them, and 50 broadcasts
// beside 50 reads a second.
func TestGossipGlomersLimits(t *testing.T) {
	const side, nodes, broadcasts = 5, 25, 150
	const spacing, bound, messagesPerOperation = 20 * time.Millisecond, 400 * time.Millisecond, 30
	synctest.Test(t, func(t *testing.T) {
		r := newRouter(t, nodes)
		r.latency = 100 * time.Millisecond
		name := func(i int) string { return fmt.Sprint("n", i%nodes) }
		grid := map[string][]string{}
		for i := range nodes {
			for j := range nodes {
				if d := max(i-j, j-i); d == side || (d == 1 && i/side == j/side) {
					grid[name(i)] = append(grid[name(i)], name(j))
				}
			}
		}
		for i := range nodes {
			r.must(name(i), `"type":"topology","topology":`+text(grid), "topology_ok", time.Second)
		}
		before, draw := r.between.Load(), prng.New(1)
		var sentAt []time.Time
		for value := range broadcasts {
			r.must(name(int(draw.Uint64()%nodes)), fmt.Sprintf(`"type":"broadcast","message":%d`, value), "broadcast_ok", time.Second)
			sentAt = append(sentAt, time.Now())
			var known []int
			if err := json.Unmarshal([]byte(text(r.must(name(value), `"type":"read"`, "read_ok", time.Second)["messages"])), &known); err != nil {
				t.Fatal(err)
			}
			for earlier, at := range sentAt {
				if age := time.Since(at); age > bound && !slices.Contains(known, earlier) {
					t.Fatalf("%s lacks %d after %v", name(value), earlier, age)
				}
			}
			<-time.After(spacing)
		}
		<-time.After(5 * relayPause)
		if each := (r.between.Load() - before) / (2 * broadcasts); each >= messagesPerOperation {
			t.Errorf("%d messages for each operation, want fewer than %d", each, messagesPerOperation)
		}
	})
}

// TestValuesArePassedOn: a value that has reached one node gets to its neighbours without its first node.
func TestValuesArePassedOn(t *testing.T) {
	g := lonely(t, &folder{path: t.TempDir(), life: 1})
	g.h.nodes = []string{"n0", "n1", "n2", "n3"}
	g.topology(node.Now{}, map[string][]string{"n0": {"n1", "n2"}})
	if err := g.learn(node.Now{}, "n1", values("1")); err != nil {
		t.Fatal(err)
	}
	g.settle(node.Now{Mono: g.deadline()})
	for _, n := range g.near {
		if want := n.name == "n2"; (n.sent > 0) != want {
			t.Errorf("%s is sent %d values", n.name, n.sent)
		}
	}
}
