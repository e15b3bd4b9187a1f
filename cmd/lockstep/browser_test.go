//go:build monitoring

package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// browser drives one tab of headless Chromium through the DevTools pipe.
type browser struct {
	t       *testing.T
	in, out *os.File
	replies *bufio.Reader
	id      int
	session string
}

// devtoolsResult has the fields of all replies that the test reads.
type devtoolsResult struct {
	TargetID, SessionID string
	Data                []byte
	Result              struct{ Value bool }
}

func openBrowser(t *testing.T, url string) *browser {
	commands, in, inErr := os.Pipe()
	out, replies, outErr := os.Pipe()
	profile, dirErr := os.MkdirTemp("", "chromium")
	cmd := exec.Command(cmp.Or(os.Getenv("CHROMIUM"), "chromium"), "--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--no-proxy-server",
		"--disable-background-networking", "--disable-component-update", "--disable-sync", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
		"--remote-debugging-pipe", "--user-data-dir="+profile, "about:blank")
	if os.Getuid() == 0 {
		cmd.Args = append(cmd.Args, "--no-sandbox")
	}
	cmd.ExtraFiles = []*os.File{commands, replies}
	if err := errors.Join(inErr, outErr, dirErr, cmd.Start(), commands.Close(), replies.Close()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(cmd.Process.Signal(syscall.SIGTERM), cmd.Wait(), os.RemoveAll(profile)); err != nil {
			t.Log("closing Chromium:", err) // its helpers may still write to the profile
		}
	})
	b := &browser{t: t, in: in, out: out, replies: bufio.NewReader(out)}
	tab := b.call("Target.createTarget", fmt.Sprintf(`{"url":%q}`, url)).TargetID
	b.session = b.call("Target.attachToTarget", fmt.Sprintf(`{"targetId":%q,"flatten":true}`, tab)).SessionID
	return b
}

func (b *browser) call(method, params string) devtoolsResult {
	b.id++
	_, err := fmt.Fprintf(b.in, `{"id":%d,"sessionId":%q,"method":%q,"params":%s}`+"\x00", b.id, b.session, method, params)
	if err := errors.Join(err, b.out.SetReadDeadline(time.Now().Add(patience))); err != nil {
		b.t.Fatal(err)
	}
	for {
		var reply struct {
			ID     int
			Result devtoolsResult
			Error  json.RawMessage
		}
		text, err := b.replies.ReadBytes(0)
		if err == nil {
			err = json.Unmarshal(text[:len(text)-1], &reply)
		}
		if err != nil || reply.Error != nil && method != "Runtime.evaluate" { // a page that is loading cannot evaluate
			b.t.Fatalf("%s: %v %s", method, err, reply.Error)
		}
		if reply.ID == b.id {
			return reply.Result
		}
	}
}

func (b *browser) await(expression string) {
	b.t.Helper()
	until(b.t, expression, func() bool {
		return b.call("Runtime.evaluate", fmt.Sprintf(`{"expression":%q}`, expression)).Result.Value
	})
}

func (b *browser) shows(selector, text string) {
	b.t.Helper()
	b.await(fmt.Sprintf("document.querySelector(%q).innerText.includes(%q)", selector, text))
}

// fits checks the layout at a width, and saves a picture if SCREENSHOTS names a directory.
func (b *browser) fits(width int, scheme, name string) {
	b.call("Emulation.setDeviceMetricsOverride", fmt.Sprintf(`{"width":%d,"height":900,"deviceScaleFactor":1,"mobile":false}`, width))
	b.call("Emulation.setEmulatedMedia", fmt.Sprintf(`{"features":[{"name":"prefers-color-scheme","value":%q}]}`, scheme))
	if dir := os.Getenv("SCREENSHOTS"); dir != "" {
		if err := os.WriteFile(filepath.Join(dir, name+".png"), b.call("Page.captureScreenshot", `{"captureBeyondViewport":true}`).Data, 0o600); err != nil {
			b.t.Fatal(err)
		}
	}
	b.await("document.documentElement.scrollWidth <= innerWidth")
}

// lagBehind leaves the consumer group billing 40 messages behind.
func (c *cluster) lagBehind() {
	c.wantAdmin(0, "doctor --wait 50s")
	c.send("m", 40)
	c.wantAdmin(0, "group create billing")
	c.wantAdmin(0, "offset reset billing orders --to first")
}

func TestPageInBrowser(t *testing.T) {
	c := startCluster(t, t.TempDir(), "--proxies", "1")
	b := openBrowser(t, fmt.Sprintf("http://127.0.0.1:%d/", c.pagePort()))
	b.shows("main", "All is healthy")
	b.await("window.neverReloaded = true")
	c.lagBehind()
	b.shows("#topics", "orders\tbroker-a\t4\t40")
	b.shows("#consumers", "billing (offline)\torders\tbroker-a\t40")

	b.shows("#proxies", "groups listed: 1")
	b.shows("#rates", "broker-a\t0\t0")
	b.shows("#dead-letters", "broker-a: none")

	old := c.writableNode()
	c.kill(old.Name, syscall.SIGKILL)
	b.shows("#groups .badge", "degraded")
	b.shows("#groups .bad", fmt.Sprintf(":%d\tno answer", old.Port))
	b.shows("#changes", fmt.Sprintf(":%d is master of epoch", c.writableNode().Port))
	b.fits(390, "dark", "phone")
	b.fits(1200, "light", "failover")

	var status struct{ Findings []struct{ Runbook string } }
	_, text := probe(c.pagePort(), "/status.json")
	noError(t, json.Unmarshal([]byte(text), &status))
	b.await(fmt.Sprintf("document.querySelector('#findings a').href.endsWith(%q)", status.Findings[0].Runbook))
	runbook := openBrowser(t, fmt.Sprintf("http://127.0.0.1:%d/%s", c.pagePort(), status.Findings[0].Runbook))
	runbook.shows(":target", "A slave's host dies")
	runbook.fits(390, "light", "runbook")

	launch(t, c.hint(old.Name)...)
	b.shows("main", "All is healthy")
	b.shows("#groups", fmt.Sprintf(":%d\tslave\tyes", old.Port))
	b.await("document.getElementById('stale').hidden")
	c.signal(syscall.SIGTERM)
	b.await("neverReloaded && !document.getElementById('stale').hidden")
}
