package admincmd

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/migrate"
	"lockstep/cmd/lockstep/internal/remoting"
)

func init() { register(newMigrate) }

// migrateTool holds the flags of lockstep admin migrate.
type migrateTool struct {
	*tool
	migrate.Options
}

// migration is the result of a step.
type migration struct {
	*migrate.Plan
	Changes     []string             `json:"changes"`
	Obligations []migrate.Obligation `json:"obligations,omitempty"`
	Leftovers   []migrate.Leftover   `json:"leftovers,omitempty"`
	Aborted     []migrate.Aborted    `json:"aborted,omitempty"`
	BlindSpots  []string             `json:"blindSpots,omitempty"`
	MayGo       bool                 `json:"oldGroupMayGo"`
}

// migrateStep performs a step and adds to its result.
type migrateStep func(*migrate.Move, *migration, *table) error

func newMigrate(shared *tool) *cobra.Command {
	t := &migrateTool{tool: shared}
	c := parent("migrate", "Move the traffic of one broker group to another, from RocketMQ or back to it",
		t.command("plan", "List what would be copied or refused, and what keeps the old group alive; changes nothing", t.plan),
		t.command("copy", "Copy users, rules, consumer groups and topics, the topics not yet writable", copyStep),
		t.command("switch", "Copy, and move the writes to the new group", switchStep),
		t.command("drain", "Wait until nothing is left on the old group, and make it read-only; exit 0 means that it may go", t.drain),
		t.command("run", "Copy, switch and drain", switchStep, t.drain),
		t.command("abort", "Make the topics that an ordered switch holds readable on both groups; says where that loses the order", abortStep))
	c.Long = `Move the traffic of one broker group to another while clients keep running. Both groups
register with the same name servers, and each may be RocketMQ's or Lockstep's. Every step
can be interrupted and repeated, and none deletes anything. See docs/operate/migration.md.

  lockstep admin migrate plan --from broker-a --to lockstep-a --ordered payments
  lockstep admin migrate run --from broker-a --to lockstep-a --ordered payments`
	flags := c.PersistentFlags()
	flags.StringVar(&t.From, "from", "", "the old broker `GROUP`")
	flags.StringVar(&t.To, "to", "", "the new broker `GROUP`")
	flags.StringSliceVar(&t.Topics, "topic", nil, "copy and switch only this `TOPIC`; may be repeated (default all)")
	flags.StringSliceVar(&t.Ordered, "ordered", nil, "keep the order of this `TOPIC`'s keys; may be repeated")
	flags.StringSliceVar(&t.Leave, "leave", nil, "give up the refusal or obligation of this `NAME`, such as group:billing or topic:orders; may be repeated")
	flags.DurationVar(&t.RoutePoll, "route-poll", 30*time.Second, "the longest time for which a client or proxy keeps a route")
	flags.DurationVar(&t.Horizon, "horizon", 3*time.Hour, "do not wait for timers that are due later than this")
	flags.DurationVar(&t.Wait, "wait", 6*time.Hour, "give up a switch or drain after this long")
	return c
}

func (t *migrateTool) check() error {
	switch {
	case len(t.Namesrvs()) == 0:
		return remoting.ErrNoNamesrv
	case t.From == "" || t.To == "" || t.From == t.To:
		return remoting.UsageError("give two different broker groups as --from and --to: lockstep admin doctor lists them")
	case t.RoutePoll < 10*time.Millisecond || t.RoutePoll > time.Hour:
		return remoting.UsageError("--route-poll must be between 10ms and 1h; stock clients poll every 30s")
	case t.Wait < 0 || t.Horizon < 0:
		return remoting.UsageError("--wait and --horizon cannot be negative")
	}
	return nil
}

func (t *migrateTool) command(name, short string, steps ...migrateStep) *cobra.Command {
	c := &cobra.Command{Use: name + " --from GROUP --to GROUP", Short: short, Args: cobra.NoArgs}
	c.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		if err := t.check(); err != nil {
			return err
		}
		result, text := &migration{Changes: []string{}}, &table{}
		done := func(change string) {
			result.Changes = append(result.Changes, change)
			cmd.PrintErrln(printable(change))
		}
		move := migrate.New(&t.Client, t.Options, done, remoting.NewWait(cmd.ErrOrStderr(), time.Now).For)
		move.Warn = func(text string) { say(cmd, "warning: "+text) }
		defer move.Close()
		for i := 0; i < len(steps) && err == nil; i++ {
			err = steps[i](move, result, text)
		}
		return errors.Join(err, show(cmd, t.tool, result, text))
	}
	return c
}

func copyStep(move *migrate.Move, _ *migration, text *table) error {
	err := move.Copy()
	if err == nil {
		text.row(fmt.Sprintf("%s has what it needs for the switch.", move.To))
	}
	return err
}

func switchStep(move *migrate.Move, _ *migration, text *table) error {
	err := move.Switch()
	if err == nil {
		text.row(fmt.Sprintf("The writes go to %s.", move.To))
	}
	return err
}

func (t *migrateTool) plan(move *migrate.Move, result *migration, text *table) (err error) {
	result.Plan, result.Obligations, err = move.Plan()
	if err != nil {
		return err
	}
	addItems(text, "TO COPY", result.Items)
	addItems(text, "REFUSED", result.Refused)
	result.addObligations(text, result.Notes)
	if n := migrate.NeedOperator(result.Obligations); n > 0 {
		text.row(fmt.Sprintf("The drain will stop at %d obligations that stay or are unseen, unless you deal with them or leave them.", n))
	}
	text.row(fmt.Sprintf("%d to copy, %d refused. Nothing was changed.", len(result.Items), len(result.Refused)))
	if len(result.Refused) > 0 {
		return errors.New("the switch would be refused: correct each refusal, or accept it with --leave NAME")
	}
	return nil
}

func addItems(text *table, heading string, items []migrate.Item) {
	if len(items) == 0 {
		return
	}
	text.row(heading, "NAME", "DETAIL")
	for _, item := range items {
		text.row(string(item.Kind), string(item.Leave), item.Detail)
	}
	text.blank()
}

func (result *migration) addObligations(text *table, notes []string) {
	result.Leftovers = migrate.Leftovers(result.Obligations)
	if len(result.Obligations) > 0 {
		text.row("RULE", "STATE", "NAME", "DETAIL")
		for _, o := range result.Obligations {
			state := string(o.State)
			if o.State == migrate.Open {
				state += ", " + string(o.Outlook())
			}
			text.row(string(o.Rule), state, string(o.Name), o.Detail)
		}
		text.blank()
	}
	for _, note := range notes {
		text.row("Note: " + note + ".")
	}
}

func (t *migrateTool) drain(move *migrate.Move, result *migration, text *table) (err error) {
	result.Obligations, result.BlindSpots, err = move.Drain()
	result.addObligations(text, result.BlindSpots)
	if err != nil {
		return err
	}
	result.MayGo = migrate.MayGo(result.Obligations)
	if !result.MayGo {
		return fmt.Errorf("%s is still needed: deal with what stays or is unseen, or accept it with --leave NAME", t.From)
	}
	text.row(t.From + " may go. Its store still holds the consumed messages; nothing was deleted.")
	text.row("Once its brokers are stopped for good, run lockstep admin broker-group remove " + t.From + ".")
	text.row("Brokers cannot see consumers that keep their own offsets and are not connected.")
	return nil
}

func abortStep(move *migrate.Move, result *migration, text *table) (err error) {
	result.Aborted, err = move.Abort()
	for _, a := range result.Aborted {
		text.row(fmt.Sprintf("Topic %s is readable on %s, and %s.", a.Topic, move.To, a.Detail))
	}
	if err == nil && len(result.Aborted) == 0 {
		text.row("No ordered switch holds a topic. Nothing was changed.")
	}
	if err == nil {
		text.row("Abort moves no writes and lifts no seal. To undo the move, use run with --from and --to swapped.")
	}
	return err
}
