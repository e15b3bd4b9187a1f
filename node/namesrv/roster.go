package namesrv

import (
	"slices"

	"lockstep/internal/ha"
	"lockstep/node/wire"
)

const (
	maxRosterStores   = 8 // store ids that are remembered of one group
	maxDormantRosters = 4
)

// roster has every broker group that has registered, by name, until an operator removes it.
// Routes list only the groups that run, so tools would skip a stopped one.
type roster map[string]rosterEntry

type rosterEntry struct {
	Cluster string       `json:"cluster"`
	Stores  []ha.StoreID `json:"stores"` // the newest last; a Java broker has none
	// Late is set if the group had run before it entered the roster, as when the name server has lost its file.
	// Other groups may then have run too, and be stopped since.
	Late bool `json:"late,omitempty"`
	// Keyed has its queues of the topics that take message groups, by topic. See away.go.
	Keyed map[string]keyedTopic `json:"keyed,omitempty"`
	// Master is the address of its last master. A change is only saved at once if it has such topics. 0.11.0 saved none.
	Master string `json:"master,omitempty"`
}

// rosters are saved with the KV table.
//
// The default file is shared by all clusters that a user ever starts on that port. So a roster that was
// loaded is dormant: it is saved again, but not reported. It joins the current one when one of its stores
// registers, or at once if the file is this cluster's own.
type rosters struct {
	current roster
	index   *keyedIndex // of current; nil until keyed makes it
	dormant []roster    // the newest first

	overflowed bool     // a group has found the current roster full
	retired    []string // the groups that this process has removed, the newest last
}

// OwnKVFile says that no other cluster has used the file that PersistKV has loaded.
func (n *NameServer) OwnKVFile() {
	n.rosters.wake(func(roster) bool { return true })
}

// wake merges the dormant rosters that belong to this cluster into the current one.
func (rs *rosters) wake(belongs func(roster) bool) {
	var others []roster
	for _, r := range rs.dormant {
		if len(r) > 0 && belongs(r) {
			for name, entry := range rs.current { // tidy:unordered copied into another table
				if earlier, known := r[name]; known {
					entry.Late = earlier.Late
					if entry.Master == "" {
						entry.Keyed, entry.Master = earlier.Keyed, earlier.Master
					}
				}
				r[name] = entry
			}
			rs.current, rs.index = r, nil
		} else {
			others = append(others, r)
		}
	}
	rs.dormant = others
}

// enrol notes a registration, and reports whether that has changed the roster. A full roster takes no new group.
func (rs *rosters) enrol(name, cluster string, store ha.StoreID, ranBefore bool, limit int) bool {
	entry, known := rs.current[name]
	newStore := store != "" && !slices.Contains(entry.Stores, store)
	if known && entry.Cluster == cluster && !newStore {
		return false
	}
	if !known && len(rs.current) >= limit {
		rs.overflowed = true
		return false
	}
	rs.wake(func(r roster) bool { return slices.Contains(r[name].Stores, store) })
	entry, known = rs.current[name]
	stores := entry.Stores
	if store != "" && !slices.Contains(stores, store) {
		stores = append(stores[max(0, len(stores)+1-maxRosterStores):], store)
	}
	rs.current[name] = rosterEntry{Cluster: cluster, Stores: stores, Late: entry.Late || (ranBefore && !known), Keyed: entry.Keyed, Master: entry.Master}
	rs.unretire(name)
	return true
}

// ranBefore reports whether a broker has restarted, or its group has changed a topic. A group's first table has version 1.
func (r *registration) ranBefore() bool {
	return r.head.Boot > 1 || r.body.Topics.DataVersion.Counter > 1
}

// partial reports whether the current roster may lack a stopped group.
func (rs *rosters) partial() bool {
	for _, entry := range rs.current { // tidy:unordered any entry decides
		if entry.Late {
			return true
		}
	}
	return len(rs.current) == 0 || rs.overflowed
}

// all lists the rosters that have a group, the current one first.
func (rs *rosters) all() []roster {
	return slices.DeleteFunc(append([]roster{rs.current}, rs.dormant...), func(r roster) bool { return len(r) == 0 })
}

// clusters returns each group's cluster.
func (r roster) clusters() map[string]string {
	clusters := make(map[string]string, len(r))
	for name, entry := range r { // tidy:unordered copied into another table
		clusters[name] = entry.Cluster
	}
	return clusters
}

// forgetGroup serves wire.ReqForgetGroup. An unknown group is no error, so that a removal can be repeated.
func (n *NameServer) forgetGroup(f *wire.Frame) answer {
	var h wire.ForgetGroupRequest
	if err := f.Header(&h); err != nil {
		return *refuse(wire.CodeInvalidParameter, "forget broker group refused: %v", err)
	}
	if g := n.groups.byName[h.BrokerName]; g != nil && len(g.members) > 0 {
		return *refuse(wire.CodeInvalidParameter, "broker group %s is registered from %s: stop its brokers first", g.name, g.least().addr)
	}
	if len(n.kv.waiting) >= maxKVWaiters {
		return *refuse(wire.CodeSystemBusy, "forget broker group refused: %d changes wait for the disk", maxKVWaiters)
	}
	for _, r := range n.rosters.all() {
		delete(r, h.BrokerName)
	}
	n.rosters.index = nil
	n.rosters.retire(h.BrokerName)
	n.seekers = slices.DeleteFunc(n.seekers, func(s seeker) bool { return s.BrokerName == h.BrokerName })
	return answer{changedKV: true}
}
