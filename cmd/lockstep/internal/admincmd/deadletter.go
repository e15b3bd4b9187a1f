package admincmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/health"
	"lockstep/node/wire"
)

const replayGroup = health.ReplayGroup

func init() {
	register(func(t *tool) *cobra.Command {
		d := &deadLetters{scope: &scope{tool: t}}
		list := &cobra.Command{Use: "list GROUP", Args: cobra.ExactArgs(1), RunE: d.run(d.list)}
		list.Short = "List the dead letters that were not replayed yet, oldest first"
		replay := &cobra.Command{Use: "replay GROUP", Args: cobra.ExactArgs(1), RunE: d.change(d.replay)}
		replay.Short = "Deliver dead letters to their group again"
		replay.Long = `Deliver dead letters to their group again, with all retries.
No other group gets them. The broker remembers how far a replay came, so repeat the command to go on.
A replay with --id or --all is not remembered.`
		c := d.flags(parent("dlq", "List and replay a consumer group's dead letters", list, replay))
		c.PersistentFlags().IntVar(&d.limit, "limit", 100, "stop after `N` messages; 0 is no limit")
		c.PersistentFlags().BoolVar(&d.all, "all", false, "include those that were replayed")
		c.PersistentFlags().StringVar(&d.id, "id", "", "only the message with this msgId or offsetMsgId, replayed or not")
		return c
	})
}

type deadLetters struct {
	*scope
	limit int
	all   bool
	id    string
}

// visitor gets a batch of one queue's dead letters.
type visitor func(m master, batch []storedMessage) error

func (d *deadLetters) list(cmd *cobra.Command, args []string, masters []master) error {
	if missing := requireGroup(masters, args[0]); missing != nil {
		if _, err := findTopic(masters, wire.DLQPrefix+args[0]); err != nil { // dead letters outlive their group
			return missing
		}
	}
	return d.report(cmd, args[0], masters, func(master, []storedMessage) error { return nil })
}

func (d *deadLetters) replay(cmd *cobra.Command, args []string, masters []master) error {
	if err := requireGroup(masters, args[0]); err != nil {
		return err
	}
	return d.report(cmd, args[0], masters, func(m master, batch []storedMessage) error {
		for _, letter := range batch {
			h := wire.SendBackRequest{Group: args[0], Offset: int64(letter.LogOffset)}
			if _, err := m.call(wire.NewRequest(wire.ReqReplayDeadLetter, 0, h, nil)); err != nil {
				return fmt.Errorf("%w; a repeat may deliver up to %d messages twice", err, len(batch))
			}
		}
		if d.all || d.id != "" {
			return nil
		}
		last := batch[len(batch)-1]
		_, err := m.call(wire.NewRequest(wire.ReqUpdateConsumerOffset, 0,
			wire.UpdateOffsetRequest{ConsumerGroup: replayGroup, Topic: last.Topic, QueueID: last.Queue, CommitOffset: last.QueueOffset + 1}, nil))
		return err
	})
}

// report visits the selected dead letters, and prints those that were visited.
func (d *deadLetters) report(cmd *cobra.Command, group string, masters []master, visit visitor) error {
	if d.limit < 0 {
		return remoting.UsageError("--limit must not be negative")
	}
	seen, text := []storedMessage{}, newMessageTable("GROUP")
	errFull := errors.New("the limit is reached")
	var err error
	for i := 0; i < len(masters) && err == nil; i++ {
		err = d.walk(masters[i], wire.DLQPrefix+group, func(m master, batch []storedMessage) error {
			more := d.limit > 0 && len(seen)+len(batch) > d.limit
			if more {
				batch = batch[:d.limit-len(seen)]
			}
			if len(batch) > 0 {
				if err := visit(m, batch); err != nil {
					return err
				}
			}
			for _, letter := range batch {
				letter.Group = m.group
				letter.addTo(text, m.group)
				seen = append(seen, letter)
			}
			if more {
				return errFull
			}
			return nil
		})
	}
	switch {
	case errors.Is(err, errFull):
		_, err = fmt.Fprintf(cmd.ErrOrStderr(), "there are more than %d: raise --limit\n", d.limit)
	case err == nil && d.id != "" && len(seen) == 0:
		return fmt.Errorf("group %s has no dead letter with id %s", group, d.id)
	}
	return errors.Join(err, show(cmd, d.tool, seen, text))
}

// walk reads each queue up to its present end, so that it never meets a replayed message that has become a dead letter again.
func (d *deadLetters) walk(m master, topic string, visit visitor) error {
	queues, err := queueRanges([]master{m}, topic)
	if remoting.HasCode(err, wire.CodeTopicNotExist) {
		return nil
	}
	for i := 0; i < len(queues) && err == nil; i++ {
		err = d.walkQueue(m, topic, queues[i], visit)
	}
	return err
}

func (d *deadLetters) walkQueue(m master, topic string, q queueRange, visit visitor) error {
	next := q.First
	if !d.all && d.id == "" {
		query := wire.QueryOffsetRequest{ConsumerGroup: replayGroup, Topic: topic, QueueID: q.Queue, KeepUnset: true}
		replayed, err := remoting.Header[wire.OffsetResponse](m.call(wire.NewRequest(wire.ReqQueryConsumerOffset, 0, query, nil)))
		if err != nil && !remoting.HasCode(err, wire.CodeQueryNotFound) {
			return err
		}
		next = max(next, replayed.Offset)
	}
	for next < q.End {
		pull := &wire.PullRequest{
			ConsumerGroup: replayGroup, Topic: topic, QueueID: q.Queue, QueueOffset: next,
			MaxMsgNums: int32(min(q.End-next, 32)), SysFlag: wire.PullSubscription, Subscription: "*",
		}
		answer, err := m.call(wire.NewRequest(wire.ReqPull, 0, pull, nil))
		if err != nil {
			return err
		}
		batch, err := decodeMessages(answer.Body)
		if err != nil || len(batch) == 0 {
			return errors.Join(err, fmt.Errorf("%s: no message at offset %d of %s", m.group, next, topic))
		}
		next = batch[len(batch)-1].QueueOffset + 1
		batch = slices.DeleteFunc(batch, func(letter storedMessage) bool {
			return d.id != "" && !strings.EqualFold(letter.ID, d.id) && !strings.EqualFold(letter.OffsetID, d.id)
		})
		if err := visit(m, batch); err != nil {
			return err
		}
	}
	return nil
}

// mentionDeadLetters says where the dead letters of a deleted group stay.
func mentionDeadLetters(cmd *cobra.Command, masters []master, group string) {
	topic := wire.DLQPrefix + group
	holders, err := findTopic(masters, topic)
	switch {
	case errors.Is(err, errNoTopic):
	case err != nil:
		say(cmd, fmt.Sprintf("warning: dead letters may be left in topic %s: %v", topic, err))
	default:
		var names []string
		for _, m := range holders {
			names = append(names, m.group)
		}
		say(cmd, fmt.Sprintf("The group's dead letters stay in topic %[1]s on %[2]s.\n"+
			"Read them with: lockstep admin dlq list %[3]s --all\n"+
			"Remove them with: lockstep admin topic delete %[1]s", topic, strings.Join(names, ", "), group))
	}
}
