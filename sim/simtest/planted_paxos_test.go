package simtest_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"testing"
	"time"

	"lockstep/internal/sample"
	"lockstep/sim/simtest"
	"lockstep/storage/vfs"
)

// Paxos with one instance for each slot, in which every server keeps proposing.

const (
	countsReplyTwice   bug = "a reply counts twice"
	takesStalePromise  bug = "a promise of an earlier ballot counts"
	promiseNotSaved    bug = "a promise is not saved"
	acceptKeepsPromise bug = "an accept does not raise the promise"
)

var proposers = []string{"s1", "s2", "s3"}

type paxosMessage struct {
	Kind                string
	Slot, Ballot, Prior int
	Value               string
}

type acceptorSlot struct {
	Promised, Accepted int
	Value              string
}

type paxosServer struct {
	env    *simtest.Env[paxosMessage]
	bug    bug
	decide func(slot int, value string)
	slots  map[int]acceptorSlot

	own            struct{ Round, Slot int }
	awaited, value string
	ballot, prior  int
	votes          []string
}

// loadJSON and saveJSON end the server if its disk fails.
func loadJSON[T any](s *paxosServer, name string, v *T) bool {
	raw, err := vfs.ReadFile(s.env.Disk, name)
	if errors.Is(err, fs.ErrNotExist) {
		return true
	}
	return s.survives(errors.Join(err, json.Unmarshal(raw, v)))
}

func saveJSON[T any](s *paxosServer, name string, v T) bool {
	raw, err := json.Marshal(v)
	return s.survives(errors.Join(err, vfs.WriteAtomic(s.env.Disk, name, raw)))
}

func (s *paxosServer) survives(err error) bool {
	if err != nil {
		s.env.Exit(err)
	}
	return err == nil
}

func (s *paxosServer) ask(m paxosMessage, reply string) {
	s.awaited, s.votes = reply, nil
	for _, name := range proposers {
		s.env.Send(name, m)
	}
}

func (s *paxosServer) propose() {
	s.env.After(time.Duration(50+s.env.Rand.IntN(100))*time.Millisecond, s.propose)
	s.own.Round++
	if !saveJSON(s, "own", s.own) {
		return
	}
	s.ballot = s.own.Round*len(proposers) + slices.Index(proposers, s.env.Name)
	s.prior, s.value = 0, fmt.Sprint(s.env.Name, "-", s.ballot)
	s.ask(paxosMessage{Kind: "prepare", Slot: s.own.Slot, Ballot: s.ballot}, "promise")
}

func (s *paxosServer) Receive(from string, m paxosMessage) {
	switch m.Kind {
	case "nack":
		s.own.Round = max(s.own.Round, m.Prior/len(proposers))
	case "prepare", "accept":
		s.answer(from, m)
	case s.awaited:
		s.count(from, m)
	}
}

func (s *paxosServer) answer(from string, m paxosMessage) {
	file, prepares := fmt.Sprint("slot", m.Slot), m.Kind == "prepare"
	slot, cached := s.slots[m.Slot]
	if !cached && !loadJSON(s, file, &slot) {
		return
	}
	if m.Ballot < slot.Promised {
		s.env.Send(from, paxosMessage{Kind: "nack", Prior: slot.Promised})
		return
	}
	reply := "promise"
	if prepares || s.bug != acceptKeepsPromise {
		slot.Promised = m.Ballot
	}
	if !prepares {
		slot.Accepted, slot.Value, reply = m.Ballot, m.Value, "accepted"
	}
	skipsSave := prepares && s.bug == promiseNotSaved
	if skipsSave || saveJSON(s, file, slot) {
		s.slots[m.Slot] = slot
		s.env.Send(from, paxosMessage{reply, m.Slot, m.Ballot, slot.Accepted, slot.Value})
	}
}

func (s *paxosServer) count(from string, m paxosMessage) {
	isPromise := m.Kind == "promise"
	current := m.Ballot == s.ballot || (isPromise && s.bug == takesStalePromise)
	repeated := slices.Contains(s.votes, from) && s.bug != countsReplyTwice
	if m.Slot != s.own.Slot || !current || repeated {
		return
	}
	s.votes = append(s.votes, from)
	if isPromise && m.Prior > s.prior {
		s.prior, s.value = m.Prior, m.Value
	}
	switch {
	case len(s.votes) <= len(proposers)/2:
	case isPromise:
		s.ask(paxosMessage{Kind: "accept", Slot: m.Slot, Ballot: s.ballot, Value: s.value}, "accepted")
	default:
		s.decide(m.Slot, s.value)
		s.awaited = ""
		s.own.Slot++
	}
}

func paxosTest(b bug) simtest.Test[paxosMessage] {
	return simtest.Test[paxosMessage]{Servers: proposers, NewWorld: func() simtest.World[paxosMessage] {
		chosen := map[int]string{}
		var broken error
		decide := func(slot int, value string) {
			if old := chosen[slot]; old != "" && old != value {
				broken = fmt.Errorf("slot %d has two values: %s and %s", slot, old, value)
			}
			chosen[slot] = value
		}
		return simtest.World[paxosMessage]{
			Start: func(env *simtest.Env[paxosMessage]) (simtest.Node[paxosMessage], error) {
				s := &paxosServer{env: env, bug: b, decide: decide, slots: map[int]acceptorSlot{}}
				loadJSON(s, "own", &s.own)
				env.After(50*time.Millisecond, s.propose)
				return s, env.Disk.SyncDir(".")
			},
			Invariant: func(map[string]simtest.Node[paxosMessage]) error { return broken },
		}
	}}
}

func TestBugsBetweenRivalsAreFoundWithin100Seeds(t *testing.T) {
	for _, b := range sample.Of(t, 1, []bug{countsReplyTwice, takesStalePromise, promiseNotSaved, acceptKeepsPromise}, sample.Printed) {
		wantFound(t, string(b), paxosTest(b), "two values")
	}
	if seeds, findings := simtest.FailingSeeds(paxosTest(noBug), 1, 20, 1); len(seeds) > 0 {
		t.Errorf("seed %v of correct Paxos: %s", seeds, findings)
	}
}
