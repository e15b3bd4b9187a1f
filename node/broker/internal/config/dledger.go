package config

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
)

// DLedgerPeer is one member of dLegerPeers.
type DLedgerPeer struct {
	Name string
	ID   ha.BrokerID // the number in the name plus one, as in RocketMQ
	Addr string
}

// Limits and defaults of DLedger mode.
const (
	maxDLedgerPeers        = 9
	defaultDLedgerElection = time.Second
	minDLedgerElection     = 100 * time.Millisecond
)

// DLedgerMembers parses dLegerPeers and orders the members by id.
func (o *Options) DLedgerMembers() ([]DLedgerPeer, error) {
	var peers []DLedgerPeer
	for item := range strings.SplitSeq(o.DLegerPeers, ";") {
		item = strings.TrimSpace(item)
		if item == "" {
			continue
		}
		name, addr, _ := strings.Cut(item, "-")
		digits := strings.TrimLeft(strings.ToLower(name), "abcdefghijklmnopqrstuvwxyz")
		n, err := strconv.ParseUint(digits, 10, 16)
		if err != nil || len(name) > 32 || !node.Dialable(addr) {
			return nil, fmt.Errorf("dLegerPeers has %q: write each member like n0-host:40911, separated by semicolons", item)
		}
		p := DLedgerPeer{name, ha.BrokerID(n) + 1, addr}
		if slices.ContainsFunc(peers, func(q DLedgerPeer) bool { return q.ID == p.ID || q.Addr == p.Addr }) {
			return nil, fmt.Errorf("dLegerPeers repeats the number or the address of %q: give each member its own", item)
		}
		peers = append(peers, p)
	}
	if len(peers) == 0 || len(peers) > maxDLedgerPeers {
		return nil, fmt.Errorf("dLegerPeers has %d members: list 1 to %d, like n0-host:40911;n1-host:40912;n2-host:40913", len(peers), maxDLedgerPeers)
	}
	slices.SortFunc(peers, func(a, b DLedgerPeer) int { return cmp.Compare(a.ID, b.ID) })
	return peers, nil
}

// DLedgerMember finds a member by name. Its ID is 0 if there is none.
func (o *Options) DLedgerMember(name string) DLedgerPeer {
	peers, _ := o.DLedgerMembers()
	for _, p := range peers {
		if p.Name == name {
			return p
		}
	}
	return DLedgerPeer{}
}

// RaftGroup names the Raft group and its members, without their addresses.
func (o *Options) RaftGroup() string {
	peers, _ := o.DLedgerMembers()
	names := make([]string, len(peers))
	for i, p := range peers {
		names[i] = p.Name
	}
	return fmt.Sprintf("%s {%s}", cmp.Or(o.DLegerGroup, o.BrokerName), strings.Join(names, " "))
}

// RaftMember is the value for storage.Options.RaftMember; "" outside DLedger mode.
func (o *Options) RaftMember() string {
	if o.Mode != ModeDLedger {
		return ""
	}
	return o.DLegerSelfID + " of " + o.RaftGroup()
}

// RaftHasPeers is the value for storage.Options.RaftHasPeers.
func (o *Options) RaftHasPeers() bool {
	peers, _ := o.DLedgerMembers() // Validate reports the error
	return o.Mode == ModeDLedger && len(peers) > 1
}

// chosenDLedger replaces the settings that Raft decides, and names those that the operator chose.
func (o *Options) chosenDLedger(chosen func(key string) bool) (notes []string) {
	idle := []string{"brokerRole", "allAckInSyncStateSet", "inSyncReplicas", "minInSyncReplicas", "totalReplicas", "ackClass", "writeLease"}
	if o.FlushDiskType != SyncFlush {
		idle = append(idle, "flushDiskType")
	}
	if idle = slices.DeleteFunc(idle, func(key string) bool { return !chosen(key) }); len(idle) > 0 {
		notes = append(notes, strings.Join(idle, ", ")+": no effect in DLedger mode, where a majority of dLegerPeers syncs every write")
	}
	peers, _ := o.DLedgerMembers() // Validate reports the error
	o.TotalReplicas, o.InSyncReplicas, o.MinInSyncReplicas = max(len(peers), 1), len(peers)/2+1, len(peers)/2+1
	o.BrokerRole, o.AllAckInSyncStateSet, o.WriteLease = SyncMaster, false, LeaseOff
	o.FlushDiskType, o.AckClass = SyncFlush, ha.ClassDurable
	return notes
}

func (o *Options) validateDLedger(c *complaints) {
	if o.Mode != ModeDLedger {
		return
	}
	if _, err := o.DLedgerMembers(); err != nil {
		c.addf("%v", err)
		return
	}
	validName(c, "dLegerGroup", o.DLegerGroup)
	self := o.DLedgerMember(o.DLegerSelfID)
	c.unless(self.ID != 0, "dLegerSelfId %q is not in dLegerPeers: name this broker's entry", o.DLegerSelfID)
	c.unless(self.Addr != o.Address, "dLegerPeers and brokerAddr both use %s: Raft needs a port of its own", o.Address)
	c.unless(o.PreferredLeaderID == "" || o.DLedgerMember(o.PreferredLeaderID).ID != 0, "preferredLeaderId %q is not in dLegerPeers: name a member, or remove it", o.PreferredLeaderID)
	c.unless(!o.AsyncLearner, "asyncLearner does not work in DLedger mode, where every member votes: remove it")
	c.unless(o.DLegerElectionTimeout >= minDLedgerElection && o.DLegerElectionTimeout <= time.Minute,
		"dLegerElectionTimeoutMillis %v is not in %v..%v", o.DLegerElectionTimeout, minDLedgerElection, time.Minute)
}
