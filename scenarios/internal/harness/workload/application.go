package workload

import (
	"slices"
	"strconv"
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// Names of the workload "application".
const (
	ApplicationWorkload = "application"
	// ApplicationJudged marks a subscriber that was owed messages, and has got them all.
	ApplicationJudged = "a subscriber got all that it had subscribed to"
	// LateRepeat marks a message that an application which keeps its route gets again, long after it has committed it.
	LateRepeat = "a committed message came again"
	// PullWaited marks a Go consumer's pull that a master has refused until its next heartbeat, in a variant that needs no such wait.
	PullWaited = "a pull waited for a heartbeat"
	// StrandedShares marks a message of a process at a slave that has only its share of the queues.
	StrandedShares = "a stranded consumer shares the queues"
	// StrandedAnswers marks that process's answer to a tool, which has asked the master.
	StrandedAnswers = "a stranded consumer answers a tool"
	// ReleaseStarted marks the start of the first process with a new release.
	ReleaseStarted = "a new release started"
)

// The kinds of application. A drill chooses one by its variant, and a random world draws it.
const (
	// AddsTag, AddsTopic and Rolls are services with push consumers. The last changes tags and topics, and has canaries.
	AddsTag   setup.Variant = "adds-tag"
	AddsTopic setup.Variant = "adds-topic"
	Rolls     setup.Variant = "rolls"
	// SecondMember is a new group whose members join while the first works on its first messages.
	SecondMember setup.Variant = "second-member"
	// Job is one push consumer that runs for moments.
	Job setup.Variant = "job"
	// Broadcast is two broadcasting consumers that want different tags.
	Broadcast setup.Variant = "broadcast"
	// PopAddsTag and PopRolls are services that pop, by gRPC if there is a proxy.
	PopAddsTag setup.Variant = "pop-adds-tag"
	PopRolls   setup.Variant = "pop-rolls"
	// FIFO is simple consumers of a FIFO topic, and FIFOPush push consumers, which work on a batch concurrently.
	// An operator may give the group of FIFOPush the FIFO flag, which a running SDK does not notice.
	FIFO     setup.Variant = "fifo"
	FIFOPush setup.Variant = "fifo-push"
	// FIFOOutage is FIFO for a drill that stops a broker group.
	FIFOOutage setup.Variant = "fifo-outage"
	// FIFOOneGroup is FIFO for a drill that stops the topic's only broker group, while another runs.
	FIFOOneGroup setup.Variant = "fifo-one-group"
	// AddsTagAtSwitch and AddsTagAtStop are AddsTag for a drill in which the former master forwards.
	AddsTagAtSwitch setup.Variant = "adds-tag-at-switch"
	AddsTagAtStop   setup.Variant = "adds-tag-at-stop"
	// BroadcastAtSwitch is Broadcast for such a drill.
	BroadcastAtSwitch setup.Variant = "broadcast-at-switch"
	// Reconnects is a group with one filter whose connections end now and then. RollsAndReconnects also changes its tags.
	Reconnects         setup.Variant = "reconnects"
	RollsAndReconnects setup.Variant = "rolls-and-reconnects"
	// StartsInOutage is a new group that starts while the broker group has no master, and finds the next one late.
	StartsInOutage setup.Variant = "starts-in-outage"
	// OwnFilters is as many processes as a group may have filters. Each start adds a tag of its own to the filter.
	OwnFilters setup.Variant = "own-filters"
	// PopGivesBack is PopRolls without gRPC. What a stopped process receives is given back, as a proxy would do.
	PopGivesBack setup.Variant = "pop-gives-back"
	// Stranded is two processes that run on. The second knows only a slave, and takes that for the master.
	Stranded setup.Variant = "stranded"
)

// applicationKind is what a kind of application does.
type applicationKind struct {
	name      setup.Variant
	processes int
	// changes are what a deployment may add or drop. One without any restarts the processes as they are.
	changes []wish
	// canaries says that deployments go on, and that each may be rolled back after its first process.
	canaries bool
	// keepsRoute says that a route lasts for several steps of a deployment, and that every broker in it gets heartbeats.
	keepsRoute bool
	// reconnects says that a connection may end between two pulls. After a failed pull, the model rebalances before it pulls again,
	// so that a clustering member would hardly ever pull before its heartbeat. Real clients rebalance ten times less often.
	reconnects bool
	// startsInOutage says that its first process waits for an outage.
	startsInOutage bool
	// ownTags says that each start of a process adds a tag that no message has, and that a deployment replaces all at once.
	ownTags bool
	// handlerTime is the longest time for a message. Each process draws its own.
	handlerTime time.Duration

	job, broadcasts, pops, fifo, concurrent bool
}

var (
	tagChanges   = []wish{{ordersTopic, "B"}, {ordersTopic, "C"}}
	topicChanges = []wish{{refundsTopic, "A"}}

	applicationKinds = []applicationKind{
		{name: AddsTag, processes: 3, changes: tagChanges[:1]},
		{name: AddsTopic, processes: 3, changes: topicChanges},
		{name: Rolls, processes: 3, changes: slices.Concat(tagChanges, topicChanges), canaries: true, handlerTime: time.Second},
		{name: SecondMember, processes: 2, handlerTime: 10 * time.Second},
		{name: Job, processes: 1, job: true, handlerTime: 100 * time.Millisecond},
		{name: Broadcast, processes: 2, broadcasts: true},
		{name: PopAddsTag, processes: 2, changes: tagChanges[:1], pops: true, handlerTime: 500 * time.Millisecond},
		{name: PopRolls, processes: 3, changes: tagChanges, canaries: true, pops: true, handlerTime: 300 * time.Millisecond},
		{name: FIFO, processes: 3, pops: true, fifo: true, handlerTime: 600 * time.Millisecond},
		{name: FIFOPush, processes: 1, pops: true, fifo: true, concurrent: true, handlerTime: 600 * time.Millisecond},
		{name: FIFOOutage, processes: 1, pops: true, fifo: true, handlerTime: time.Second},
		{name: AddsTagAtSwitch, processes: 3, changes: tagChanges[:1], keepsRoute: true},
		{name: AddsTagAtStop, processes: 3, changes: tagChanges[:1], keepsRoute: true},
		{name: StartsInOutage, processes: 1, startsInOutage: true},
		{name: BroadcastAtSwitch, processes: 2, broadcasts: true, keepsRoute: true},
		{name: Reconnects, processes: 2, reconnects: true},
		{name: RollsAndReconnects, processes: 2, changes: tagChanges, canaries: true, reconnects: true},
		{name: OwnFilters, processes: 32, ownTags: true, keepsRoute: true},
		{name: PopGivesBack, processes: 3, changes: tagChanges, canaries: true, pops: true, handlerTime: 300 * time.Millisecond},
		{name: FIFOOneGroup, processes: 1, pops: true, fifo: true},
		{name: Stranded, processes: 2},
	}

	// drawnKinds cover the others: a deployment that rolls also adds tags and topics.
	drawnKinds = []setup.Variant{Rolls, Rolls, Rolls, SecondMember, Job, Job, Broadcast, PopRolls, PopRolls, FIFO, FIFOPush}
)

// ApplicationKinds lists the variants that choose an application.
func ApplicationKinds() (names []setup.Variant) {
	for _, k := range applicationKinds {
		names = append(names, k.name)
	}
	return names
}

// An application does what applications do every week, with a consumer group that its first use creates and topics that
// are no longer young. checker.Subscriptions judges what it gets.
//
// application_deploy.go starts and stops its processes, which application_push.go and application_pop.go play.
// application_producer.go sends, and application_judge.go feeds the judge.
var _ = register(Workload{Name: ApplicationWorkload, Start: startApplication,
	SetUp: func(rnd *prng.Source, s *setup.Setup) bool {
		if s.Strict {
			FitApplication(s, setup.Pick(rnd, "0", "0", "20000"))
		}
		return s.Strict
	},
})

// FitApplication lets topics grow old after so many bytes, and gives the name servers their files.
func FitApplication(s *setup.Setup, youngTopicBytes string) {
	s.SetKey("youngTopicBytes", youngTopicBytes)
	s.NamesrvFiles = true
}

// subscriberApp is the application of a run.
type subscriberApp struct {
	*Client
	applicationKind
	client    *wire.Client // of its push consumers
	selectors bool         // its filters are SQL92 expressions
	topics    []string
	processes []*process
	rollout   rollout
	producer  producer
	judge     checker.Subscriptions
	finished  []finishedBatch
	starts    int  // of processes with a tag of their own
	draining  bool // later acknowledgements are not judged
}

// process is one place for a process of the application.
type process struct {
	consumer
	subscriber string  // whom its deliveries count for
	release    release // nil until its first start
	running    bool
}

// consumer is the client in a process. It keeps nothing from one start to the next.
type consumer interface {
	start(r release)
	stop()
}

const applicationGroup = "drill-application"

// drawApplication makes the first draws of the workload's source.
func drawApplication(rnd *prng.Source, s *setup.Setup) (kind applicationKind, selectors bool) {
	name := setup.Pick(rnd, drawnKinds...)
	if s.Is(ApplicationKinds()...) {
		name = s.Variant
	}
	takesSelectors := !slices.ContainsFunc(s.View().Brokers(), func(o *broker.Options) bool { return !o.EnablePropertyFilter })
	return applicationKinds[slices.Index(ApplicationKinds(), name)], rnd.Chance(1, 4) && takesSelectors && name != OwnFilters
}

func startApplication(c *Client) {
	a := &subscriberApp{Client: c}
	a.applicationKind, a.selectors = drawApplication(c.Rnd, c.Setup)
	a.client = setup.Pick(sourceOf(c.Seed, setup.PushClientsOption), pushClientsOf(c.Setup, wire.Java5)...)
	if a.client.LacksSelectors && !a.pops {
		a.selectors = false
	}
	a.topics = []string{ordersTopic}
	if slices.Contains(a.changes, topicChanges[0]) {
		a.topics = append(a.topics, refundsTopic)
	}
	for i := range a.applicationKind.processes {
		a.processes = append(a.processes, a.newProcess(i))
	}
	a.rollout.target = firstRelease
	c.World.Observe(newSubscriptionWatch(a))
	a.startProducer()
	a.keepDeploying()
	if a.fifo {
		a.watchQueueList()
	}
	if a.concurrent {
		a.flagGroupLater()
	}
	c.Drain = a.drain
}

// flagGroupLater sets the group's FIFO flag at a drawn time, which may lie after the run's end. Errors are ignored.
func (a *subscriberApp) flagGroupLater() {
	const latest = 10 * time.Second
	group := wire.NewSubscriptionGroup(applicationGroup)
	group.ConsumeMessageOrderly = true
	a.After(time.Duration(sourceOf(a.Seed, "fifo flag").Between(0, int64(latest))), func() {
		if a.Healing || a.Load.Stopped {
			return
		}
		for i := range a.brokerGroups() {
			a.askOnce(a.addressOf(i, 0), sealed(groupUpdate(group)), func(*wire.Frame) {})
		}
	})
}

func (a *subscriberApp) newProcess(number int) *process {
	name := ApplicationWorkload + strconv.Itoa(number)
	p := &process{subscriber: applicationGroup}
	if a.broadcasts {
		p.subscriber = name
	}
	if a.pops {
		p.consumer = newPopConsumer(a, name)
	} else {
		p.consumer = newPushProcess(a, name, p.subscriber)
	}
	return p
}

// upTo draws a time. A healed world does not wait for slow handlers.
func (a *subscriberApp) upTo(d time.Duration) time.Duration {
	if a.Healing {
		return 0
	}
	return time.Duration(a.Rnd.Between(0, int64(d)))
}
