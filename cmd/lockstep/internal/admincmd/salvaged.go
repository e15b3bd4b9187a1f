package admincmd

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// salvagedMessage is a message that a replica has cut from its log.
type salvagedMessage struct {
	File string `json:"file"`
	storedMessage
	Confirmed bool   `json:"confirmed,omitempty"` // the group's log has had it
	Result    string `json:"result,omitempty"`    // of a resend
}

// salvageTool holds the flags of store salvaged and store resend.
type salvageTool struct {
	*tool
	topic, file string
	confirmed   bool
	routes      map[string]wire.RouteData
}

func (t *storeTool) salvageCommands() (list, resend *cobra.Command) {
	s := &salvageTool{tool: &t.tool, routes: map[string]wire.RouteData{}}
	list = &cobra.Command{Use: "salvaged DIR", Short: "List the messages that the broker has cut from its log and kept",
		Long: "List the messages that the broker has cut from its log and kept. The broker may be running.",
		RunE: func(cmd *cobra.Command, args []string) error { return s.each(cmd, args, nil) }}
	resend = &cobra.Command{Use: "resend DIR", Short: "Send the salvaged messages again",
		Long: `Send the salvaged messages again, in their order, each to its topic and queue.

A message whose unique key is found in the topic is left out, so the command can be repeated.
One without that key is sent each time. Half messages of transactions are never sent.`,
		RunE: func(cmd *cobra.Command, args []string) error { return s.each(cmd, args, s.resend) }}
	t.Flags(resend.Flags(), 5*time.Second)
	resend.Flags().BoolVar(&s.confirmed, "confirmed", false, "also send messages that consumers could read before they expired")
	for _, c := range []*cobra.Command{list, resend} {
		c.Flags().StringVarP(&s.topic, "topic", "t", "", "only this topic")
		c.Flags().StringVar(&s.file, "file", "", "only this `FILE` of the listing")
	}
	return list, resend
}

// each shows the selected messages. If act is given, it first calls act with each of them, and stops at the first error.
func (s *salvageTool) each(cmd *cobra.Command, args []string, act func(group string, r *storage.Record) (string, error)) error {
	if len(args) != 1 || args[0] == "" {
		return remoting.UsageError("give one directory: the broker's storePathRootDir")
	}
	if _, err := os.ReadDir(args[0] + "/lockstep"); err != nil {
		return remoting.UsageError("no store of Lockstep, give a broker's storePathRootDir: " + err.Error())
	}
	fsys := vfs.OS(args[0])
	messages, text, group := []salvagedMessage{}, newMessageTable("FILE"), storage.GroupOf(fsys)
	if act != nil {
		text = newTable("FILE", "LOG OFFSET", "TOPIC", "RESULT")
	}
	err := storage.EachSalvaged(fsys, func(f *storage.SalvagedFile) (err error) {
		if s.file != "" && s.file != f.Name {
			return nil
		}
		damaged := f.Messages(func(r *storage.Record) {
			m := salvagedMessage{File: f.Name, storedMessage: messageOf(r), Confirmed: f.Confirmed(r)}
			topic, _ := destination(r)
			selected := s.topic == "" || s.topic == topic
			if err != nil || !selected {
				return
			}
			switch {
			case act == nil:
				m.addTo(text, f.Name)
			case m.Confirmed && !s.confirmed:
				m.Result = "left out: consumers could read it; --confirmed sends it"
				text.row(f.Name, number(m.LogOffset), m.Topic, m.Result)
			default:
				m.Result, err = act(group, r)
				if err != nil {
					err = fmt.Errorf("the message at log offset %d of %s: %w", r.Physical, f.Name, err)
					return
				}
				text.row(f.Name, number(m.LogOffset), m.Topic, m.Result)
			}
			messages = append(messages, m)
		})
		if damaged > 0 {
			cmd.PrintErrf("warning: %s also holds %d bytes of damaged or torn records\n", f.Name, damaged)
		}
		return err
	})
	return errors.Join(show(cmd, s.tool, messages, text), err)
}

// Properties that a broker adds to a message while it holds it.
const (
	propRealTopic = "REAL_TOPIC"
	propRealQueue = "REAL_QID"
)

// destination is the topic and queue that the producer chose.
func destination(r *storage.Record) (topic string, queue int32) {
	if string(r.Topic) != storage.PendingTopic {
		return string(r.Topic), r.QueueID
	}
	name, _ := storage.Property(r.Properties, propRealTopic)
	id, _ := storage.Property(r.Properties, propRealQueue)
	n, _ := strconv.ParseInt(string(id), 10, 32) // 0 will do
	return string(name), int32(n)
}

// resend sends one message to its group's master, and says what came of it.
func (s *salvageTool) resend(group string, r *storage.Record) (result string, err error) {
	pending := string(r.Topic) == storage.PendingTopic
	half := pending && r.QueueID == storage.HalfQueue
	kind := r.SysFlag & storage.FlagTransactionMask
	if half || kind == storage.FlagPrepared || kind == storage.FlagRollback {
		return "left out: its transaction is not known to have committed", nil
	}
	topic, queue := destination(r)
	route, known := s.routes[topic]
	if !known {
		route, err = s.Route(topic)
		if err != nil {
			return "", fmt.Errorf("%w; create the topic, or choose others with --topic", err)
		}
		s.routes[topic] = route
	}
	if id, ok := storage.Property(r.Properties, storage.PropUniqueKey); ok {
		search := messageSearch{tool: s.tool, topic: topic, id: string(id), limit: 1}
		for _, g := range route.BrokerDatas { // the producer may have sent it again itself
			found, err := search.searchGroup(g)
			if len(found) > 0 {
				return "already in " + g.BrokerName, nil
			}
			if err != nil {
				return "", fmt.Errorf("look for it in %s: %w", g.BrokerName, err)
			}
		}
	}
	if len(route.BrokerDatas) == 0 {
		return "", fmt.Errorf("no broker serves %s", topic)
	}
	i := slices.IndexFunc(route.BrokerDatas, func(g wire.BrokerData) bool { return g.BrokerName == group })
	if i < 0 {
		i, queue = 0, -1 // the broker picks one
	}
	to := route.BrokerDatas[i]
	if to.BrokerAddrs[0] == "" {
		return "", fmt.Errorf("%s has no master", to.BrokerName)
	}
	h := wire.SendMessageRequest{
		ProducerGroup: "lockstep-resend", Topic: topic, DefaultTopic: topic, QueueID: queue,
		Flag: r.Flag, BornTimestamp: r.BornMillis, ReconsumeTimes: r.ReconsumeTimes,
		SysFlag:    r.SysFlag &^ (storage.FlagTransactionMask | storage.FlagBornHostV6 | storage.FlagStoreHostV6),
		Properties: producersProperties(r, pending),
	}
	sent, err := remoting.Header[wire.SendMessageResponse](s.Call(to.BrokerAddrs[0], wire.NewRequest(wire.ReqSendMessageV2, 0, h, r.Body)))
	return fmt.Sprintf("sent to %s as %s", to.BrokerName, cmp.Or(sent.MsgID, "a new message")), err
}

// producersProperties returns a record's properties without those that brokers have added. A message that is no
// longer pending also loses its delay, so that it does not wait again.
func producersProperties(r *storage.Record, pending bool) string {
	var kept []byte
	for rest := r.Properties; len(rest) > 0; {
		name, value, next, ok := storage.NextProperty(rest)
		n := string(name)
		added := n == storage.PropCRC || n == storage.PropTicket || n == propRealTopic || n == propRealQueue || n == "TRAN_MSG"
		waits := n == storage.PropDelay || n == "__STARTDELIVERTIME" || strings.HasPrefix(n, "TIMER_")
		rest = next
		if ok && !added && (pending || !waits) {
			kept = storage.AppendProperty(kept, n, string(value))
		}
	}
	return string(kept)
}
