package survey

import (
	"encoding/json"
	"net"
	"strings"
	"testing"
	"time"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/health"
	"lockstep/node/wire"
)

// loneProxy is a proxy of group a whose name server refuses the test's connections, as outside a container network.
func loneProxy(t *testing.T) string {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = ln.Close() })
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil || closed.Close() != nil {
		t.Fatal(err)
	}
	report, _ := json.Marshal(health.Broker{Group: "a", ID: 2, Mode: health.ModeClassic, Master: &health.Master{Timeout: 3000, Expected: 1, Floor: 1}})
	bodies := map[int32][]byte{wire.ReqGetHealth: report, wire.ReqGetBrokerConfig: []byte("namesrvAddr=" + closed.Addr().String()),
		wire.ReqGetClusterInfo: wire.MarshalBody(&wire.ClusterInfo{
			BrokerAddrTable: map[string]wire.BrokerData{"a": {BrokerAddrs: map[int64]string{0: ln.Addr().String()}}},
		})}
	go func() {
		for conn, err := ln.Accept(); err == nil; conn, err = ln.Accept() {
			in, decoder := make([]byte, 4096), wire.Decoder{Link: wire.Remoting}
			n, _ := conn.Read(in) // a request is one small write
			f, _, _ := decoder.Decode(in[:n])
			answer := wire.NewResponse(&f.Head, wire.CodeSuccess, nil, bodies[f.Head.Code])
			if _, watch := f.Head.Ext.Get(wire.WatchField); watch {
				answer = wire.NewFailure(&f.Head, wire.CodeRequestCodeNotSupported, "this is a proxy")
			}
			out, _ := wire.AppendFrame(nil, &answer, wire.JSON)
			_, _ = conn.Write(out)
			_ = conn.Close()
		}
	}()
	return ln.Addr().String()
}

func TestOnlyAProxyIsReachable(t *testing.T) {
	addr := loneProxy(t)
	var c *Cluster
	for range 2 {
		c = Take(&remoting.Client{Namesrv: addr, Timeout: time.Minute}, c)
		if len(c.Groups) != 1 || c.Groups[0].State != health.Healthy || c.Route(c.Groups[0]) != addr || c.Unanswered() != nil {
			t.Fatalf("groups %+v, error %v", c.Groups, c.Unanswered())
		}
		if found := c.Diagnose(); len(found) != 1 || !strings.Contains(found[0].Problem, "only the masters were asked") {
			t.Errorf("findings %+v", found)
		}
		if why := strings.Join(c.Objections([]string{"a/2"}), ";"); !strings.Contains(why, "only a proxy answers") {
			t.Errorf("objections %q", why)
		}
	}
}
