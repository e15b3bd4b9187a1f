package wire

import (
	"strconv"
	"strings"
	"time"
)

// Relayed is what a proxy or a forwarding broker adds to a request. It stands in the remark, which is not signed.
// Only From needs a trusted sender: a client could claim the other fields by other means, or they only take away.
type Relayed struct {
	// From is the client's address, in a signed request.
	From string
	// OneWay marks a send whose one-way flag the relay has cleared, in order to learn of a refusal.
	OneWay bool
	// Member is the consumer behind a pull, a commit or an offset query. Its Client is 0 if there is none.
	Member Member
	// Try is the id that all tries of a send or pop share. It only matches requests that are otherwise equal.
	Try string
	// Repeated says that an earlier request with this Try may have been carried out.
	Repeated bool
	// Poll amends a long poll whose header the relay must not change.
	Poll PollAmendment
}

// PollAmendment shortens a long poll that has waited in a relay. Its zero value changes nothing.
type PollAmendment struct {
	Shortened bool
	Rest      time.Duration // in whole milliseconds
	// DropsCommit says that the pull is repeated, so its client may have committed more since.
	DropsCommit bool
}

// The words of the remark, in their order. Relays and brokers of other releases read them.
const (
	oneWayWord  = "one-way"
	memberWord  = "member="
	tryWord     = "try="
	suspendWord = "suspend="
	// repeatWord qualifies the try or the suspend before it.
	repeatWord = "repeated"
)

// Relayed reads the remark of a request. It skips the words that it does not know, and does not allocate.
func (f *Frame) Relayed() (r Relayed) {
	from, words, more := strings.Cut(f.Head.Remark, " ")
	r.From = from
	for more {
		var word string
		word, words, more = strings.Cut(words, " ")
		r.read(word)
	}
	return r
}

func (r *Relayed) read(word string) {
	switch {
	case word == oneWayWord:
		r.OneWay = true
	case word == repeatWord && r.Poll.Shortened:
		r.Poll.DropsCommit = true
	case word == repeatWord:
		r.Repeated = r.Try != ""
	case strings.HasPrefix(word, memberWord):
		r.Member = parseMember(word[len(memberWord):])
	case strings.HasPrefix(word, tryWord):
		r.Try = word[len(tryWord):]
		r.Repeated = false
	case strings.HasPrefix(word, suspendWord):
		if millis, err := strconv.ParseInt(word[len(suspendWord):], 10, 32); err == nil {
			r.Poll = PollAmendment{Shortened: true, Rest: time.Duration(millis) * time.Millisecond}
		}
	}
}

// SetRelayed replaces the remark of a request. From and Try must have no space.
func (f *Frame) SetRelayed(r Relayed) {
	text := append(make([]byte, 0, 160), r.From...)
	if r.OneWay {
		text = append(text, " "+oneWayWord...)
	}
	if r.Member.Client != 0 {
		text = r.Member.appendTo(append(text, " "+memberWord...))
	}
	if r.Try != "" {
		text = append(append(text, " "+tryWord...), r.Try...)
		if r.Repeated {
			text = append(text, " "+repeatWord...)
		}
	}
	if r.Poll.Shortened {
		text = strconv.AppendInt(append(text, " "+suspendWord...), r.Poll.Rest.Milliseconds(), 10)
		if r.Poll.DropsCommit {
			text = append(text, " "+repeatWord...)
		}
	}
	f.Head.Remark = string(text)
}

// Try returns the fields Try and Repeated of Relayed.
func (f *Frame) Try() (id string, repeated bool) {
	r := f.Relayed()
	return r.Try, r.Repeated
}

// Member returns the consumer that a forwarding broker has named, or nil.
func (f *Frame) Member() *Member {
	if m := f.Relayed().Member; m.Client != 0 {
		return new(m)
	}
	return nil
}

// OneWaySend reports a send whose client learns no outcome: it has the one-way flag, or a relay has cleared that.
func (f *Frame) OneWaySend() bool { return f.Head.Oneway() || f.Relayed().OneWay }

// shorten returns how many milliseconds are left of a long poll that has asked for so many.
func (a PollAmendment) shorten(millis int64) int64 {
	if !a.Shortened {
		return millis
	}
	return min(millis, a.Rest.Milliseconds())
}

func (h *PullRequest) amend(a PollAmendment) {
	h.SuspendTimeoutMillis = a.shorten(h.SuspendTimeoutMillis)
	if a.DropsCommit {
		h.SysFlag &^= PullCommitOffset
	}
}
