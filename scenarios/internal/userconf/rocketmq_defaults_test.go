package userconf

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/sample"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/narrate"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim/testbed/report"
)

// rocketMQDefaults are the lines that make a broker behave as RocketMQ's does with an empty file. For all
// other keys the two have the same default.
var rocketMQDefaults = []string{
	"brokerRole=ASYNC_MASTER", "inSyncReplicas=1", "flushDiskType=ASYNC_FLUSH", "allAckInSyncStateSet=false", "minInSyncReplicas=1",
	"ackClass=received", "writeLease=off", "allowSendWithoutWait=true", "enabledAppendPropCRC=false",
	"cleanFileForciblyEnable=true", "diskSpaceWarningLevelRatio=90",
	"maxTransferCountOnMessageInDisk=8", "maxTransferBytesOnMessageInDisk=65536", "enablePropertyFilter=false", "recallMessageEnable=false",
}

// groups are a file of each kind of group.
var groups = map[string]string{
	"controller":   defaults["controller"],
	"classic":      defaults["classic"],
	"classic-sync": defaults["classic"] + "brokerRole=SYNC_MASTER\n",
	"dledger":      defaults["dledger"],
}

func TestRocketMQDefaultsFollowTheManual(t *testing.T) {
	page, err := os.ReadFile("../../../docs/operate/differences.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(page), "## Defaults")
	table, _, _ = strings.Cut(table, "\n## ")
	cells := regexp.MustCompile(`(?m)^\|[^|]*`).FindAllString(table, -1)
	keys := regexp.MustCompile("`(\\w+)`").FindAllStringSubmatch(strings.Join(cells, ""), -1)
	if len(keys) == 0 {
		t.Fatal("the manual has no table of defaults")
	}
	for _, key := range keys {
		ofNameServer := key[1] == "needWaitForService" // drills read no name server's file
		if !ofNameServer && !slices.ContainsFunc(rocketMQDefaults, func(line string) bool { return strings.HasPrefix(line, key[1]+"=") }) {
			t.Errorf("the manual gives %s another default than RocketMQ's: add it to rocketMQDefaults", key[1])
		}
	}
}

// TestExercisesWithRocketMQDefaults tries each line alone, and all together.
func TestExercisesWithRocketMQDefaults(t *testing.T) {
	if sample.DepthOf(t) != sample.Nightly {
		t.Skip("the nightly runs it")
	}
	for group, file := range groups {
		for _, lines := range append(slices.Clone(rocketMQDefaults), strings.Join(rocketMQDefaults, "\n")) {
			if group == "classic-sync" && strings.HasPrefix(lines, "brokerRole=") {
				continue // that is the group "classic"
			}
			for _, d := range harness.Exercises() {
				if needsControllers := d.ID == "E3" || d.ID == "E4"; needsControllers && group != "controller" {
					continue
				}
				t.Run(fmt.Sprintf("%s/%.40s/%s", group, lines, d.ID), func(t *testing.T) { runExercise(t, d.ID, max(*policySeed, 1), file+lines) })
			}
		}
	}
}

func TestFullDiskWithForcedCleaning(t *testing.T) {
	for _, group := range sample.Of(t, 1, []string{"controller", "classic-sync"}, sample.Printed) {
		t.Run(group, func(t *testing.T) {
			settings := mustConfigure(t, groups[group]+"cleanFileForciblyEnable=true")
			d := find(t, "E6b")
			if group != "controller" {
				d = d.Instead
			}
			run, rep := mustPass(t, d, 1, settings)
			i := slices.IndexFunc(rep.Assertions, func(a report.AssertionMade) bool { return a.Name == "forced cleaning makes room" })
			if rep.Assertions[i].Moot {
				t.Error("the deletion was not checked")
			}
			if !slices.ContainsFunc(narrate.Run(run, rep).Steps, func(s report.Step) bool { return strings.Contains(s.What, "deleting its oldest segments") }) {
				t.Error("the record does not tell of the deletion")
			}
			run.VictimNode = steps.Others(run.Resolve("@brokers/a"), run.VictimNode)[0]
			if d.Assertions[i].Check(run) == "" {
				t.Error("the assertion holds for a broker that has deleted nothing")
			}
		})
	}
}

// In this seed the disk is full for 4 ms, and no send arrives meanwhile.
func TestFullDiskBetweenTwoSends(t *testing.T) {
	d := find(t, "E6b")
	run, _ := mustPass(t, d, 175000001, mustConfigure(t, groups["controller"]+strings.Join(rocketMQDefaults, "\n")))
	if slices.ContainsFunc(steps.Responses(run), func(x steps.Response) bool { return x.Code == wire.CodeServiceNotAvailable }) {
		t.Fatal("a send was refused: take another seed")
	}
	room := slices.IndexFunc(run.Judge.Events, func(e event.Event) bool { return e.Kind == event.DiskRoom })
	run.Judge.Events[room].At += int64(time.Second)
	i := slices.IndexFunc(d.Assertions, func(a harness.Assertion) bool { return a.Name == "a full disk refuses and resumes" })
	if why := d.Assertions[i].Check(run); !strings.Contains(why, "no send was refused") {
		t.Errorf("a disk that takes sends while it is full gives %q", why)
	}
}

func TestSlowMasterNeedsSyncs(t *testing.T) {
	variant := harness.Variant("controller-slow-master-disk").Option()
	for flush, fits := range map[string]bool{"SYNC_FLUSH": true, "ASYNC_FLUSH": false} {
		err := harness.Check(find(t, "A23"), 1, append(mustConfigure(t, groups["controller"]+"flushDiskType="+flush), variant))
		if (err == nil) != fits {
			t.Errorf("%s: %v", flush, err)
		}
	}
}
