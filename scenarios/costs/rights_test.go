package costs

import (
	"fmt"
	"hash/maphash"
	"reflect"
	"strings"
	"testing"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

const wrongSecret = "a wrong secret"

// unknownCode is a request that no daemon serves.
const unknownCode = 31_999

// Every request and gRPC method with a wrong signature is denied with nothing but the denial, and leaves
// the memory of every daemon as it was. The stranger uses the connection and the client id of a real client.
// It also sends each variant, because a field may choose another path through the checks.
func TestWrongSignatureChangesNothingAndRevealsNothing(t *testing.T) {
	all := requests(t)
	c := newCluster(t, true)
	right := c.addFixtures()
	wrong := *right
	wrong.secret = wrongSecret
	byPort, checked := map[port][]request{}, 0
	for _, r := range all {
		if at := (port{r.addr, strings.HasPrefix(r.name, "grpc/")}); !r.public {
			byPort[at] = append(byPort[at], r)
		}
	}
	for _, at := range []port{{brokerAddr, false}, {namesrvAddr, false}, {controllerAddr, false}, {proxyAddr, false}, {lookupAddr, false}, {lookupAddr, true}} {
		guarded := byPort[at]
		checked += len(guarded)
		k := c.connect(at.addr)
		k.beginSession(all, right, at.forCalls)
		k.secret = wrongSecret
		counters := k.countersOfRefusals(all, &wrong, at.forCalls)
		before := c.memory(false)
		for _, r := range guarded {
			k.checkDenial(t, r.name, r.ordinary(&wrong, 0))
			for _, v := range r.variants {
				smallest := v.sizes[len(v.sizes)-1] // a larger one may be refused for its size
				k.checkDenial(t, r.name+" "+v.name, v.make(&wrong, 0, smallest))
			}
			var changed []string
			before, changed = c.changesSince(before, counters)
			if len(changed) > 0 {
				t.Errorf("%s has changed %d values, such as %v", r.name, len(changed), changed[:min(len(changed), 3)])
			}
		}
	}
	if checked < 200 {
		t.Errorf("only %d requests need a signature", checked)
	}
}

// port is a kind of connection.
type port struct {
	addr     string
	forCalls bool
}

// checkDenial wants an answer that has nothing but the refusal, and what the request itself has said.
func (k *client) checkDenial(t *testing.T, name string, request frame) {
	t.Helper()
	const tagAndLength = 2
	got := k.askAtOnce(request)
	if request.IsCall() && !refused(got, true) && got == k.cluster.refusalOfLoneProxy(request) {
		return
	}
	echoed := len(got.extra) > tagAndLength && strings.Contains(string(request.Body), got.extra[tagAndLength:])
	if !refused(got, request.IsCall()) || (got.extra != "" && !echoed) {
		t.Errorf("%s: the answer is %+v", name, got)
	}
}

// refusalOfLoneProxy is what a proxy that knows no cluster says to a malformed call. That reveals nothing.
func (c *cluster) refusalOfLoneProxy(call frame) outcome {
	lone := &cluster{t: c.t, now: c.now}
	lone.addProxy()
	lone.daemon("proxy").boot()
	got := lone.connect(lookupAddr).askAtOnce(call)
	if got == unanswered || got.code == wire.CodeSuccess {
		return notAFrame
	}
	return got
}

// The comparison of memory would notice what a wrong secret once did.
func TestRightSignatureChangesTheMemory(t *testing.T) {
	all := requests(t)
	c := newCluster(t, true)
	f, k := c.addFixtures(), c.connect(lookupAddr)
	k.beginSession(all, f, true)
	wrong := *f
	wrong.secret = wrongSecret
	counters, before := k.countersOfRefusals(all, &wrong, true), c.memory(false)
	k.askAtOnce(named(all, "grpc/NotifyClientTermination").ordinary(f, 0))
	_, changes := c.changesSince(before, counters)
	if changed := strings.Join(changes, " "); !strings.Contains(changed, "proxy.calls") || !strings.Contains(changed, "broker.") {
		t.Errorf("the end of a session has changed only %s", changed)
	}
}

func named(all []request, name string) request {
	for _, r := range all {
		if r.name == name {
			return r
		}
	}
	panic("no request " + name)
}

// refused allows the refusals that depend on the request alone.
func refused(got outcome, isCall bool) bool {
	if isCall {
		return got.code == int32(pb.Code_UNAUTHORIZED) || got.code == int32(wire.CallNotServed)
	}
	forServers := got.code == wire.CodeRequestCodeNotSupported && strings.HasPrefix(got.text, "this is a proxy")
	return forServers || (got.code == wire.CodeNoPermission && strings.HasPrefix(got.text, acl.DeniedRemark))
}

// askAtOnce lets no time pass, so that nothing but the request can change a daemon.
func (k *client) askAtOnce(f frame) outcome {
	k.last = unanswered
	k.post(f)
	k.cluster.pass(0)
	return k.last
}

// beginSession gives a real client all that a stranger could disturb.
func (k *client) beginSession(all []request, f *fixtures, isCall bool) {
	names := []string{"broker/34", "broker/41"}
	if isCall {
		names = []string{"grpc/Telemetry", "grpc/Heartbeat", "grpc/SendMessage", "grpc/ReceiveMessage", "grpc/ReceiveMessage", "grpc/ReceiveMessage"}
	}
	for _, name := range names {
		k.ask(named(all, name).ordinary(f, 0))
	}
}

// countersOfRefusals finds the numbers that any refusal changes, with requests that no daemon serves.
func (k *client) countersOfRefusals(all []request, wrong *fixtures, isCall bool) map[uint64]bool {
	nothing := []frame{wire.NewRequest(unknownCode, 0, nil, nil)}
	if isCall {
		nothing = []frame{named(all, "grpc/SyncLiteSubscription").ordinary(wrong, 0)}
		nothing[0].Head.Ext.Set("clientId", "another")
	} else if k.end.other.peer.Local == lookupAddr {
		nothing = append(nothing, wire.NewRequest(wire.ReqGetConsumerConnections, 0, nil, nil))
	}
	counters := map[uint64]bool{}
	for round := range 2 { // the first may open connections
		before := k.cluster.memory(false)
		for _, f := range nothing {
			k.askAtOnce(f)
		}
		for at, v := range k.cluster.memory(false).values {
			if round > 0 && v.number && before.values[at] != v {
				counters[at] = true
			}
		}
	}
	return counters
}

// snapshot is every value that the machines can reach, by the hash of its path.
type snapshot struct {
	values map[uint64]value
	paths  map[uint64]string // nil unless they are wanted
	seen   map[pointer]bool
}

type value struct {
	content uint64
	number  bool
}

type pointer struct {
	to uintptr
	of reflect.Type
}

var seed = maphash.MakeSeed()

func (c *cluster) memory(withPaths bool) *snapshot {
	s := &snapshot{values: make(map[uint64]value, 1<<12), seen: map[pointer]bool{}}
	if withPaths {
		s.paths = map[uint64]string{}
	}
	for _, d := range c.daemons {
		s.walk(reflect.ValueOf(d.machine), s.below(path{}, d.name))
	}
	return s
}

// changesSince names the values that are new, gone or different, except for counters.
func (c *cluster) changesSince(before *snapshot, counters map[uint64]bool) (after *snapshot, changed []string) {
	after = c.memory(false)
	var places []uint64
	for at, v := range after.values {
		if old, known := before.values[at]; (!known || old != v) && !counters[at] {
			places = append(places, at)
		}
	}
	for at := range before.values {
		if _, kept := after.values[at]; !kept {
			places = append(places, at)
		}
	}
	if len(places) > 0 {
		after = c.memory(true)
	}
	for _, at := range places {
		changed = append(changed, after.paths[at])
	}
	return after, changed
}

type path struct {
	hash uint64
	text string
}

func (s *snapshot) below(p path, step string) path {
	next := path{hash: maphash.Comparable(seed, [2]uint64{p.hash, maphash.String(seed, step)})}
	if s.paths != nil {
		next.text = p.text + step + "."
	}
	return next
}

func (s *snapshot) note(p path, v value) {
	s.values[p.hash] = v
	if s.paths != nil {
		s.paths[p.hash] = p.text
	}
}

// walk notes a pointer's target where it first meets it. It leaves out zeros, a signer's scratch space,
// and protobuf's registry of types, which fills on first use.
func (s *snapshot) walk(v reflect.Value, p path) {
	switch kind := v.Kind(); {
	case v.IsZero(), strings.HasPrefix(v.Type().PkgPath(), "google.golang.org/protobuf/internal"):
	case kind == reflect.Pointer:
		at := pointer{v.Pointer(), v.Type()}
		s.note(p, value{content: uint64(at.to)})
		if !s.seen[at] && v.Type() != reflect.TypeFor[*acl.Signer]() {
			s.seen[at] = true
			s.walk(v.Elem(), path{hash: maphash.Comparable(seed, at), text: p.text}) // the order of a map must not change its path
		}
	case kind == reflect.Interface:
		s.walk(v.Elem(), p)
	case kind == reflect.Struct:
		for n, name := range fieldNames(v.Type()) {
			s.walk(v.Field(n), s.below(p, name))
		}
	case kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		s.note(p, value{content: maphash.Bytes(seed, v.Bytes())})
	case kind == reflect.Slice, kind == reflect.Array:
		for n := range v.Len() {
			s.walk(v.Index(n), path{p.hash*31 + uint64(n) + 1, p.text})
		}
	case kind == reflect.Map:
		for entries := v.MapRange(); entries.Next(); {
			at := s.below(p, fmt.Sprint(entries.Key()))
			s.note(s.below(at, "key"), value{content: 1})
			s.walk(entries.Value(), at)
		}
	case kind == reflect.String:
		s.note(p, value{content: maphash.String(seed, v.String())})
	case kind == reflect.Bool:
		s.note(p, value{content: 1})
	case v.CanInt():
		s.note(p, value{uint64(v.Int()), true})
	case v.CanUint():
		s.note(p, value{v.Uint(), true})
	}
}

var namesOfFields = map[reflect.Type][]string{}

func fieldNames(t reflect.Type) []string {
	if namesOfFields[t] == nil {
		for f := range t.Fields() {
			namesOfFields[t] = append(namesOfFields[t], f.Name)
		}
	}
	return namesOfFields[t]
}
