package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/sample"
	"lockstep/internal/security"
	"lockstep/node/host/launcher"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

const testSecret = "s3cret-of-the-tests"

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// secureCluster is a running lockstep up --secure.
type secureCluster struct {
	*cluster
	admin remoting.Credentials
}

func startSecure(t *testing.T, flags string) *secureCluster {
	dir := t.TempDir()
	c := &secureCluster{cluster: startCluster(t, dir, strings.Fields("--secure "+flags)...)}
	c.plan.Dir = dir
	var err error
	c.admin, err = remoting.LoadCredentials(c.plan.Secrets().Credentials())
	noError(t, err)
	return c
}

func (c *secureCluster) user(name string, secret acl.Secret) remoting.Credentials {
	return remoting.Credentials{AccessKey: name, SecretKey: secret, TLS: c.admin.TLS}
}

func clientOf(as remoting.Credentials) *remoting.Client {
	return &remoting.Client{Timeout: patience, Credentials: func() (remoting.Credentials, error) { return as, nil }}
}

// tool runs a command as a user.
func (c *secureCluster) tool(user string, code int, want, line string) {
	c.t.Helper()
	file := c.plan.Secrets().Credentials()
	if user != "admin" {
		file = write(c.t, "accessKey: "+user, "secretKey: "+testSecret, "caFile: "+c.plan.Secrets().CA().Cert())
	}
	wantCommand(c.t, code, want, append(strings.Fields(line), "-n", c.namesrv(), "--credentials", file)...)
}

// createApp makes a user that may send to T. Like mqadmin, it asks every broker.
func (c *secureCluster) createApp() {
	for _, code := range []int32{wire.ReqCreateUser, wire.ReqCreateACL} {
		f := wire.NewRequest(code, 0, nil, []byte(`{"password":"`+testSecret+`","policies":[{"entries":[{"resource":"Topic:T","actions":["Pub"],"decision":"Allow","sourceIps":["127.0.0.1"]}]}]}`))
		f.Head.Ext.Set("username", "app")
		for _, addr := range c.plan.Addrs("broker", false) {
			until(c.t, "the user is stored through "+addr, func() bool {
				_, err := clientOf(c.admin).Call(addr, f)
				return err == nil
			})
		}
	}
	c.tool("app", 0, "SEND_OK", "send -t T first")
}

func (c *secureCluster) wantNoSecret(where, text string) {
	if strings.Contains(text, testSecret) || strings.Contains(text, string(c.admin.SecretKey)) {
		c.t.Errorf("%s shows a secret", where)
	}
}

func (c *secureCluster) get(url string, as remoting.Credentials, want int) string {
	c.t.Helper()
	request, err := http.NewRequest(http.MethodGet, url, nil)
	noError(c.t, err)
	request.SetBasicAuth(as.AccessKey, string(as.SecretKey))
	answer, err := (&http.Client{Timeout: patience, Transport: &http.Transport{TLSClientConfig: as.TLS, DisableKeepAlives: true}}).Do(request)
	noError(c.t, err)
	body, err := io.ReadAll(answer.Body)
	noError(c.t, errors.Join(err, answer.Body.Close()))
	if answer.StatusCode != want {
		c.t.Errorf("%s as %q: %s, want %d", url, as.AccessKey, answer.Status, want)
	}
	c.wantNoSecret(url, string(body))
	return string(body)
}

func (c *secureCluster) awaitLogs(text string) {
	for _, n := range c.plan.Nodes {
		until(c.t, n.Name+" logs "+text, func() bool {
			log, err := os.ReadFile(filepath.Join(c.plan.Dir, n.Name+".log"))
			c.wantNoSecret("the log of "+n.Name, string(log))
			return err == nil && strings.Contains(string(log), text)
		})
	}
}

func (c *secureCluster) addAccounts() {
	path := c.plan.Secrets().Accounts()
	text, err := os.ReadFile(path)
	text = fmt.Appendf(text, "  - {accessKey: weak, secretKey: %s, topicPerms: [other=All], groupPerms: [other=All]}\n  - {accessKey: careful, secretKey: %[1]s, admin: true}\n", testSecret)
	noError(c.t, errors.Join(err, os.WriteFile(path+".new", text, 0o600), os.Rename(path+".new", path)))
	c.awaitLogs("accounts reloaded")
}

// rotate replaces every certificate, and checks the admin ports.
func (c *secureCluster) rotate() {
	secrets := c.plan.Secrets()
	for _, n := range c.plan.Nodes {
		noError(c.t, secrets.CA().Issue(secrets.Of(n.Name), security.NodeUnit, time.Hour))
	}
	c.awaitLogs("certificates reloaded")
	for _, n := range c.plan.Nodes {
		metrics := "://" + join(launcher.Host, n.Admin) + "/metrics"
		c.get("http"+metrics, c.admin, http.StatusForbidden)
		c.get("https"+metrics, c.user("admin", "wrong"), http.StatusUnauthorized)
		c.get("https"+metrics, c.user("weak", testSecret), http.StatusUnauthorized)
		_, value, _ := strings.Cut(c.get("https"+metrics, c.admin, http.StatusOK), "\nlockstep_tls_certificate_expiry_timestamp_seconds ")
		var expiry float64
		if _, err := fmt.Sscan(value, &expiry); err != nil || time.Until(time.Unix(int64(expiry), 0)).Round(time.Hour) != time.Hour {
			c.t.Errorf("%s: expiry %v, %v", n.Name, expiry, err)
		}
	}
}

// failOver moves the master. The user's sends pass through it and the proxy to its successor.
func (c *secureCluster) failOver() {
	var old *launcher.Node
	until(c.t, "a master", func() bool {
		return slices.ContainsFunc(c.plan.Nodes, func(n *launcher.Node) bool {
			old = n
			return n.Kind == "broker" && launcher.Probe(c.t.Context(), n.Admin, "/writable") == ""
		})
	})
	c.tool("admin", 0, "", "admin switch broker-a --controller "+c.plan.Addrs("controller", false)[0])
	ports := c.remotingPorts()
	for _, addr := range []string{join(launcher.Host, old.Port), ports[len(ports)-1].addr} {
		large := walkRequest(wire.ReqSendMessage)
		large.Body = make([]byte, 32<<10)
		until(c.t, "a send through "+addr, func() bool {
			_, err := clientOf(c.user("app", testSecret)).Call(addr, large)
			return err == nil
		})
	}
	c.tool("app", 1, "needs Pub on Topic:U", "send -t U x")
	c.tool("app", 1, "access denied", "consume -t T")
}

func TestSecureCluster(t *testing.T) {
	t.Parallel()
	c := startSecure(t, "--controllers 1 --replicas 2 --proxies 1")
	c.createApp()
	c.addAccounts()
	c.checkGRPC()
	c.walk()
	c.rotate()
	c.failOver()

	controller := " --controller " + c.plan.Addrs("controller", false)[0]
	c.tool("careful", 1, "LoseData", "admin topic delete T --accept-loss --reason test"+controller)
	c.tool("admin", 0, "", "admin topic delete T --accept-loss --reason test"+controller)
	c.tool("careful", 0, `"user": "admin"`, "admin audit --json"+controller)
	wantCommand(t, 1, "enforces TLS", "status", "-n", c.namesrv())
	page := regexp.MustCompile(`Status page: (\S+)`).FindStringSubmatch(c.text())[1] + "status.json"
	c.get(page, c.user("", ""), http.StatusUnauthorized)
	if text := c.get(page, c.admin, http.StatusOK); !strings.Contains(text, "broker-a") || strings.Contains(text, acl.DeniedRemark) {
		t.Errorf("the page shows %s", text)
	}
	c.wantNoSecret("up", c.text())
	c.awaitLogs("serving")
}

func TestSecureTopologies(t *testing.T) {
	sample.LeaveToCI(t)
	t.Parallel()
	for _, flags := range []string{"--embedded-controller --replicas 1", "--mode classic --replicas 2", "--mode dledger"} {
		t.Run(flags, func(t *testing.T) {
			c := startSecure(t, "--web off --set tls.server.mode=permissive "+flags)
			c.createApp()
			c.tool("admin", 0, "first", "consume -t T --count 1")
			for _, n := range c.plan.Nodes {
				if port := cmp.Or(n.Controller, n).Second; port != 0 {
					_, _ = clientOf(c.admin).Call(join(launcher.Host, port), walkRequest(0)) // the log has the reason
					until(t, n.Name+" refuses the administrator as a node", func() bool {
						log, err := os.ReadFile(filepath.Join(c.plan.Dir, n.Name+".log"))
						return err == nil && strings.Contains(string(log), "a client on a port for nodes")
					})
				}
			}
		})
	}
}
