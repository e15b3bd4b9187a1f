package acl

import (
	"bytes"
	"testing"

	"pgregory.net/rapid"

	"lockstep/node/wire"
)

var (
	someResource   = rapid.StringMatching(`\*|(Topic|Group):(\*|[a"\\é]\*?)`)
	somePolicyType = rapid.SampledFrom([]string{"", "Default"})
	somePolicy     = rapid.Custom(func(t *rapid.T) wire.PolicyInfo {
		return wire.PolicyInfo{PolicyType: somePolicyType.Draw(t, "type"), Entries: []wire.PolicyEntry{{
			Resource:  someResource.Draw(t, "resource"),
			Actions:   rapid.SliceOfN(rapid.SampledFrom([]string{"Pub", "All", "LoseData"}), 1, 2).Draw(t, "actions"),
			SourceIPs: rapid.SliceOfN(rapid.SampledFrom([]string{"10.0.0.1", "10.0.0.1/8", "::1"}), 0, 2).Draw(t, "sources"),
			Decision:  rapid.SampledFrom([]string{"Allow", "Deny"}).Draw(t, "decision"),
		}}}
	})
)

// afterRequest draws one of the requests that change a user.
func afterRequest(t *rapid.T, u *User) (*User, error) {
	switch rapid.SampledFrom([]string{"add", "add", "add", "drop", "clear", "update"}).Draw(t, "request") {
	case "add":
		return u.WithRules(rapid.SliceOfN(somePolicy, 0, 6).Draw(t, "policies"))
	case "drop":
		return u.WithoutRule(someResource.Draw(t, "resource"), somePolicyType.Draw(t, "type"))
	case "clear":
		return u.WithoutRule("", "")
	}
	return u.WithInfo(wire.UserInfo{
		Password:   rapid.SampledFrom([]string{"", `another "secret"`}).Draw(t, "password"),
		UserType:   rapid.SampledFrom([]string{"", "Super", "Normal"}).Draw(t, "type"),
		UserStatus: rapid.SampledFrom([]string{"", "enable", "disable"}).Draw(t, "status"),
	})
}

// A replica that applies the stored changes has the master's user, also if it began at a checkpoint.
func TestChangesAddUpToTheUser(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		stored := func(u *User) *User {
			back, err := DecodeUser(u.Encode())
			if err != nil {
				t.Fatal(err)
			}
			return back
		}
		master := &User{Name: "alice", Secret: secret}
		replica := master
		for range 20 {
			next, err := afterRequest(t, master)
			if err != nil {
				t.Fatal(err)
			}
			put, dropped := master.ChangeTo(next)
			if same := bytes.Equal(master.Encode(), next.Encode()); same != (put == nil && dropped == nil) {
				t.Fatalf("from %s to %s: put %v, dropped %v", master.Encode(), next.Encode(), put, dropped)
			}
			if rapid.Bool().Draw(t, "checkpoint") {
				replica = stored(master)
			}
			if dropped != nil {
				replica = replica.Drop(stored(dropped))
			}
			if put != nil {
				replica = replica.Put(stored(put))
			}
			master = next

			want := storedUser{master.Info(), master.ACL("").Policies}
			want.User.Password = string(master.Secret)
			if got := replica.Encode(); !bytes.Equal(got, wire.MarshalBody(want)) || replica.EncodedSize() != len(got) {
				t.Fatalf("got %s with a size of %d, want %s", got, replica.EncodedSize(), wire.MarshalBody(want))
			}
		}
	})
}
