package soak

import (
	"fmt"
	"sync"
	"sync/atomic"
)

// sequence numbers the messages that were sent. None is sent twice.
type sequence int32

// progress is a set of things that have happened to a message.
type progress uint8

const (
	acknowledged progress = 1 << iota
	tailing               // read as soon as it was confirmed
	lagging               // read after consumerLag, when a kill may have come between
)

// ledger records each message's progress.
type ledger struct {
	mu             sync.Mutex
	messages       []progress
	acked, delayed int
	keysFound      atomic.Int64
}

// record fails if the same happens to a message twice.
func (l *ledger) record(n sequence, p progress) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.messages) <= int(n) {
		l.messages = append(l.messages, 0)
	}
	if l.messages[n]&p != 0 {
		return fmt.Errorf("message %d is duplicated", n)
	}
	l.messages[n] |= p
	if p == acknowledged {
		l.acked++
		if n.topic() == delayedTopic {
			l.delayed++
		}
	}
	return nil
}

// unconsumed reports messages that were acknowledged or read, and that a consumer lacks.
func (l *ledger) unconsumed() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	var missing []int
	for n, p := range l.messages {
		if p != 0 && p&^acknowledged != tailing|lagging {
			missing = append(missing, n)
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("%d messages are lost, the first of them number %d", len(missing), missing[0])
	}
	return nil
}
