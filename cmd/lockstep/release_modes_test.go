package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/sample"
	"lockstep/node/host/launcher"
	"lockstep/node/wire"
	"lockstep/storage"
)

// The fixtures of this file hold one cluster for each mode. TestWriteFixtures writes them.

const fixtureFile = "fixture.json"

// fixture is what the release itself read from the folder that it wrote.
type fixture struct {
	Messages []string                   // as lockstep consume prints them, sorted
	Commit   wire.EndTransactionRequest // ends the open transaction
	Stores   map[string]string          // the output of store dump, by broker
	InFlight *wire.AckRequest           // acknowledges the popped message that is invisible; nil before pop
}

func eachFixture(t *testing.T, pattern string, test func(t *testing.T, dir string, want fixture)) {
	t.Parallel()
	files, err := filepath.Glob("testdata/release/*/" + pattern)
	if err != nil || len(files) == 0 {
		t.Fatalf("no fixtures: %v", err)
	}
	for _, file := range sample.Of(t, 1, files, sample.Printed) {
		t.Run(strings.TrimPrefix(file, "testdata/release/"), func(t *testing.T) {
			t.Parallel()
			dir := unzip(t, file)
			relocate(t, dir)
			text, err := os.ReadFile(filepath.Join(dir, fixtureFile))
			noError(t, err)
			var want fixture
			noError(t, json.Unmarshal(text, &want))
			test(t, dir, want)
		})
	}
}

// recordsOf lists the position and topic of every record in a stopped broker's store.
func recordsOf(t *testing.T, store string) string {
	r := command(t, "store", "dump", store, "--json", "--limit", "0")
	if r.code != 0 {
		t.Fatalf("dump %s: %s", store, r.stderr)
	}
	var list strings.Builder
	for line := range strings.Lines(r.stdout) {
		var record struct {
			LogOffset, QueueOffset int64
			Topic                  string
		}
		noError(t, json.Unmarshal([]byte(line), &record))
		fmt.Fprintf(&list, "%d:%s:%d ", record.LogOffset, record.Topic, record.QueueOffset)
	}
	return list.String()
}

func (c *cluster) sortedMessages(count int, flags ...string) []string {
	args := []string{"consume", "-n", c.namesrv(), "-t", "orders", "--count", strconv.Itoa(count), "--timeout", "50s"}
	return slices.Sorted(strings.Lines(command(c.t, append(args, flags...)...).stdout))
}

// withRoot gives the flags of up for a super user named root.
func withRoot(t *testing.T) []string {
	return []string{"--set", "nodeAuthenticationEnabled=false", "--set", "aclFile=" + write(t, "accounts: [{accessKey: root, secretKey: "+testSecret+", admin: true}]")}
}

// callMaster repeats a request of root at the brokers until one of them answers with success.
func (c *cluster) callMaster(f wire.Frame) (answer wire.Frame) {
	c.t.Helper()
	var err error
	defer func() {
		if err != nil {
			c.t.Log(err)
		}
	}()
	until(c.t, fmt.Sprintf("request %d succeeds", f.Head.Code), func() bool {
		answer, _, err = clientOf(remoting.Credentials{AccessKey: "root", SecretKey: testSecret}).CallAny(c.plan.Addrs("broker", false), f)
		return err == nil
	})
	return answer
}

// popOne pops the next message of the topic "popped", and returns its body and its receipt.
func (c *cluster) popOne(invisible time.Duration) (string, *wire.AckRequest) {
	c.t.Helper()
	request := wire.PopRequest{ConsumerGroup: "poppers", Topic: "popped", MaxMsgNums: 1, InvisibleTime: invisible.Milliseconds()}
	answer := c.callMaster(wire.NewRequest(wire.ReqPop, 0, request, nil))
	var h wire.PopResponse
	noError(c.t, answer.Header(&h))
	record, reason := storage.DecodeRecord(answer.Body)
	if reason != "" {
		c.t.Fatal(reason)
	}
	return string(record.Body), h.Handle("broker-a", 0, int64(record.QueueOffset)).Ack("poppers", "popped")
}

// checkInFlight expects the messages of writeInFlight in the states in which it left them.
func (c *cluster) checkInFlight(held *wire.AckRequest) {
	first, _ := c.popOne(time.Hour)
	second, _ := c.popOne(time.Hour)
	if got := slices.Sorted(slices.Values([]string{first, second})); !slices.Equal(got, []string{"returning", "unreceived"}) {
		c.t.Errorf("popped %q, want the one whose invisible time has ended and the one never received", got)
	}
	c.callMaster(wire.NewRequest(wire.ReqAck, 0, held, nil))
}

func TestReleasedModes(t *testing.T) {
	eachFixture(t, "up-*.zip", func(t *testing.T, dir string, want fixture) {
		for name, records := range want.Stores { // alone first, because a cluster would repair one store from the others
			store := filepath.Join(dir, name, "store")
			wantCommand(t, 0, "No damage", "store", "verify", store)
			if got := recordsOf(t, store); got != records {
				t.Errorf("%s holds\n%s\nwant\n%s", name, got, records)
			}
		}
		// The fixture ages, so neither retention nor timers may count the time since.
		c := startCluster(t, dir, append(withRoot(t), "--set", "fileReservedTime=876000", "--set", "timerCountDowntime=false", "--set", "aclEnable=true")...)
		root, app := write(t, "accessKey: root", "secretKey: "+testSecret), write(t, "accessKey: app", "secretKey: "+testSecret)
		second := slices.DeleteFunc(slices.Clone(want.Messages), func(line string) bool { return strings.Contains(line, "first") })
		for flag, want := range map[string][]string{"--from=first": want.Messages, "--group=readers": second} {
			if got := c.sortedMessages(len(want), flag, "--credentials", root); !slices.Equal(got, want) {
				t.Errorf("consume %s:\n got %.30q\nwant %.30q", flag, got, want)
			}
		}
		wantCommand(t, 0, "body of first-3 ", "admin", "message", "-n", c.namesrv(), "--credentials", root, "-t", "orders", "--key", "first-3")
		wantCommand(t, 0, "SEND_OK", "send", "-n", c.namesrv(), "--credentials", app, "-t", "orders", "by a stored user")
		wantCommand(t, 1, "denied", "send", "-n", c.namesrv(), "--credentials", app, "-t", "later", "beyond its rule")

		c.callMaster(wire.NewRequest(wire.ReqEndTransaction, 0, want.Commit, nil))
		r := command(t, "consume", "-n", c.namesrv(), "--credentials", root, "-t", "later", "--count", "3", "--timeout", "50s")
		for _, body := range []string{"timer", "level", "half"} {
			if !strings.Contains(r.stdout, "\tpending "+body+"\n") {
				t.Errorf("the pending %s message is missing from:\n%s%s", body, r.stdout, r.stderr)
			}
		}
		if want.InFlight != nil {
			c.checkInFlight(want.InFlight)
		}
	})
}

func TestReleasedBackups(t *testing.T) {
	eachFixture(t, "up-controller.zip", func(t *testing.T, dir string, _ fixture) {
		base := ports(t, 2)
		addr := join(launcher.Host, base)
		launch(t, "controller", "-c", write(t, "bindAddress="+launcher.Host, "adminPort=-1", "controllerDLegerSelfId=n0", "controllerStorePath="+t.TempDir(),
			"controllerDLegerPeers=n0-"+join(launcher.Host, base+1), "controllerRPCAddrs="+addr)).says("msg=serving")
		wantCommand(t, 0, "", "admin", "restore", filepath.Join(dir, "controllers.bak"), addr, "--accept-loss", "--reason", "a test")
		until(t, "the restored controller knows the group and the audit log", func() bool {
			return strings.Contains(command(t, "status", "--controller", addr, "--group", "broker-a").stdout, "broker-a") &&
				strings.Contains(command(t, "admin", "audit", "--controller", addr).stdout, "written by the release")
		})
	})
}
