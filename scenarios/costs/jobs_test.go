package costs

import (
	"strconv"
	"testing"
	"time"

	"lockstep/internal/metric"
	"lockstep/node"
	"lockstep/node/wire"
)

// job is a piece of work that is compared between a usual and a large table.
type job struct {
	name string
	addr string // of its client
	// run does it for the i-th time, and returns its last answer.
	run func(k *client, f *fixtures, i int) outcome
	// long marks a job that spans many periodic tasks, so that one run is enough.
	long bool
	// ends marks a job after which a cluster lacks the rows that are only in memory.
	ends bool
}

// The jobs that tables name.
const (
	idleJob          = "idle"
	steadyJob        = "a send and a commit each second"
	readinessJob     = "readiness probe"
	metricsJob       = "metrics"
	deleteTopicJob   = "use and delete a topic"
	deleteGroupJob   = "use and delete a group"
	visitingGroupJob = "a broker group comes and goes"
	addTagJob        = "a heartbeat adds a tag"
)

// everyJob is what is tried with each table.
func everyJob(t *testing.T) []job {
	all := append(stories(), periodicJobs()...)
	for _, r := range requests(t) {
		all = append(all, job{name: r.name, addr: r.addr, run: func(k *client, f *fixtures, i int) outcome {
			got := k.ask(r.ordinary(f, 0)) // about the fixtures' group
			k.ask(r.ordinary(f, i))        // about a new one
			return got
		}})
	}
	for _, name := range []string{"proxy", "name server", "controller", "broker"} {
		all = append(all, job{name: "start of the " + name, addr: brokerAddr, long: true, ends: true, run: func(k *client, _ *fixtures, _ int) outcome {
			k.cluster.restart(k.cluster.daemon(name))
			k.cluster.pass(10 * time.Second) // the others connect again
			return outcome{}
		}})
	}
	return all
}

// idleTime covers the periodic tasks, except those of hours and days.
const idleTime = 3 * time.Minute

func periodicJobs() []job {
	return []job{
		{name: idleJob, addr: brokerAddr, long: true, run: func(k *client, _ *fixtures, _ int) outcome {
			k.cluster.pass(idleTime)
			return outcome{}
		}},
		// Checkpoints and the tables on disk are only written after a change.
		{name: steadyJob, addr: brokerAddr, long: true, run: func(k *client, _ *fixtures, i int) (got outcome) {
			for second := range 60 {
				k.ask(sendTo(topicName, 2, ""))
				got = k.ask(commit("steady", topicName, 2, int64(second+i%2)))
				k.cluster.pass(time.Second)
			}
			return got
		}},
		{name: readinessJob, addr: brokerAddr, run: askHosts(func(_ node.Now, m node.Machine) { m.Conditions() })},
		{name: metricsJob, addr: brokerAddr, run: askHosts(func(now node.Now, m node.Machine) {
			m.Gauges(func(string, float64) {})
			m.(interface{ Metrics(node.Now) metric.Samples }).Metrics(now)
		})},
	}
}

// askHosts is a job for the admin port of each daemon.
func askHosts(ask func(node.Now, node.Machine)) func(*client, *fixtures, int) outcome {
	return func(k *client, _ *fixtures, _ int) outcome {
		c := k.cluster
		for _, d := range c.daemons {
			c.tally.during(d, func() { ask(c.now, d.machine) })
		}
		return outcome{}
	}
}

// stories are the jobs whose real work a repeated request does not show: the second deletion finds nothing to delete.
func stories() []job {
	newTopic := func(attributes string) func(*client, *fixtures, int) outcome {
		return func(k *client, _ *fixtures, i int) outcome {
			return k.succeed(createTopic(nth("new"+strconv.Itoa(len(attributes)), i), 4, attributes))
		}
	}
	all := []job{
		{name: "create a topic", addr: brokerAddr, run: newTopic("")},
		{name: "create a FIFO topic", addr: brokerAddr, run: newTopic(fifoType)},
		{name: deleteTopicJob, addr: brokerAddr, run: useAndDeleteTopic},
		{name: deleteGroupJob, addr: brokerAddr, run: useAndDeleteGroup},
		{name: visitingGroupJob, addr: namesrvAddr, run: func(k *client, _ *fixtures, _ int) outcome {
			return k.visit(namesrvAddr, registration("visitor", 0, 0, []string{"visited0", "visited1"}))
		}},
	}
	for _, via := range []struct{ prefix, addr string }{{"", brokerAddr}, {"proxy: ", proxyAddr}} {
		all = append(all,
			job{name: via.prefix + "a consumer comes and goes", addr: via.addr, run: func(k *client, _ *fixtures, i int) outcome {
				return k.visit(via.addr, heartbeat(nth("visitor", i), consumer("visitors", "*", topicName)))
			}},
			job{name: via.prefix + "a send wakes a pull", addr: via.addr, run: sendToHeldPull},
			job{name: via.prefix + "a send wakes a pop", addr: via.addr, run: func(k *client, _ *fixtures, _ int) outcome {
				k.succeed(sendTo(topicName, 3, ""))
				return k.sendToWaitingPop(k, "pops", topicName, "*")
			}})
	}
	return all
}

// visit makes one request on a connection of its own.
func (k *client) visit(addr string, f frame) outcome {
	visitor := k.cluster.connect(addr)
	got := visitor.succeed(f)
	visitor.close()
	k.cluster.pass(0)
	return got
}

func useAndDeleteTopic(k *client, _ *fixtures, i int) outcome {
	topic := nth("brief", i)
	k.succeed(createTopic(topic, 4, ""), sendTo(topic, 0, ""), commit("G0", topic, 0, 1),
		wire.NewRequest(wire.ReqDeleteTopicInBroker, 0, &wire.TopicRequest{Topic: topic}, nil))
	return k.visit(namesrvAddr, wire.NewRequest(wire.ReqDeleteTopicInNamesrv, 0, &wire.DeleteTopicInNamesrvRequest{Topic: topic}, nil))
}

func useAndDeleteGroup(k *client, _ *fixtures, i int) outcome {
	group := nth("brief", i)
	return k.succeed(createGroup(group), commit(group, topicName, 0, 1),
		wire.NewRequest(wire.ReqDeleteGroup, 0, &wire.DeleteGroupRequest{GroupName: group, CleanOffset: true}, nil))
}

func sendToHeldPull(k *client, _ *fixtures, _ int) outcome {
	k.keeps = true
	if got := k.succeed(sendTo(topicName, 3, "")); got.code != wire.CodeSuccess {
		return got
	}
	k.post(pull("pulls", topicName, 3, must(k.answer.SendResponse()).QueueOffset+1))
	k.cluster.pass(0)
	return k.succeed(sendTo(topicName, 3, ""))
}

// sendToWaitingPop lets one more pop of a member wait, and sends a message with the tag "a".
func (k *client) sendToWaitingPop(member *client, group, topic, tags string) outcome {
	member.post(pop(group, topic, tags, longPoll))
	k.cluster.pass(0)
	return k.succeed(sendTo(topic, 3, "TAGS\x01a\x02"))
}

// succeed makes requests until one is refused.
func (k *client) succeed(frames ...frame) (got outcome) {
	for _, f := range frames {
		if got = k.ask(f); got.code != wire.CodeSuccess {
			break
		}
	}
	return got
}
