package admincmd

import (
	"strings"
	"time"
	"unicode/utf8"

	"lockstep/internal/ha"
	"lockstep/storage"
)

const storeTimeLayout = "2006-01-02T15:04:05.000Z"

// storedMessage is a record as commands print it.
type storedMessage struct {
	Group       string            `json:"group,omitempty"`
	LogOffset   ha.LogOffset      `json:"logOffset"`
	Size        int               `json:"size"`
	Topic       string            `json:"topic"`
	Queue       int32             `json:"queue"`
	QueueOffset int64             `json:"queueOffset"`
	Stored      string            `json:"stored"`
	BornHost    string            `json:"bornHost"`
	ID          string            `json:"id"`
	OffsetID    string            `json:"offsetId"`
	Properties  map[string]string `json:"properties"`
	Compressed  bool              `json:"compressed,omitempty"`
	Body        string            `json:"body,omitempty"`
	BodyBase64  []byte            `json:"bodyBase64,omitempty"` // instead of a body that is not UTF-8
	BodyHidden  bool              `json:"bodyHidden,omitempty"`
	Pending     *pendingWait      `json:"pending,omitempty"` // of a message that is not in its queue yet
}

func messageOf(r *storage.Record) storedMessage {
	m := storedMessage{
		LogOffset: r.Physical, Size: r.Size(), Topic: string(r.Topic), Queue: r.QueueID, QueueOffset: r.QueueOffset,
		Stored: time.UnixMilli(r.StoreMillis).UTC().Format(storeTimeLayout), BornHost: r.BornHost().String(),
		OffsetID: r.MessageID(), Properties: map[string]string{}, Compressed: r.SysFlag&storage.FlagCompressed != 0,
	}
	for rest := r.Properties; len(rest) > 0; {
		name, value, next, ok := storage.NextProperty(rest)
		rest = next
		if ok && string(name) != storage.PropCRC {
			m.Properties[string(name)] = string(value)
		}
	}
	m.ID = m.Properties[storage.PropUniqueKey]
	switch {
	case m.Topic == storage.MetaTopic: // it holds users' secrets
		m.BodyHidden = true
	case utf8.Valid(r.Body):
		m.Body = string(r.Body)
	default:
		m.BodyBase64 = r.Body
	}
	return m
}

func newMessageTable(first string) *table {
	return newTable(first, "TOPIC", "QUEUE", "OFFSET", "STORED", "ID", "KEYS", "TAG", "BODY")
}

func (m *storedMessage) addTo(t *table, first string) {
	body := excerpt(m.Body)
	switch {
	case m.BodyHidden:
		body = "(hidden)"
	case m.Compressed:
		body = "(compressed)"
	case m.BodyBase64 != nil || strings.ContainsRune(m.Body, 0):
		body = "(binary)"
	}
	offset := number(m.QueueOffset)
	if m.Pending != nil {
		offset = "pending"
	}
	t.row(first, m.Topic, number(m.Queue), offset, m.Stored, excerpt(m.ID),
		excerpt(m.Properties[storage.PropKeys]), excerpt(m.Properties[storage.PropTags]), body)
}

func excerpt(s string) string {
	const limit = 64
	if len(s) > limit {
		return strings.ToValidUTF8(s[:limit], "") + "…"
	}
	return s
}
