package admincmd

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/cmd/lockstep/internal/remoting/remotingtest"
)

const defaultTimeout = 5 * time.Second

func adminWith(dialer remoting.Dialer) *cobra.Command {
	return newAdmin(&tool{Client: remoting.Client{Dialer: dialer}})
}

// commandsByWait lists the commands by the time that one silent name server costs them.
var commandsByWait = map[time.Duration][]string{
	150 * time.Millisecond: {"message -t T --key k"},
	time.Second: {
		"topic list", "topic show T", "group list", "group show G", "dlq list G", "audit", "controller list",
		"offset show G", "offset reset G T --to first --dry-run",
	},
	defaultTimeout: {
		"doctor", "probe", "ok-to-stop a",
		"topic create T", "topic update T --queues 2", "topic delete T --accept-loss --reason test",
		"group create G", "group delete G", "offset reset G T --to first", "dlq replay G",
		"switch a --wait 1s", "elect a", "replica remove a 1", "replica rebuild a 1", "skip-damaged a",
		"controller add c:1", "controller remove n1", "controller transfer-leader", "controller recover c:1",
		"backup new.bak", "sync --from a --to b", "broker-group remove b",
		"migrate plan --from a --to b", "migrate copy --from a --to b", "migrate abort --from a --to b",
		"migrate switch --from a --to b --wait 0", "migrate drain --from a --to b --wait 0", "migrate run --from a --to b --wait 0",
	},
}

// The mock has no controllers and no data, so many commands fail after they have asked the name servers.
func TestWhatASilentNameServerCosts(t *testing.T) {
	t.Chdir(t.TempDir())
	for want, lines := range commandsByWait {
		for _, line := range lines {
			usual := remotingtest.Run(t, adminWith, line+" -n up")
			if strings.Contains(usual.Stderr, "has not answered") {
				t.Errorf("%s warns without a silent name server: %+v", line, usual)
			}
			for _, addr := range []string{"silent", "unreachable"} {
				r := remotingtest.Run(t, adminWith, line+" -n "+addr+";up")
				onlyShows := want < defaultTimeout
				warned := strings.Contains(r.Stderr, "name server "+addr+" has not answered")
				if r.Took != usual.Took+want || warned != onlyShows {
					t.Errorf("%s beside %s: %+v; want it to take %v longer than usual", line, addr, r, want)
				}
				if onlyShows && (r.Stdout != usual.Stdout || (r.Err == nil) != (usual.Err == nil)) {
					t.Errorf("%s beside %s: %+v; want the result of %+v", line, addr, r, usual)
				}
			}
		}
	}
}

func TestEveryCommandMeetsASilentNameServer(t *testing.T) {
	tried := []string{"restore"} // it reads its file, and then is controller recover
	for _, lines := range commandsByWait {
		tried = append(tried, lines...)
	}
	for todo := New().Commands(); len(todo) > 0; todo = todo[1:] {
		c := todo[0]
		todo = slices.Concat(todo, c.Commands())
		name := strings.TrimPrefix(c.CommandPath(), "admin ")
		if !slices.ContainsFunc(tried, func(line string) bool { return strings.HasPrefix(line, name) }) {
			t.Errorf("add %s to commandsByWait", name)
		}
	}
}

func TestShowingDoesNotWaitIfAllAnswer(t *testing.T) {
	r := remotingtest.Run(t, adminWith, "group list -n up;onlyA;refusing")
	if r.Err != nil || r.Took != 0 {
		t.Errorf("%+v", r)
	}
}

func TestOnlyAnAnswerWithBrokersEndsTheWait(t *testing.T) {
	const want = 2 * remotingtest.SlowAnswer // a survey asks twice
	for _, others := range []string{"empty", "refusing", "silent"} {
		r := remotingtest.Run(t, adminWith, "group list -n slow;"+others)
		if r.Err != nil || r.Took != want {
			t.Errorf("beside %s: %+v; want success after %v", others, r, want)
		}
	}
}

func TestDeletionNamesTheNameServerThatKeepsTheRoute(t *testing.T) {
	r := remotingtest.Run(t, adminWith, "topic delete T --accept-loss --reason test -n silent;up")
	if r.Err == nil || !strings.Contains(r.Err.Error(), "name server silent may keep the route") {
		t.Errorf("%+v", r)
	}
}

func TestEachRoundOfAWaitAsksAgain(t *testing.T) {
	for _, line := range []string{"doctor", "migrate drain --from a --to b"} {
		for wait, wantTimeout := range map[string]bool{"0": true, "6s": false} {
			r := remotingtest.Run(t, adminWith, line+" -n returning --wait "+wait)
			text := r.Stdout
			if r.Err != nil {
				text += r.Err.Error()
			}
			if strings.Contains(text, "i/o timeout") != wantTimeout {
				t.Errorf("%s --wait %s: %+v; want a timeout: %v", line, wait, r, wantTimeout)
			}
		}
	}
}
