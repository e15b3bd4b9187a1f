package aclfile

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

const sample = `globalWhiteRemoteAddresses:
  - 10.10.103.*
accounts:
  - accessKey: billing
    secretKey: 0123456700
    whiteRemoteAddress:
    admin: false
    defaultTopicPerm: PUB|SUB
    topicPerms:
      - closed=DENY
      - orders = SUB
      - inbox=PUB
`

func TestTopicPermissionsReplaceTheDefault(t *testing.T) {
	file, err := ParseAccounts([]byte("\ufeff" + strings.ReplaceAll(sample, "\n", "\r\n")))
	if err != nil || !file.Whitelists {
		t.Fatal(file, err)
	}
	var g acl.Guard[int]
	g.Protect(&acl.Policy{Authenticate: true, Authorize: true, Users: file.Users})
	g.Open(1, "10.10.103.1:1", wire.TrustNone)
	var f wire.Frame
	acl.NewSigner("billing", "0123456700").Sign(&f)
	if err := g.Check(1, &f, acl.AnyUser, nil); err != nil {
		t.Fatal(err)
	}
	for topic, want := range map[string][2]bool{"other": {true, true}, "closed": {}, "orders": {false, true}, "inbox": {true, false}, "%RETRY%g": {}} {
		if got := [2]bool{acl.May(f.Caller, acl.Pub, topic), acl.MayRead(&f, topic)}; got != want {
			t.Errorf("%s: may send and read %v, want %v", topic, got, want)
		}
	}
}

func TestMistakesAreRefused(t *testing.T) {
	for _, c := range [][3]string{
		{"topicPerms", "topicPerm", "unknown key"}, {"=DENY", "", "NAME=PERMISSION"}, {"=DENY", "=DENNY", "is unknown"},
		{"inbox", "closed", "twice"}, {"0123456700", "123", "6 to 255"}, {"false", "maybe", "line 7: write true or false"},
		{"    admin", "\tadmin", "not valid YAML"}, {"accounts", "---\naccounts", "first YAML document"}, {sample, "", "empty"},
		{"accounts:", "accounts:\n  - {accessKey: billing, secretKey: abcdef}", "twice"},
	} {
		if _, err := ParseAccounts([]byte(strings.Replace(sample, c[0], c[1], 1))); err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%q: %v", c, err)
		}
	}
}

func TestErrorsQuoteNoSecret(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		at := strings.Index(sample, "0123456700") + rapid.IntRange(-16, 16).Draw(t, "at")
		text := sample[:at] + rapid.StringMatching(`[-:*&!"{\[ \n]{0,2}`).Draw(t, "typo") + sample[at+rapid.IntRange(0, 2).Draw(t, "cut"):]
		if _, err := ParseAccounts([]byte(text)); err != nil && strings.Contains(err.Error(), "2345") {
			t.Fatal(err)
		}
	})
}

func FuzzAccounts(f *testing.F) {
	f.Add([]byte(sample))
	f.Fuzz(func(t *testing.T, text []byte) {
		file, err := ParseAccounts(text)
		if _, notCredentials := ParseCredentials(text); err != nil {
			return
		} else if notCredentials == nil {
			t.Fatal("an account file passed as credentials")
		}
		for name, u := range file.Users {
			if u.Name != name || u.Check() != nil {
				t.Fatalf("accepted %+v", u)
			}
		}
	})
}

func TestWarnsOfWhatRocketMQDenies(t *testing.T) {
	for lines, want := range map[string]string{
		"defaultTopicPerm: SUB|PUB, defaultGroupPerm: deny, topicPerms: [a = PUB, b=DENY]": "",
		"admin: true, clusterPerm: LoseData":                                               "",
		"defaultTopicPerm: ANY":                                                            "ANY",
		"groupPerms: [g=ALL]":                                                              "g=ALL",
		"topicPerms: [a=pub]":                                                              "a=pub",
		"topicPerms: [a=PUB | SUB]":                                                        "PUB | SUB",
		"admin: true, topicPerms: [a=DENY]":                                                "admin: true",
		"admin: true, defaultGroupPerm: DENY":                                              "admin: true",
	} {
		file, err := ParseAccounts([]byte("accounts: [{accessKey: billing, secretKey: the-secret, " + lines + "}]"))
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(file.Warnings, ""); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%s: %q, want %q", lines, got, want)
		}
	}
}
