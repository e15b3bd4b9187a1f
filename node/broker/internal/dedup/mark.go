package dedup

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"slices"
	"strings"

	"lockstep/internal/ha"
	"lockstep/storage"
)

// Property holds the Mark. It is the first one of its record.
const Property = "__SEND"

type kind byte

const (
	kindWindow kind = 'w' // any equal send within the window repeats it
	kindProxy  kind = 'p' // only another try of the same proxied request repeats it
	kindCopy   kind = 'c' // the broker's copy of a pending message of kindWindow
)

type fingerprint [16]byte

// Mark identifies a message among all that were sent. The zero Mark matches nothing.
type Mark struct {
	print fingerprint
	// try tells a proxy's requests apart, and is 0 without a proxy. In a copy it is the low
	// half of the original's log offset.
	try  uint32
	kind kind
}

// Send is everything in which a repeat equals its original. The queue and the time of birth may differ.
type Send struct {
	Topic, Group, Properties  string
	Flag, SysFlag, Reconsumed int32
	Position                  int32 // in its batch
	Body                      []byte
}

// MarkOf returns the mark of a send. try is a proxy's id for the request, or "". The window
// applies only to a send with a key.
func MarkOf(s *Send, try string, window bool) Mark {
	if try == "" && !window {
		return Mark{}
	}
	var room [16]string
	pairs, m := room[:0], Mark{kind: kindProxy}
	for pair := range strings.SplitSeq(s.Properties, "\x02") {
		name, value, _ := strings.Cut(pair, "\x01")
		if window && name == "UNIQ_KEY" && value != "" {
			m.kind = kindWindow
		}
		if value != "" && name != "BORN_TIMESTAMP" {
			pairs = append(pairs, pair)
		}
	}
	if try != "" {
		m.try = storage.CRC([]byte(try)) | 1
	}
	if m.kind == kindWindow {
		try = ""
	} else if try == "" {
		return Mark{}
	}
	// The Go client writes its properties in another order each time.
	slices.SortStableFunc(pairs, func(a, b string) int { return strings.Compare(nameOf(a), nameOf(b)) })
	body := sha256.Sum256(s.Body)
	text := append(make([]byte, 0, 512), body[:]...)
	for _, n := range [...]int32{s.Flag, s.SysFlag, s.Reconsumed, s.Position} {
		text = binary.BigEndian.AppendUint32(text, uint32(n))
	}
	for _, field := range append(pairs, s.Topic, s.Group, try) {
		text = append(binary.AppendUvarint(text, uint64(len(field))), field...)
	}
	sum := sha256.Sum256(text)
	m.print = fingerprint(sum[:])
	return m
}

func nameOf(pair string) string {
	name, _, _ := strings.Cut(pair, "\x01")
	return name
}

// Windowed reports whether a client's own retry would match.
func (m Mark) Windowed() bool { return m.kind == kindWindow }

// The stored form is the kind, then fingerprint and try in base64.
const (
	prefix      = Property + "\x01"
	rawBytes    = len(fingerprint{}) + 4
	encodedSize = (rawBytes*8 + 5) / 6
	// Size is what a mark adds to a record, in bytes.
	Size = len(prefix) + 1 + encodedSize + 1
)

// Append adds the mark to an empty properties text.
func (m Mark) Append(properties []byte) []byte {
	if m.kind == 0 {
		return properties
	}
	var raw [rawBytes]byte
	binary.BigEndian.PutUint32(raw[copy(raw[:], m.print[:]):], m.try)
	properties = append(append(properties, prefix...), byte(m.kind))
	return append(base64.RawURLEncoding.AppendEncode(properties, raw[:]), storage.PropertySeparator)
}

func parse(properties []byte) (Mark, bool) {
	if len(properties) < Size || !bytes.HasPrefix(properties, []byte(prefix)) || properties[Size-1] != storage.PropertySeparator {
		return Mark{}, false
	}
	var raw [rawBytes]byte
	n, err := base64.RawURLEncoding.Decode(raw[:], properties[len(prefix)+1:Size-1])
	m := Mark{fingerprint(raw[:]), binary.BigEndian.Uint32(raw[len(fingerprint{}):]), kind(properties[len(prefix)])}
	knownKind := m.kind == kindWindow || m.kind == kindProxy || m.kind == kindCopy
	return m, err == nil && n == rawBytes && knownKind
}

// ForCopy returns the properties for the record that takes the place of the pending one at from.
func ForCopy(properties []byte, from ha.LogOffset) []byte {
	switch m, ok := parse(properties); {
	case !ok || m.kind == kindCopy:
		return properties
	case m.kind == kindProxy:
		return properties[Size:]
	default:
		m.kind, m.try = kindCopy, uint32(from)
		return append(m.Append(make([]byte, 0, len(properties))), properties[Size:]...)
	}
}
