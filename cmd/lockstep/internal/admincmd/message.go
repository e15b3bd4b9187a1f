package admincmd

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
	"lockstep/storage"
)

func init() { register(newMessage) }

// messageSearch holds the flags of admin message, and what it has learnt beside the messages.
type messageSearch struct {
	*tool
	topic, key, id string
	limit          int32
	since          time.Duration

	ended      bool     // a pending record matches, but its message is no longer held back
	unsearched []string // why brokers did not search their pending messages
}

// messagesFound is the result. Only with Complete does an empty list prove absence.
type messagesFound struct {
	Messages []storedMessage `json:"messages"`
	Searched []string        `json:"searched"`
	Complete bool            `json:"complete"`
	Problems []string        `json:"problems,omitempty"`
}

func newMessage(t *tool) *cobra.Command {
	s := &messageSearch{tool: t}
	c := &cobra.Command{Use: "message --topic TOPIC (--key KEY | --id ID)", Short: "Find messages by key or id", Args: cobra.NoArgs,
		Long: `Find messages by key or id, on every broker group in the topic's route.
A delayed or transactional message that is still pending is shown with what it waits for.

It exits with 0 when it found a message and every group answered in full. If a group
could not be searched it says so, and "complete" is false in the JSON.`,
		RunE: func(cmd *cobra.Command, _ []string) error { return s.run(cmd) }}
	c.Flags().StringVarP(&s.topic, "topic", "t", "", "the message's topic")
	c.Flags().StringVar(&s.key, "key", "", "one of the keys that the producer set")
	c.Flags().StringVar(&s.id, "id", "", "the msgId or offsetMsgId of a send result")
	c.Flags().Int32Var(&s.limit, "limit", 64, "with --key, show the newest so many messages of each group")
	c.Flags().DurationVar(&s.since, "since", 0, "search only messages stored within this time, such as 2h")
	return c
}

func (s *messageSearch) run(cmd *cobra.Command) error {
	switch {
	case s.topic == "" || (s.key == "") == (s.id == ""):
		return remoting.UsageError("give --topic, and either --key or --id")
	case strings.Contains(s.key, " "):
		return remoting.UsageError("a blank separates a message's keys: give one of them to --key")
	case s.limit < 1 || s.since < 0:
		return remoting.UsageError("--limit and --since must be positive")
	}
	s.OnlyShows(cmd.ErrOrStderr())
	route, err := s.Route(s.topic)
	if err != nil {
		return err
	}
	found, text := messagesFound{Messages: []storedMessage{}}, newMessageTable("GROUP")
	for _, group := range route.BrokerDatas {
		messages, err := s.searchGroup(group)
		if err != nil {
			found.Problems = append(found.Problems, printable(group.BrokerName+": "+err.Error()))
		}
		for _, m := range messages {
			m.Group = group.BrokerName
			m.addTo(text, m.Group)
			found.Messages = append(found.Messages, m)
		}
		found.Searched = append(found.Searched, group.BrokerName)
	}
	for _, m := range found.Messages {
		if m.Pending != nil {
			text.row(excerpt(m.ID) + " waits for " + m.Pending.WaitsFor)
		}
	}
	if len(found.Messages) == 0 {
		found.Problems = append(found.Problems, s.unsearched...)
	}
	found.Complete = len(found.Problems) == 0
	if s.json || len(found.Messages) > 0 {
		err = show(cmd, s.tool, found, text)
	}
	switch {
	case !found.Complete:
		return errors.New("the search is incomplete, so messages may exist that are not shown; try again\n" + strings.Join(found.Problems, "\n"))
	case len(found.Messages) == 0 && s.ended:
		return fmt.Errorf("the message was stored, but waits no longer and has not entered %s: it was recalled, rolled back or given up", s.topic)
	case len(found.Messages) == 0:
		return fmt.Errorf("no such message in %s on %s", s.topic, strings.Join(found.Searched, ", "))
	}
	return err
}

// searchGroup asks the master, or a slave while there is none. It may return both messages and an error.
func (s *messageSearch) searchGroup(group wire.BrokerData) ([]storedMessage, error) {
	ids := slices.Sorted(maps.Keys(group.BrokerAddrs))
	if len(ids) == 0 {
		return nil, errors.New("no broker is registered")
	}
	addr := group.BrokerAddrs[ids[0]]
	h := wire.QueryMessageRequest{Topic: s.topic, Key: cmp.Or(s.key, s.id), Unique: s.id != "", MaxNum: s.limit, EndTimestamp: math.MaxInt64}
	if s.since > 0 {
		h.BeginTimestamp = time.Now().Add(-s.since).UnixMilli()
	}
	viewed, viewErr := s.byOffsetID(addr)
	if len(viewed) > 0 {
		if viewed[0].Topic == s.topic {
			return viewed, nil
		}
		h.Key = viewed[0].ID // the id is that of a held record, whose message may have moved on
	}
	// In this order, a message that is delivered between the two queries is still found.
	held, heldErr := s.queryPending(addr, h)
	messages, _, err := s.query(addr, wire.ReqQueryMessage, h)
	messages = append(messages, held...)
	slices.SortFunc(messages, func(a, b storedMessage) int { return cmp.Compare(a.LogOffset, b.LogOffset) })
	if s.key != "" {
		messages = messages[max(0, len(messages)-int(s.limit)):]
	}
	switch {
	case len(messages) == 0:
		err = cmp.Or(err, viewErr)
	case err == nil && ids[0] != 0:
		err = errors.New("the group has no master, so a slave answered")
	}
	return messages, cmp.Or(err, heldErr)
}

// query asks a broker's key index. It may return both messages and an error.
func (s *messageSearch) query(addr string, code int32, h wire.QueryMessageRequest) ([]storedMessage, wire.Frame, error) {
	answer, err := s.Call(addr, wire.NewRequest(code, 0, &h, nil))
	switch {
	case remoting.HasCode(err, wire.CodeQueryNotFound):
		return nil, answer, nil
	case err != nil:
		return nil, answer, err
	}
	messages, err := decodeMessages(answer.Body)
	if doubt, ok := strings.CutPrefix(answer.Head.Remark, wire.RemarkQueryIncomplete); ok {
		err = errors.New(doubt)
	}
	return messages, answer, err
}

// byOffsetID reads the log offset that the id may contain; the two kinds of id look alike.
// The host in the id is not dialled: after a failover another replica serves the record.
func (s *messageSearch) byOffsetID(addr string) ([]storedMessage, error) {
	_, offset, err := storage.ParseMessageID(s.id)
	if err != nil {
		return nil, nil
	}
	answer, err := s.Call(addr, wire.NewRequest(wire.ReqViewMessage, 0, &wire.ViewMessageRequest{Topic: s.topic, Offset: int64(offset)}, nil))
	switch {
	case remoting.HasCode(err, wire.CodeSystemError), remoting.HasCode(err, wire.CodeNoPermission):
		return nil, nil // no record there, or one of another topic
	case err != nil:
		return nil, err
	}
	messages, err := decodeMessages(answer.Body)
	other := func(m storedMessage) bool { return m.realTopic() != s.topic || !strings.EqualFold(m.OffsetID, s.id) }
	return slices.DeleteFunc(messages, other), err
}

func decodeMessages(body []byte) (messages []storedMessage, err error) {
	for len(body) > 0 {
		size := len(body)
		if size >= 4 {
			size = min(size, int(binary.BigEndian.Uint32(body)))
		}
		r, reason := storage.DecodeRecord(body[:size])
		if reason != "" {
			return messages, errors.New("malformed message in the answer: " + reason)
		}
		messages, body = append(messages, messageOf(&r)), body[size:]
	}
	return messages, nil
}
