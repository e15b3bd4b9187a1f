package main

import (
	"slices"
	"strconv"
)

// embedding are a name server's keys for the controller in its process.
type embedding struct {
	// Enabled runs a controller in this process, configured by the controller's keys in the same file.
	Enabled bool `key:"enableControllerInNamesrv"`
	// AdminPort is the embedded controller's adminPort. It is off by default if the name server's is.
	AdminPort int `key:"controllerAdminPort"`
}

// embeddedController loads the controller that a name server's file asks for, or nil.
func (c *conf) embeddedController(namesrv *process) (*unit, []string) {
	e := embedding{AdminPort: min(0, namesrv.AdminPort)}
	switches := []string{"enableStartupController", "enableControllerInNamesrv"} // the first is a preview release's name
	c.known = append(c.known, switches[0])
	for _, key := range switches {
		on, err := c.file.Switch(key)
		c.problem(err)
		e.Enabled = e.Enabled || on
	}
	if slices.ContainsFunc(switches, c.file.Has) {
		c.embeds = "controller"
		c.file.Set(switches[1], strconv.FormatBool(e.Enabled))
	}
	c.bind(&e)
	if !e.Enabled {
		return nil, effective(nil, &e)
	}
	p := *namesrv
	p.ListenPort, p.AdminPort = 0, e.AdminPort
	u, lines := c.controller(&p)
	if p.ListenPort == namesrv.ListenPort {
		c.problemf("listenPort=%d is also the embedded controller's port: give the controller another in controllerDLegerPeers", p.ListenPort)
	}
	return &u, append(effective(nil, &e), lines...)
}
