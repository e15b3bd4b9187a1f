package setup

import (
	"fmt"
	"slices"
	"strconv"

	"lockstep/internal/properties"
	"lockstep/node/broker"
	"lockstep/node/controller"
	"lockstep/node/namesrv"
	"lockstep/node/proxy"
	"lockstep/storage"
)

// View holds each node's options as its daemon has parsed them. Generators, workloads, judges and assertions
// ask it, so that no spelling of a value and no line for a single node escapes them. They must not change it.
type View struct {
	of          *Setup
	brokers     []member // a classic broker has the options of its first role
	controllers []controller.Options
	proxies     []proxy.Options
	segments    []int64 // each broker's mappedFileSizeCommitLog before it is scaled
	refusal     error   // of the first node that would not start
}

// Setting is a key with its value, such as "messageIndexEnable=false". It is empty if no node has what was asked for.
type Setting string

// View returns the nodes' options, as Resolve has kept them or else afresh. A copy of a setup may have been changed,
// so it does not use the view that its original keeps.
func (s *Setup) View() *View {
	if s.view != nil && s.view.of == s {
		return s.view
	}
	return s.parse()
}

// parse reads the file of each node once.
func (s *Setup) parse() *View {
	v := &View{of: s, brokers: make([]member, 0, s.Groups*s.Brokers())}
	note := func(node string, err error) {
		if err != nil && v.refusal == nil {
			v.refusal = fmt.Errorf("%s: %w", node, err)
		}
	}
	for g := range s.Groups {
		for i, node := range s.brokerNodes(g) {
			f := s.brokerText(g, node, i == 0)
			v.segments = append(v.segments, segmentOf(f))
			b, err := s.readBroker(f)
			note(node, err)
			v.brokers = append(v.brokers, member{node, b.Options})
		}
	}
	for i := range s.Controllers + s.Spares() {
		o, err := s.readController(i)
		note(ControllerNode(i), err)
		v.controllers = append(v.controllers, o)
	}
	for _, node := range s.ProxyNodes() {
		v.proxies = append(v.proxies, s.ProxyOptions(node))
	}
	return v
}

// segmentOf is the size of a segment under a broker's file.
func segmentOf(f *properties.File) int64 {
	if size, err := strconv.ParseInt(f.Value(segmentKey), 10, 64); err == nil {
		return size
	}
	return broker.DefaultOptions().MappedFileSizeCommitLog
}

// Broker returns the options of one broker. A node that a drill has added counts as one of the first group.
func (v *View) Broker(node string) *broker.Options {
	for i := range v.brokers {
		if v.brokers[i].name == node {
			return &v.brokers[i].options
		}
	}
	return new(v.of.BrokerOptions(0, node))
}

// Proxy returns the options of one proxy.
func (v *View) Proxy(node string) *proxy.Options {
	if i := slices.Index(v.of.ProxyNodes(), node); i >= 0 {
		return &v.proxies[i]
	}
	return new(v.of.ProxyOptions(node))
}

// Namesrv returns the options of one name server.
func (v *View) Namesrv(node string) namesrv.Options { return v.of.NamesrvOptions(node) }

// Brokers lists the options of all brokers.
func (v *View) Brokers() (all []*broker.Options) {
	for i := range v.brokers {
		all = append(all, &v.brokers[i].options)
	}
	return all
}

// Masters lists the options that a master can have. A classic slave that is promoted gets the master's file.
func (v *View) Masters() []*broker.Options {
	return slices.DeleteFunc(v.Brokers(), func(o *broker.Options) bool { return !mayLead(o) })
}

// BrokerWith returns a key's setting at the first broker that matches.
func (v *View) BrokerWith(key string, matches func(*broker.Options) bool) Setting {
	return firstWith(v.Brokers(), key, matches)
}

// MasterWith is BrokerWith for the brokers that can be master.
func (v *View) MasterWith(key string, matches func(*broker.Options) bool) Setting {
	return firstWith(v.Masters(), key, matches)
}

// ControllerWith is BrokerWith for the controllers.
func (v *View) ControllerWith(key string, matches func(*controller.Options) bool) Setting {
	return firstWith(pointers(v.controllers), key, matches)
}

// ProxyWith is BrokerWith for the proxies.
func (v *View) ProxyWith(key string, matches func(*proxy.Options) bool) Setting {
	return firstWith(pointers(v.proxies), key, matches)
}

// CleansForcibly names the setting under which a broker whose disk fills up deletes segments of any age.
func (v *View) CleansForcibly() Setting {
	return v.BrokerWith("cleanFileForciblyEnable", func(o *broker.Options) bool { return o.CleanFileForciblyEnable })
}

// WithoutChecksums names the setting under which a checksum covers only a record's body.
func (v *View) WithoutChecksums() Setting {
	return v.BrokerWith("enabledAppendPropCRC", func(o *broker.Options) bool { return !o.EnabledAppendPropCRC })
}

// ChecksumRule is how a judge verifies the brokers' records.
func (v *View) ChecksumRule() storage.PropCRCRule {
	for i := range v.brokers {
		if !v.brokers[i].options.EnabledAppendPropCRC {
			return storage.PropCRCPresent
		}
	}
	return storage.PropCRCRequired
}

// daemonOptions are the options of a daemon that reads the user's settings.
type daemonOptions interface {
	broker.Options | controller.Options | proxy.Options
}

func pointers[O daemonOptions](nodes []O) (all []*O) {
	for i := range nodes {
		all = append(all, &nodes[i])
	}
	return all
}

func firstWith[O daemonOptions](nodes []*O, key string, matches func(*O) bool) Setting {
	i := slices.IndexFunc(nodes, matches)
	if i < 0 {
		return ""
	}
	return Setting(properties.FormatSome(nodes[i], func(k string) bool { return k == key })[0])
}
