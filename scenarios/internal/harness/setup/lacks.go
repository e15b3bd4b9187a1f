package setup

import (
	"reflect"
	"slices"

	"lockstep/node/broker"
)

// Lacks lists the settings that fix would change, as "NAME=VALUE". Of the daemons' keys it compares the parsed values.
func (s *Setup) Lacks(fix func(s *Setup)) (lacks []string) {
	want := *s
	want.Daemons = nil
	fix(&want)
	keys, have := want.Daemons, s.Options()
	want.Daemons = s.Daemons
	if want.All { // the count has no effect then
		want.Count = s.Count
	}
	for _, o := range want.Options() {
		if !slices.Contains(have, o) && !Given(derivedTimes(&broker.Options{}), o.Name) {
			lacks = append(lacks, o.Name+"="+o.Value)
		}
	}
	for _, o := range keys {
		with := *s
		with.SetKey(o.Name, o.Value)
		if !with.View().equal(s.View()) {
			lacks = append(lacks, o.Name+"="+o.Value)
		}
	}
	return lacks
}

func (v *View) equal(other *View) bool {
	return reflect.DeepEqual(v.brokers, other.brokers) && reflect.DeepEqual(v.controllers, other.controllers) && reflect.DeepEqual(v.proxies, other.proxies)
}
