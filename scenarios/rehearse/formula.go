package rehearse

import (
	"strings"
	"time"

	"lockstep/node/broker"
	"lockstep/scenarios"
	"lockstep/scenarios/internal/harness/setup"
)

// Term is one part of an estimated recovery time.
type Term struct {
	Name   string `json:"name"`
	Millis Millis `json:"millis"`
}

// Formula estimates a recovery time from the settings alone, with each term at its longest.
type Formula []Term

// Total is the sum of the terms.
func (f Formula) Total() (sum Millis) {
	for _, t := range f {
		sum += t.Millis
	}
	return sum
}

// String spells the sum out.
func (f Formula) String() string {
	var terms []string
	for _, t := range f {
		terms = append(terms, t.Name+" "+t.Millis.Duration().String())
	}
	return strings.Join(terms, " + ")
}

func term(name string, d time.Duration) Term { return Term{name, Millis(d.Milliseconds())} }

func retryTerm(s *scenarios.Setup) Term {
	clients := s.Profile.Options()
	return term("client retry", clients.SendMsgMaxTimeoutPerRequest+clients.RetryBackoffMax)
}

func sickensSlave(row scenarios.MatrixRow) bool {
	return row.Variant == slaveCrash || row.Variant == slaveLag || row.Variant == slowSlaveDisk
}

// formula is nil for a fault that interrupts nothing, or that only a repair ends.
func formula(s *scenarios.Setup, row scenarios.MatrixRow) Formula {
	f := groupFormula(s, row)
	silences := row.Variant == proxyPowerLoss || row.Variant == masterZone
	if other := proxyFormula(s); (silences || row.Variant == proxyExit) && other.Total() > f.Total() {
		f = other
	}
	if silences {
		return withSilentPoll(s, f)
	}
	return f
}

// withSilentPoll is for a fault that silences some clients' name server or proxy.
func withSilentPoll(s *scenarios.Setup, f Formula) Formula {
	if f == nil || s.SilentPoll() == 0 {
		return f
	}
	return append(f, term("poll without an answer", s.SilentPoll()))
}

// proxyFormula is how long the clients of a dead proxy take to reach another one.
func proxyFormula(s *scenarios.Setup) Formula {
	timeout := term("send time-out", s.Profile.Options().SendMsgTimeout)
	switch {
	case s.Proxies < 2:
		return nil
	case s.Balancer:
		return Formula{term("load balancer", s.BalancerNotices()), timeout, retryTerm(s)}
	case s.Profile.Stock():
		return Formula{term("route poll", s.Profile.Options().PollNameServerInterval), timeout, retryTerm(s)}
	}
	return Formula{timeout, retryTerm(s)}
}

// groupFormula is how long the broker group takes to be writable again, and its clients to find it.
func groupFormula(s *scenarios.Setup, row scenarios.MatrixRow) Formula {
	c := setup.ContractOf(s)
	clients := s.Profile.Options()
	retry := retryTerm(s)
	switch {
	case !c.SparesOne():
		return nil
	case c.AwaitsWholeSet() && sickensSlave(row) && s.SuspectAfter() > 0:
		return Formula{term("suspicion", s.SuspectAfter()), term("heartbeat", brokerOptions(s).HASendHeartbeatInterval), retry}
	case c.AwaitsWholeSet() && sickensSlave(row):
		return Formula{term("catch-up time-out", s.NotCatchup), term("set check", s.CheckSet), retry}
	case !row.Failover || s.Mode == broker.ModeClassic:
		return nil
	}
	detect := term("heartbeat time-out", s.HeartbeatTimeout)
	handsOver := row.Variant == slowMasterDisk || row.Variant == masterIsolated
	if s.Leased() && !s.ElectsEarly() && !handsOver && s.LeaseDuration > s.HeartbeatTimeout {
		detect = term("lease", s.LeaseDuration)
	}
	f := Formula{detect}
	if handsOver {
		f = append(f, term("hand-over", s.HeartbeatTimeout))
	}
	if s.Mode == broker.ModeDLedger {
		f = Formula{term("election time-out", 2*brokerOptions(s).DLegerElectionTimeout)}
	}
	rtt := 2 * time.Duration(max(s.World.Net.Delay.Hi, s.World.Net.ZoneDelay.Hi))
	commit := rtt + time.Duration(s.World.DiskSync.Hi)
	const roleSteps = 4 // notice, barrier, a slave's handshake, its entry into the set
	f = append(f, term("commit", commit), term("role switch", roleSteps*commit), term("route", rtt))
	if s.Profile.Stock() && s.Proxies == 0 {
		f = append(f, term("route poll", clients.PollNameServerInterval))
	}
	return append(f, retry)
}
