package workload

import (
	"fmt"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// A dialogue is a list of requests whose answers follow from the earlier ones. It is held again and again under
// faults, and once more as the workload's probe.
//
// Under faults any request may be refused, which ends the dialogue. A wrong answer is a finding if nothing has
// disturbed the servers since the dialogue began, in the probe too. The probe also demands the right answer to
// every request in the end. Its attempts all make the same draws, so a request that never works cannot drop out.
type dialogue struct {
	servers   []string // whose state the answers show
	exchanges []exchange
}

// exchange is one step of a dialogue. It calls done at most once.
type exchange struct {
	about string
	start func(done func(outcome))
}

// outcome is how an exchange has ended. Without a problem, it has had the right answer.
type outcome struct {
	refused bool // the server has not done it, or does not know yet
	problem string
	// registers says that the request was a heartbeat. Later answers may depend on it, until it expires.
	registers bool
}

func notYet(why string) outcome { return outcome{refused: true, problem: why} }

// differs is the outcome of an answer that must say want.
func differs[T comparable](got, want T) outcome {
	if got == want {
		return outcome{}
	}
	return outcome{problem: fmt.Sprintf("it says %v, and should say %v", got, want)}
}

// DialogueHeld marks a dialogue that has reached its end before the healing.
const DialogueHeld = "dialogue held under faults"

// dialoguePeriod is the mean time between two dialogues of a workload.
const dialoguePeriod = 8 * time.Second

// dialoguePatience is how long an exchange may take before the next dialogue begins.
const dialoguePatience = answerTimeout + time.Second

// withDialogue makes a workload of the dialogues that a function draws. That gets the first group's master.
func withDialogue(w Workload, begin func(c *Client) func(master string) dialogue) Workload {
	fits := w.SetUp
	w.SetUp = func(rnd *prng.Source, s *setup.Setup) bool { // most of a dialogue's paths need no rare fault
		if fits != nil {
			return fits(rnd, s)
		}
		return rnd.Chance(1, 2)
	}
	w.Start = func(c *Client) {
		c.talk = &talk{Client: c, draw: begin(c)}
		c.Every(dialoguePeriod, c.talk.begin)
	}
	w.Probe = func(p *probe) { p.talk.probe(p) }
	return w
}

// talk holds one workload's dialogues, one at a time.
type talk struct {
	*Client
	draw       func(master string) dialogue
	current    int   // counts the dialogues
	busyUntil  int64 // the current one may still get an answer
	unanswered int   // exchanges of all dialogues
	// probeRnd is the random source as the probe's first attempt has found it. It is nil until then.
	probeRnd *prng.Source
}

func (t *talk) begin() {
	master := t.One("@master/a")
	if t.Healing || master == "" || t.World.Now() < t.busyUntil {
		return
	}
	exchanges := t.drawJudged(master)
	own := t.current
	var next func(i int)
	next = func(i int) {
		if i == len(exchanges) {
			t.Mark(DialogueHeld)
			return
		}
		t.busyUntil = t.World.Now() + int64(dialoguePatience)
		exchanges[i].start(func(o outcome) {
			if own != t.current {
				return
			}
			t.busyUntil = 0
			if o.problem == "" {
				next(i + 1)
			}
		})
	}
	next(0)
}

// drawJudged draws the next dialogue. Its exchanges report each wrong answer that no fault explains.
func (t *talk) drawJudged(master string) (judged []exchange) {
	t.current++
	own, began, d := t.current, t.World.Now(), t.draw(master)
	epoch, _ := t.Judge.Serving(master)
	alone := t.unanswered == 0 // a request of an earlier dialogue may arrive at any time
	registered := int64(0)     // when the first heartbeat was sent
	for _, x := range d.exchanges {
		judged = append(judged, exchange{x.about, func(done func(outcome)) {
			t.unanswered++
			asked := t.World.Now()
			x.start(func(o outcome) {
				t.unanswered--
				calm := alone && own == t.current && t.undisturbed(d.servers, began) && t.stillLeads(master, epoch)
				skip := o.refused || !calm || t.mayBeForgotten(master, registered)
				if !t.Judge.Checks.Skips(checker.DialogueAnswer, skip) && o.problem != "" {
					t.Fail(t.workload.Name, "wrong-answer", "%s: %s", x.about, o.problem)
				}
				if o.registers && registered == 0 {
					registered = asked
				}
				done(o)
			})
		}})
	}
	return judged
}

// mayBeForgotten reports that lost packets have drawn a dialogue out for so long that its first heartbeat may have
// expired. An answer that follows no heartbeat has no such excuse.
func (t *talk) mayBeForgotten(master string, registered int64) bool {
	return registered != 0 && time.Duration(t.World.Now()-registered) >= t.Setup.View().Broker(master).ClientExpiry
}

func (t *talk) undisturbed(servers []string, since int64) bool {
	return !slices.ContainsFunc(servers, func(name string) bool { return t.Truth.Troubled(name, since) })
}

func (t *talk) stillLeads(master string, epoch ha.MasterEpoch) bool {
	own, _ := t.Judge.Serving(master)
	newest, _ := t.Truth.Newest(setup.GroupName(0))
	return epoch != 0 && own == epoch && newest <= epoch
}

// probe is left out where a user's files may rule out any of the requests.
func (t *talk) probe(p *probe) {
	if p.failure != "" || t.Setup.FromFiles() {
		return
	}
	if t.probeRnd == nil {
		t.probeRnd = new(*t.Rnd)
	}
	*t.Rnd = *t.probeRnd
	for _, x := range t.drawJudged(t.One("@master/a")) {
		open := p.failure == ""
		if !open {
			return
		}
		x.start(func(o outcome) {
			p.expect(!open || o.problem == "", "%s: %s", x.about, o.problem)
			open = false
		})
		p.World.RunWhile(p.World.Now()+int64(max(p.timeout, dialoguePatience)), func() bool { return open })
		if open {
			p.expect(false, "%s: there is no answer", x.about)
			p.timeout, open = min(2*p.timeout, setup.LongestWait), false
		}
	}
}

// party is a client and the address that it talks to.
type party struct {
	*Client
	addr string
}

// asks is an exchange of one request, which is made only when its turn has come.
func (p party) asks(about string, request func() wire.Frame, judge func(answer *wire.Frame) outcome) exchange {
	return exchange{about, func(done func(outcome)) {
		p.askOnce(p.addr, sealed(request()), func(answer *wire.Frame) { done(judge(answer)) })
	}}
}

// gets demands a success that says the right thing.
func (p party) gets(about string, f wire.Frame, judge func(answer *wire.Frame) outcome) exchange {
	return p.asks(about, func() wire.Frame { return f }, ifSuccess(judge))
}

// does demands a success.
func (p party) does(about string, f wire.Frame) exchange {
	x := p.asks(about, func() wire.Frame { return f }, anySuccess)
	if f.Head.Code == wire.ReqHeartbeat {
		return registering(x)
	}
	return x
}

// registering marks an exchange by which a client becomes known to a broker.
func registering(x exchange) exchange {
	return exchange{x.about, func(done func(outcome)) {
		x.start(func(o outcome) {
			o.registers = true
			done(o)
		})
	}}
}

var anySuccess = ifSuccess(func(*wire.Frame) outcome { return outcome{} })

func refusalOf(answer *wire.Frame) outcome {
	return notYet("it gets " + wire.ResponseName(answer.Head.Code) + ": " + answer.Head.Remark)
}

func ifSuccess(judge func(*wire.Frame) outcome) func(*wire.Frame) outcome {
	return func(answer *wire.Frame) outcome {
		if answer.Head.Code != wire.CodeSuccess {
			return refusalOf(answer)
		}
		return judge(answer)
	}
}

// some draws n of the exchanges.
func some(c *Client, n int, all ...exchange) (drawn []exchange) {
	for range n {
		drawn = append(drawn, setup.Pick(c.Rnd, all...))
	}
	return drawn
}

// brokerParty talks to a broker's own port.
func brokerParty(c *Client, broker string) party {
	return party{c, setup.Addr(broker, setup.BrokerPort)}
}

// sealed gives a request a checksum, because a damaged one would rightly get another answer.
func sealed(f wire.Frame) wire.Frame {
	wire.Seal(&f)
	return f
}
