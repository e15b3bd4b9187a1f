package model

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/node/wire"
	"lockstep/sim/testbed/script"
)

// Exchange is one request at one server, and its answer.
type Exchange struct {
	*Model
	*process
	row *Row
	id  requestID

	request wire.Frame // saves an allocation for Request

	Request, Answer *wire.Frame
	// Asked is when the request reached the server, and Answered when the answer left it.
	Asked, Answered int64
	// Number rises with each request of the run. Until is that of the last one before the answer.
	Number, Until int
	// PassedOn says that the server has made the same request of another. Heard has the answers that it got.
	PassedOn bool
	Heard    []*wire.Frame

	servedAt   int64 // when it has heard a success that can answer no other request
	overlapped bool  // see noteOverlap

	atBroker
	atController
	expected expectation // at a name server
	streams  bool        // a gRPC call has had an answer, and goes on
	verdict
}

// verdict is what one call of Row.Allows has found.
type verdict struct {
	explained bool   // the answer is a refusal that has a cause
	problem   string // the first thing that is wrong
	skipped   bool   // the model cannot know
	firm      bool   // the problem stands whatever the tables are
	// readTables says that the verdict rests on tables which the disk may not have yet.
	readTables bool
}

func (x *Exchange) answer(f *wire.Frame) {
	x.Answer, x.Answered, x.Until = f, x.world.Now(), x.arrivals
	if x.broker != nil {
		if slices.ContainsFunc(x.Heard, x.relays) {
			return
		}
		x.leaveBroker()
	}
	x.decide()
	if x.problem != "" && x.readTables && !x.skipped && !x.firm {
		x.Answer = keep(f)
		x.doubted = append(x.doubted, x)
		return
	}
	x.conclude()
}

func (x *Exchange) decide() {
	x.verdict = verdict{}
	x.row.Allows(x)
	if x.broker != nil {
		x.needsStore()
	}
}

func (x *Exchange) conclude() {
	if x.judge.Checks.Skips(checker.ModelAnswer, x.skipped && !x.firm) || x.problem == "" {
		return
	}
	if name := wire.RequestName(x.Request.Head.Code); x.counts(name) {
		x.failAs(x.kind, "%s answers %s at %s with %s: %s",
			x.name, describe(name, x.Request), script.Instant(x.Answered), describe(wire.ResponseName(x.Answer.Head.Code), x.Answer), x.problem)
	}
}

// failAs reports a wrong answer under the rule of its kind of server.
func (m *Model) failAs(kind *Server, format string, args ...any) {
	switch kind {
	case namesrvs:
		m.fail("answer", "wrong-namesrv", format, args...)
	case controllers:
		m.fail("answer", "wrong-controller", format, args...)
	case proxies:
		m.fail("answer", "wrong-proxy", format, args...)
	default:
		m.fail("answer", "wrong", format, args...)
	}
}

// writeDelay is how long a working disk may lack what its broker has appended.
const writeDelay = time.Second

// judgeAgain compares an answer with the tables on the disk once more, and reports whether that has settled it.
func (x *Exchange) judgeAgain() bool {
	x.decide()
	x.SkipIf(x.problem != "" && x.broker.changes != x.changesThen) // it may have dropped what it had not written
	const batchesAhead = 3
	lately := x.world.Now() - int64(writeDelay)
	busy := x.world.Busy(x.name) || x.world.DiskBacklog([]string{x.name}) > 0 || x.broker.failedAt > lately
	stalled := x.truth.Troubled(x.name, lately) && x.broker.writes < x.writesThen+batchesAhead
	mayLag := x.Answered > lately || busy || stalled
	if x.problem != "" && !x.skipped && mayLag {
		return false
	}
	x.conclude()
	return true
}

// givenUp reports a request that needs no answer any more, or that has waited too long for one.
func (x *Exchange) givenUp() bool {
	if !x.connected(x.name, x.id.session) {
		return true
	}
	const leastPatience = time.Second
	waited := time.Duration(x.world.Now() - x.Asked)
	if waited < leastPatience || x.streams || x.kind.patience == nil {
		return false
	}
	limit := x.kind.patience(x)
	if limit == 0 || waited <= limit || x.truth.Troubled(x.name, x.world.Now()-int64(limit)) {
		return false
	}
	x.late(x.name, "an answer to "+describe(wire.RequestName(x.Request.Head.Code), x.Request), x.Asked+int64(limit))
	return true
}

// describe prints a frame for a finding.
func describe(name string, f *wire.Frame) string {
	const longest = 200
	var parts []string
	for _, field := range f.ExtFields() {
		parts = append(parts, fmt.Sprintf("%s=%s", field.Key, printable(field.Value, longest/4)))
	}
	if f.Head.Response() && f.Head.Code != wire.CodeSuccess && f.Head.Remark != "" {
		parts = append(parts, fmt.Sprintf("%.*q", longest, f.Head.Remark))
	}
	switch {
	case len(f.Body) > 0 && (f.Body[0] == '{' || f.Body[0] == '['):
		parts = append(parts, printable(string(f.Body), longest))
	case len(f.Body) > 0:
		parts = append(parts, fmt.Sprintf("%d bytes", len(f.Body)))
	}
	return name + "(" + strings.Join(parts, " ") + ")"
}

func printable(text string, limit int) string {
	if len(text) > limit {
		text = text[:limit] + "…"
	}
	return strings.Map(func(r rune) rune { return max(r, ' ') }, strings.ToValidUTF8(text, "?"))
}

// Wrong says what is wrong with the answer, and what was allowed. Only the first call counts.
func (x *Exchange) Wrong(format string, args ...any) {
	if x.problem == "" {
		x.problem = fmt.Sprintf(format, args...)
	}
}

// Malformed is Wrong for an answer that no state allows. It counts also if SkipIf holds.
func (x *Exchange) Malformed(format string, args ...any) {
	x.problem, x.firm = fmt.Sprintf(format, args...), true
}

// atOnce judges by what the model knows only as the answer leaves, such as the connections. Its findings are firm.
func (x *Exchange) atOnce(judge func()) {
	if x.world.Now() != x.Answered || x.firm {
		return
	}
	earlier := x.problem
	x.problem = ""
	judge()
	x.firm = x.problem != ""
	x.problem = cmp.Or(x.problem, earlier)
}

// SkipIf counts the answer as not judged if a condition holds, and returns the condition.
func (x *Exchange) SkipIf(unknown bool) bool {
	x.skipped = x.skipped || unknown
	return unknown
}

// Fact says whether something has held during an exchange: at some instant, and at all of them.
type Fact struct{ Ever, Always bool }

// Known is a fact that does not change.
func Known(holds bool) Fact { return Fact{holds, holds} }

// Maybe is a fact that can hold only under a condition, and need not.
func Maybe(condition bool) Fact { return Fact{Ever: condition} }

// Not is the opposite.
func (f Fact) Not() Fact { return Fact{!f.Always, !f.Ever} }

// And may say Ever although the two have held at different instants.
func (f Fact) And(g Fact) Fact { return Fact{f.Ever && g.Ever, f.Always && g.Always} }

// Or may deny Always although one of the two has held at each instant.
func (f Fact) Or(g Fact) Fact { return Fact{f.Ever || g.Ever, f.Always || g.Always} }

// Holds is the fact that a test is true of something which has had these values.
func Holds[T any](values []T, test func(T) bool) Fact {
	f := Fact{Always: len(values) > 0}
	for _, v := range values {
		holds := test(v)
		f.Ever, f.Always = f.Ever || holds, f.Always && holds
	}
	return f
}

// RefusesIf names a cause of a refusal. The code is allowed if the cause has ever held, and a success is wrong if it has always held.
func (x *Exchange) RefusesIf(cause Fact, code int32, why string) {
	switch got := x.Answer.Head.Code; {
	case got == code && cause.Ever:
		x.explained = true
	case got == wire.CodeSuccess && cause.Always:
		x.Wrong("allowed is only a refusal, because %s", why)
	}
}

func (x *Exchange) refusesMalformed() {
	if x.Answer.Head.Code == wire.CodeSuccess {
		x.Malformed("allowed is only a refusal, because the request is malformed")
	}
}

// Succeeded reports whether the answer is a success. A refusal is wrong unless RefusesIf or the server's state explains it.
func (x *Exchange) Succeeded() bool {
	if x.Answer.Head.Code == wire.CodeSuccess {
		return true
	}
	if !x.explained && (x.kind.unable == nil || !x.kind.unable(x)) {
		x.Wrong("nothing explains this refusal")
	}
	return false
}

// Header returns the header of a success.
func Header[H any](x *Exchange) (h H, ok bool) {
	if !x.Succeeded() {
		return h, false
	}
	if err := x.Answer.Header(&h); err != nil {
		x.Malformed("its header does not decode: %v", err)
		return h, false
	}
	return h, true
}

// Body returns the JSON body of a success.
func Body[B any](x *Exchange) (body B, ok bool) {
	if !x.Succeeded() {
		return body, false
	}
	if err := wire.UnmarshalBody(x.Answer.Body, &body); err != nil || len(x.Answer.Body) == 0 {
		x.Malformed("its body does not decode: %v", err)
		return body, false
	}
	return body, true
}

// OneOf demands that a part of the answer has one of some values.
func OneOf[T any](x *Exchange, what string, got T, allowed ...T) {
	if !slices.ContainsFunc(allowed, func(v T) bool { return reflect.DeepEqual(got, v) }) {
		x.Wrong("%s is %+v, and allowed is %s", what, got, printable(fmt.Sprintf("%+v", allowed), 400))
	}
}

// among is a quicker OneOf for values that can be compared.
func among[T comparable](x *Exchange, what string, got T, allowed ...T) {
	if !slices.Contains(allowed, got) {
		OneOf(x, what, got, allowed...)
	}
}

// Is is OneOf for a single value that can be compared.
func Is[T comparable](x *Exchange, what string, got, want T) {
	if got != want {
		x.Wrong("%s is %+v, and allowed is %+v", what, got, want)
	}
}

// Span is the numbers from Least to Most.
type Span struct{ Least, Most int64 }

// Has reports whether a number lies in the span.
func (s Span) Has(n int64) bool { return s.Least <= n && n <= s.Most }

// Within demands that a number of the answer lies in a span.
func (x *Exchange) Within(what string, got int64, allowed Span) {
	if !allowed.Has(got) {
		x.Wrong("%s is %d, and allowed is %d to %d", what, got, allowed.Least, allowed.Most)
	}
}

// Lists demands that a list has all that it must, nothing but what it may, and nothing twice.
func Lists[T cmp.Ordered](x *Exchange, what string, got, must, may []T) {
	for _, v := range must {
		if !slices.Contains(got, v) {
			x.Wrong("%s lacks %v", what, v)
		}
	}
	for i, v := range got {
		if slices.Contains(got[:i], v) || !slices.Contains(may, v) && !slices.Contains(must, v) {
			x.Wrong("%s has %v too often or without a cause; allowed is %s", what, v, printable(fmt.Sprint(may), 400))
		}
	}
}
