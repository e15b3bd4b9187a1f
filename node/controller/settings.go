package controller

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"lockstep/internal/feature"
	"lockstep/internal/properties"
	"lockstep/node"
	"lockstep/node/internal/raftnode"
	"lockstep/node/wire"
)

// Setting is a key that was changed at run time. It overrides the files of all controllers.
type Setting struct{ Key, Value string }

// String is the line of a configuration file.
func (s Setting) String() string { return s.Key + "=" + s.Value }

// runtimeKeys may change at run time. The range of each is independent of all other keys,
// so a value that one controller accepts is valid on all.
var runtimeKeys = []string{
	"enableEarlyElection", "enableElectUncleanMaster", "firstElectionWaitMillis", "notifyBrokerRoleChanged",
	"notifyRetryMillis", "scanNotActiveBrokerInterval", "sessionCloseGraceMillis",
}

// fromFile is the value that ends an override.
const fromFile = "default"

// configure stores settings.
type configure struct{ settings []Setting }

func (c *configure) kind() commandKind    { return kindConfigure }
func (c *configure) needs() feature.Level { return feature.Operations }
func (c *configure) put(w *writer)        { w.settings(c.settings) }

func (c *configure) apply(s *State) outcome {
	for _, x := range c.settings {
		s.Settings = slices.DeleteFunc(s.Settings, func(old Setting) bool { return old.Key == x.Key })
		if x.Value != fromFile {
			s.Settings = append(s.Settings, x)
		}
	}
	return outcome{}
}

func (w *writer) settings(settings []Setting) {
	w.uint(uint64(len(settings)))
	for _, s := range settings {
		w.text(s.Key)
		w.text(s.Value)
	}
}

func (r *reader) settings() (out []Setting) {
	for range r.count(len(runtimeKeys)) {
		s := Setting{r.text(), r.text()}
		if !slices.Contains(runtimeKeys, s.Key) {
			r.Fail()
		}
		out = append(out, s)
	}
	return out
}

func settingLines(settings []Setting) (lines []string) {
	for _, s := range settings {
		lines = append(lines, s.String())
	}
	return lines
}

// override returns o with the settings applied.
func override(o Options, settings []Setting) (Options, error) {
	file := properties.File{Name: "request"}
	for i, s := range settings {
		if s.Value != fromFile {
			file.Entries = append(file.Entries, &properties.Entry{Key: s.Key, Value: s.Value, Raw: s.Value, Line: i + 1})
		}
	}
	if err := file.Bind(&o); err != nil {
		return o, err
	}
	return o, o.ValidateRest()
}

// followSettings puts the committed settings in force.
func (c *Controller) followSettings() {
	o, err := override(c.configured, c.state.Settings)
	if err != nil {
		c.leave(node.ExitRefused, "stored run-time settings: "+err.Error())
		return
	}
	c.o = o
}

var errFixedKey = errors.New("cannot change at run time")

func parseSettings(body []byte) (settings []Setting, err error) {
	file, err := properties.Parse("request", body)
	if err != nil {
		return nil, err
	}
	for _, e := range file.Entries {
		if !slices.Contains(runtimeKeys, e.Key) {
			return nil, fmt.Errorf("%.64q %w; these keys can: %s", e.Key, errFixedKey, strings.Join(runtimeKeys, ", "))
		}
		if e.Value == "" || len(e.Value) > maxAuditName {
			return nil, fmt.Errorf("%s needs a value of 1 to %d bytes, or %q to use the file again", e.Key, maxAuditName, fromFile)
		}
		settings = append(slices.DeleteFunc(settings, func(s Setting) bool { return s.Key == e.Key }), Setting{e.Key, e.Value})
	}
	return settings, nil
}

func (c *Controller) getConfigRequest(_ node.Now, id node.SessionID, f *wire.Frame) {
	var rafts, addrs []string
	for _, p := range c.members() {
		rafts, addrs = append(rafts, p.Node+"-"+p.Raft), append(addrs, p.Addr)
	}
	lines := append(properties.Format(&c.o), "controllerDLegerPeers="+strings.Join(rafts, ";"), "controllerRPCAddrs="+strings.Join(addrs, ";"), "")
	c.reply(id, f, answer{body: []byte(strings.Join(lines, "\n"))})
}

func (c *Controller) updateConfigRequest(now node.Now, id node.SessionID, f *wire.Frame) {
	settings, err := parseSettings(f.Body)
	next, invalid := override(c.configured, settings)
	r := requester(id, f)
	record := c.auditRecord(now, r, wire.Consent{}, "updateControllerConfig", strings.Join(settingLines(settings), " "))
	if next.EnableElectUncleanMaster && slices.ContainsFunc(settings, allowsUnclean) {
		record.Risk = "Elections outside the SyncStateSet can lose acknowledged messages."
	}
	switch {
	case errors.Is(err, errFixedKey):
		c.refuse(id, f, wire.CodeNoPermission, "%v", err)
	case err != nil || invalid != nil:
		c.refuse(id, f, wire.CodeSystemError, "%v", errors.Join(err, invalid))
	case len(settings) == 0:
		c.reply(id, f, answer{})
	case c.leader == 0 || c.stopping:
		c.notLeader(id, f)
	case !c.upgraded(r), record.Risk != "" && !c.mayLoseData(r):
	case c.ready():
		c.propose(now, &audited{record, &configure{settings}}, r)
	default:
		c.forwardSettings(now, &audited{record, &configure{settings}}, r)
	}
}

func allowsUnclean(s Setting) bool { return s.Key == "enableElectUncleanMaster" }

// forwardSettings has the leader propose a change, because mqadmin sends it to any
// controller. The requester is answered when this controller applies it.
func (c *Controller) forwardSettings(now node.Now, cmd command, r *read) {
	leader := c.peerWith(c.leader)
	if leader == nil || !leader.up || !leader.welcome || len(c.pending) >= maxPending {
		c.notLeader(r.session, r.frame)
		return
	}
	// A follower can restart within a term, so the time takes the term's place.
	c.sequence++
	p := &proposal{origin{c.raftID, uint64(now.Wall), c.sequence}, cmd, r, now.Mono.Add(c.o.RequestTimeout)}
	c.pending = append(c.pending, p)
	c.out.Send(leader.out, raftnode.Frame(frameSettings, encodeCommand(p.origin, cmd)))
}

// receiveSettings proposes a follower's change. If that fails, the follower's request expires.
func (c *Controller) receiveSettings(s *session, payload []byte) error {
	o, cmd, err := decodeCommand(payload)
	change, ok := unwrap(cmd).(*configure)
	if err != nil || !ok || o.node != s.raftID {
		return errUnexpected
	}
	if _, err := override(c.configured, change.settings); err != nil || !c.ready() || c.state.Level < feature.Operations {
		return err
	}
	return c.rn.Propose(slices.Clone(payload))
}
