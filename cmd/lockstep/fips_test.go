package main

import (
	"strings"
	"testing"
)

func TestFIPSOnlyRefusesWhatWouldPanic(t *testing.T) {
	t.Setenv("GODEBUG", "fips140=only")
	accounts := write(t, "accounts: [{accessKey: operator, secretKey: a-long-enough-secret, admin: true}]")
	credentials := write(t, "accessKey: operator", "secretKey: a-long-enough-secret")
	broker := "broker -p -n 127.0.0.1:1 --set brokerName=a --set bindAddress=127.0.0.1"
	const signatures, digests = "HMAC-SHA1, which GODEBUG=fips140=only forbids", "MD5 digest, which GODEBUG=fips140=only forbids"
	for line, want := range map[string]string{
		broker: "",
		broker + " --set aclEnable=true --set nodeAuthenticationEnabled=false --set aclFile=" + accounts: signatures,
		broker + " --enable-proxy":                                     digests,
		"namesrv -p --set aclEnable=false --set aclFile=" + accounts:   signatures,
		"proxy -p -n 127.0.0.1:1":                                      digests,
		"standalone --set storePathRootDir=" + t.TempDir():             digests,
		"up --secure --data " + t.TempDir():                            signatures,
		"admin topic list -n 127.0.0.1:1 --credentials " + credentials: signatures,
	} {
		r := command(t, strings.Fields(line)...)
		if refused := r.code != 0; refused != (want != "") {
			t.Errorf("%s exits with %d: %s", line, r.code, r.stderr)
		}
		if !strings.Contains(r.stderr, want) {
			t.Errorf("%s says %q, want %q", line, r.stderr, want)
		}
	}
}
