package main

import (
	"bytes"
	"net"
	"strconv"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/host/launcher"
	"lockstep/node/wire"
)

// lone is a running lockstep standalone.
type lone struct {
	*daemonProcess
	namesrv, broker string
	base            int // the VIP port is base + 1, and base + 5 is free
}

func startLone(t *testing.T, settings func(base int) []string) lone {
	base := ports(t, 6)
	args := []string{"standalone", "--grpc-port", "-1", "--data", t.TempDir(), "--namesrv-port", strconv.Itoa(base), "--broker-port", strconv.Itoa(base + 3)}
	for _, s := range append(settings(base), "adminPort=-1", "mappedFileSizeCommitLog=1048576") {
		args = append(args, "--set", s)
	}
	l := lone{launch(t, args...), join(launcher.Host, base), join(launcher.Host, base+3), base}
	l.says("ready: ")
	return l
}

func (l lone) call(addr string, f wire.Frame) wire.Frame {
	l.t.Helper()
	answer, err := clientOf(remoting.Credentials{}).Call(addr, f)
	noError(l.t, err)
	return answer
}

// send stores a message in T and returns its log offset.
func (l lone) send(addr string, sysFlag int32, key string, body []byte) int64 {
	l.t.Helper()
	h := wire.SendMessageRequest{ProducerGroup: "p", Topic: "T", DefaultTopic: "TBW102", DefaultTopicQueueNums: 1, SysFlag: sysFlag, Properties: "UNIQ_KEY\x01" + key}
	sent, err := remoting.Header[wire.SendMessageResponse](l.call(addr, wire.NewRequest(wire.ReqSendMessage, 0, h, body)), nil)
	noError(l.t, err)
	id, err := wire.ParseOffsetMessageID(sent.MsgID)
	noError(l.t, err)
	return id.Offset
}

func noSettings(int) []string { return nil }

func TestConsumePrintsEveryBodyAsText(t *testing.T) {
	t.Parallel()
	l := startLone(t, noSettings)
	var framed bytes.Buffer
	w := lz4.NewWriter(&framed)
	_, err := w.Write([]byte("by lz4"))
	noError(t, err)
	noError(t, w.Close())
	z, err := zstd.NewWriter(nil)
	noError(t, err)
	l.send(l.broker, 0x101, "a", framed.Bytes())
	l.send(l.broker, 0x201, "b", z.EncodeAll([]byte("by zstd"), nil))
	l.send(l.broker, 0x201, "bomb", z.EncodeAll(make([]byte, maxBody+1), nil))
	for _, sysFlag := range []int32{0x001, 0x101, 0x701} {
		l.send(l.broker, sysFlag, "broken", []byte("not compressed at all"))
	}
	l.send(l.broker, 0, "k\ty", []byte("two\nlines\x1b[2J\xff"))
	r := command(t, "consume", "-n", l.namesrv, "-t", "T", "--count", "7")
	for want, count := range map[string]int{"\n": 7, "\t": 21, "\tby lz4\n": 1, "\tby zstd\n": 1, "compressed bytes: ": 4, `"k\ty"` + "\t" + `"two\nlines\x1b[2J\xff"`: 1} {
		if strings.Count(r.stdout, want) != count {
			t.Errorf("want %q %d times in\n%s%s", want, count, r.stdout, r.stderr)
		}
	}
	wantCommand(t, 0, "two\nlines\x1b", "consume", "-n", l.namesrv, "-t", "T", "--count", "7", "--raw")
}

func TestVIPPort(t *testing.T) {
	t.Parallel()
	l := startLone(t, func(int) []string { return []string{"listenOnVipPort=true"} })
	l.send(join(launcher.Host, l.base+1), 0, "k", []byte("m"))

	for settings, want := range map[string]string{"": "true", "|listenPort=20911": "false", "|haListenPort=10909": "false"} {
		if r := loadText(t, "broker", "brokerName=g"+settings); !strings.Contains(r.stdout, "listenOnVipPort="+want) {
			t.Errorf("%q: want %s in %s%s", settings, want, r.stdout, r.stderr)
		}
	}
	base := ports(t, 4)
	taken, err := net.Listen("tcp", join(launcher.Host, base))
	noError(t, err)
	defer func() { noError(t, taken.Close()) }()
	wantCommand(t, 1, "listenOnVipPort", "broker", "-c", write(t, smallBroker(t.TempDir(), "-1", "listenOnVipPort=true", "listenPort="+strconv.Itoa(base+2))...))
}

func TestOperatorsControllerIDs(t *testing.T) {
	const peers = "controllerDLegerSelfId=controller1|controllerDLegerPeers=controller0-controller-0.svc:9878;controller1-controller-1.svc:9878;"
	for third, want := range map[string]int{"controller2": 0, "east": 0, "other1": 64, "a/b": 64} {
		if r := loadText(t, "controller", peers+third+"-controller-2.svc:9878"); r.code != want {
			t.Errorf("%s: code %d, want %d: %s", third, r.code, want, r.stderr)
		}
	}
}

func TestDeadLetterCommands(t *testing.T) {
	t.Parallel()
	l := startLone(t, noSettings)
	dlq := func(rows int, args ...string) {
		t.Helper()
		r := command(t, append([]string{"admin", "dlq", "-n", l.namesrv}, args...)...)
		if got := strings.Count(r.stdout, "%DLQ%g"); r.code != 0 || got != rows {
			t.Fatalf("%v: code %d and %d rows, want %d\n%s%s", args, r.code, got, rows, r.stdout, r.stderr)
		}
	}
	wantCommand(t, 0, "", "admin", "group", "create", "g", "-n", l.namesrv)
	dlq(0, "list", "g")
	for i := range 40 {
		l.call(l.broker, wire.NewRequest(wire.ReqSendBack, 0, wire.SendBackRequest{Group: "g", DelayLevel: -1, Offset: l.send(l.broker, 0, "id"+strconv.Itoa(i), []byte("m"))}, nil))
	}
	dlq(35, "replay", "g", "--limit", "35")
	dlq(5, "list", "g")
	page := &cluster{daemonProcess: launch(t, "web", "-n", l.namesrv, "--listen", "127.0.0.1:0")}
	page.says("Status page")
	awaitServed(t, page.pagePort(), "/status.json", `"deadLetters":[{"consumerGroup":"g","stored":40,"waiting":5}]`, `"rates":{"sent":0,`)
	awaitServed(t, page.pagePort(), "/", `#dead-letters-pile-up">5<`)
	dlq(5, "replay", "g")
	dlq(0, "replay", "g")
	dlq(1, "replay", "g", "--id", "id7")
	dlq(40, "list", "g", "--all")
	wantCommand(t, 1, "no dead letter", "admin", "dlq", "replay", "g", "--id", "none", "-n", l.namesrv)
	end, err := remoting.Header[wire.OffsetResponse](l.call(l.broker, wire.NewRequest(wire.ReqGetMaxOffset, 0, wire.QueueOffsetRequest{Topic: "%RETRY%g"}, nil)), nil)
	if err != nil || end.Offset != 41 {
		t.Errorf("the retry topic has %d messages, want 41: %v", end.Offset, err)
	}
}

func TestRocketMQMetricsPort(t *testing.T) {
	t.Parallel()
	l := startLone(t, func(base int) []string {
		return []string{"metricsExporterType=PROM", "metricsPromExporterPort=" + strconv.Itoa(base+5), "metricsLabel=zone:east"}
	})
	l.send(l.broker, 0, "k", []byte("m"))
	const labels = `message_type="normal",node_id="broker-a",node_type="broker",otel_scope_name="broker-meter",topic="T",zone="east"} 1`
	code, text := probe(l.base+5, "/metrics")
	for _, want := range []string{`rocketmq_messages_in_total{cluster="DefaultCluster",is_system="false",` + labels, `le="1048576.0",` + labels, "rocketmq_storage_message_reserve_time_milliseconds{"} {
		if code != 200 || !strings.Contains(text, want) {
			t.Errorf("status %d, no %s in\n%s", code, want, text)
		}
	}
}
