package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"

	"github.com/spf13/cobra"

	"lockstep/internal/program"
	"lockstep/scenarios"
	"lockstep/scenarios/pool"
)

// output is where reports go beside the table, and how wide the table is.
type output struct {
	file string
	w    io.WriteCloser
	wide bool

	junit junitFile
	shard *scenarios.Shard  // of a sweep
	last  *scenarios.Report // in the file
}

func (o *output) addFlags(c *cobra.Command) {
	addWideFlag(c, &o.wide)
	c.Flags().StringVar(&o.file, "json", "", "write one report a line to this file")
	o.junit.addFlag(c)
}

// table makes the table that the command prints.
func (o *output) table(cmd *cobra.Command) *table {
	t := newTable(cmd.OutOrStdout(), cmd.ErrOrStderr())
	t.wide = o.wide
	return t
}

func (o *output) open() error {
	if err := o.junit.begin(); err != nil {
		return err
	}
	if o.file == "" {
		return nil
	}
	f, err := os.Create(o.file)
	if err != nil {
		return fmt.Errorf("--json: %w", err)
	}
	o.w = f
	return nil
}

// probe finds out that the file can be written, and leaves what it holds.
func (o *output) probe() error {
	if o.file == "" {
		return nil
	}
	f, err := os.OpenFile(o.file, os.O_CREATE|os.O_WRONLY, 0o666)
	if err != nil {
		return fmt.Errorf("--json: %w", err)
	}
	return f.Close()
}

func (o *output) write(r *scenarios.Report) error {
	r.Version, r.Shard = cmp.Or(r.Version, program.Version()), cmp.Or(r.Shard, o.shard)
	o.junit.add(r)
	if o.w == nil {
		return nil
	}
	o.last = r
	return r.WriteJSON(o.w)
}

func (o *output) close() error {
	if o.w == nil {
		return o.junit.write()
	}
	return errors.Join(o.w.Close(), o.junit.write())
}

// repeatedShare: run --all repeats one drill in so many to check determinism. The seed decides which.
const repeatedShare = 10

func runCommand() *cobra.Command {
	var all bool
	var seed uint64
	var jobs int
	var set settingFlags
	var out output
	c := &cobra.Command{
		Use:   "run NAME… | FILE.yaml… | --all",
		Short: "Run drills by name with one seed, or every drill",
		Example: `  drill run A3 --seed 17
  drill run --all
  drill run A3 --config broker.conf
  drill run A3 --set minInSyncReplicas=2 --set writeLease=off`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := atLeast("jobs", jobs, 1); err != nil {
				return err
			}
			drills, err := chosen(args, all)
			if err != nil {
				return err
			}
			settings, err := set.read(cmd.ErrOrStderr())
			if err != nil {
				return err
			}
			if drills, err = set.fitting(drills, !all, seed, seed, settings, cmd.ErrOrStderr()); err != nil {
				return err
			}
			if !all {
				if err := printDrawn(cmd.OutOrStdout(), drills, seed, settings); err != nil {
					return err
				}
			}
			if err := out.open(); err != nil {
				return err
			}
			ctx, stop := untilSignal(cmd)
			defer stop()
			t := out.table(cmd)
			i := 0
			p := &pool.Pool{Workers: min(jobs, len(drills)), Notes: cmd.ErrOrStderr(), Report: func(r *scenarios.Report) {
				printResult(cmd.ErrOrStderr(), r, t.runs()+1, drills)
				t.add(r, out.write(r))
			}}
			err = p.Run(ctx, func() (pool.Job, bool) {
				if i == len(drills) {
					return pool.Job{}, false
				}
				i++
				return pool.Job{Drill: drills[i-1], Seed: seed, Twice: all && (uint64(i)+seed)%repeatedShare == 0, Settings: settings}, true
			})
			return out.conclude(t, cmp.Or(err, interruption(ctx, t)), t.finish)
		},
	}
	c.Flags().BoolVar(&all, "all", false, "every drill that exists; one in ten runs twice and must give the same hash")
	c.Flags().Uint64Var(&seed, "seed", 1, "the seed of the run")
	c.Flags().IntVar(&jobs, "jobs", runtime.NumCPU(), "worker processes")
	set.add(c)
	out.addFlags(c)
	c.ValidArgsFunction = completeDrills
	return c
}

// printDrawn says what each world is about to be made of; a drill without one has no
// options.
func printDrawn(w io.Writer, drills []*scenarios.Drill, seed uint64, settings []scenarios.Option) error {
	for _, d := range drills {
		if d.Pure != nil {
			continue
		}
		setup, err := scenarios.SetupOf(d, seed, settings)
		if err != nil {
			return err
		}
		fmt.Fprintf(w, "%s seed %d:\n%s\n\n", d.ID, seed, options(setup.Options()))
	}
	return nil
}

// chosen resolves names; --all takes every drill.
func chosen(names []string, all bool) ([]*scenarios.Drill, error) {
	if all {
		if len(names) > 0 {
			return nil, fmt.Errorf("give names or --all, not both")
		}
		return scenarios.Drills(), nil
	}
	if len(names) == 0 {
		return nil, fmt.Errorf("name a drill, or --all; drill list shows them")
	}
	var out []*scenarios.Drill
	for _, n := range names {
		d, err := scenarios.Find(n)
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(out, func(x *scenarios.Drill) bool { return x.ID == d.ID && x.File != d.File }); i >= 0 {
			return nil, fmt.Errorf("%s and %s are both named %q: give each its own name", out[i].Source(), n, d.ID)
		}
		out = append(out, d)
	}
	return out, nil
}

func completeDrills(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	var out []string
	for _, d := range scenarios.Drills() {
		out = append(out, d.ID+"\t"+d.Name)
	}
	return out, cobra.ShellCompDirectiveDefault
}
