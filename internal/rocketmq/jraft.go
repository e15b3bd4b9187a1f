package rocketmq

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"lockstep/internal/properties"
)

// MapJRaft rewrites a controller's file with controllerType=jRaft into the DLedger keys, and
// reports whether it did. Members are named n0, n1, … in the order of jRaftInitConf.
func MapJRaft(f *properties.File) (bool, error) {
	get := func(key, byDefault string) string {
		value, _ := f.Get(key)
		return cmp.Or(value, byDefault)
	}
	if kind := get("controllerType", "DLedger"); !strings.EqualFold(kind, "jRaft") {
		if !strings.EqualFold(kind, "DLedger") {
			f.Warnings = append(f.Warnings, fmt.Sprintf("%s: controllerType=%s is not jRaft, so the DLedger keys apply, as in Java", f.Where(f.Entry("controllerType")), kind))
		}
		return false, nil
	}
	peers := properties.List(get("jRaftInitConf", "localhost:9880,localhost:9881,localhost:9882"))
	addrs := properties.List(get("jRaftControllerRPCAddr", "localhost:9770,localhost:9771,localhost:9772"))
	self := get("jRaftServerId", "localhost:9880")
	index := slices.Index(peers, self)
	if index < 0 {
		return false, fmt.Errorf("%s: jRaftServerId=%s is not in jRaftInitConf; spell it the same in both", f.Name, self)
	}
	if len(peers) != len(addrs) {
		return false, fmt.Errorf("%s: jRaftInitConf lists %d controllers and jRaftControllerRPCAddr %d; list each in both, in the same order", f.Name, len(peers), len(addrs))
	}
	for i, addr := range peers {
		peers[i] = fmt.Sprintf("n%d-%s", i, addr)
	}
	f.Set("controllerDLegerGroup", get("jRaftGroupId", "jRaft-Controller"))
	f.Set("controllerDLegerPeers", strings.Join(peers, ";"))
	f.Set("controllerDLegerSelfId", fmt.Sprintf("n%d", index))
	f.Set("jRaftControllerRPCAddr", strings.Join(addrs, ";"))
	return true, nil
}
