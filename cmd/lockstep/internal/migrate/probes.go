package migrate

import (
	"bytes"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/storage"
)

// ProbePrefix begins the body of each message of lockstep admin probe.
const ProbePrefix = "lockstep probe "

// skipProbes moves the start of the queues that probes use past their messages, for which nobody waits.
// It stops at the first other message. The next look goes on from there.
func (m *Move) skipProbes(source *inventory) error {
	for _, topic := range []string{source.name, benchmarkTopic} {
		q := source.queues[topic][0]
		if q.after(0) == 0 || len(source.readers[topic]) > 0 {
			continue
		}
		part := topicOn{topic, source.addr} // another master may have other records
		q.first = max(q.first, m.probesEnd[part])
		for onlyProbes := true; onlyProbes && q.first < q.end; {
			err := m.from.scan(topic, 0, bounds{q.first, q.first + 1}, func(r *storage.Record) {
				onlyProbes = onlyProbes && bytes.HasPrefix(r.Body, []byte(ProbePrefix))
				if onlyProbes {
					q.first = r.QueueOffset + 1
				}
			})
			if remoting.Answered(err) { // what cannot be read counts
				break
			}
			if err != nil {
				return err
			}
		}
		source.queues[topic][0], m.probesEnd[part] = q, q.first
	}
	return nil
}
