package mtls

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"strings"
	"testing"
	"time"
)

func TestExpiryNotice(t *testing.T) {
	const day, year = 24 * time.Hour, 365 * 24 * time.Hour
	now := time.Unix(2e9, 0)
	certificate := func(name string, life, left time.Duration) *x509.Certificate {
		return &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotBefore: now.Add(left - life), NotAfter: now.Add(left)}
	}
	for _, c := range []struct {
		life, left, caLeft time.Duration
		want               string
	}{
		{year, 14 * day, year, ""},
		{year, 14*day - time.Second, year, "CN=node expires"},
		{year, -time.Second, year, "CN=node expired"},
		{40 * day, 8 * day, year, ""},
		{40 * day, 8*day - time.Second, year, "CN=node expires"},
		{32*day + 30*time.Second, 3 * day, year, ""},
		{30 * day, 3*day - time.Hour, year, ""},
		{day, day / 20, year, ""},
		{day, day/20 - time.Second, year, "CN=node expires"},
		{day, day / 2, 10 * day, "CN=ca expires"},
		{day, -time.Second, 10 * day, "CN=node expired"},
	} {
		var id Identity
		id.current.Store(&certificates{chains: []*x509.Certificate{certificate("node", c.life, c.left), certificate("ca", 10*year, c.caLeft)}})
		got := id.ExpiryNotice(now)
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: the notice is %q", c, got)
		}
		if due := now.After(id.NoticeTime()); due != (c.want != "") {
			t.Errorf("%+v: the notice is due = %v", c, due)
		}
	}
}
