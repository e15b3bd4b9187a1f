package admincmd

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/controller"
	"lockstep/node/wire"
)

func init() {
	register(newBackup)
	register(newRestore)
}

func newBackup(t *tool) *cobra.Command {
	c := &cobra.Command{Use: "backup FILE", Short: "Save the controllers' state to a new file", Args: cobra.ExactArgs(1)}
	c.RunE = func(cmd *cobra.Command, args []string) error {
		f, err := t.askLeader(wire.NewRequest(wire.ReqBackupControllers, 0, nil, nil))
		if err != nil {
			return err
		}
		b, err := controller.DecodeBackup(f.Body)
		if err != nil {
			return err
		}
		if err := writeBackup(args[0], f.Body); err != nil {
			return err
		}
		result := struct {
			File   string `json:"file"`
			Bytes  int    `json:"bytes"`
			Groups int    `json:"groups"`
		}{args[0], len(f.Body), len(b.State.Groups)}
		text := newTable("FILE", "BYTES", "GROUPS")
		text.row(result.File, number(result.Bytes), number(result.Groups))
		return show(cmd, t, result, text)
	}
	return c
}

// writeBackup never replaces a file, and leaves no partial one after an error.
func writeBackup(path string, data []byte) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("%w: name a new file in a writable directory", err)
	}
	_, err = file.Write(data)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

func readBackup(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(io.LimitReader(file, controller.MaxBackupBytes+1))
	if err := errors.Join(err, file.Close()); err != nil {
		return nil, err
	}
	if _, err := controller.DecodeBackup(data); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return data, nil
}

const recoverySteps = `

Stop the lost controllers for good first. Afterwards, start the others with empty stores and
run lockstep admin controller add for each. See docs/operate/admin.md#changing-and-recovering-a-cluster.`

func newRestore(t *tool) *cobra.Command {
	var k consent
	c := &cobra.Command{Use: "restore FILE ADDR", Short: "Start a new controller cluster from a backup (can lose data)", Args: cobra.ExactArgs(2)}
	c.Long = "Make the running controller at ADDR the only member of a new cluster with the backup's state.\n" +
		"No epoch goes down, however old the backup is." + recoverySteps
	c.RunE = func(cmd *cobra.Command, args []string) error {
		backup, err := readBackup(args[0])
		if err != nil {
			return err
		}
		return recoverAt(cmd, t, &k, args[1], backup)
	}
	k.flags(c)
	return c
}

func newRecover(t *tool) *cobra.Command {
	var k consent
	c := &cobra.Command{Use: "recover ADDR", Short: "Start a new cluster after the quorum is lost for good (can lose data)", Args: cobra.ExactArgs(1)}
	c.Long = "Make the running controller at ADDR the only member of a new cluster. Name a survivor, or an\n" +
		"empty controller if none has survived." + recoverySteps
	c.RunE = func(cmd *cobra.Command, args []string) error { return recoverAt(cmd, t, &k, args[0], nil) }
	k.flags(c)
	return c
}

func recoverAt(cmd *cobra.Command, t *tool, k *consent, addr string, backup []byte) error {
	// The controller itself cannot tell a lost majority from one that it does not reach.
	t.findControllers()
	for _, other := range t.Controllers() {
		s, err := readNode[wire.ControllerStatus](t, other, wire.ReqControllerStatus)
		leads := err == nil && s.Self.Role == wire.ControllerLeader
		if leads && other != addr && s.Self.Address != addr {
			return fmt.Errorf("%s at %s leads a quorum: replace lost controllers with lockstep admin controller remove and add", s.Self.ID, other)
		}
	}
	send := func(given wire.Consent) (f wire.Frame, err error) {
		err = retryFor(t.Timeout, func() (bool, error) {
			f, err = t.Call(addr, wire.NewRequest(wire.ReqRecoverControllers, 0, given, backup))
			return remoting.HasCode(err, wire.CodeSystemBusy), err
		})
		return f, err
	}
	if _, err := k.call(cmd, send); err != nil {
		return err
	}
	cmd.PrintErrln("Next: start the other controllers with empty stores, and run lockstep admin controller add ADDR for each.")
	return awaitRole(cmd, t, t.Timeout+commitAllowance, addr, wire.ControllerLeader)
}
