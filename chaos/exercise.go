package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"lockstep/scenarios"
)

// Exercise is one fault on real processes, with the criteria for passing it.
type Exercise struct {
	Name  string
	Drill string // the simulator's drill of the same fault
	Fault string

	prepare func(*Cluster) error // before any daemon starts
	script  func(*trial)         // nil for MasterCrash
}

// Run starts a cluster in o.Data and carries the exercise out. A cluster that misbehaves gives a
// failed report. The only errors are ErrNeedsRoot and ErrNeedsTracer.
func (e Exercise) Run(ctx context.Context, o Options) (*scenarios.Report, error) {
	rep, err := e.run(ctx, o)
	if errors.Is(err, ErrNeedsRoot) || errors.Is(err, ErrNeedsTracer) {
		return nil, err
	}
	if err != nil {
		rep = Failed(o, err)
	}
	rep.Drill, rep.Set = e.Drill, append(rep.Set, scenarios.Option{Name: "exercise", Value: e.Name})
	return rep, nil
}

func (e Exercise) run(ctx context.Context, o Options) (*scenarios.Report, error) {
	if e.script == nil {
		return MasterCrash(ctx, o)
	}
	began := time.Now()
	o.Rounds = 1
	c, err := layOut(o)
	if err != nil {
		return nil, err
	}
	defer c.releaseFaultTools()
	if e.prepare != nil {
		if err := e.prepare(c); err != nil {
			return nil, err
		}
	}
	if err := c.boot(ctx); err != nil {
		return nil, err
	}
	t := &trial{Cluster: c}
	strikes, err := c.underLoad(ctx, func(ctx context.Context, j *progress) ([]strike, error) {
		t.ctx, t.journals = ctx, j
		t.play(e.script)
		for _, d := range c.daemons {
			_ = fastSyncs(d) // after a failed step
		}
		return t.strikes, t.err
	})
	if err := errors.Join(err, c.Stop()); err != nil {
		return nil, err
	}
	rep, err := c.judge(strikes, began)
	if err != nil {
		return nil, fmt.Errorf("judge the run: %w", err)
	}
	delete(rep.Marks, clauseBehind)
	rep.Assertions = append(slices.DeleteFunc(rep.Assertions, func(a scenarios.AssertionMade) bool { return a.Name == clauseBehind }), t.met...)
	rep.WallSeconds = time.Since(began).Seconds()
	rep.SimulatedSeconds = rep.WallSeconds
	return rep, nil
}

// releaseFaultTools ends relays and small disks, once the stores have been judged.
func (c *Cluster) releaseFaultTools() {
	for _, d := range c.daemons {
		if d.relay != nil {
			d.relay.close()
		}
		if d.disk != nil {
			_ = os.Remove(d.dir) // a link to the disk
			d.disk.release()
		}
	}
}
