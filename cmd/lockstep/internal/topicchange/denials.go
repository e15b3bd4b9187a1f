package topicchange

import (
	"fmt"
	"slices"

	"lockstep/cmd/lockstep/internal/compare"
	"lockstep/node/wire/acl"
)

// checkDenials refuses to add the topic to a group that lacks a Deny rule for it. Every group of the cluster counts,
// with or without the topic, because mqadmin gives a rule to those that run. A group that has the topic gets a warning.
func (c *Change) checkDenials(want Layout) error {
	if !c.Creates || c.Salt == "" { // without credentials, no group has rules
		return nil
	}
	for _, g := range c.in(want) {
		_, holds := c.Stored[g.Name]
		for _, other := range within(g.Cluster, c.Groups) {
			if other.Name == g.Name {
				continue
			}
			missing, err := c.missingDenials(other, g)
			sync := "lockstep admin sync --from " + other.Name + " --to " + g.Name
			switch {
			case err != nil:
				c.Say("warning: " + g.Name + " may lack Deny rules that " + other.Name + " has for the topic: " + err.Error())
			case len(missing) > 0 && holds:
				c.Say("warning: denied users may get at the topic: " + Summary(missing) + ". See " + sync + ".")
			case len(missing) > 0:
				return fmt.Errorf("denied users could get at topic %s: %s. Copy the rules with %s; or give --accept-difference rules:NAME",
					c.Topic, Summary(missing), sync)
			}
		}
	}
	return nil
}

// missingDenials leaves out those that are accepted. It finds none on a group that hides its rules, of which stateOf warns.
func (c *Change) missingDenials(from, to Group) (missing []string, err error) {
	if err := c.unknown[from.Name]; err != nil {
		return nil, err
	}
	has, err := c.stateOf(from)
	if err != nil {
		return nil, err
	}
	gets, err := c.stateOf(to)
	if err != nil || gets.Denial != nil {
		return nil, err
	}
	lacking := slices.DeleteFunc(compare.LacksDenials(has, gets, c.Topic), c.Accepted.Has)
	if len(lacking) > 0 && gets.Users == nil && gets.Protection != acl.ChecksNothing {
		c.Say("warning: " + to.Name + " does not list its rules, so check that it has the Deny rules of " + from.Name + " for the topic")
		return nil, nil
	}
	for _, d := range lacking {
		missing = append(missing, d.String())
	}
	return missing, nil
}
