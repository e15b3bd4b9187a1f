package main

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"lockstep/node/host/launcher"
)

func TestSecurityConfigurations(t *testing.T) {
	secrets := launcher.Secrets(t.TempDir())
	noError(t, secrets.Provide("node"))
	full := strings.Join(secrets.ConfLines("node"), "|") + "|"
	user := `initAuthenticationUser={"username":"root","password":"` + testSecret + `"}|`
	for text, refusal := range map[string]string{
		full + user + "initAuthenticationUser=|" + user:                         "",
		user + "authenticationEnabled=true|nodeAuthenticationEnabled=false":     "",
		"aclEnable=false # later|initAuthenticationUser=" + testSecret:          "",
		"tls.config.file=" + write(t, secrets.ConfLines("node")[:4]...):         "",
		"tls.config.file=" + write(t, "tls.server.mod=enforcing"):               "no TLS key",
		"tls.config.file=" + write(t, "# comment", "tls.server.mode=enforcin"):  "daemon.conf:2: tls.server.mode=enforcin",
		"authorizationEnabled=true":                                             "would believe any user name",
		"authenticationEnabled=true":                                            "there is no user",
		user + "authenticationEnabled=true":                                     "pose as a replica",
		"aclFile=" + secrets.Accounts():                                         "protect nothing yet",
		"tls.server.mode=enforcing":                                             "needs tls.server.certPath",
		full + "tls.enable=false":                                               "would connect in plaintext",
		full + "tls.test.mode.enable=true":                                      "would trust any certificate",
		full + "tls.server.keyPassword=" + testSecret:                           "encrypted keys",
		full + "initAuthenticationUser={" + testSecret:                          "on one line",
		full + "tls.node.unit=other":                                            "no node certificate",
		full + "aclFile=" + secrets.Accounts() + ".gone":                        "no such file",
		full + "tls.server.mode=permissive|tls.server.need.client.auth=require": "does not stop plaintext",
	} {
		r := loadText(t, "namesrv", text)
		if (r.code == 0) != (refusal == "") || !strings.Contains(r.stderr, refusal) || strings.Contains(r.stdout+r.stderr, testSecret) {
			t.Errorf("%s: want %q, got %+v", text, refusal, r)
		}
	}
}

func TestUnprotectedNodeWarnsOnce(t *testing.T) {
	var p protection
	var log bytes.Buffer
	for i, addr := range []string{"127.0.0.1:1", "[::]:1", "10.0.0.1:1"} {
		p.warnIfExposed(slog.New(slog.NewTextHandler(&log, nil)), []string{addr, "off"})
		if strings.Count(log.String(), "not protected") != min(i, 1) {
			t.Errorf("after %s: %s", addr, &log)
		}
	}
}
