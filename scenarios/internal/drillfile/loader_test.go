package drillfile

import (
	"fmt"
	"strings"
	"testing"

	"lockstep/checker"
	"lockstep/scenarios/internal/harness"
)

// loaderSends counts the first producer's sends after the warm-up, and the most that were in flight at once.
func loaderSends(r *harness.Run) (all, mostInFlight int) {
	var ends []int64
	for _, s := range r.Queue.Sends {
		if s.Op.Client != 0 || s.Op.Invoke < harness.Ready {
			continue
		}
		ends = append(ends, s.Op.Ended)
		inFlight := 0
		for _, end := range ends {
			if end > s.Op.Invoke {
				inFlight++
			}
		}
		mostInFlight = max(mostInFlight, inFlight)
	}
	return len(ends), mostInFlight
}

func TestLoaderKeepsItsSendsInFlight(t *testing.T) {
	const file = "topology: {mode: classic, replicas: 2}\nsettings: {brokerRole: SYNC_MASTER, inSyncReplicas: 2}\n" +
		"load: {rate: 1, clientProfile: java}\nduration: 5s\nfaults: [{loader: 300, in-flight: 10, at: 1s%s}, %s]"
	const ownSends = 5 // at most, at the producer's own rate
	for _, c := range []struct {
		name, lasts, fault string
		least, most        int
	}{
		{"acknowledged", "", "{delay: a1 | a2, by: 50ms}", 300, 300},
		{"refused", "", "{crash: a2}", 300, 300},
		{"given up", ", for: 1s", "{delay: a1 | a2, by: 50ms}", 90, 100},
		{"ended by the healing", "", "{delay: a1 | a2, by: 250ms}", 80, 80},
	} {
		r, rep := runText(t, fmt.Sprintf(file, c.lasts, c.fault))
		if rep.Verdict != harness.Pass {
			t.Errorf("%s: %s", c.name, rep.Reason)
		}
		all, inFlight := loaderSends(r)
		if all < c.least || all > c.most+ownSends {
			t.Errorf("%s: %d sends, want %d to %d", c.name, all, c.least, c.most+ownSends)
		}
		if inFlight != 10 && inFlight != 11 {
			t.Errorf("%s: %d sends were in flight, want 10 and perhaps one of the producer's own", c.name, inFlight)
		}
	}
}

func TestOneWaySendFailsOnlyIfItIsLost(t *testing.T) {
	const file = "load: {rate: 20, oneWayClients: 1}\nduration: 5s\nfaults: [%s]\nexpect: {failed-sends: 0%%, unknown-sends: 0%%}"
	for fault, want := range map[string]string{"{stall: p4, for: 4s}": "", "{half-open: p4}": "sends failed"} {
		r, rep := runText(t, fmt.Sprintf(file, fault))
		wantAssertions(t, rep, want, "")
		for _, s := range r.Queue.Sends {
			if isLast := s.Op.Client == 3; s.Op.OneWay != isLast || isLast && s.Op.Status == checker.Done {
				t.Fatalf("%s: send %+v, want exactly those of p4 to be one-way and unanswered", fault, s.Op)
			}
		}
	}
}

func TestErrorsOfLoads(t *testing.T) {
	for file, want := range map[string]string{
		"faults: [{loader: 10}]":                                      `add "in-flight"`,
		"faults: [{loader: 0, in-flight: 1}]":                         "write 1 to 100000 messages",
		"faults: [{loader: 10, in-flight: 1001}]":                     "write 1 to 1000 sends",
		"faults: [{loader: 10, in-flight: 0}]":                        "write 1 to 1000 sends",
		"faults: [{loader: 10, in-flight: 1, rate: 5}]":               "rate",
		"duration: 2s\nfaults: [{loader: 10, in-flight: 1, for: 3s}]": "but the duration is 2s",
		"load: {oneWayClients: 4}\nfaults: [{crash: master}]":         "one of the clients must await its sends",
	} {
		if _, err := parse("x.yaml", []byte(file)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: error = %v, want %q", file, err, want)
		}
	}
}
