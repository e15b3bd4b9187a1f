//go:build daemons

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"lockstep/storage"
)

// followManual runs the first block behind a heading on this host. The test itself stops and starts the brokers.
func followManual(t *testing.T, page, heading string, variables ...string) {
	t.Helper()
	text, err := os.ReadFile("../../docs/" + page)
	noError(t, err)
	_, section, _ := strings.Cut(string(text), "# "+heading+"\n")
	_, block, _ := strings.Cut(section, "```text\n")
	block, _, found := strings.Cut(block, "```")
	if !found {
		t.Fatalf("%s has no commands under %q", page, heading)
	}
	const standIns = `ssh() { (eval "${*:2}"); }; systemctl() { :; }; chown() { :; }; sync() { :; }`
	runScript(t, standIns+"\n"+block, variables...)
}

func runScript(t *testing.T, script string, variables ...string) {
	t.Helper()
	cmd := exec.Command("bash", "-ec", script)
	cmd.Env = append(os.Environ(), variables...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
}

// runningSite returns a healthy group in controller mode, with 40 messages over several segments.
func runningSite(t *testing.T) *site {
	t.Helper()
	s := &site{variant: variant{mode: "controller"}, t: t, dir: t.TempDir(), base: ports(t, 9)}
	s.start("namesrv", fmt.Sprint("listenPort=", s.base), "waitSecondsForService=1", "kvConfigPath="+s.dir+"/kv.json")
	s.startController()
	for i := range s.brokers {
		s.startBroker(i)
	}
	s.passes("admin topic create T --queues 1")
	s.sendForty()
	return s
}

func (s *site) sendForty() {
	s.passes("admin doctor")
	s.once("send -t T --count 40 --timeout 50s kept-%d-" + strings.Repeat(".", 4000))
}

// whileStopped changes each store while all brokers are down.
func (s *site) whileStopped(change func(store string)) {
	for _, b := range s.brokers {
		b.signal(syscall.SIGTERM)
		b.ends(0)
	}
	for i := range s.brokers {
		change(s.store(i))
		s.startBroker(i)
	}
}

func (s *site) wantMessages(n int) {
	s.t.Helper()
	s.passes("admin doctor")
	if got := strings.Count(s.once(fmt.Sprintf("consume -t T --count %d --timeout 50s", n)), "kept-"); got != n {
		s.t.Errorf("the topic has %d of %d messages", got, n)
	}
}

func TestSlipOfMovingARunningStore(t *testing.T) {
	for _, part := range []string{"", "/commitlog"} {
		s := runningSite(t)
		everywhere := func(script string) {
			for i := range s.brokers {
				runScript(t, script, "dir="+s.store(i)+part, "disk="+s.store(i)+"-disk")
			}
		}
		// A rename with a link stops nothing. The copy then misses 40 messages.
		everywhere(`mv $dir ${disk}1; ln -s ${disk}1 $dir; cp -a ${disk}1 ${disk}2 || test -d ${disk}2`)
		s.sendForty()
		everywhere(`ln -sfn ${disk}2 $dir`)
		for _, b := range s.brokers {
			b.says("the store was moved")
		}
		if r := s.try("admin doctor"); r.code != 1 || !strings.Contains(r.stdout, "copy the old folder again") {
			t.Errorf("doctor: %+v", r)
		}
		s.whileStopped(func(store string) {
			followManual(t, "reference/rescue.md", "Copy a moved store again", "old="+store+"-disk1", "new="+store+"-disk2")
		})
		s.wantMessages(80)

		s.whileStopped(func(store string) {
			followManual(t, "operate/configure.md", "Move a store", "dir="+store+part, "new="+store+"-disk3")
			noError(t, os.RemoveAll(store+"-disk2"))
		})
		s.wantMessages(80)
	}
}

func TestSlipOfRestoringOverALinkedLog(t *testing.T) {
	for _, layout := range []string{"mkdir s/commitlog", "mkdir disk; ln -s $PWD/disk s/commitlog"} {
		dir := t.TempDir()
		runScript(t, "cd $dir; mkdir -p s b/commitlog; "+layout+"; mkdir s/commitlog/lost+found; touch s/abort s/commitlog/1 b/lock b/commitlog/0", "dir="+dir)
		followManual(t, "operate/backup.md", "Restore", "store="+dir+"/s", "copy="+dir+"/b", "hosts=one", "h=one")
		runScript(t, `cd $dir; test "$(echo s/* s/*/*)" = "s/commitlog s/lock s/commitlog/0 s/commitlog/lost+found"; test -e s.old-*/abort
			if [ -d disk ]; then ls disk/0 disk.old-*/1; else ls s.old-*/commitlog/1; fi`, "dir="+dir)
	}
}

func TestSlipOfStoppingTheMasterOfABacklog(t *testing.T) {
	s := runningSite(t)
	s.passes("admin group create readers")
	s.passes("admin offset reset readers T --to first")
	short := s.slave()
	s.brokers[short].signal(syscall.SIGTERM)
	s.brokers[short].ends(0)
	runScript(t, "cd $store; rm -r lockstep commitlog/00000000000000000000", "store="+s.store(short))
	s.startBroker(short)
	var stop string
	until(t, "ok-to-stop refuses the master", func() bool {
		for i := range s.brokers {
			stop = fmt.Sprintf("admin ok-to-stop 127.0.0.1:%d", s.brokerPort(i))
			if r := s.try(stop); r.code == 1 && strings.Contains(r.stdout, "group readers could skip") {
				return true
			}
		}
		return false
	})
	s.passes(stop + " --allow-shorter-log")
	s.passes("admin offset reset readers T --to 39 --accept-loss --reason read")
	s.passes(stop)
}

func TestSlipThatBreaksEveryClaimLeavesATrace(t *testing.T) {
	s := runningSite(t)
	if said := s.passes("admin doctor"); strings.Contains(said, "unclean") {
		t.Errorf("after a clean election: %s", said)
	}
	for _, b := range s.brokers {
		b.signal(syscall.SIGKILL) // a master that stops tells the controllers where its log ends
	}
	for i, b := range s.brokers {
		b.ends(-1)
		noError(t, os.WriteFile(filepath.Join(s.store(i), storage.NameBrokenClaim), []byte("lost records"), 0o600))
		s.startBroker(i)
	}
	s.controller.says("level=WARN msg=Elected")
	if said := s.passes("admin doctor"); !strings.Contains(said, "unclean election") {
		t.Errorf("doctor: %s", said)
	}
	if said := s.passes("admin audit --controller " + s.addr(1)); !strings.Contains(said, "all members are back") {
		t.Errorf("audit: %s", said)
	}
}

func TestSlipOfMovingARunningStoreToAnotherDisk(t *testing.T) {
	s := runningSite(t)
	for i := range s.brokers {
		runScript(t, `cp -a $store $store-disk || test -d $store-disk`, "store="+s.store(i))
	}
	s.sendForty()
	s.passes("admin topic create U") // each broker will write its table of topics
	for i := range s.brokers {
		runScript(t, `rm -r $store || rm -r $store; ln -s $store-disk $store`, "store="+s.store(i))
	}
	until(t, "doctor names the rescue", func() bool {
		return strings.Count(s.try("admin doctor").stdout, "the newest file of commitlog/ was removed") >= len(s.brokers)
	})
	for i, b := range s.brokers {
		followManual(t, "reference/rescue.md", "Save the open segments", fmt.Sprint("pid=", b.cmd.Process.Pid), "saved="+s.store(i)+"-saved")
		b.signal(syscall.SIGKILL)
		b.ends(-1)
	}
	for i := range s.brokers {
		runScript(t, `cp $store-saved/* $store/commitlog/`, "store="+s.store(i))
		s.startBroker(i)
	}
	s.wantMessages(80)
}
