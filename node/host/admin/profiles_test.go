package admin

import (
	"log/slog"
	"net/http"
	"os"
	"strings"
	"testing"

	"lockstep/node/wire/acl"
)

func TestProfilesAreOffUntilAsked(t *testing.T) {
	p := open(t)
	paths := []string{"/debug/pprof/", "/debug/pprof/heap", "/debug/pprof/goroutine?debug=2", "/debug/pprof/symbol", "/debug/pprof/trace?seconds=0.001"}
	for _, path := range paths {
		if status, _ := get(t, p, path); status != http.StatusNotFound {
			t.Errorf("%s by default: status %d", path, status)
		}
	}
	p.ServeProfiles()
	for _, path := range paths {
		if status, body := get(t, p, path); status != http.StatusOK || body == "" {
			t.Errorf("%s: status %d, %d bytes", path, status, len(body))
		}
	}
	if status, body := get(t, p, "/debug/pprof/cmdline"); status != http.StatusNotFound || strings.Contains(body, os.Args[0]) {
		t.Errorf("the command line: status %d, %q", status, body)
	}
}

func TestProfilesNeedAnAccount(t *testing.T) {
	security := Security{Policy: func() *acl.Policy { return &acl.Policy{Authenticate: true} }}
	p, err := ListenSecure("127.0.0.1:0", "", slog.New(slog.DiscardHandler), security)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Close() })
	p.ServeProfiles()
	for _, path := range []string{"/debug/pprof/", "/debug/pprof/heap", "/debug/pprof/profile", "/livez/../debug/pprof/heap"} {
		if status, _ := get(t, p, path); status != http.StatusUnauthorized {
			t.Errorf("%s: status %d", path, status)
		}
	}
}
