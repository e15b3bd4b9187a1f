//go:build release

package main

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"lockstep/node/wire"
)

// TestWriteFixtures is run by .ci/release/fixtures. Every process in it is the release's.
func TestWriteFixtures(t *testing.T) {
	folder := os.Getenv("LOCKSTEP_FIXTURES")
	if folder == "" {
		t.Skip(".ci/release/fixtures runs this")
	}
	defer func(built string) { binary = built }(binary)
	binary = os.Getenv("LOCKSTEP_RELEASE")
	for mode, flags := range map[string]string{"controller": "--set controllerSnapshotEntries=10", "classic": "--replicas 2", "dledger": ""} {
		dir := t.TempDir()
		start := func() *cluster {
			return startCluster(t, dir, append(append(strings.Fields(flags), withRoot(t)...), "--set", "aclEnable=false", "--mode", mode, "--port-base", strconv.Itoa(fixturePort), "--set", "messageDelayLevel=5s")...)
		}
		c := start()
		c.send("first-", 30)
		c.admin("group", "create", "readers")
		c.admin("offset", "reset", "readers", "orders", "--to", "last", "--accept-loss", "--reason", "written by the release")
		c.signal(syscall.SIGTERM)
		c.ends(0)

		c = start() // a second epoch, which ends with SIGKILL
		c.send("second-", 30)
		want := fixture{Messages: c.sortedMessages(60), Stores: map[string]string{}}
		c.writeTables(dir, mode)
		want.InFlight = c.writeInFlight()
		want.Commit = c.writePending()
		for _, n := range c.plan.Nodes {
			c.kill(n.Name, syscall.SIGKILL)
		}
		c.signal(syscall.SIGTERM)
		<-c.done
		for _, n := range c.plan.Nodes {
			if n.Kind == "broker" {
				want.Stores[n.Name] = recordsOf(t, filepath.Join(dir, n.Name, "store"))
			}
		}
		pack(t, dir, want, filepath.Join(folder, "up-"+mode+".zip"))
	}
}

func (c *cluster) admin(args ...string) {
	wantCommand(c.t, 0, "", append([]string{"admin", "-n", c.namesrv()}, args...)...)
}

// writeTables adds a topic, a user, an audit entry and a backup.
func (c *cluster) writeTables(dir, mode string) {
	for _, code := range []int32{wire.ReqCreateUser, wire.ReqCreateACL} {
		f := wire.NewRequest(code, 0, nil, []byte(`{"password":"`+testSecret+`","policies":[{"entries":[{"resource":"Topic:orders","actions":["Pub"],"decision":"Allow"}]}]}`))
		f.Head.Ext.Set("username", "app")
		c.callMaster(f)
	}
	c.admin("topic", "create", "later", "--queues", "1")
	c.admin("topic", "create", "deleted")
	c.admin("topic", "delete", "deleted", "--accept-loss", "--reason", "written by the release")
	if mode == "controller" {
		c.admin("backup", filepath.Join(dir, "controllers.bak"))
	}
}

// writePending leaves a timer, a delayed message and an open transaction.
func (c *cluster) writePending() wire.EndTransactionRequest {
	send := func(body, properties string, sysFlag int32) (h wire.SendMessageResponse) {
		request := wire.SendMessageRequest{ProducerGroup: "p", Topic: "later", DefaultTopic: "TBW102", SysFlag: sysFlag, Properties: "UNIQ_KEY\x01" + body + "\x02" + properties}
		answer := c.callMaster(wire.NewRequest(wire.ReqSendMessage, 0, request, []byte("pending "+body)))
		noError(c.t, answer.Header(&h))
		return h
	}
	half := send("half", "TRAN_MSG\x01true\x02PGROUP\x01p\x02", 4)
	send("timer", "TIMER_DELAY_SEC\x015\x02", 0)
	send("level", "DELAY\x011\x02", 0)
	position, err := strconv.ParseInt(half.MsgID[16:], 16, 64)
	noError(c.t, err)
	return wire.EndTransactionRequest{ProducerGroup: "p", MsgID: "half", TranStateTableOffset: half.QueueOffset, CommitLogOffset: position, CommitOrRollback: wire.TransactionCommit}
}

// writeInFlight leaves one popped message in each state, and returns the receipt of the one that
// stays invisible. A release without pop leaves nothing.
func (c *cluster) writeInFlight() *wire.AckRequest {
	if os.Getenv("LOCKSTEP_RELEASE_LEVEL") == "2" {
		return nil
	}
	c.admin("topic", "create", "popped", "--queues", "1")
	c.admin("group", "create", "poppers")
	for _, body := range []string{"held", "acknowledged", "returning", "unreceived"} {
		wantCommand(c.t, 0, "SEND_OK", "send", "-n", c.namesrv(), "-t", "popped", body)
	}
	_, held := c.popOne(time.Hour)
	_, acknowledged := c.popOne(5 * time.Second)
	c.callMaster(wire.NewRequest(wire.ReqAck, 0, acknowledged, nil))
	c.popOne(5 * time.Second)
	return held
}

func pack(t *testing.T, dir string, want fixture, path string) {
	text, err := json.Marshal(want)
	noError(t, err)
	noError(t, os.WriteFile(filepath.Join(dir, fixtureFile), text, 0o600))
	noError(t, os.RemoveAll(filepath.Join(dir, "logs"))) // links to the log files
	files, err := filepath.Glob(filepath.Join(dir, "*.*"))
	noError(t, err)
	for _, file := range files {
		switch filepath.Ext(file) {
		case ".log":
			noError(t, os.Remove(file))
		case ".conf":
			text, err := os.ReadFile(file)
			noError(t, err)
			noError(t, os.WriteFile(file, bytes.ReplaceAll(text, []byte(dir), []byte("@DATA@")), 0o600))
		}
	}
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	noError(t, archive.AddFS(os.DirFS(dir)))
	noError(t, archive.Close())
	noError(t, os.WriteFile(path, packed.Bytes(), 0o644))
}
