package admin

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/node/host"
	"lockstep/node/host/proxyproto"
	"lockstep/node/wire"
	"lockstep/storage"
)

// still is a machine that only has conditions and gauges.
type still struct{ conds []node.Condition }

func (*still) SessionUp(node.Now, node.SessionID, node.Peer)  {}
func (*still) Receive(node.Now, node.SessionID, *wire.Frame)  {}
func (*still) SessionDown(node.Now, node.SessionID, string)   {}
func (*still) DiskDone(node.Now, *storage.Result)             {}
func (*still) Stop(node.Now)                                  {}
func (*still) Settle(_ node.Now, fx *node.Effects)            { fx.Emit(event.Event{Kind: event.Serving}) }
func (*still) Deadline() node.Time                            { return node.Never }
func (*still) Listeners() []node.Listener                     { return nil }
func (*still) CheckInvariants()                               {}
func (s *still) Conditions() []node.Condition                 { return s.conds }
func (*still) Gauges(report func(name string, value float64)) { report("queue_length", 7) }

func get(t *testing.T, p *Port, path string) (int, string) {
	t.Helper()
	r, err := http.Get("http://" + p.Addr() + path)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	b, err := io.ReadAll(r.Body)
	if err != nil {
		t.Fatal(err)
	}
	return r.StatusCode, strings.TrimSpace(string(b))
}

func open(t *testing.T) *Port {
	t.Helper()
	p, err := Listen("127.0.0.1:0", "the store is being recovered", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.Close(); http.DefaultClient.CloseIdleConnections() })
	return p
}

func TestProbes(t *testing.T) {
	p := open(t)
	check := func(path string, code int, want string) {
		t.Helper()
		if c, body := get(t, p, path); c != code || body != want {
			t.Errorf("%s: %d %q, want %d %q", path, c, body, code, want)
		}
	}
	check("/livez", 200, "ok")
	check("/readyz", 503, "starting: the store is being recovered")
	check("/writable", 503, "starting: the store is being recovered")
	m := &still{}
	n, err := host.Start(host.Options{Name: "still", Machine: m})
	if err != nil {
		t.Fatal(err)
	}
	p.Attach(n)
	check("/livez", 200, "ok")
	check("/readyz", 200, "ok")
	set := func(cs ...node.Condition) {
		if err := n.Call(t.Context(), func(node.Now, node.Machine) { m.conds = cs }); err != nil {
			t.Fatal(err)
		}
	}
	set(node.Condition{Name: "group-g", Advisory: true, Detail: "waiting for 2"}, node.Condition{Name: "inSync"})
	check("/readyz", 200, "ok\ngroup-g: waiting for 2")
	set(node.Condition{Name: "role", Ready: true, Writable: true, Detail: "no controller\nanswers"},
		node.Condition{Name: "lease", Writable: true, Detail: "expired"},
		node.Condition{Name: "store", Ready: true, Writable: true, OK: true, Detail: "recovered"},
		node.Condition{Name: "identity", Ready: true})
	check("/readyz", 503, "role: no controller answers\nidentity")
	check("/writable", 503, "role: no controller answers\nlease: expired")
	_, text := get(t, p, "/metrics")
	wanted := []string{"lockstep_queue_length 7", `lockstep_events_total{kind="Serving"}`, "lockstep_loop_batches_total", "lockstep_sessions 0", "go_goroutines"}
	if _, err := os.Stat("/proc/stat"); err == nil { // the process's metrics come from there
		wanted = append(wanted, "process_resident_memory_bytes")
	}
	for _, want := range wanted {
		if !strings.Contains(text, want) {
			t.Errorf("no %s in\n%s", want, text)
		}
	}
	n.Kill()
	n.Wait()
	check("/livez", 503, "the node has ended")
	if c, _ := get(t, p, "/metrics"); c != 200 {
		t.Errorf("metrics of an ended node: %d", c)
	}
}

// A loop that stands still is not live.
func TestProbeOfAStuckLoop(t *testing.T) {
	p := open(t)
	n, err := host.Start(host.Options{Name: "still", Machine: &still{}})
	if err != nil {
		t.Fatal(err)
	}
	p.Attach(n)
	if err := n.Call(t.Context(), func(node.Now, node.Machine) { n.Pause() }); err != nil {
		t.Fatal(err)
	}
	if c, body := get(t, p, "/livez"); c != 503 || !strings.Contains(body, "the loop of still does not answer: "+context.DeadlineExceeded.Error()) {
		t.Errorf("%d %q", c, body)
	}
	n.Kill()
	n.Wait()
}

func TestPortTaken(t *testing.T) {
	p := open(t)
	_, err := Listen(p.Addr(), "", slog.New(slog.DiscardHandler))
	if err == nil || !strings.Contains(err.Error(), p.Addr()) || !strings.Contains(err.Error(), "adminPort") {
		t.Errorf("error %v", err)
	}
}

// TestDeafScrapers: clients that ask for metrics and do not read them take no place
// from those that do.
func TestDeafScrapers(t *testing.T) {
	p := open(t)
	requests := []byte(strings.Repeat("GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n", 4000)) // answers are far above what buffers take
	for range maxScrapes {
		c, err := net.Dial("tcp", p.Addr())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		go c.Write(requests)
	}
	served, limit := 0, time.After(2*time.Minute) // a slow machine takes its time until they are deaf
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for served < 30 { // in a row: at first nobody is deaf yet
		select {
		case <-tick.C:
		case <-limit:
			t.Fatal("no metrics for those who read them")
		}
		if code, _ := get(t, p, "/metrics"); code != http.StatusOK {
			served = 0
			continue
		}
		served++
	}
}

// idle opens a connection that says so much and no more.
func idle(t *testing.T, p *Port, says string) net.Conn {
	t.Helper()
	c, err := net.Dial("tcp", p.Addr())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	if _, err := io.WriteString(c, says); err != nil {
		t.Fatal(err)
	}
	return c
}

// TestHalfRequests: a client that never ends what it began is closed, whatever part is
// missing.
func TestHalfRequests(t *testing.T) {
	t.Parallel()
	p := open(t)
	for name, says := range map[string]string{
		"nothing":       "",
		"half a header": "GET /livez HTTP/1.1\r\nHo",
		"no body":       "GET /livez HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\n",
		"half a chunk":  "GET /livez HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nff\r\nabc",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := idle(t, p, says)
			c.SetReadDeadline(time.Now().Add(20 * writeTime))
			if _, err := io.Copy(io.Discard, c); err != nil && errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("open after %v", 20*writeTime)
			}
		})
	}
}

// TestTooManyConnections: more connections than the port takes lock no probe out, be
// they silent, kept alive after an answer, or in the middle of a question.
func TestTooManyConnections(t *testing.T) {
	t.Parallel()
	for name, says := range map[string]string{
		"silent":     "",
		"kept alive": "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n",
		"half":       "GET /livez HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := open(t)
			var all []net.Conn
			for range 2 * maxConns {
				all = append(all, idle(t, p, says))
			}
			hc := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 2 * writeTime}
			r, err := hc.Get("http://" + p.Addr() + "/livez")
			if err != nil {
				t.Fatal(err)
			}
			r.Body.Close()
			closed := 0
			for _, c := range all {
				c.SetReadDeadline(time.Now().Add(10 * time.Millisecond))
				if _, err := io.Copy(io.Discard, c); !errors.Is(err, os.ErrDeadlineExceeded) {
					closed++
				}
			}
			if closed < maxConns {
				t.Errorf("%d of %d connections were closed, %d may be open", closed, len(all), maxConns)
			}
		})
	}
}

func TestProbesWithAndWithoutAProxyHeader(t *testing.T) {
	balancers := &proxyproto.Balancers{Networks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}, Required: true}
	p, err := ListenSecure("127.0.0.1:0", "starting", slog.New(slog.DiscardHandler), Security{Balancers: balancers})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	for _, header := range []string{"", "PROXY TCP4 192.0.2.9 192.0.2.1 5555 8080\r\n"} {
		c, err := net.Dial("tcp", p.Addr())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if _, err := io.WriteString(c, header+"GET /readyz HTTP/1.0\r\n\r\n"); err != nil {
			t.Fatal(err)
		}
		if answer, _ := io.ReadAll(c); !strings.Contains(string(answer), "starting") {
			t.Errorf("behind %q: %q", header, answer)
		}
	}
}
