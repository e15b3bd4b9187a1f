package metadata

import (
	"lockstep/node/broker/internal/names"
	"lockstep/node/wire/acl"
)

// Entry kinds for users. They need feature.Users.
const (
	PutUser  Kind = 24 // payload: acl.User.Encode, with the secret and all rules
	DropUser Kind = 25 // payload: name
)

func decodeUser(e Entry, payload []byte) (_ Entry, err error) {
	if e.User, err = acl.DecodeUser(payload); err == nil {
		e.Name = e.User.Name
	}
	return e, err
}

func (st *State) putUser(u *acl.User) {
	if st.Users == nil {
		st.Users = acl.Users{}
	}
	st.userBytes += userBytes(u) - userBytes(st.Users[u.Name])
	st.Users[u.Name] = u
}

// userEntries lists the users in canonical order.
func (st *State) userEntries() (out []Entry) {
	for _, name := range names.SortedKeys(st.Users) {
		out = append(out, Entry{Kind: PutUser, Name: name, User: st.Users[name]})
	}
	return out
}
