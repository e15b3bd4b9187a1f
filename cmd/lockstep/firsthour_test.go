package main

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/sample"
	"lockstep/node/host/launcher"
	"lockstep/node/wire"
)

func TestTyposGetSuggestions(t *testing.T) {
	for line, want := range map[string]string{
		"doctor -n x":      "did you mean lockstep admin doctor?",
		"docter":           "did you mean lockstep admin doctor?",
		"sned":             "did you mean lockstep send?",
		"admin docter":     "did you mean lockstep admin doctor?",
		"admin topic lsit": "did you mean lockstep admin topic list?",
		"up restrat":       "did you mean lockstep up restart?",
		"admin xylophone":  "lockstep admin --help lists the commands",
	} {
		var out strings.Builder
		if code := run(strings.Fields(line), &out, &out); code != 64 || !strings.Contains(out.String(), want) {
			t.Errorf("%s: code %d, want 64 and %q in %q", line, code, want, &out)
		}
	}
}

func TestRefusedConnectionsAreNamed(t *testing.T) {
	t.Parallel()
	base := ports(t, 4)
	closed := join(launcher.Host, base)
	wantCommand(t, 1, "connection refused by "+closed+": start the name server", "send", "-n", closed, "-t", "T", "x")
	launch(t, "consume", "-n", closed, "-t", "T", "--timeout", "1h").says("connection refused by " + closed + "; trying for 1h")
	launch(t, "admin", "doctor", "-n", closed, "--wait", "1h").says("s): name server " + closed)
	launch(t, "broker", "-n", closed, "-c", write(t, "bindAddress=127.0.0.1", "brokerIP1=127.0.0.1", "brokerName=a", "enableControllerMode=true", "controllerAddr="+closed,
		fmt.Sprintf("listenPort=%d\nhaListenPort=%d\nadminPort=%d", base+1, base+2, base+3), "mappedFileSizeCommitLog=65536", "storePathRootDir="+t.TempDir()))
	awaitServed(t, base+3, "/readyz", "no connection to "+closed+": check controllerAddr")
}

// TestToolsBehindAProxy also checks that all tools agree on a broker's name.
func TestToolsBehindAProxy(t *testing.T) {
	sample.LeaveToCI(t)
	t.Parallel()
	dir := t.TempDir()
	c := startCluster(t, dir, "--proxies", "1", "--controllers", "1")
	proxy, master := c.plan.Addrs("proxy", false)[0], c.writableNode()
	name, addr := c.title(master.Name), join(launcher.Host, master.Port)
	c.wantAdmin(0, "doctor --wait 50s -n "+proxy, name+" "+addr+" master", c.namesrv()+" name server", proxy+" proxy groups listed: 1")
	wantOutput(t, name+" at "+addr+": master", "status", "-n", c.namesrv())
	wantOutput(t, name+": master", "status", "-n", c.namesrv(), "--controller", c.plan.Addrs("controller", false)[0])
	c.wantAdmin(1, "ok-to-stop --proxy "+proxy+" "+proxy, "no other proxy")

	c.wantAdmin(0, "topic create T --type FIFO -n "+proxy)
	c.wantAdmin(0, "topic create T --type fifo")
	c.wantAdmin(1, "topic create T --type NORMAL", "other settings")
	c.wantAdmin(0, "topic update T --type DELAY")
	c.wantAdmin(0, "topic update T --queues 16")
	c.wantAdmin(0, "topic create T --queues 16 --type DELAY")
	c.wantAdmin(1, "topic update T --type LIFO", "LIFO")
	c.wantAdmin(0, "group create g --fifo")
	c.wantAdmin(0, "group list", "g broker-a true 16 true")
	wantOutput(t, "SEND_OK", "send", "-n", proxy, "-t", "U", "x")
	for range 2 {
		wantOutput(t, "\tx\n", "consume", "-n", proxy, "-t", "U", "--count", "1")
	}
	awaitServed(t, c.pagePort(), "/status.json", `"traffic":{"sent":1,"consumed":2}`, `"proxies":[{"address":"`+proxy)
	left := command(t, "admin", "topic", "list", "-n", c.namesrv()).stdout + command(t, "admin", "group", "list", "-n", c.namesrv()).stdout
	if strings.Count(left, "lockstep-consume") > 1 || strings.Contains(left, "%RETRY%lockstep") {
		t.Errorf("consume has left behind:\n%s", left)
	}

	wantOutput(t, "no node is down", "up", "restart", "--data", dir)
	wantCommand(t, 1, "the nodes are namesrv-0, ", "up", "kill", "proxy-0", "broker-z", "--data", dir)
	wantOutput(t, fmt.Sprintf("killed %s, pid %d", name, c.pid(master.Name)), "up", "kill", "broker-a", "proxy-0", "--data", dir)
	c.wantAdmin(1, "doctor --proxy "+proxy, "proxy "+proxy+": ", "Start the proxy")
	c.says("up restart " + name)
	wantOutput(t, "started "+name, "up", "restart", "--data", dir)
	c.wantAdmin(0, "doctor --wait 50s --proxy "+proxy, name+" "+addr)
	wantOutput(t, "stopping "+name, "up", "restart", master.Name, "--data", dir)
	until(t, name+" runs a third time", func() bool { return strings.Count(c.text(), name+" runs again") == 2 })
	c.wantAdmin(0, "doctor --wait 50s")
	until(t, "the master has moved back", func() bool {
		r := command(t, "admin", "switch", "broker-a", "--to", name, "-n", c.namesrv())
		return regexp.MustCompile(addr+` +\d+ +`+name).MatchString(r.stdout) || c.writableNode() == master
	})
	c.wantAdmin(64, "replica remove broker-a", "write GROUP/ID")
	c.wantAdmin(64, "switch broker-a --to broker-b/1", "no broker id of broker-a")
	wantCommand(t, 1, "no lockstep up answers", "up", "restart", "--data", t.TempDir())
}

func TestDoctorFindsAGroupThatAProxyLacks(t *testing.T) {
	t.Parallel()
	l := startLone(t, noSettings)
	port := ports(t, 2)
	launch(t, "proxy", "-n", l.namesrv, "--set", "proxyGroups=other", "--set", "adminPort=-1", "--set", fmt.Sprint("listenPort=", port))
	until(t, "doctor names the group", func() bool {
		r := command(t, "admin", "doctor", "-n", join(launcher.Host, port))
		return r.code == 1 && strings.Contains(r.stdout, "its proxyGroups lacks broker-a")
	})
}

// wantOutput runs a command that must succeed and print a text.
func wantOutput(t *testing.T, text string, args ...string) {
	t.Helper()
	if r := command(t, args...); r.code != 0 || !strings.Contains(r.stdout, text) {
		t.Fatalf("%v: want %q, got %+v", args, text, r)
	}
}

func TestLagLeavesOutAcknowledgedPops(t *testing.T) {
	t.Parallel()
	l := startLone(t, noSettings)
	for i := range 5 {
		l.send(l.broker, 0, fmt.Sprint("id", i), []byte("m"))
	}
	wantOutput(t, "saved", "admin", "group", "create", "g", "-n", l.namesrv)
	popped, err := remoting.Header[wire.PopResponse](l.call(l.broker, wire.NewRequest(wire.ReqPop, 0,
		&wire.PopRequest{ConsumerGroup: "g", Topic: "T", MaxMsgNums: 4, InvisibleTime: time.Hour.Milliseconds()}, nil)), nil)
	noError(t, err)
	for _, offset := range []int64{0, 2, 3} {
		l.call(l.broker, wire.NewRequest(wire.ReqAck, 0, popped.Handle("broker-a", 0, offset).Ack("g", "T"), nil))
	}
	wantOutput(t, "total lag: 2\n", "admin", "group", "show", "g", "T", "-n", l.namesrv)
}
