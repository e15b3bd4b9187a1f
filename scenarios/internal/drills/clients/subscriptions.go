package clients

import (
	"fmt"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/scenarios/internal/harness/workload"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, subscriptions)

// forwardsAfterStop outlasts the application's route.
const forwardsAfterStop = 11 * time.Second

var subscriptions = steps.Fixed(steps.Scripted(14*time.Second, subscriptionsScript, harness.Drill{
	ID: "M-subscriptions", Name: "subscriptions", Brief: "A group gets all that it has subscribed to",
	Economy: harness.Frugal,
	Story: "An application begins to read an old topic. It deploys a release with another tag or topic, runs as a short job, broadcasts, " +
		"or reads a FIFO topic. The master or a slave dies meanwhile. In fifo-outage, a whole broker group stops and the proxy restarts. " +
		"In fifo-one-group, the topic's only broker group loses its master and then its slaves. " +
		"In three variants, the master is moved or stopped, and forwards. In one, the application starts while all brokers are down. " +
		"In two, its connections end between two pulls. In one, each of 32 processes has its own filter. " +
		"The group gets every message that was sent after it had subscribed, and each FIFO key in order.",
	Variants: slices.DeleteFunc(workload.ApplicationKinds(), func(v setup.Variant) bool { return v == workload.Stranded }),
	Pin:      func(*prng.Source, *harness.Setup) {},
	Least:    checker.Activity{Marks: []string{workload.ApplicationJudged}},
	Assertions: []harness.Assertion{
		steps.NoLoss,
		steps.Assert("no late repeat", "a deployment repeats no committed message, also with a planned change of master", func(r *harness.Run) string {
			repeats := r.Judge.Marks[workload.LateRepeat]
			return steps.Unless(repeats == 0, fmt.Sprintf("%d messages came again", repeats))
		}, workload.AddsTagAtSwitch, workload.AddsTagAtStop, workload.OwnFilters),
		steps.Assert("no needless wait", "no Go pull waits for a heartbeat if its group has one filter, or a former master forwards it", func(r *harness.Run) string {
			waits := r.Judge.Marks[workload.PullWaited]
			return steps.Unless(waits == 0, fmt.Sprintf("%d pulls were refused", waits))
		}, workload.Reconnects, workload.BroadcastAtSwitch),
	},
}), func(s *harness.Setup) {
	steps.Durable(s)
	workload.FitApplication(s, "0")
	s.All, s.Min, s.Rate, s.Workloads = true, 2, 4, []string{workload.ApplicationWorkload}
	if s.Is(workload.PopAddsTag, workload.FIFOPush, workload.FIFOOutage) {
		s.Proxies = 1
	}
	if s.Is(workload.FIFOOutage, workload.FIFOOneGroup) {
		s.Groups = 2
	}
	if s.Is(workload.AddsTagAtSwitch, workload.AddsTagAtStop, workload.BroadcastAtSwitch) {
		steps.SetKey(s, "slaveReadEnable", "false") // or the former master serves pulls itself
	}
	if s.Is(workload.AddsTagAtSwitch) { // The former master answers offset queries from the log, and a process restarts in 50 ms.
		steps.SetKey(s, "commitOffsetInterval", "1")
	}
	if s.Is(workload.AddsTagAtStop) {
		steps.SetKey(s, "forwardAfterStopMillis", fmt.Sprint(forwardsAfterStop.Milliseconds()))
	}
})

func subscriptionsScript(r *harness.Run, lasts time.Duration) {
	if r.Setup.Is(workload.FIFOOutage) {
		r.After(lasts/4, func() {
			r.Strike(sim.CrashExit, lasts/2, r.Resolve("@brokers/b")...)
			r.Strike(sim.CrashExit, time.Second, harness.ProxyNode(0))
		})
		return
	}
	if r.Setup.Is(workload.FIFOOneGroup) {
		r.After(lasts/3, func() {
			master, slaves := r.Resolve("@master/a"), r.Resolve("@slaves/a")
			r.Strike(sim.CrashExit, lasts/7, r.Resolve("@controllers")...) // so that no slave is elected
			r.Strike(sim.CrashExit, lasts/2, master...)
			r.After(lasts/7, func() { r.Strike(sim.CrashExit, lasts/4, slaves...) })
		})
		return
	}
	if r.Setup.Is(workload.OwnFilters) { // A failover may repeat messages.
		r.Strike(sim.CrashExit, time.Second, harness.NamesrvNode(0))
		return
	}
	if r.Setup.Is(workload.StartsInOutage) {
		r.After(lasts/8, func() { r.Strike(sim.Stop, lasts/3, r.Resolve("@brokers/a")...) })
		return
	}
	if r.Setup.Is(workload.AddsTagAtSwitch, workload.AddsTagAtStop, workload.BroadcastAtSwitch) {
		if r.Setup.Is(workload.BroadcastAtSwitch) { // Both processes have started by then.
			r.After(lasts*2/3, func() { steps.SwitchMaster(r, func() {}) })
		} else {
			changeMasterInDeployment(r, lasts)
		}
		r.Strike(sim.CrashExit, time.Second, harness.NamesrvNode(0)) // A run needs a fault, and a switch is none.
		return
	}
	choice, victim := steps.Choice(r, 16000), "@master/a"
	if choice%2 == 0 {
		victim = "@slave/a/0"
	}
	r.After(time.Duration(choice/2)*time.Millisecond, func() { r.Strike(sim.CrashExit, lasts/3, r.One(victim)) })
}

// changeMasterInDeployment waits for the first process of a new release.
func changeMasterInDeployment(r *harness.Run, lasts time.Duration) {
	const poll = 250 * time.Millisecond
	if r.Judge.Marks[workload.ReleaseStarted] == 0 {
		if lasts > 0 {
			r.After(poll, func() { changeMasterInDeployment(r, lasts-poll) })
		}
		return
	}
	r.After(time.Duration(steps.Choice(r, 2000))*time.Millisecond, func() {
		if r.Setup.Is(workload.AddsTagAtStop) {
			r.Strike(sim.Stop, forwardsAfterStop, r.One("@master/a"))
		} else {
			steps.SwitchMaster(r, func() {})
		}
	})
}
