package main

import (
	"context"
	"log/slog"

	"github.com/spf13/cobra"

	"lockstep/node/host"
	"lockstep/node/namesrv"
)

func newNamesrv(l *logging) *cobra.Command {
	return daemon(l, "namesrv", "Run a name server", `Run a name server. Name servers do not know each other; give clients and brokers
the addresses of all of them.

A minimal file:
  listenPort=9876`, loadNamesrv)
}

func loadNamesrv(c *conf, f *confFlags) (unit, []string, error) {
	p := process{ListenPort: 9876, BindAddress: "0.0.0.0", ServerChannelMaxIdleTimeSeconds: host.DefaultIdle}
	o := namesrv.DefaultOptions()
	c.bind(&p)
	c.bind(&o)
	p.check(c)
	c.adminApart(&p)
	p.ListenPort = orDefault(p.ListenPort, 9876)
	if !c.file.Has("listenAddr") {
		o.ListenAddr = p.bind(p.ListenPort)
	}
	c.noController()
	c.noEffect("kvConfigPath", "the KV configuration lives in memory; put it again after a restart")
	refuseAccessControl(c)
	c.problem(o.Validate())
	u := unit{name: "namesrv " + o.ListenAddr, phase: "about to listen", ports: "listenPort sets the port", admin: p.admin(), idle: p.ServerChannelMaxIdleTimeSeconds,
		open: func(context.Context, *slog.Logger) (opened, error) {
			m, err := namesrv.New(o)
			return opened{machine: m}, err
		}}
	return u, effective(nil, &p, &o), c.finish(f.allowUnknown)
}

// noController refuses a controller inside the name server, by its old name too. What
// configures that one is not complained about as well.
func (c *conf) noController() {
	for _, key := range []string{"enableControllerInNamesrv", "enableStartupController"} {
		before := len(c.problems)
		c.refuse(key, "true", "controllers are processes of their own here: remove the line, and move what configures the controller to a file for lockstep controller")
		for _, e := range c.file.Unused() {
			if len(c.problems) > before && c.kindOf(e.Key) == "controller" {
				c.take(e.Key)
			}
		}
	}
}

// refuseAccessControl stops a start that would leave open what the file protects.
func refuseAccessControl(c *conf) {
	for _, key := range []string{"aclEnable", "authenticationEnabled", "authorizationEnabled", "migrateAuthFromV1Enabled"} {
		c.refuse(key, "true", "this version has no access control: everybody could do everything; protect the ports otherwise and remove the line")
	}
	c.refuse("useTLS", "true", "this version has no TLS: all would travel in the clear; protect the network otherwise and remove the line")
}
