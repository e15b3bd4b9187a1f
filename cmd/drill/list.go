package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"lockstep/chaos"
	"lockstep/scenarios"
)

func listCommand() *cobra.Command {
	var verbose bool
	c := &cobra.Command{
		Use:   "list",
		Short: "List the drills; -v prints what must be seen in each",
		Long: `list prints every drill and where it runs: sim, the simulator (run, sweep, replay); live, one process with
real sockets, files and clock (live); real, processes of their own under a stock client (chaos). What is pure
checks a function or a store without nodes, alike under run and live.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			out, width := cmd.OutOrStdout(), 0
			for _, d := range scenarios.Drills() {
				width = max(width, len(d.ID))
			}
			for _, d := range scenarios.Drills() {
				host := "sim, live"
				if d.Pure != nil {
					host = "pure"
				}
				if d.Real || slices.ContainsFunc(chaos.Exercises(), func(e chaos.Exercise) bool { return e.Drill == d.ID }) {
					host += ", real"
				}
				fmt.Fprintf(out, "%-*s %-28s %s\n", width, d.ID, d.Name, host)
				if !verbose {
					continue
				}
				fmt.Fprintf(out, "    %s\n", d.Story)
				if len(d.Variants) > 0 {
					fmt.Fprintf(out, "    variants (--set variant=NAME): %v\n", d.Variants)
				}
				for _, a := range d.Assertions {
					fmt.Fprintf(out, "    - %s: %s\n", a.Name, a.Text)
				}
				fmt.Fprintf(out, "    least activity: %d acknowledged before, %d in flight at, %d after the faults%s\n\n",
					d.Least.Before, d.Least.InFlight, d.Least.After, marksText(d.Least.Marks))
			}
			return nil
		},
	}
	c.Flags().BoolVarP(&verbose, "verbose", "v", false, "print story, assertions and least activity")
	return c
}

func marksText(marks []string) string {
	if len(marks) == 0 {
		return ""
	}
	return "; marks: " + strings.Join(marks, ", ")
}
