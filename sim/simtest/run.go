package simtest

import (
	"fmt"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/explain/diagram"
	"lockstep/internal/explain/report"
	"lockstep/node"
	"lockstep/sim"
)

const restartPause = 500 * time.Millisecond

// run is one world. Only worker processes have any.
type run[M any] struct {
	test       *Test[M]
	names      []string
	unreliable bool
	world      *sim.World
	history    history
	lanes      *diagram.Recorder // nil unless the run is drawn
	findings   []checker.Finding
	report     *report.Report
}

// play runs a plan. It calls prepare before the world starts.
func (t *Test[M]) play(plan *sim.Plan, prepare func(*run[M])) (*run[M], error) {
	r := &run[M]{test: t, names: slices.Concat(t.Servers, t.Clients)}
	options, duration := sim.DefaultOptions(), t.Duration
	rest, err := options.Apply(plan.Settings)
	for _, s := range rest {
		switch d, bad := time.ParseDuration(s.Value); {
		case s.Name == durationSetting && bad == nil && d >= 0 && d <= maxDuration:
			duration = d
		case s.Name == unreliableSetting && (s.Value == "true" || s.Value == "false"):
			r.unreliable = s.Value == "true"
		default:
			err = fmt.Errorf("setting %s=%s: want %s of at most %v, or %s as true or false", s.Name, s.Value, durationSetting, maxDuration, unreliableSetting)
		}
	}
	if err != nil {
		return nil, err
	}
	r.world = sim.New(options, plan)
	defer r.world.Close()
	r.history.world = r.world
	for _, name := range r.names {
		r.world.Add(sim.NodeSpec{Name: name,
			Boot: func(l sim.Life) (node.Machine, sim.Doer, error) {
				m := newMachine(r, l)
				return m, m, nil
			},
			Supervise: func(int) (int64, bool) { return int64(restartPause), true }})
	}
	prepare(r)
	r.world.Run(int64(warmUp + duration + coolDown))
	r.judge(plan)
	return r, nil
}

func (r *run[M]) checkInvariant() {
	if r.test.Invariant == nil {
		return
	}
	running := make(map[string]Node[M], len(r.names))
	for _, name := range r.names {
		if m, up := r.world.Machine(name).(*machine[M]); up && m.user != nil {
			running[name] = m.user
		}
	}
	if err := r.test.Invariant(running); err != nil {
		r.world.Fail("", "invariant", err.Error())
	}
}

func (r *run[M]) role(name, text string, leads bool) {
	switch {
	case r.lanes == nil:
	case leads:
		r.lanes.Enter(name, diagram.Leading, text)
	default:
		r.lanes.Enter(name, diagram.Following, text)
	}
}

func (r *run[M]) judge(plan *sim.Plan) {
	for _, f := range r.world.Findings() {
		if f.Node != "" {
			f.Text = f.Node + ": " + f.Text
		}
		r.findings = append(r.findings, checker.Finding{Judge: "world", Name: f.Kind, Text: f.Text, At: f.At})
	}
	if len(r.findings) == 0 && r.test.Model != nil && r.world.Diverged() == nil {
		if f := r.history.judge(*r.test.Model, r.names); f != nil {
			r.findings = append(r.findings, *f)
		}
	}
	r.report = &report.Report{Seed: plan.Seed, Drill: "simtest", Verdict: report.Pass, Hash: fmt.Sprintf("%016x", r.world.Hash()),
		SimulatedSeconds: time.Duration(r.world.Now()).Seconds()}
	for _, f := range r.findings {
		r.report.Findings = append(r.report.Findings, f.String())
	}
	if len(r.findings) > 0 {
		r.report.Verdict, r.report.Reason = report.Fail, r.report.Findings[0]
	}
}

const usualCauses = "Usual causes: ranging over a map; time.Now, time.After or math/rand instead of the Env; goroutines; " +
	"printing or comparing pointers; global state that outlives a run."

// answer does one job in a worker.
func (t Test[M]) answer(j job) (a answer, err error) {
	var steps sim.StepLog
	again := func(prepare func(*run[M])) (*run[M], error) {
		plan, err := sim.ParsePlan(j.Plan) // a run writes into its plan
		if err != nil {
			return nil, err
		}
		return t.play(plan, prepare)
	}
	r, err := again(func(r *run[M]) {
		if j.Twice {
			r.world.Keep(&steps)
		}
	})
	if err != nil {
		return a, err
	}
	a.Report, a.Idle = r.report, r.world.Stale()
	if j.Twice {
		second, err := again(func(r *run[M]) { r.world.Compare(&steps) })
		if err != nil {
			return a, err
		}
		if d := second.world.Diverged(); d != nil {
			return lost("the code is not deterministic: in a second run, %s%s", d, usualCauses), nil
		} else if second.report.Hash != r.report.Hash || second.report.Reason != r.report.Reason {
			return lost("the code is not deterministic: one run ends with %q, and a second with %q.\n%s", r.report.Reason, second.report.Reason, usualCauses), nil
		}
	}
	if j.Draw {
		a.Page, err = r.draw(again)
	}
	return a, err
}

func (r *run[M]) draw(again func(func(*run[M])) (*run[M], error)) ([]byte, error) {
	return diagram.Page(diagram.Subject{Plan: r.world.Plan(), Report: r.report, Findings: r.findings,
		Rerun: func(observe func(*sim.World) *diagram.Recorder) (*report.Report, error) {
			drawn, err := again(func(x *run[M]) { x.lanes = observe(x.world) })
			if err != nil {
				return nil, err
			}
			return drawn.report, nil
		},
		Lanes: func(f *diagram.Figure, lanes *diagram.Recorder) {
			f.Nodes(lanes, r.names, func(name string) string { return name })
		},
		Details: func(v *diagram.View) {
			v.Summary = fmt.Sprintf("%d operations began and %d ended.", len(r.history.ops), len(r.history.ends))
			if f := v.Violation; f != nil && f.Judge == "model" {
				v.Objections = r.history.explain(*r.test.Model, f.At)
			}
		}})
}
