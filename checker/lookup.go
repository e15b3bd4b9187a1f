package checker

import (
	"fmt"

	"lockstep/internal/ha"
)

// Lookup is a broker's conclusive answer to a query by key, and the truth while it was under way.
type Lookup struct {
	Key string
	// Messages are the records that came back; none is a claim that no such message exists.
	Messages []byte
	// Stored says that the broker's log held a message with the key all the time.
	Stored bool
	// Master says that the broker was master at some time.
	Master bool
	// Confirm is the broker's highest confirm offset.
	Confirm ha.LogOffset
}

// Check returns the name and the description of a violation, or two empty strings.
func (l Lookup) Check() (name, text string) {
	switch {
	case len(l.Messages) > 0:
	case l.Stored:
		return "denied", fmt.Sprintf("says that %s does not exist, and has it in its log", l.Key)
	case !l.Master:
		return "denied-by-slave", fmt.Sprintf("says that %s does not exist, and is no master", l.Key)
	}
	previous := ha.LogOffset(-1)
	for rest := l.Messages; len(rest) > 0; {
		r, err := ParseRecord(rest)
		switch {
		case err != nil || r.Key() != l.Key:
			return "wrong-message", fmt.Sprintf("answers a query for %s with %q (%v)", l.Key, r.Key(), err)
		case r.Log <= previous:
			return "out-of-order", fmt.Sprintf("returns %s at %d after the one at %d", l.Key, r.Log, previous)
		case r.Log+ha.LogOffset(r.Size) > l.Confirm:
			return "unconfirmed", fmt.Sprintf("returns %s at %d, above its confirm offset %d", l.Key, r.Log, l.Confirm)
		}
		previous, rest = r.Log, rest[r.Size:]
	}
	return "", ""
}
