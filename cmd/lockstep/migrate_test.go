package main

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/sample"
	"lockstep/node/wire"
	"lockstep/storage"
)

// classicCluster is a name server with classic brokers.
type classicCluster struct {
	t       *testing.T
	namesrv string
	shared  []string // settings of every daemon
	flags   []string // of every tool
}

func startClassic(t *testing.T, shared ...string) *classicCluster {
	port := ports(t, 1)
	c := &classicCluster{t: t, namesrv: join("127.0.0.1", port), shared: append(shared, "bindAddress=127.0.0.1", "adminPort=-1")}
	launch(t, "namesrv", "-c", write(t, append([]string{fmt.Sprint("listenPort=", port), "needWaitForService=false", "kvConfigPath=" + t.TempDir() + "/kv"}, c.shared...)...)).says("serving")
	return c
}

func (c *classicCluster) broker(name string, lines ...string) (*daemonProcess, string) {
	port := ports(c.t, 2)
	own := []string{"brokerName=" + name, "brokerIP1=127.0.0.1", fmt.Sprint("listenPort=", port), "storePathRootDir=" + c.t.TempDir(), "mappedFileSizeCommitLog=8388608"}
	d := launch(c.t, "broker", "-n", c.namesrv, "-c", write(c.t, slices.Concat(own, c.shared, lines)...))
	d.says("serving")
	return d, join("127.0.0.1", port)
}

func (c *classicCluster) run(line string) result {
	return command(c.t, slices.Concat(strings.Fields(line), []string{"-n", c.namesrv}, c.flags)...)
}

// expect runs a tool and checks its exit code and output.
func (c *classicCluster) expect(line string, code int, texts ...string) {
	c.t.Helper()
	r := c.run(line)
	for _, text := range append(texts, "") {
		if r.code != code || !strings.Contains(r.stdout+r.stderr, text) {
			c.t.Fatalf("%s: want exit code %d and %q, got %+v", line, code, text, r)
		}
	}
}

func (c *classicCluster) await(line string) {
	c.t.Helper()
	until(c.t, line, func() bool { return c.run(line).code == 0 })
}

// stayConnected makes a group count as running, although only the test consumes for it. It returns how to end that.
func stayConnected(t *testing.T, addr, group, topic string) (leave func()) {
	conn, err := clientOf(remoting.Credentials{}).Dial(addr)
	noError(t, err)
	t.Cleanup(conn.Close)
	const heartbeat = `{"clientID":"bystander","consumerDataSet":[{"groupName":%q,"messageModel":"CLUSTERING","subscriptionDataSet":[{"topic":%q,"subString":"*"}]}]}`
	_, err = conn.Call(wire.NewRequest(wire.ReqHeartbeat, 0, nil, fmt.Appendf(nil, heartbeat, group, topic)))
	noError(t, err)
	return conn.Close
}

const migrateFlags = " --from old --to new --route-poll 40ms"

func TestMigrateHoldsOrderAndNamesWhatStays(t *testing.T) {
	sample.LeaveToCI(t)
	c := startClassic(t)
	_, old := c.broker("old")
	c.broker("new")
	c.await("admin topic list --broker-group old --broker-group new")
	c.expect("admin topic create T --queues 1 --type FIFO --broker-group old", 0)
	c.expect("admin topic create Unread --queues 1 --broker-group old", 0)
	c.expect("admin topic create DefaultHeartBeatSyncerTopic --queues 1 --broker-group old", 0)
	c.expect("send --topic DefaultHeartBeatSyncerTopic keeps-no-group-alive", 0)
	c.expect("admin group create G --max-retries 3 --broker-group old", 0)
	c.expect("send --topic T first", 0)
	c.expect("consume --topic T --group G --count 1", 0, "first")
	c.expect("send --topic T second", 0)
	c.expect("send --topic Unread kept", 0)
	schedule := func(seconds string) {
		timer := wire.SendMessageRequest{ProducerGroup: "p", Topic: "Unread", DefaultTopic: "TBW102", Properties: string(storage.AppendProperty(nil, "TIMER_DELAY_SEC", seconds))}
		_, err := clientOf(remoting.Credentials{}).Call(old, wire.NewRequest(wire.ReqSendMessage, 0, &timer, []byte("later")))
		noError(t, err)
	}
	schedule("200000")

	// G has no connection, but the broker has just handed it a message, so its backlog is waited for.
	// The topic Unread and the distant timer need the operator.
	c.expect("admin migrate plan"+migrateFlags, 0, "only with --ordered T", "open, draining  group:G", "The drain will stop at 2 obligations")
	c.expect("admin migrate plan --ordered Typo"+migrateFlags, 1, `no topic "Typo"`)
	c.expect("admin migrate run --ordered T"+migrateFlags, 1, "nothing was switched", "--leave group:G")
	disconnect := stayConnected(t, old, "G", "T")
	c.expect("admin migrate plan --ordered T"+migrateFlags, 0, "pause for about", "3 retries", "first new message in 1 queues of T", "still takes writes", "Nothing was changed")
	c.expect("admin topic show T --broker-group new", 1, "no such topic")
	c.expect("admin migrate copy --ordered T"+migrateFlags, 0)
	c.expect("admin migrate plan --ordered T"+migrateFlags, 0, "0 to copy")
	c.expect("admin topic create T --queues 1 --type FIFO --perm none --broker-group new", 0) // fails if the settings differ

	// The flag is left out: the stored permissions say that T is ordered.
	held := launch(t, strings.Fields("admin migrate switch -n "+c.namesrv+migrateFlags)...)
	held.says("held back, because G: 1 messages of T")
	held.signal(syscall.SIGKILL)
	disconnect()
	c.expect("send --topic T third", 0)
	c.expect("admin migrate plan --from new --to old", 1, "is not finished")
	c.expect("consume --topic T --group G --count 1", 0, "second")
	c.expect("admin migrate switch"+migrateFlags, 0, "topic T: readable on new")
	c.expect("consume --topic T --group G --count 1", 0, "third")

	c.expect("admin migrate drain"+migrateFlags, 1, "1 messages that no group has read", "due after --horizon", "old is still needed")
	c.expect("admin migrate drain --leave Unread,later-timers"+migrateFlags, 0, "old may go", "old: brokerPermission=4", "pending:later-timers", "proved")
	schedule("3600")
	c.expect("admin migrate drain --wait 0s --leave Unread,later-timers"+migrateFlags, 1, "timers: 2 delayed messages")

	c.expect("admin migrate copy --ordered T --leave G --from new --to old --route-poll 40ms", 0, "copied setting brokerPermission")
	c.expect("admin migrate abort --from new --to old", 0, "Nothing was changed")
	c.expect("admin migrate run --ordered T --leave group:G --from new --to old --route-poll 40ms", 0, "new may go")
	c.expect("send --topic T fourth", 0)
	c.expect("consume --topic T --group G --count 1", 0, "fourth")
}

func TestMigrateKeepsAccessControl(t *testing.T) {
	c := startClassic(t)
	secure := []string{"authenticationEnabled=true", "authorizationEnabled=true", "nodeAuthenticationEnabled=false", `initAuthenticationUser={"username":"root","password":"` + testSecret + `"}`}
	c.flags = []string{"--credentials", write(t, "accessKey: root", "secretKey: "+testSecret)}
	_, old := c.broker("old", secure...)
	_, fresh := c.broker("new", secure...)
	c.broker("open")
	c.await("admin topic list --broker-group old --broker-group new --broker-group open")
	root := clientOf(remoting.Credentials{AccessKey: "root", SecretKey: testSecret})
	call := func(addr string, code int32, body string) string {
		request := wire.NewRequest(code, 0, nil, []byte(body))
		request.Head.Ext = append(request.Head.Ext, wire.Field{Key: "subject", Value: "User:app"})
		f, err := root.Call(addr, request)
		noError(t, err)
		return string(f.Body)
	}
	const user = `{"username":"app","password":"another-secret","userType":"Normal"}`
	call(old, wire.ReqCreateUser, user)
	call(old, wire.ReqCreateACL, `{"subject":"User:app","policies":[{"policyType":"Custom","entries":[{"resource":"Topic:T","actions":["Pub"],"decision":"Allow"}]}]}`)
	c.expect("admin migrate switch --from old --to open", 1, "nothing was switched", "serves anybody")
	c.expect("admin migrate switch"+migrateFlags, 1, "nothing was switched", "does not reveal its secret")
	call(fresh, wire.ReqCreateUser, user)
	c.expect("admin migrate switch"+migrateFlags, 0, "copied rules app")
	if got, want := call(fresh, wire.ReqGetACL, ""), call(old, wire.ReqGetACL, ""); got != want {
		t.Errorf("the rules are %s, want %s", got, want)
	}
}

func TestClassicPairGoesOnWithoutItsSlave(t *testing.T) {
	c := startClassic(t)
	master, _ := c.broker("pair", "brokerRole=SYNC_MASTER", "inSyncReplicas=2", "minInSyncReplicas=1", "enableAutoInSyncReplicas=true", "enableSlaveActingMaster=true")
	slave, _ := c.broker("pair", "brokerId=1")
	master.says("AcksRaised")
	c.expect("send --topic T both", 0)
	lowered := strings.Count(master.text(), "AcksLowered")
	slave.signal(syscall.SIGKILL)
	until(t, "the downgrade is logged", func() bool { return strings.Count(master.text(), "AcksLowered") > lowered })
	c.expect("send --topic T alone", 0)
}
