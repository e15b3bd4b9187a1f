//go:build shell

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// kubectl stands in for a release with up-to-date controllers and three outdated brokers. A deleted pod
// never returns, the budget allows no eviction, and the query that matches $BROKEN fails.
const kubectl = `#!/bin/sh
case "$*" in
  $BROKEN) exit 1 ;;
  *statefulsets*component=controller*) echo statefulset.apps/c ;;
  *statefulsets*) echo statefulset.apps/b ;;
  *eneration*) echo 1 ;;
  *minReadySeconds*) echo 10 ;;
  *.spec.replicas*) echo 3 ;;
  *updateRevision* | *pod/c-*revision-hash*) echo new ;;
  *revision-hash*) echo old ;;
  $UNREADY) echo False ;;
  *Ready*) echo True ;;
  *" delete "*) echo "$4" >> "$0.deleted" ;;
  *eviction*) exit 1 ;;
esac
`

// roll runs the script with a stand-in for kubectl. Its sleep only adds a line to the file "steps".
func roll(t *testing.T, kubectl string, env ...string) (dir, output string, err error) {
	t.Helper()
	dir = t.TempDir()
	for name, text := range map[string]string{"kubectl": kubectl, "sleep": "#!/bin/sh\necho \"sleep $1\" >> \"${0%/*}/steps\"\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	script := exec.Command("bash", "../../deploy/helm/roll", "default", "mq")
	script.Env = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "WAIT_SECONDS=0")
	script.Env = append(script.Env, env...)
	out, err := script.CombinedOutput()
	return dir, string(out), err
}

// replacing stands in for a set of two pods that come back ready once they are evicted. The pod $DOWN is never ready.
const replacing = `#!/bin/sh
steps=${0%/*}/steps
pod=$(echo "$*" | grep -o 'b-[01]')
case "$*" in
  *statefulsets*component=controller*) echo statefulset.apps/b ;;
  *statefulsets*) ;;
  *eneration*) echo 1 ;;
  *minReadySeconds*) echo "$MIN_READY" ;;
  *.spec.replicas*) echo 2 ;;
  *updateRevision*) echo new ;;
  *revision-hash*) if [ "$pod" = "$DOWN" ] || grep -qs "evict $pod" "$steps"; then echo new; else echo old; fi ;;
  *Ready*) if [ "$pod" = "$DOWN" ]; then echo False; else echo True; fi ;;
  *eviction*) cat > /dev/null; echo "evict $pod" >> "$steps" ;;
esac
`

func TestRollWaitsUntilTheOthersKnowANewPod(t *testing.T) {
	for env, want := range map[string]string{
		"MIN_READY=10":                     "sleep 30 evict b-1 sleep 30 evict b-0",
		"MIN_READY=45":                     "sleep 45 evict b-1 sleep 45 evict b-0",
		"MIN_READY=10 DNS_CACHE_SECONDS=0": "sleep 10 evict b-1 sleep 10 evict b-0",
		"MIN_READY= DNS_CACHE_SECONDS=60":  "sleep 60 evict b-1 sleep 60 evict b-0",
		"MIN_READY=10 DOWN=b-1":            "", // the time counts only once the other is ready
		"DNS_CACHE_SECONDS=soon":           "",
	} {
		dir, out, err := roll(t, replacing, strings.Fields(env)...)
		steps, _ := os.ReadFile(filepath.Join(dir, "steps")) // absent if there was none
		if got := strings.Join(strings.Fields(string(steps)), " "); got != want || (err == nil) != (want != "") {
			t.Errorf("%s: %q, want %q; error %v\n%s", env, got, want, err, out)
		}
	}
}

func TestRollDeletesOnlyOnePodThatIsKnownToBeDown(t *testing.T) {
	for _, c := range []struct{ unready, broken, want string }{
		{"none", "*b-2*Ready*", ""},
		{"*b-0*Ready*", "*b-2*Ready*", "pod/b-0"},
		{"*b-0*Ready*", "*b-0*revision-hash*", ""},
		{"*b-?*Ready*", "none", "pod/b-2"},
	} {
		dir, out, err := roll(t, kubectl, "UNREADY="+c.unready, "BROKEN="+c.broken)
		deleted, _ := os.ReadFile(filepath.Join(dir, "kubectl.deleted")) // absent if none was
		if got := strings.TrimSpace(string(deleted)); got != c.want || err == nil || !strings.Contains(out, "statefulset.apps/c is up to date") {
			t.Errorf("%+v: deleted %q, error %v\n%s", c, got, err, out)
		}
	}
}
