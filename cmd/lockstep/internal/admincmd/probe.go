package admincmd

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/migrate"
	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/cmd/lockstep/internal/survey"
	"lockstep/node/wire"
	"lockstep/storage"
)

func init() { register(newProbe) }

// fallbackProbeTopic serves a group without a topic of its name, such as one named after a host.
const fallbackProbeTopic = "BenchmarkTest"

type probeResult struct {
	Group      string        `json:"brokerGroup"`
	Master     string        `json:"master"`
	Send       time.Duration `json:"sendNanos"`
	Read       time.Duration `json:"readNanos"`
	Durability string        `json:"durability"`
	Error      string        `json:"error,omitempty"`
}

func newProbe(t *tool) *cobra.Command {
	var k clusterCheck
	var topic string
	s := &scope{tool: t}
	c := &cobra.Command{Use: "probe", Short: "Send a message to each broker group and read it back", Args: cobra.NoArgs}
	c.Long = `Send a message to the master that the name servers list for each broker group, read it
back and compare it. By default it goes to the system topic that has the group's name,
so that no application sees it. Exit code 1 if any group fails.`
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		var results []probeResult
		var failed error
		err := k.run(cmd, t, func(c *survey.Cluster) string {
			results, failed = s.probe(c, topic)
			for _, r := range results {
				if r.Error != "" {
					return r.Group + ": " + r.Error
				}
			}
			if failed != nil {
				return failed.Error()
			}
			return ""
		})
		if len(results) == 0 {
			return errors.Join(err, failed)
		}
		text := newTable("BROKER GROUP", "MASTER", "SEND", "READ", "DURABILITY", "RESULT")
		for _, r := range results {
			send, read := r.Send.Round(time.Microsecond), r.Read.Round(time.Microsecond)
			text.row(r.Group, r.Master, send.String(), read.String(), r.Durability, cmp.Or(r.Error, "ok"))
		}
		return errors.Join(show(cmd, t, results, text), failed)
	}
	c.Flags().StringVarP(&topic, "topic", "t", "", "an existing `TOPIC` to use instead; its consumers get the message")
	return s.flags(k.flags(c))
}

func (s *scope) probe(c *survey.Cluster, topic string) (results []probeResult, failed error) {
	masters, failed := s.selected(c)
	for _, m := range masters {
		r := probeResult{Group: m.group, Master: m.addr}
		err := r.roundTrip(m.client, cmp.Or(topic, m.group))
		if topic == "" && (remoting.HasCode(err, wire.CodeInvalidParameter) || remoting.HasCode(err, wire.CodeTopicNotExist)) {
			err = r.roundTrip(m.client, fallbackProbeTopic)
		}
		if err != nil {
			r.Error, failed = err.Error(), errors.New("the probe failed: lockstep admin doctor may name the cause")
		}
		results = append(results, r)
	}
	return results, failed
}

func (r *probeResult) roundTrip(client *remoting.Client, topic string) error {
	if r.Master == "" {
		return errors.New("the name servers list no master")
	}
	conn, err := client.Dial(r.Master)
	if err != nil {
		return err
	}
	defer conn.Close()
	body, began := migrate.ProbePrefix+rand.Text(), time.Now()
	// With itself as the template, a missing topic is not created.
	send := wire.SendMessageRequest{ProducerGroup: "lockstep-probe", Topic: topic, DefaultTopic: topic, BornTimestamp: began.UnixMilli()}
	f, err := conn.Call(wire.NewRequest(wire.ReqSendMessageV2, 0, send, []byte(body)))
	sent, err := remoting.Header[wire.SendMessageResponse](f, err)
	r.Send, r.Durability = time.Since(began), sent.Durability
	if err != nil {
		return fmt.Errorf("send: %w", err)
	}
	pull := wire.PullRequest{
		ConsumerGroup: "TOOLS_CONSUMER", Topic: topic, QueueID: sent.QueueID, QueueOffset: sent.QueueOffset, MaxMsgNums: 1,
		SysFlag: wire.PullSuspend | wire.PullSubscription, SuspendTimeoutMillis: client.Timeout.Milliseconds() / 2, Subscription: "*",
	}
	f, err = conn.Call(wire.NewRequest(wire.ReqPull, 0, pull, nil))
	r.Read = time.Since(began) - r.Send
	if err != nil {
		return fmt.Errorf("read: %w", err)
	}
	if record, damage := storage.DecodeRecord(f.Body); damage != "" || string(record.Body) != body {
		return fmt.Errorf("read: offset %d does not hold the message that was sent", sent.QueueOffset)
	}
	return nil
}
