package messaging

import (
	"maps"
	"time"

	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

const (
	// maxTokens is the size of one generation of accepted tokens. Most SDKs sign a new date every second.
	maxTokens = 4096
	// verdictAge is how long a verdict stands. A secret may change, and a group may turn authentication on.
	verdictAge = time.Minute
)

// tokens is what brokers have said about credentials.
type tokens struct {
	recent, older map[wire.Token]verdict
	groupOf       map[string]string // by user: the broker group that last accepted it
	groups        map[string]policy // by broker group
	// signed is set once a user's token has been accepted. Before that the proxy holds nothing of
	// any user, so a cluster without users is never asked.
	signed bool
}

// verdict lets the calls with a token be served.
type verdict struct {
	// user is whose clients they may act on. It is "" for a token that only a group without
	// authentication has let pass, beside one that has denied it.
	user  string
	until node.Time
}

// policy is whether a broker group checks signatures. The zero value does not know.
type policy struct {
	checks    bool
	openUntil node.Time // it has answered an unsigned request
}

func (t *tokens) verdictOn(token wire.Token, now node.Time) (v verdict, ok bool) {
	if token.AccessKey == "" && !t.signed {
		return verdict{}, true
	}
	v, ok = t.recent[token]
	if !ok {
		v = t.older[token]
	}
	return v, now < v.until
}

func (t *tokens) accept(token wire.Token, user, group string, now node.Time) {
	if t.recent == nil || len(t.recent) >= maxTokens {
		t.recent, t.older = map[wire.Token]verdict{}, t.recent
	}
	if t.groupOf == nil || len(t.groupOf) >= acl.MaxUsers {
		t.groupOf = map[string]string{}
	}
	t.recent[token], t.groupOf[token.AccessKey] = verdict{user, now.Add(verdictAge)}, group
	t.signed = t.signed || user != ""
}

// noteDenial takes a group's denial of a request. If the token had been accepted, the user's
// secret may have changed, so all of that user's tokens are checked again. That does not follow
// if another group has accepted the user, because a user need not exist in every group.
func (t *tokens) noteDenial(token wire.Token, group string, now node.Time) {
	t.groups[group] = policy{checks: true}
	if accepter, known := t.groupOf[token.AccessKey]; known && accepter != group {
		return
	}
	if v, ok := t.verdictOn(token, now); ok && v.until != 0 {
		ofUser := func(other wire.Token, _ verdict) bool { return other.AccessKey == token.AccessKey }
		maps.DeleteFunc(t.recent, ofUser)
		maps.DeleteFunc(t.older, ofUser)
	}
}
