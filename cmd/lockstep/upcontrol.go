package main

import (
	"io"

	"github.com/spf13/cobra"

	"lockstep/node/host/launcher"
)

const nodeHelp = `

NODE is a name that lockstep up or doctor prints, such as broker-a/1, the name of a node's
files, or its address. The name of a broker group stands for its master.`

// upControls are the subcommands that act on the running cluster of a directory.
func upControls(dir *string) []*cobra.Command {
	ask := func(verb launcher.Verb) func(*cobra.Command, []string) error {
		return func(cmd *cobra.Command, nodes []string) error {
			text, err := launcher.Ask(cmd.Context(), *dir, verb, nodes)
			if err == nil {
				_, err = io.WriteString(cmd.OutOrStdout(), text)
			}
			return err
		}
	}
	return []*cobra.Command{
		{Use: "kill NODE...", Short: "Kill nodes of the running cluster", Args: cobra.MinimumNArgs(1), RunE: ask(launcher.Kill),
			Long: "Send SIGKILL to nodes of the cluster that runs in --data." + nodeHelp},
		{Use: "restart [NODE...]", Short: "Restart nodes of the running cluster, by default those that are down", RunE: ask(launcher.Restart),
			Long: "Start nodes of the cluster that runs in --data again, by default all that are down.\nOne that still runs gets SIGTERM first." + nodeHelp},
	}
}
