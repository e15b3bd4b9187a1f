package admincmd

import (
	"errors"
	"fmt"
	"os"
	"os/user"
	"strings"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

// consent holds the flags of an action that the audit log records.
type consent struct {
	acceptLoss bool
	reason     string
}

// flags adds the flags of an action that can lose data.
func (k *consent) flags(c *cobra.Command) {
	c.Flags().BoolVar(&k.acceptLoss, "accept-loss", false, "go ahead although data can be lost; without it, only show what is at risk")
	k.reasonFlag(c)
}

func (k *consent) reasonFlag(c *cobra.Command) {
	c.Flags().StringVar(&k.reason, "reason", "", "`TEXT` for the audit log")
}

// header returns the user and the reason for the audit log. It accepts no loss.
func (k *consent) header() wire.Consent {
	login := fmt.Sprintf("uid %d", os.Getuid())
	if u, err := user.Current(); err == nil {
		login = u.Username
	}
	return wire.Consent{Reason: k.reason, Login: login}
}

// accept prints the risk, and returns a header that accepts it if the flags do.
func (k *consent) accept(cmd *cobra.Command, risk string) (wire.Consent, error) {
	cmd.PrintErrln("At risk:", printable(risk))
	if !k.acceptLoss || strings.TrimSpace(k.reason) == "" {
		return wire.Consent{}, remoting.UsageError("nothing was changed: to go ahead, give both --accept-loss and --reason TEXT")
	}
	if len(k.reason) > wire.MaxReasonBytes {
		return wire.Consent{}, remoting.UsageError(fmt.Sprintf("nothing was changed: shorten --reason to %d bytes", wire.MaxReasonBytes))
	}
	h := k.header()
	h.AcceptLoss = true
	return h, nil
}

// call performs an action of the controllers. It first sends the request without consent. If they refuse it and state
// a risk, it prints that, and sends the request again if the flags accept it. The controllers write the audit record.
func (k *consent) call(cmd *cobra.Command, send func(wire.Consent) (wire.Frame, error)) (wire.Frame, error) {
	f, err := send(k.header())
	refusal, ok := errors.AsType[*remoting.ResponseError](err)
	if !ok || refusal.Code != wire.CodeLossNotAccepted {
		return f, err
	}
	h, err := k.accept(cmd, refusal.Remark)
	if err != nil {
		return wire.Frame{}, err
	}
	return send(h)
}

// confirm precedes an action on brokers: it prints the risk, checks the flags and writes the audit record.
func (k *consent) confirm(cmd *cobra.Command, t *tool, action, target, risk string) error {
	h, err := k.accept(cmd, risk)
	if err != nil {
		return err
	}
	if len(t.Controllers()) == 0 {
		cmd.PrintErrln("warning: no controller is known, so no audit record is kept")
		return nil
	}
	note := wire.AuditNote{Action: action, Target: target, Risk: risk, Consent: h}
	if _, err := t.askLeader(wire.NewRequest(wire.ReqAppendAudit, 0, note, nil)); err != nil {
		return fmt.Errorf("nothing was changed, because the audit record could not be written: %w", err)
	}
	return nil
}
