package main

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"lockstep/cmd/lockstep/internal/compare"
	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/health"
	"lockstep/internal/sample"
	"lockstep/node/wire"
)

const withConsent = " --accept-loss --reason test"

// groupCluster is a secured cluster whose broker groups have one broker each.
type groupCluster struct {
	*classicCluster
	mode       health.Mode
	controller string
	files      map[string]string
	addrs      map[string]string
	running    map[string]*daemonProcess
}

func startGroups(t *testing.T, mode health.Mode, names ...string) *groupCluster {
	accounts := write(t, "accounts:",
		"- {accessKey: root, secretKey: "+testSecret+", admin: true, clusterPerm: LoseData}",
		"- {accessKey: shop, secretKey: "+testSecret+", clusterPerm: Get, topicPerms: ['shop*=All'], groupPerms: ['shop*=All']}",
		"- {accessKey: least, secretKey: "+testSecret+", topicPerms: ['shop*=Create|Get']}")
	c := &groupCluster{mode: mode, files: map[string]string{}, addrs: map[string]string{}, running: map[string]*daemonProcess{}}
	c.classicCluster = startClassic(t, "aclEnable=true", "aclFile="+accounts, "nodeAuthenticationEnabled=false")
	c.signAs("root")
	if mode == health.ModeController {
		c.controller = join("127.0.0.1", ports(t, 2)+1)
		own := []string{"controllerDLegerSelfId=n0", "controllerDLegerPeers=n0-" + c.controller, "controllerStorePath=" + t.TempDir()}
		launch(t, "controller", "-c", write(t, append(own, c.shared...)...)).says("serving")
	}
	for _, name := range names {
		c.add(name)
	}
	return c
}

// signAs chooses the account of the tools.
func (c *groupCluster) signAs(user string) {
	c.flags = []string{"--credentials", write(c.t, "accessKey: "+user, "secretKey: "+testSecret)}
}

func (c *groupCluster) add(name string, lines ...string) {
	port := ports(c.t, 2)
	own := []string{"brokerName=" + name, "brokerIP1=127.0.0.1", fmt.Sprint("listenPort=", port),
		"storePathRootDir=" + c.t.TempDir(), "mappedFileSizeCommitLog=8388608"}
	ofMode := map[health.Mode][]string{
		health.ModeController: {"controllerAddr=" + c.controller, "totalReplicas=1"},
		health.ModeDLedger:    {"enableDLegerCommitLog=true", "dLegerSelfId=n0", "dLegerGroup=" + name, "dLegerPeers=n0-" + join("127.0.0.1", port+1)},
	}
	c.files[name], c.addrs[name] = write(c.t, slices.Concat(own, ofMode[c.mode], c.shared, lines)...), join("127.0.0.1", port)
	c.start(name)
}

func (c *groupCluster) start(name string) {
	c.running[name] = launch(c.t, "broker", "-n", c.namesrv, "-c", c.files[name])
	c.await("admin probe --broker-group " + name)
	until(c.t, "the group stores users", func() bool {
		_, err := c.call(name, aboutUser(wire.ReqDeleteUser, "nobody", ""))
		return err == nil
	})
}

func (c *groupCluster) kill(name string) {
	c.running[name].signal(syscall.SIGKILL)
	until(c.t, "the route is gone", func() bool { return c.run("mqadmin topicRoute -t "+name).code != 0 })
}

func (c *groupCluster) call(group string, request wire.Frame) (wire.Frame, error) {
	return clientOf(remoting.Credentials{AccessKey: "root", SecretKey: testSecret}).Call(c.addrs[group], request)
}

// tell sends requests to one group, as RocketMQ's mqadmin does to each that it finds.
func (c *groupCluster) tell(group string, requests ...wire.Frame) {
	c.t.Helper()
	for _, request := range requests {
		_, err := c.call(group, request)
		noError(c.t, err)
	}
}

func aboutUser(code int32, name, body string) wire.Frame {
	return wire.NewRequest(code, 0, compare.AccountRequest{Username: name}, []byte(body))
}

func newUserRequest(name string) wire.Frame {
	return aboutUser(wire.ReqCreateUser, name, `{"password":"first-secret"}`)
}

func grantRequest(name, topic string) wire.Frame {
	entry := wire.PolicyEntry{Resource: "Topic:" + topic, Actions: []string{"Pub"}, Decision: "Allow"}
	return compare.PutRules(name, []wire.PolicyInfo{{Entries: []wire.PolicyEntry{entry}}})
}

func sendRequestTo(topic string) wire.Frame {
	return wire.NewRequest(wire.ReqSendMessage, 0, &wire.SendMessageRequest{ProducerGroup: "p", Topic: topic, DefaultTopic: topic}, []byte("m"))
}

func commitRequestOf(group, topic string, offset int64) wire.Frame {
	return wire.NewRequest(wire.ReqUpdateConsumerOffset, 0, wire.UpdateOffsetRequest{ConsumerGroup: group, Topic: topic, CommitOffset: offset}, nil)
}

func TestEveryChangeWithAGroupDown(t *testing.T) {
	for _, mode := range []health.Mode{health.ModeClassic, health.ModeDLedger, health.ModeController} {
		t.Run(string(mode), func(t *testing.T) {
			t.Parallel()
			c := startGroups(t, mode, "a", "b")
			c.expect("admin topic create T --queues 1", 0)
			for _, group := range []string{"a", "b"} {
				c.tell(group, newUserRequest("dismissed"), newUserRequest("rotated"), newUserRequest("restricted"), grantRequest("restricted", "T"))
				c.tell(group, sendRequestTo("T"), commitRequestOf("G", "T", 1))
			}
			c.await("admin doctor")
			c.expect("admin broker-group remove b"+withConsent, 1, "a broker of b runs")
			c.kill("b")
			c.wantChangesRefused()
			c.wantOneSidedChangesNamed()

			c.kill("b")
			c.expect("admin doctor", 1, "broker-group remove b")
			c.expect("admin broker-group remove b", 64, "At risk")
			c.expect("admin broker-group remove b"+withConsent, 0, "b is forgotten")
			c.expect("admin broker-group remove b"+withConsent, 0, "Nothing to remove")
			c.expect("admin doctor", 0)
			c.expect("admin topic delete T"+withConsent, 0)
		})
	}
}

func (c *groupCluster) wantChangesRefused() {
	state := func() (text string) {
		for _, list := range []string{"topic list", "group list", "group show G"} {
			text += c.run("admin " + list + " --broker-group a").stdout
		}
		return text
	}
	before := state()
	for _, change := range []string{
		"admin topic create U", "admin topic update T --queues 2", "admin topic delete T" + withConsent,
		"admin group create H", "admin group update G --fifo", "admin group delete G" + withConsent,
		"admin offset reset G T --to first", "admin dlq replay G", "admin sync --from b --to a" + withConsent,
		"mqadmin updateTopic -c DefaultCluster -t U", "mqadmin updateSubGroup -c DefaultCluster -g H",
	} {
		c.expect(change, 1, "broker group b has no master")
	}
	if after := state(); after != before || !strings.Contains(after, "total lag: 0") {
		c.t.Errorf("before:\n%s\nafter:\n%s", before, after)
	}
}

func (c *groupCluster) wantOneSidedChangesNamed() {
	c.expect("admin group update G --enabled=false --broker-group a", 0)
	c.expect("admin topic update T --type FIFO --broker-group a", 0)
	c.expect("admin topic create Plain --broker-group a", 0, "repeat the command for all groups")
	c.expect("admin topic create New --type FIFO --broker-group a", 64, "the backlog on b is unknown")
	c.expect("admin topic create New --type FIFO --broker-group a"+withConsent, 0)
	c.expect("admin topic update T --queues 2 --broker-group a", 64, "the backlog on b is unknown")
	userChanges := []wire.Frame{
		newUserRequest("hired"),
		aboutUser(wire.ReqDeleteUser, "dismissed", ""),
		aboutUser(wire.ReqUpdateUser, "rotated", `{"password":"second-secret"}`),
	}
	c.tell("a", userChanges...)
	c.tell("a", aboutUser(wire.ReqDeleteACL, "restricted", ""), grantRequest("rotated", "T"),
		compare.PutMode(wire.RequestMode{Topic: "T", ConsumerGroup: "G", Mode: wire.RequestModePop}),
		wire.NewRequest(wire.ReqUpdateBrokerConfig, 0, nil, []byte("fileReservedTime=24")))
	c.start("b")
	c.expect("admin sync --from a --to b", 64, "older than 24 hours", "5 to change, 4 left")
	c.expect("admin doctor", 1, "user:hired", "user:dismissed", "user:rotated", "rules:restricted", "rules:rotated",
		"group:G", "mode:G", "topic:T", "setting:fileReservedTime")
	c.expect("admin migrate plan --from b --to a --route-poll 40ms", 1, "user:restricted", "user:rotated", "group:G", "its type is NORMAL")
	c.expect("admin sync --from a --to b"+withConsent, 0, "mqadmin deleteUser")
	c.expect("admin doctor --accept-difference topic:T", 1, "user:dismissed")
	c.expect("admin doctor --wait 20s --accept-difference user:*,topic:T", 0)
	c.tell("b", userChanges...)
	c.expect("admin topic update T --type FIFO", 0)
	c.expect("admin doctor", 0)
}

func TestATopicIsExtendedWithAllThatItsClientsNeed(t *testing.T) {
	c := startGroups(t, health.ModeClassic, "a")
	c.expect("mqadmin updateTopic -c DefaultCluster -t T -r 2 -w 2 -a +message.type=FIFO,+reserve.time=5", 0)
	c.expect("admin group create G --fifo", 0)
	c.tell("a", newUserRequest("app"), grantRequest("app", "T"), newUserRequest("unrelated"), sendRequestTo("T"), commitRequestOf("G", "T", 0))
	c.add("b")
	c.add("c")
	c.expect("admin group create G --broker-group b", 0) // as a heartbeat would
	c.expect("admin topic create T", 1, "b lacks these users of topic T: app.")
	c.tell("b", newUserRequest("app"))
	c.tell("c", newUserRequest("app"))
	for _, change := range []string{"admin topic create T", "admin topic update T --queues 3", "mqadmin updateTopic -t T -b " + c.addrs["c"]} {
		c.expect(change, 64, "G has a backlog of 1 on a")
	}
	c.tell("a", commitRequestOf("G", "T", 1))
	interrupted := wire.CreateTopicRequest{Topic: "T", DefaultTopic: "T", ReadQueueNums: 2, TopicFilterType: wire.FilterTypeSingleTag}
	c.tell("b", wire.NewRequest(wire.ReqCreateTopic, 0, interrupted, nil))
	c.expect("admin topic update T --perm rw", 1, "was interrupted")
	c.expect("admin topic create T --broker-group b", 0, "copied consumer groups to b: G", "warning: rules:app")
	c.expect("mqadmin updateTopic -t T -r 2 -w 2 -b "+c.addrs["c"], 0)
	c.expect("admin topic create T --queues 2 --perm rw", 0)
	for _, group := range []string{"b", "c"} {
		c.expect("admin sync --accept-difference user:unrelated,rules:app --from a --to "+group, 0, "0 to change, 0 left")
		offsets, err := remoting.Body[wire.ConsumerOffsets](c.call(group, wire.NewRequest(wire.ReqGetAllConsumerOffset, 0, nil, nil)))
		if got := fmt.Sprint(offsets.OffsetTable); err != nil || got != "map[T@G:map[0:0 1:0]]" {
			t.Errorf("%s has the offsets %s: %v", group, got, err)
		}
	}
}

func TestCreateCompletesAGroupThatHasTheTopic(t *testing.T) {
	c := startGroups(t, health.ModeClassic, "a")
	c.expect("admin topic create T --queues 1", 0)
	c.expect("admin group create Stopped --fifo", 0)
	c.tell("a", sendRequestTo("T"), commitRequestOf("Stopped", "T", 1), commitRequestOf("Running", "T", 1))
	c.add("b")
	bare := wire.CreateTopicRequest{Topic: "T", DefaultTopic: "T", ReadQueueNums: 2, WriteQueueNums: 2,
		Perm: wire.PermRead | wire.PermWrite, TopicFilterType: wire.FilterTypeSingleTag}
	c.tell("b", wire.NewRequest(wire.ReqCreateTopic, 0, bare, nil), sendRequestTo("T"), commitRequestOf("Running", "T", 1))
	c.expect("admin topic create T", 0, "copied consumer groups to b: Stopped")
	c.expect("admin topic create T", 0, "no offset there: Stopped in queue 0.") // the command itself replays nothing
	c.expect("admin offset reset Stopped T --broker-group b --queue 0 --to first", 0)
	offsets, err := remoting.Body[wire.ConsumerOffsets](c.call("b", wire.NewRequest(wire.ReqGetAllConsumerOffset, 0, nil, nil)))
	if got := fmt.Sprint(offsets.OffsetTable); err != nil || got != "map[T@Running:map[0:1 1:0] T@Stopped:map[0:0 1:0]]" {
		t.Errorf("b has the offsets %s: %v", got, err)
	}
	c.expect("admin group update Running --enabled=false --broker-group b", 0)
	c.expect("admin topic create T", 0, "warning: group:Running")
	c.expect("admin doctor", 1, "group:Running") // the pause has not spread
}

func TestAReaderOfOtherTopicsDoesNotHoldUpRetiring(t *testing.T) {
	c := startGroups(t, health.ModeClassic, "a")
	for _, topic := range []string{"T", "Other"} {
		c.expect("admin topic create --queues 1 "+topic, 0)
		c.tell("a", sendRequestTo(topic), commitRequestOf("Reads"+topic, topic, 1))
	}
	c.expect("admin group create OwnOffsets", 0)
	c.add("b")
	c.expect("admin topic create T", 0)
	c.tell("b", sendRequestTo("T"), commitRequestOf("ReadsT", "T", 1))
	const move = " --route-poll 40ms --wait 20s --from b --to a"
	c.expect("admin migrate switch"+move, 0)
	c.expect("admin migrate drain"+move, 1, "group:OwnOffsets")
	c.expect("admin migrate drain --leave group:OwnOffsets"+move, 0)
}

func TestAnAddressCountsOnlyForItsPresentCluster(t *testing.T) {
	sample.LeaveToCI(t)
	t.Parallel()
	c := startGroups(t, health.ModeController, "a")
	c.kill("a")
	_, port, _ := strings.Cut(c.addrs["a"], ":")
	renamed := []string{"brokerClusterName=New", "brokerName=a", "brokerIP1=127.0.0.1", "listenPort=" + port,
		"storePathRootDir=" + t.TempDir(), "mappedFileSizeCommitLog=8388608", "controllerAddr=" + c.controller, "totalReplicas=1"}
	launch(t, "broker", "-n", c.namesrv, "-c", write(t, slices.Concat(renamed, c.shared)...))
	c.await("admin topic create T --cluster New")
	c.expect("admin topic update T --queues 9 --cluster New", 0)
	c.expect("admin topic delete T --cluster DefaultCluster"+withConsent, 1, "broker-group remove DefaultCluster/a")
	c.expect("admin broker-group remove New/a"+withConsent, 1, "a broker of a runs")
	c.expect("admin broker-group remove DefaultCluster/a"+withConsent, 0)
	c.expect("admin topic show T", 0)
}

func TestShrinkingChecksTheGroupsWhoseKeysMove(t *testing.T) {
	sample.LeaveToCI(t)
	c := startGroups(t, health.ModeClassic, "a", "b", "c")
	c.expect("admin topic create T --queues 1 --type FIFO", 0)
	c.expect("admin topic create Own --broker-group c", 0)
	c.tell("a", newUserRequest("app"), grantRequest("app", "T"))
	c.tell("c", newUserRequest("app"), grantRequest("app", "T"), grantRequest("app", "Own"))
	c.tell("b", sendRequestTo("T"), commitRequestOf("G", "T", 0))
	const move = "admin migrate switch --route-poll 40ms --wait 20s "
	c.expect(move+"--from c --to a", 1, "G has a backlog of 1 on b", "--leave order:T")
	c.expect(move+"--from c --to a --ordered T", 1, "G has a backlog of 1 on b")
	c.tell("b", commitRequestOf("G", "T", 1))
	c.expect(move+"--from c --to a --ordered T", 0, "copied rules app")
	const drain = "admin migrate drain --route-poll 40ms --wait 20s --from c --to a"
	c.expect(drain, 0, "broker-group remove c") // although it holds a probe's message
	c.tell("b", sendRequestTo("b"))
	c.expect("admin migrate plan --route-poll 40ms --from b --to a", 0, "1 messages that no group has read")
	c.tell("b", sendRequestTo("T"))
	c.expect(move+"--from a --to b --leave user:app --ordered T", 1, "G has a backlog of 1 on b")
	c.expect(move+"--from a --to b --leave user:app,order:T", 0)
}

func TestAChangeNamesItsClusters(t *testing.T) {
	c := startGroups(t, health.ModeClassic)
	c.add("a", "brokerClusterName=Staging")
	c.add("b", "brokerClusterName=Production")
	c.expect("admin topic create T", 0, "Production (b), Staging (a)")
	c.expect("admin group create G --fifo --cluster Staging", 0)
	c.expect("admin doctor", 0)
	c.expect("admin topic delete T", 64, "Production (b), Staging (a)")
	c.expect("admin topic delete T --cluster Typo"+withConsent, 1, "the clusters are")
	c.expect("admin topic delete T --cluster="+withConsent, 64, "is empty")
	c.expect("admin topic delete T --cluster Staging"+withConsent, 0)
	c.expect("admin topic show T --cluster Staging", 1, "no such topic")
	c.expect("admin topic show T --cluster Production", 0)
	c.expect("mqadmin topicRoute -t T", 0, "Production")
}
