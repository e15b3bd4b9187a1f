package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"lockstep/scenarios"
	"lockstep/scenarios/mutants"
)

func mutantsCommand() *cobra.Command {
	var list bool
	var share, explain string
	var t mutantTrial
	var sample mutantSample
	c := &cobra.Command{
		Use:   "mutants [NAME…]",
		Short: "Build wrong variants of the product and check that the drills kill each",
		Long: `mutants builds the drill binary with the wrong variants (go build -overlay) and sweeps
the drills that should notice, until the first failure. It prints the seeds, the CPU time and the
judge that found it. A variant that names a plan must die in that plan. A variant that survives
fails the command. Needs the repository and Go.

With --generate it draws mechanical mutants instead, and reports how many of them CI kills: with its
random worlds, then the corpus, the drills and the unit tests. That is a measurement:
survivors are listed, and do not fail the command.`,
		Example: "  drill mutants --list\n  drill mutants\n  drill mutants --random\n  drill mutants ack-before-fsync --explain out\n  drill mutants --share 3/8\n  drill mutants --generate 200 --seed 7",
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return mutantNames(), cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if sample.wanted(cmd) {
				return sample.run(cmd, args, &t, list)
			}
			ms, err := chosenMutants(args, share)
			if err != nil {
				return err
			}
			if list {
				for _, m := range ms {
					fmt.Fprintf(cmd.OutOrStdout(), "%-40s %-22s %s\n", m.Name, m.Rule, m.Why)
				}
				return nil
			}
			if err := errors.Join(atLeast("jobs", t.jobs, 1), atLeast("seeds", t.seeds, 0)); err != nil {
				return err
			}
			if t.thenDrills && !t.random {
				return errors.New("--then-drills needs --random")
			}
			if explain != "" && (len(args) == 0 || t.keep != "") {
				return errors.New("--explain needs a mutant's name, which --list shows, and takes the place of --keep")
			}
			ctx, stop := untilSignal(cmd)
			defer stop()
			if explain != "" {
				return explainAll(ctx, cmd.OutOrStdout(), ms, &t, explain)
			}
			return killAll(ctx, cmd, ms, &t)
		},
	}
	c.Flags().BoolVar(&list, "list", false, "print the mutants and what each removes")
	c.Flags().IntVar(&t.jobs, "jobs", runtime.NumCPU(), "worker processes of each sweep")
	c.Flags().IntVar(&t.seeds, "seeds", 0, "at most this many seeds a drill; 0 takes the mutant's own number, 100 random worlds, or CI's for generated mutants")
	c.Flags().BoolVar(&t.random, "random", false, "sweep random worlds instead of each mutant's own drills")
	c.Flags().BoolVar(&t.thenDrills, "then-drills", false, "with --random: try each survivor against its own drills")
	c.Flags().StringVar(&t.keep, "keep", "", "keep the binaries in this folder; "+mutants.Switch+"=NAME selects a mutant of the shared one")
	c.Flags().StringVar(&explain, "explain", "", "shrink the run that finds the mutant, and write its plan, its timeline and the binary to `DIR`")
	c.Flags().StringVar(&share, "share", "", "I/N: only the I-th of N parts")
	sample.addFlags(c)
	return c
}

func mutantNames() []string {
	var out []string
	for _, m := range mutants.All() {
		out = append(out, m.Name)
	}
	return out
}

func chosenMutants(names []string, share string) ([]mutants.Mutant, error) {
	part, parts, err := parseShare("share", share)
	switch {
	case err != nil:
		return nil, err
	case share != "" && len(names) > 0:
		return nil, errors.New("give names or --share, not both")
	}
	var out []mutants.Mutant
	for i, m := range mutants.All() {
		if len(names) == 0 && uint64(i)%parts == part && !m.Survivor {
			out = append(out, m)
		}
	}
	if len(names) == 0 && len(out) == 0 {
		return nil, fmt.Errorf("--share %s: there are %d mutants, and this part has none of them", share, len(mutants.All()))
	}
	for _, n := range names {
		m, err := mutants.Find(n)
		if err != nil {
			return nil, err
		}
		out = append(out, m)
	}
	return out, nil
}

func killAll(ctx context.Context, cmd *cobra.Command, ms []mutants.Mutant, t *mutantTrial) error {
	dir, err := os.MkdirTemp("", "lockstep-mutants-")
	if err != nil {
		return fmt.Errorf("scratch directory: %w", err)
	}
	defer os.RemoveAll(dir)
	if err := t.open(ms, dir); err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	fmt.Fprintf(out, "%-40s %-26s %6s %7s  %s\n", "mutant", "killed by", "seeds", "CPU s", "finding")
	survived := 0
	var outsideGate []string
	for i, m := range ms {
		k, err := t.kill(ctx, m)
		if err == nil && k.report != nil && !t.random {
			var inGate bool
			inGate, err = t.diesInGate(ctx, m, k)
			if !inGate {
				outsideGate = append(outsideGate, m.Name)
			}
		}
		switch {
		case ctx.Err() != nil || interrupted(err):
			return &exitError{exitInterrupted, fmt.Sprintf("interrupted: %d of %d mutants were tried, %d survived", i, len(ms), survived)}
		case err != nil:
			return fmt.Errorf("mutant %s: %w", m.Name, err)
		case k.report == nil && k.miss != "":
			survived++
			fmt.Fprintf(out, "%-40s %-26s %6d %7.2f  %s\n", m.Name, "SURVIVED its plan", k.seeds, k.cpu.Seconds(), k.miss)
		case k.report == nil:
			survived++
			fmt.Fprintf(out, "%-40s %-26s %6d %7.2f\n", m.Name, "SURVIVED", k.seeds, k.cpu.Seconds())
		default:
			fmt.Fprintf(out, "%-40s %-26s %6d %7.2f  %.110s\n", m.Name, k.report.Drill, k.seeds, k.cpu.Seconds(), k.report.Reason)
		}
	}
	fmt.Fprintf(out, "\n%d mutants, %d survived\n", len(ms), survived)
	for _, name := range outsideGate {
		fmt.Fprintf(out, "%s dies only at a seed that .ci/run leaves out; unless a test kills it, give it a plan with --explain\n", name)
	}
	if t.random {
		fmt.Fprintf(out, "%d killed by random worlds\n", t.byWorlds)
	}
	if survived > 0 || len(ms) == 0 {
		return errFailed
	}
	return nil
}

// interrupted reports whether a signal ended the child that err is about: Ctrl-C reaches
// the whole group of processes, and the child may end before this one has heard of it.
func interrupted(err error) bool {
	var exit *exec.ExitError
	if !errors.As(err, &exit) {
		return false
	}
	status, ok := exit.Sys().(syscall.WaitStatus)
	return ok && status.Signaled() && (status.Signal() == syscall.SIGINT || status.Signal() == syscall.SIGTERM)
}

// repository is the root of the module the command runs in.
func repository() (string, error) {
	text, err := exec.Command("go", "env", "GOMOD").Output()
	mod := strings.TrimSpace(string(text))
	if err != nil || mod == "" || mod == os.DevNull || !hasMutants(filepath.Dir(mod)) {
		return "", errors.New("mutants are built from source: run this inside Lockstep's repository, with go installed")
	}
	return filepath.Dir(mod), nil
}

// hasMutants tells Lockstep's module from another one, whatever a fork has named it.
func hasMutants(root string) bool {
	_, err := os.Stat(filepath.Join(root, "scenarios", "mutants", "mutants.go"))
	return err == nil
}

// killed is how a mutant ended; report is nil when it survived.
type killed struct {
	seeds   int
	cpu     time.Duration
	report  *scenarios.Report
	subject string // the failing run, as replay and shrink take it
	miss    string // what to do, if it has survived its plan
}

// sweepLimits bound the sweep of one mutant.
type sweepLimits struct {
	jobs    int
	seeds   int // 0: the mutant's own
	skipped int // so many of the first seeds are left out
}

// build compiles the drill binary with the mutant's files laid over the originals.
func build(ctx context.Context, root, dir, name string, texts map[string]string) (string, error) {
	return compile(ctx, root, dir, name, texts, "./cmd/drill", "build")
}

// compile makes a binary of a package with a command of go, such as "build".
func compile(ctx context.Context, root, dir, name string, texts map[string]string, pkg string, command ...string) (string, error) {
	scratch, err := os.MkdirTemp("", "lockstep-overlay-") // in a folder of the module, the files would be a broken package
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(scratch)
	over, err := mutants.WriteOverlay(root, scratch, texts)
	if err != nil {
		return "", err
	}
	bin := filepath.Join(dir, name)
	c := exec.CommandContext(ctx, "go", append(command, "-ldflags=-s", "-overlay", over, "-o", bin, pkg)...)
	c.Dir = root
	if msg, err := c.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build: %w\n%s", err, msg)
	}
	return bin, nil
}

// sweepMutant runs seeds until the first failure that is a breach: a quiet or
// stale run kills nothing.
func sweepMutant(ctx context.Context, bin, mutant, drill string, limits sweepLimits) (killed, error) {
	d, err := scenarios.Find(drill)
	if err != nil {
		return killed{}, err // a drill that does not exist kills nothing
	}
	c := exec.CommandContext(ctx, bin, "sweep", "--first", "--until-finding", "--shrink=false", "--twice", "0", "--drill", drill, "--jobs", strconv.Itoa(limits.jobs), "--seeds", fmt.Sprintf("%d..%d", limits.skipped+1, limits.seeds), "--json", bin+".jsonl")
	c.Env = append(os.Environ(), mutants.Switch+"="+mutant)
	c.Stdout, c.Stderr = io.Discard, io.Discard
	c.Cancel = func() error { return c.Process.Signal(os.Interrupt) } // so that it ends its workers
	err = c.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		return killed{}, err
	}
	f, err := os.Open(bin + ".jsonl")
	if err != nil {
		return killed{}, err
	}
	defer os.Remove(f.Name()) // the next mutant of this binary must not inherit it
	defer f.Close()
	k := killed{cpu: c.ProcessState.UserTime() + c.ProcessState.SystemTime()}
	for dec := json.NewDecoder(f); ; {
		r := new(scenarios.Report)
		if err := dec.Decode(r); err != nil {
			if errors.Is(err, io.EOF) {
				return k, nil
			}
			return killed{}, err
		}
		k.seeds++
		if r.Breach() {
			k.report, k.subject = r, fmt.Sprintf("%s:%d", r.Source(), r.Seed)
			return k, runControl(d, r.Seed)
		}
	}
}

// runControl repeats a mutant's failing run on the unchanged product, which must not fail it.
func runControl(d *scenarios.Drill, seed uint64) error {
	_, r, err := scenarios.Execute(d, seed, scenarios.RunOptions{})
	if err == nil && r.Breach() {
		return fmt.Errorf("the unchanged product fails seed %d of %s too, so that kills nothing; fix it first: %s", seed, r.Drill, r.Reason)
	}
	return err
}
