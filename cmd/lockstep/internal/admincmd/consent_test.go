package admincmd

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

func TestLossNeedsBothFlags(t *testing.T) {
	for k, want := range map[consent]bool{
		{}: false, {true, " "}: false, {false, "why"}: false, {true, strings.Repeat("x", wire.MaxReasonBytes+1)}: false, {true, "why"}: true,
	} {
		var shown strings.Builder
		cmd, done := &cobra.Command{}, false
		cmd.SetErr(&shown)
		_, err := k.call(cmd, func(given wire.Consent) (wire.Frame, error) {
			if done = given.AcceptLoss; !done {
				return wire.Frame{}, &remoting.ResponseError{Code: wire.CodeLossNotAccepted, Remark: "12 bytes"}
			}
			return wire.Frame{}, nil
		})
		if done != want || (err == nil) != want || !strings.Contains(shown.String(), "At risk: 12 bytes") {
			t.Errorf("%+v: done %v, error %v, output %q", k, done, err, shown.String())
		}
	}
}
