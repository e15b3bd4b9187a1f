// Package remotingtest has a mock cluster for tests of how long a command waits for name servers.
// Its connections are in memory, so under testing/synctest each wait is exact and takes no real time.
package remotingtest

import (
	"context"
	"net"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

// SlowAnswer is how long the name server "slow" takes for each request.
const SlowAnswer = 2 * time.Second

// Result is the outcome of a command.
type Result struct {
	Took           time.Duration // on the virtual clock
	Stdout, Stderr string
	Err            error
}

// Run executes a command line. The broker groups "a" and "b" of cluster "C" each have a master, whose address is the
// group's name. A name server's address says what it does:
//
//	up           lists both groups, and the topics T and U
//	slow         does so after SlowAnswer
//	onlyA        does not list group b
//	empty        lists nothing
//	silent       accepts connections and never answers
//	returning    is silent for the first second
//	unreachable  lets connection attempts time out
func Run(t *testing.T, build func(remoting.Dialer) *cobra.Command, line string) (r Result) {
	t.Setenv("LOCKSTEP_CREDENTIALS", "")
	synctest.Test(t, func(*testing.T) {
		c := cluster{began: time.Now()}
		var stdout, stderr strings.Builder
		cmd := build(c.dial)
		cmd.SilenceUsage, cmd.SilenceErrors = true, true
		cmd.SetOut(&stdout)
		cmd.SetErr(&stderr)
		cmd.SetArgs(strings.Fields(line))
		err := cmd.Execute()
		r = Result{Took: time.Since(c.began), Stdout: stdout.String(), Stderr: stderr.String(), Err: err}
		<-time.After(time.Minute) // synctest fails unless the calls that were left behind have ended by then
	})
	return r
}

type cluster struct{ began time.Time }

func (c cluster) dial(ctx context.Context, _, addr string) (net.Conn, error) {
	switch addr {
	case "unreachable":
		<-ctx.Done()
		return nil, ctx.Err()
	case "up", "slow", "onlyA", "empty", "silent", "returning", "a", "b":
		client, server := net.Pipe()
		go c.serve(server, addr)
		return client, nil
	}
	return nil, syscall.ECONNREFUSED
}

// serve ends when the client closes the connection.
func (c cluster) serve(conn net.Conn, addr string) {
	decoder := wire.Decoder{Link: wire.Remoting}
	buffer := make([]byte, 64<<10) // a pipe delivers each write whole if it fits
	for {
		n, err := conn.Read(buffer)
		if err != nil {
			return
		}
		if addr == "silent" || (addr == "returning" && time.Since(c.began) < time.Second) {
			continue
		}
		if addr == "slow" {
			<-time.After(SlowAnswer)
		}
		for in := buffer[:n]; len(in) > 0; {
			request, used, err := decoder.Decode(in)
			if err != nil || used == 0 {
				panic("remotingtest: a request is damaged or too large")
			}
			in = in[used:]
			code, body := answer(addr, request.Head.Code)
			response := wire.NewResponse(&request.Head, code, nil, body)
			out, _ := wire.AppendFrame(nil, &response, wire.JSON) // it is small
			_, _ = conn.Write(out)                                // the next read fails too
		}
	}
}

func answer(addr string, request int32) (code int32, body []byte) {
	master := func(group string) wire.BrokerData {
		return wire.BrokerData{Cluster: "C", BrokerName: group, BrokerAddrs: map[int64]string{0: group}}
	}
	switch {
	case addr == "empty" && request == wire.ReqGetRoute:
		return wire.CodeTopicNotExist, nil
	case addr == "empty":
	case request == wire.ReqGetClusterInfo:
		groups := map[string]wire.BrokerData{"a": master("a")}
		if addr != "onlyA" {
			groups["b"] = master("b")
		}
		return wire.CodeSuccess, wire.MarshalBody(wire.ClusterInfo{BrokerAddrTable: groups})
	case request == wire.ReqGetAllTopics:
		return wire.CodeSuccess, wire.MarshalBody(wire.TopicList{TopicList: []string{"T", "U"}})
	case request == wire.ReqGetRoute:
		return wire.CodeSuccess, wire.MarshalBody(wire.RouteData{BrokerDatas: []wire.BrokerData{master("a")}})
	case request == wire.ReqGetHealth:
		return wire.CodeNoPermission, nil // the broker then counts as running, and needs no state
	}
	return wire.CodeSuccess, []byte("{}")
}
