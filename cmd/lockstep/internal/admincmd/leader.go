package admincmd

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/cmd/lockstep/internal/survey"
	"lockstep/node/wire"
)

const (
	// commitAllowance is added to --timeout, so that a controller's own time-out is heard.
	commitAllowance = 5 * time.Second
	retryInterval   = 100 * time.Millisecond
)

// retryFor repeats try while it asks for that, and returns its last error.
func retryFor(limit time.Duration, try func() (again bool, err error)) error {
	for end := time.Now().Add(limit); ; time.Sleep(retryInterval) {
		if again, err := try(); !again || time.Now().After(end) {
			return err
		}
	}
}

// awaitSuccess repeats check until it returns nil.
func awaitSuccess(cmd *cobra.Command, limit time.Duration, check func() error) error {
	wait := remoting.NewWait(cmd.ErrOrStderr(), time.Now)
	return retryFor(limit, func() (bool, error) {
		err := check()
		if err != nil {
			wait.For(err.Error())
		}
		return err != nil, err
	})
}

// findControllers takes the controllers from the brokers if --controller is missing.
func (t *tool) findControllers() {
	if t.Controller == "" && len(t.Namesrvs()) > 0 {
		for _, x := range survey.Take(&t.Client, nil).Controllers {
			t.Controller += x.Addr + ";"
		}
	}
}

// askLeader sends a request to the leading controller. It waits out a change of leader, and
// repeats the request only if it surely had no effect.
func (t *tool) askLeader(request wire.Frame) (f wire.Frame, err error) {
	t.findControllers()
	if len(t.Controllers()) == 0 {
		return f, fmt.Errorf("%w; classic and DLedger groups have none", remoting.ErrNoController)
	}
	err = retryFor(t.Timeout, func() (bool, error) {
		meta, err := t.Leader()
		if err != nil {
			return !remoting.Unsupported(err) && !remoting.HasCode(err, wire.CodeNoPermission), err
		}
		conn, err := t.WithTimeout(t.Timeout + commitAllowance).Dial(meta.LeaderAddress)
		if err != nil {
			return true, err
		}
		defer conn.Close()
		f, err = conn.Call(request)
		if err != nil {
			err = fmt.Errorf("controller %s: %w", meta.LeaderID, err)
		}
		return remoting.HasCode(err, wire.CodeNotLeader) || remoting.HasCode(err, wire.CodeSystemBusy), err
	})
	return f, err
}

// readControllers asks the leader, or any controller if there is none.
func readControllers[Body any](t *tool, code int32) (body Body, err error) {
	t.findControllers()
	request := wire.NewRequest(code, 0, nil, nil)
	f, err := t.CallLeader(request)
	if err != nil && len(t.Controllers()) > 0 {
		f, _, err = t.CallAny(t.Controllers(), request)
	}
	if err == nil {
		err = wire.UnmarshalBody(f.Body, &body)
	}
	return body, err
}

// readNode sends one node a request without fields, and decodes the body of the answer.
func readNode[Body any](t *tool, addr string, code int32) (body Body, err error) {
	f, err := t.Call(addr, wire.NewRequest(code, 0, nil, nil))
	if err == nil {
		err = wire.UnmarshalBody(f.Body, &body)
	}
	if err != nil {
		err = fmt.Errorf("%s: %w", addr, err)
	}
	return body, err
}
