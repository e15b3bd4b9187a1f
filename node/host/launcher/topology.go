package launcher

import (
	"cmp"
	"errors"
	"fmt"
)

// Mode is the replication mode of a local cluster. A plan without one has ModeController.
type Mode string

// The values of --mode.
const (
	ModeController Mode = "controller"
	ModeClassic    Mode = "classic"
	ModeDLedger    Mode = "dledger"
)

// Topology is what a local cluster has beside its numbers of nodes.
type Topology struct {
	Mode     Mode `json:"mode,omitempty"`
	Learners int  `json:"learners,omitempty"` // of each group, beside its replicas
	Embedded bool `json:"embeddedController,omitempty"`
	Proxies  int  `json:"proxies,omitempty"`
	Secure   bool `json:"secure,omitempty"`
}

func (t Topology) mode() Mode { return cmp.Or(t.Mode, ModeController) }

// or takes from u what t leaves open.
func (t Topology) or(u Topology) Topology {
	if t.Mode == "" || t.Mode == u.mode() {
		t.Mode = u.Mode
	}
	return Topology{t.Mode, cmp.Or(t.Learners, u.Learners), t.Embedded || u.Embedded, cmp.Or(t.Proxies, u.Proxies), t.Secure || u.Secure}
}

func (t Topology) flags() string {
	return fmt.Sprintf("--mode %s --learners %d --embedded-controller=%t --proxies %d --secure=%t", t.mode(), t.Learners, t.Embedded, t.Proxies, t.Secure)
}

func (t Topology) check() error {
	switch mode := t.mode(); {
	case mode != ModeController && mode != ModeClassic && mode != ModeDLedger:
		return fmt.Errorf("--mode %s: write classic, dledger or controller", mode)
	case t.Learners < 0 || t.Learners > maxLocalNodes:
		return fmt.Errorf("--learners %d: 0 to %d", t.Learners, maxLocalNodes)
	case t.Proxies < 0 || t.Proxies > maxLocalNodes:
		return fmt.Errorf("--proxies %d: 0 to %d", t.Proxies, maxLocalNodes)
	case t.Learners > 0 && mode == ModeDLedger:
		return errors.New("--learners: every member of a DLedger group votes; choose another --mode")
	case t.Embedded && mode != ModeController:
		return fmt.Errorf("--embedded-controller: %s mode has no controllers", mode)
	}
	return nil
}

// withDefaults completes the shape of a new cluster.
func (s Shape) withDefaults() (Shape, error) {
	usual := Usual
	switch {
	case s.mode() != ModeController && s.Controllers > 0:
		return s, fmt.Errorf("--controllers: %s mode has none", s.Mode)
	case s.mode() != ModeController:
		usual.Controllers = 0
	case s.Embedded:
		if s.Namesrvs > 0 && s.Namesrvs < usual.Controllers {
			usual.Controllers = 1
		}
		usual.Namesrvs = cmp.Or(s.Controllers, usual.Controllers)
	}
	s = s.or(usual)
	if s.Embedded && s.Namesrvs < s.Controllers {
		return s, fmt.Errorf("--embedded-controller: %d controllers need as many --namesrvs", s.Controllers)
	}
	return s, nil
}

// servers lists the nodes and the controllers that they embed.
func (p *Plan) servers() (all []*Node) {
	for _, n := range p.Nodes {
		if all = append(all, n); n.Controller != nil {
			all = append(all, n.Controller)
		}
	}
	return all
}
