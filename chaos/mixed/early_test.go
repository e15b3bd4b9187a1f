//go:build release

package mixed

import (
	"slices"
	"strings"
	"syscall"
	"testing"

	"lockstep/chaos"
	"lockstep/internal/feature"
)

// The released master keeps its queue locks in memory, so its lease must be waited for.
func TestEarlyElectionNeedsEveryBrokerUpgraded(t *testing.T) {
	if releasedLevel(t) >= feature.EarlyElection {
		t.Skip("this release elects early itself")
	}
	c := startRelease(t, "allAckInSyncStateSet=true")
	old, slaves := c.roles(3)
	for _, p := range c.Processes("controller") {
		c.must(c.Restart(p.Name, c.current))
	}
	for _, p := range c.Processes("controller") {
		c.awaitLevel(p, feature.Supported)
	}
	for _, p := range slaves {
		c.must(c.End(p.Name, syscall.SIGTERM))
		c.roles(2) // else a set of three may still name the slave's last life
		c.must(c.Restart(p.Name, c.current))
		c.roles(3)
	}
	if c.killMaster("mixed brokers") {
		t.Error("a group with a released broker elected early")
	}
	c.must(c.Restart(old.Name, c.current))
	c.awaitLevel(old, feature.Supported)
	if !c.killMaster("upgraded brokers") {
		t.Error("the upgraded group waited for the lease")
	}
	c.checkSent()
}

// killMaster sends a message, fails over, and reports whether any election was early.
func (c *cluster) killMaster(body string) bool {
	c.send(body)
	master, _ := c.roles(3)
	c.must(c.End(master.Name, syscall.SIGKILL))
	c.roles(2)
	c.must(c.Restart(master.Name, c.current))
	c.roles(3)
	return slices.ContainsFunc(c.Processes("controller"), func(p chaos.Process) bool {
		return strings.Contains(c.read(p.Name+".log"), "ElectedEarly")
	})
}
