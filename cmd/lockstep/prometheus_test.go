//go:build monitoring

package main

import (
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"lockstep/internal/metric"
	"lockstep/node/host/launcher"
)

const monitoringDir = "../../deploy/monitoring"

func monitoringFile(t *testing.T, name string) string {
	text, err := os.ReadFile(filepath.Join(monitoringDir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func promtool(t *testing.T, input string, args ...string) {
	t.Helper()
	cmd := exec.Command("promtool", args...)
	cmd.Dir, cmd.Stdin = monitoringDir, strings.NewReader(input)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("promtool %v: %v\n%s", args, err, out)
	}
}

func TestPrometheusRules(t *testing.T) {
	promtool(t, "", "check", "config", "prometheus.yml")
	promtool(t, "", "test", "rules", "alerts_test.yml")
}

// startPrometheus scrapes a cluster. Its result waits until a query returns numbers.
func startPrometheus(t *testing.T, c *cluster) func(query string) {
	var targets []string
	for _, n := range c.plan.Nodes {
		targets = append(targets, join(launcher.Host, n.Admin))
	}
	config := strings.NewReplacer("15s", "1s", "alerts.yml", write(t, monitoringFile(t, "alerts.yml")),
		"127.0.0.1:11911", strings.Join(targets, `", "`)).Replace(monitoringFile(t, "prometheus.yml"))
	port := ports(t, 1)
	launchCommand(t, "prometheus", "--config.file", write(t, config), "--storage.tsdb.path", t.TempDir(), "--web.listen-address", join(launcher.Host, port))
	return func(query string) {
		t.Helper()
		until(t, "data for "+query, func() bool {
			_, text := probe(port, "/api/v1/query?query="+url.QueryEscape(query))
			return strings.Contains(text, `"value"`) && !strings.Contains(text, `"NaN"`)
		})
	}
}

func TestPrometheusAcrossFailover(t *testing.T) {
	c := startCluster(t, t.TempDir(), "--proxies", "1")
	await := startPrometheus(t, c)
	await(fmt.Sprint("sum(up) == ", len(c.plan.Nodes)))
	c.lagBehind()
	await("lockstep:group_state == 0")
	await(`sum(lockstep_broker_sends_total{status="SEND_OK"}) == 40`)
	for _, n := range c.plan.Nodes {
		_, text := probe(n.Admin, "/metrics")
		promtool(t, text+"\n", "check", "metrics")
	}

	c.kill(c.writableNode().Name, syscall.SIGKILL)
	c.wantAdmin(0, "probe --wait 50s")
	await(`ALERTS{alertname="LockstepGroupDegraded"}`)
	await("lockstep:consumer_lag_messages == 40")
	await("count(count by (stage) (lockstep_recovery_stage_seconds)) == 6")
	launch(t, "consume", "-n", c.namesrv(), "-t", "orders", "-g", "connected")
	await(`absent(ALERTS{alertname="LockstepDeadLetters"})`)
	c.wantAdmin(0, "topic create --queues 1 %DLQ%billing")
	until(t, "a dead letter", func() bool { return command(t, "send", "-n", c.namesrv(), "-t", "%DLQ%billing", "m").code == 0 })
	await(`ALERTS{alertname="LockstepDeadLetters",alertstate="firing",consumer_group="billing"}`)
	for _, name := range regexp.MustCompile(`lockstep[_:]\w+`).FindAllString(monitoringFile(t, "alerts.yml"), -1) {
		switch {
		case !strings.HasPrefix(name, "lockstep_tls_") && name != "lockstep_consumer_connected_expiry_age_seconds":
			await(name)
		case metric.Describe(strings.TrimPrefix(name, "lockstep_")).Name == "": // This cluster has no certificate, and nothing expires.
			t.Errorf("an alert uses the unknown metric %s", name)
		}
	}
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	if err := json.Unmarshal([]byte(monitoringFile(t, "dashboard.json")), &dashboard); err != nil || len(dashboard.Panels) == 0 {
		t.Fatalf("the dashboard has no panels: %v", err)
	}
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			await(strings.NewReplacer("$group", "broker-a", "$__rate_interval", "5m").Replace(target.Expr))
		}
	}

	c.signal(syscall.SIGKILL)
	await(`ALERTS{alertname="LockstepGroupUnwritable"} and on () sum(up) == 0`)
}
