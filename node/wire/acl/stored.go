package acl

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"

	"lockstep/node/wire"
)

// storedUser is the JSON form in the replicated log.
type storedUser struct {
	User     wire.UserInfo     `json:"user"`
	Policies []wire.PolicyInfo `json:"policies"`
}

// DecodeUser is the inverse of Encode.
func DecodeUser(b []byte) (*User, error) {
	var s storedUser
	if json.Unmarshal(b, &s) != nil { // the error could quote the secret
		return nil, errors.New("a stored user is not valid JSON")
	}
	u, err := (&User{Name: s.User.Username}).WithInfo(s.User)
	if err != nil {
		return nil, err
	}
	return u.WithRules(s.Policies)
}

// Encode returns the stored form. It contains the secret.
func (u *User) Encode() []byte {
	var out bytes.Buffer
	u.encode(func(piece []byte) { out.Write(piece) })
	return out.Bytes()
}

// EncodedSize is the length of the stored form. It allocates nothing for a rule.
func (u *User) EncodedSize() (size int) {
	u.encode(func(piece []byte) { size += len(piece) })
	return size
}

// encode emits a storedUser as wire.MarshalBody writes it, one rule at a time. A checkpoint
// encodes all users in one step, and reflection would allocate ten times their size.
func (u *User) encode(emit func(piece []byte)) {
	info := u.Info()
	info.Password = string(u.Secret)
	b := slices.Concat([]byte(`{"user":`), wire.MarshalBody(info), []byte(`,"policies":[`))
	beforePolicy := ""
	for _, isDefault := range [...]bool{false, true} {
		begun := false
		for i := range u.Rules {
			if u.Rules[i].Default != isDefault {
				continue
			}
			if begun {
				b = append(b, ',')
			} else {
				b = append(b, beforePolicy+`{"policyType":"`+policyTypes.word(isDefault)+`","entries":[`...)
			}
			b = u.Rules[i].appendEntry(b)
			emit(b)
			b, begun = b[:0], true
		}
		if begun {
			b, beforePolicy = append(b, "]}"...), ","
		}
	}
	emit(append(b, "]}"...))
}

// storedActions has the JSON list of every set of actions.
var storedActions = func() (lists [1 << len(actionNames)][]byte) {
	for a := range lists {
		lists[a] = wire.MarshalBody(Action(a).Names())
	}
	return lists
}()

// appendEntry appends the JSON of r.entry().
func (r *Rule) appendEntry(b []byte) []byte {
	b = append(b, `{"resource":`...)
	b = r.Resource.appendQuoted(b)
	b = append(b, `,"actions":`...)
	b = append(b, storedActions[r.Actions]...)
	b = append(b, `,"sourceIps":[`...)
	for i, source := range r.Sources {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(source.AppendTo(append(b, '"')), '"')
	}
	b = append(b, `],"decision":`...)
	b = wire.AppendText(b, decisions.word(r.Deny))
	return append(b, '}')
}

// appendQuoted appends the JSON of r.String(). Only the name may need escapes, so the rest is put
// inside its quotes.
func (r Resource) appendQuoted(b []byte) []byte {
	if r.Kind == AnyKind {
		return append(b, `"*"`...)
	}
	inside := len(b) + 1
	b = wire.AppendText(b, r.Name)
	b = slices.Insert(b, inside, []byte(r.Kind+":")...)
	if r.Prefix {
		b = slices.Insert(b, len(b)-1, '*')
	}
	return b
}
