package harness

import (
	"slices"
	"strconv"
	"strings"

	"lockstep/checker"
	"lockstep/node"
	"lockstep/node/proxy"
	"lockstep/node/wire"
	"lockstep/sim"
)

// ProxyPort answers route queries. The groups' ports follow it.
const ProxyPort = 8080

const maxProxies = 8

// ProxyNode is the node name of the i-th proxy, from 0.
func ProxyNode(i int) string { return "proxy" + strconv.Itoa(i+1) }

func isProxy(name string) bool { return strings.HasPrefix(name, "proxy") }

// ProxyNodes lists the proxies.
func (s *Setup) ProxyNodes() []string { return Names(s.Proxies, ProxyNode) }

// clientAddrs is the clients' namesrvAddr.
func (s *Setup) clientAddrs() []string {
	if s.Proxies == 0 {
		return s.namesrvAddrs()
	}
	return Names(s.Proxies, func(i int) string { return Addr(ProxyNode(i), ProxyPort) })
}

func (r *Run) addProxies() {
	for _, name := range r.Setup.ProxyNodes() {
		r.Add(sim.NodeSpec{Name: name, Boot: func(sim.Life) (node.Machine, sim.Doer, error) {
			o := proxy.DefaultOptions()
			o.BindAddress, o.Host, o.ListenPort = name, name, ProxyPort
			o.NamesrvAddr, o.Groups = r.Setup.namesrvAddrs(), Names(r.Setup.Groups, GroupName)
			m, err := proxy.New(o)
			return m, nil, err
		}})
	}
}

// explainResends allows one more copy for each resend that a proxy reported. A send that
// was refused gets none: it must not be in the log at all.
func (r *Run) explainResends() {
	for i := range r.Load.Ops {
		if op := &r.Load.Ops[i]; op.Kind == checker.Send && op.Status != checker.Refused {
			op.UnknownTries += r.Judge.resent[op.Key]
		}
	}
}

// answerID tells one answer to a send or pull from every other.
type answerID struct {
	send *wire.SendMessageResponse
	pull *wire.PullResponse
}

// heard notes an answer that a broker got from another one.
func (j *Judge) heard(to string, f *wire.Frame) {
	if id := (answerID{f.SendOK, f.PullOK}); id != (answerID{}) && f.Head.Code == wire.CodeSuccess && j.brokers[to] != nil {
		j.brokers[to].heard = append(j.brokers[to].heard, id)
	}
}

// forwards reports whether f is such an answer. It was judged when it left the master.
func (b *brokerSeen) forwards(f *wire.Frame) bool {
	before := len(b.heard)
	b.heard = slices.DeleteFunc(b.heard, func(id answerID) bool { return id == answerID{f.SendOK, f.PullOK} })
	return len(b.heard) < before
}

// Marks of what proxies and former masters did.
const (
	Forwarded = "answer forwarded"
	Resent    = "send resent by a proxy"
)

// OnProxiedSend does something once, when a proxy has passed the next send on.
func (r *Run) OnProxiedSend(do func(proxy, key string)) { r.Judge.hooks.proxied = do }

func (h *hooks) sent(from string, f *wire.Frame) {
	if do := h.proxied; do != nil && f.Send != nil && isProxy(from) {
		key := strings.Clone(keyOfSend(f))
		h.proxied = nil
		h.r.After(0, func() { do(from, key) })
	}
}
