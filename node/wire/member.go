package wire

import (
	"errors"
	"strconv"
	"strings"
)

// Member is what a forwarding broker knows of the consumer behind a pull, a commit or an offset query. The consumer
// sends no heartbeat that way. It could claim the same in one, so the sender needs no trust.
type Member struct {
	Client  uint64 // a hash of its id, and not 0
	Filter  uint64 // a digest of its filter for the request's topic
	Version int64  // of that subscription, and not negative
	Since   int64  // the version from which it has had that filter
	Pushes  bool
	// Broadcasts says that it shares no offsets with its group, so that only its filter matters.
	Broadcasts bool
}

// broadcastMark precedes a broadcasting member. 0.11.0 would take it for a reader of the group's offsets,
// but cannot parse this form, and so ignores it.
const broadcastMark = "*"

// appendTo writes the member's fields in their order, between commas. The hashes are hexadecimal.
func (m *Member) appendTo(text []byte) []byte {
	if m.Broadcasts {
		text = append(text, broadcastMark...)
	}
	text = append(strconv.AppendUint(text, m.Client, 16), ',')
	text = append(strconv.AppendUint(text, m.Filter, 16), ',')
	text = append(strconv.AppendInt(text, m.Version, 10), ',')
	text = append(strconv.AppendInt(text, m.Since, 10), ',')
	return strconv.AppendBool(text, m.Pushes)
}

// parseMember is the inverse of appendTo. It returns the zero Member for any other text.
func parseMember(text string) (m Member) {
	text, m.Broadcasts = strings.CutPrefix(text, broadcastMark)
	var fields [5]string
	for i := range fields {
		fields[i], text, _ = strings.Cut(text, ",")
	}
	var errs [len(fields)]error
	m.Client, errs[0] = strconv.ParseUint(fields[0], 16, 64)
	m.Filter, errs[1] = strconv.ParseUint(fields[1], 16, 64)
	m.Version, errs[2] = strconv.ParseInt(fields[2], 10, 64)
	m.Since, errs[3] = strconv.ParseInt(fields[3], 10, 64)
	m.Pushes, errs[4] = strconv.ParseBool(fields[4])
	if errors.Join(errs[:]...) != nil || m.Client == 0 || m.Version < 0 {
		return Member{}
	}
	return m
}
