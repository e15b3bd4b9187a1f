package admincmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"lockstep/storage"
	"lockstep/storage/vfs"
)

// preparedStore is the result of a command that prepares a store for the other system.
type preparedStore struct {
	For string `json:"preparedFor"`
}

// javaCommands move a stopped group's stores between the systems. See docs/operate/migration.md#moving-the-stores.
func (t *storeTool) javaCommands() []*cobra.Command {
	var masterDir string
	const fromShort = "Prepare a store that RocketMQ has stopped on; exit 1 if it holds state that Lockstep does not take over"
	from := t.command("from-rocketmq", fromShort, func(cmd *cobra.Command, store *storage.Offline) error {
		var master vfs.FS
		if masterDir != "" {
			master = vfs.OS(masterDir)
			if err := storage.CheckJavaLayout(master); err != nil {
				return fmt.Errorf("%s: %w", masterDir, err)
			}
		}
		if err := store.FromRocketMQ(master); err != nil {
			return err
		}
		stranded, err := store.Stranded()
		if err != nil {
			return err
		}
		if len(stranded) > 0 {
			return fmt.Errorf("a broker will refuse this store, which holds %s: see docs/operate/migration.md#pending-messages", strings.Join(stranded, "; "))
		}
		return show(cmd, &t.tool, preparedStore{For: "Lockstep"}, newTable("The store is ready for Lockstep."))
	})
	from.Flags().StringVar(&masterDir, "master", "", "for a slave: the master's store, or a `DIR` with copies of its config/ and epochFileCheckpoint.lockstep")
	const toShort = "Prepare a controller-mode store for RocketMQ's brokers under new controllers"
	to := t.command("to-rocketmq", toShort, func(cmd *cobra.Command, store *storage.Offline) error {
		if err := store.ToRocketMQ(); err != nil {
			return err
		}
		return show(cmd, &t.tool, preparedStore{For: "RocketMQ"}, newTable("The store is ready for RocketMQ. Start the former master first."))
	})
	return []*cobra.Command{from, to}
}
