package setup

import (
	"errors"
	"fmt"
	"slices"

	"lockstep/internal/properties"
	"lockstep/internal/rocketmq"
	"lockstep/node/broker"
	"lockstep/node/controller"
)

// groupFiles sorts the files of one cluster by the part that their daemons play.
type groupFiles struct {
	deciding  []*properties.File // of possible masters, and of controllers
	following []*properties.File // of classic slaves and learners, which decide nothing about sends
	slaves    int                // classic slaves among those
	mode      broker.Mode
	modeFrom  string // name of a complete file that selects the mode
	brokers   bool   // a deciding file is a broker's
	slaveRead bool
}

// ofBroker reports whether a file has a key that only brokers take.
func ofBroker(f *properties.File) bool {
	own := slices.Concat(rocketmq.Keys("broker"), properties.Keys(&broker.Options{}))
	shared := slices.Concat(rocketmq.Keys("controller"), rocketmq.Keys("namesrv"), properties.Keys(&controller.Options{}))
	return !f.Has(peersKey) && slices.ContainsFunc(f.Entries, func(e *properties.Entry) bool {
		return slices.Contains(own, e.Key) && !slices.Contains(shared, e.Key)
	})
}

func (g *groupFiles) add(f *properties.File) error {
	if _, err := rocketmq.MapJRaft(f); err != nil || !ofBroker(f) {
		g.deciding = append(g.deciding, f)
		return errors.Join(err, rocketmq.Refuse("controller", f))
	}
	o := broker.DefaultOptions()
	_, err := o.Configure(f)
	if err := errors.Join(err, rocketmq.Refuse("broker", f)); err != nil {
		return err
	}
	if o.BrokerName != "" { // a file without it only adds to another
		if g.modeFrom != "" && g.mode != o.Mode {
			return fmt.Errorf("%s selects %v mode and %s %v mode: give the files of one cluster", g.modeFrom, g.mode, f.Name, o.Mode)
		}
		g.mode, g.modeFrom = o.Mode, f.Name
	}
	switch {
	case o.AsyncLearner:
		g.following = append(g.following, f)
	case o.BrokerID > 0:
		g.following, g.slaves, g.slaveRead = append(g.following, f), g.slaves+1, g.slaveRead || o.SlaveReadEnable
	default:
		g.deciding, g.brokers = append(g.deciding, f), true
	}
	return nil
}

// options reads the deciding files as one, the way a broker does.
func (g *groupFiles) options() (broker.Options, []string, error) {
	o, all := broker.DefaultOptions(), &properties.File{Name: "--config"}
	if !g.brokers && len(g.following) > 0 {
		return o, nil, fmt.Errorf("%s configures a slave or learner, and the master decides what SEND_OK proves: add the master's file with --config", g.following[0].Name)
	}
	for _, f := range g.deciding {
		for _, e := range f.Entries {
			all.Set(e.Key, e.Value)
			all.Entry(e.Key).Line = e.Line // it is no override
		}
	}
	if !g.brokers {
		all.Set("enableControllerMode", "true")
	}
	notes, err := o.Configure(all)
	if o.Mode == broker.ModeClassic && (!all.Has("totalReplicas") || o.TotalReplicas <= max(1, g.slaves)) {
		o.TotalReplicas = max(2, 1+g.slaves, o.InSyncReplicas, o.MinInSync())
		notes = append(notes, fmt.Sprintf("the runs have %d brokers in a group; --set replicas=N changes that", o.TotalReplicas))
	}
	o.SlaveReadEnable = o.SlaveReadEnable || g.slaveRead
	return o, notes, err
}
