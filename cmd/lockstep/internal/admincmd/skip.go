package admincmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/ha"
	"lockstep/internal/health"
	"lockstep/node/wire"
)

func init() { register(newSkipDamaged) }

// skipDamaged holds the flags of admin skip-damaged.
type skipDamaged struct {
	*tool
	consent consent
	broker  string
	offset  int64
}

// skipped is the result.
type skipped struct {
	Broker string       `json:"broker"`
	Offset ha.LogOffset `json:"offset"`
	Lost   string       `json:"lost"`
}

func newSkipDamaged(t *tool) *cobra.Command {
	s := &skipDamaged{tool: t}
	c := &cobra.Command{Use: "skip-damaged (GROUP | --broker ADDR)", Short: "Give up a record that is damaged on every replica", Args: cobra.MaximumNArgs(1),
		Long: `Give up a record that is damaged on every replica, so that its queue can be read past it.

The master puts a placeholder there, which the other replicas copy and consumers never get.
The command also gives up missing oldest segments.
Use --broker for a broker whose recovery waits at the record: no name server lists it.`,
		RunE: s.run}
	c.Flags().StringVar(&s.broker, "broker", "", "the broker's `ADDR`, instead of the group's master")
	c.Flags().Int64Var(&s.offset, "offset", -1, "the record's log offset (default: the first that the broker reports)")
	s.consent.flags(c)
	return c
}

// target returns the broker's address. It also finds the controllers, for the audit record.
func (s *skipDamaged) target(cmd *cobra.Command, args []string) (string, error) {
	switch {
	case (len(args) == 1) == (s.broker != "") || slices.Contains(args, ""):
		return "", remoting.UsageError("give either a broker group or --broker ADDR")
	case s.broker == "":
		masters, err := (&scope{tool: s.tool, only: args}).masters(cmd)
		if err != nil {
			return "", err
		}
		return masters[0].addr, nil
	}
	s.findControllers()
	return s.broker, nil
}

func (s *skipDamaged) run(cmd *cobra.Command, args []string) error {
	addr, err := s.target(cmd, args)
	if err != nil {
		return err
	}
	var report health.Broker
	f, err := s.Call(addr, wire.NewRequest(wire.ReqGetHealth, 0, nil, nil))
	if err == nil {
		err = json.Unmarshal(f.Body, &report)
	}
	if err != nil {
		return fmt.Errorf("broker %s: %w", addr, err)
	}
	h := wire.SkipDamagedRequest{Offset: ha.LogOffset(s.offset), Consent: s.consent.header()}
	if s.offset < 0 {
		switch {
		case len(report.Unrepaired) > 0:
			h.Offset = slices.Min(report.Unrepaired)
		case report.Damage != "":
			return fmt.Errorf("broker %s has nothing to skip yet: %s", addr, report.Damage)
		default:
			return fmt.Errorf("broker %s knows of no record that the other replicas could not repair", addr)
		}
	}
	for _, controller := range report.Controllers {
		if !slices.Contains(s.Controllers(), controller) {
			s.Controller += ";" + controller
		}
	}
	// Without AcceptLoss the broker refuses, and says what would be lost.
	_, err = s.Call(addr, wire.NewRequest(wire.ReqSkipDamaged, 0, h, nil))
	if err == nil {
		return fmt.Errorf("broker %s has not said what would be lost: check it with lockstep admin doctor", addr)
	}
	risk, ok := errors.AsType[*remoting.ResponseError](err)
	if !ok || risk.Code != wire.CodeLossNotAccepted {
		return fmt.Errorf("broker %s: %w", addr, err)
	}
	if err := s.consent.confirm(cmd, s.tool, "skip-damaged", fmt.Sprintf("%s at log offset %d", report.Group, h.Offset), risk.Remark); err != nil {
		return err
	}
	h.AcceptLoss = true
	if _, err := s.Call(addr, wire.NewRequest(wire.ReqSkipDamaged, 0, h, nil)); err != nil {
		return fmt.Errorf("broker %s: %w", addr, err)
	}
	text := newTable("BROKER", "SKIPPED LOG OFFSET")
	text.row(addr, number(h.Offset))
	return show(cmd, s.tool, skipped{addr, h.Offset, risk.Remark}, text)
}
