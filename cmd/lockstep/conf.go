package main

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"lockstep/internal/properties"
	"lockstep/internal/rocketmq"
)

// confFlags are the flags of every daemon.
type confFlags struct {
	path         string
	hasOwnFile   bool // -c is given
	set          []string
	defaults     []string
	print        bool
	allowUnknown bool
	namesrv      string  // a broker's -n
	initialise   bool    // a controller's --initialise
	withProxy    bool    // a broker's --enable-proxy
	proxyPath    string  // its --proxy-config
	fallback     string  // its --fallback-config
	superseded   *string // the file that brokerConfigPath has replaced, "" for the defaults; see followProxyFile
}

// add registers the flags that all daemons share.
func (f *confFlags) add(c *cobra.Command) {
	c.Flags().StringVarP(&f.path, "config", "c", "", "configuration `FILE`, key=value lines with RocketMQ's property names")
	c.Flags().StringArrayVar(&f.set, "set", nil, "override one `KEY=VALUE` of the file; may be repeated")
	c.Flags().StringArrayVar(&f.defaults, "default", nil, "use `KEY=VALUE` unless the file has the key; may be repeated")
	c.Flags().BoolVarP(&f.print, "print", "p", false, "print the effective configuration and exit")
	c.Flags().BoolVar(&f.allowUnknown, "allow-unknown", false, "warn about unknown keys instead of refusing to start")
}

// conf is a configuration file on its way into options. Each key ends as used,
// known and without effect (one warning lists those), or unknown.
type conf struct {
	kind     string // "broker", …
	embeds   string // another kind of daemon whose keys the file may have
	file     *properties.File
	known    []string // every key some part asked for
	notes    []string // warnings, one a line
	cautions []string // those of them that doctor repeats, without the file's name
	problems []error
	defaults []string // keys from --default, which need not apply
	demands  []string // keys with which rmq-proxy.json asks for access control
	// brokerConfig is the brokerConfigPath of rmq-proxy.json.
	brokerConfig string
}

// readConf reads the file and applies the overrides.
func readConf(kind string, f *confFlags) (*conf, error) {
	c := &conf{kind: kind}
	file := &properties.File{Name: kind}
	if kind == "proxy" && rocketmq.IsJSON(f.path) {
		read, err := rocketmq.ReadProxyJSON(f.path, optionKeys(kind))
		if err != nil {
			return nil, fmt.Errorf("proxy: read configuration: %w", err)
		}
		file, c.demands, c.brokerConfig = read.File, read.AccessControl, read.BrokerConfig
		for _, caution := range read.Cautions {
			if !f.withProxy || !strings.HasPrefix(caution, "proxyMode ") {
				c.caution(f.path, caution)
			}
		}
	} else if f.path != "" {
		var err error
		if file, err = rocketmq.ReadFile(f.path, append(optionKeys(kind), optionKeys("controller")...)); err != nil {
			return nil, fmt.Errorf("%s: read configuration: %w", kind, err)
		}
		if kind == "broker" && len(file.Entries)+len(f.set) == 0 { // a truncated file must not start a lone master
			return nil, fmt.Errorf("%s has no settings: restore it, or leave -c out for the defaults", f.path)
		}
	}
	if f.namesrv != "" {
		file.Set("namesrvAddr", f.namesrv)
	}
	if f.initialise {
		file.Set("initialiseControllers", "true")
	}
	for _, s := range f.set {
		key, value, ok := strings.Cut(s, "=")
		if !ok || key == "" {
			return nil, fmt.Errorf("--set %q is not key=value", s)
		}
		file.Set(strings.TrimSpace(key), strings.TrimSpace(value))
	}
	for _, s := range f.defaults {
		key, value, ok := strings.Cut(s, "=")
		if !ok || !slices.Contains(slices.Concat(optionKeys(kind), optionKeys("controller")), key) {
			return nil, fmt.Errorf("--default %q is not key=value with a key of a %s", s, kind)
		}
		if !file.Has(key) {
			file.Set(key, value)
			c.defaults = append(c.defaults, key)
		}
	}
	c.file = file
	return c, nil
}

// bind sets the tagged fields of options from the file.
func (c *conf) bind(options any) {
	c.known = append(c.known, properties.Keys(options)...)
	c.problem(c.file.Bind(options))
}

// take returns the value of a key that needs reading of its own; the first given
// name of several counts, and giving two different values is an error.
func (c *conf) take(names ...string) (string, bool) {
	c.known = append(c.known, names...)
	var value, from string
	for _, name := range names {
		v, ok := c.file.Get(name)
		switch {
		case !ok:
		case from == "":
			value, from = v, name
		case v != value:
			c.problemf("%s=%s contradicts %s=%s: keep one", name, v, from, value)
		}
	}
	return value, from != ""
}

// caution warns of a setting, and keeps the text for doctor. The text must hold no secret.
func (c *conf) caution(where, text string) {
	c.notes, c.cautions = append(c.notes, where+": "+text), append(c.cautions, text)
}

// lenient drops, with a warning, the values that options cannot take. It is for keys that earlier
// releases ignored: a file that started then still starts.
func (c *conf) lenient(options any) {
	c.file.Entries = slices.DeleteFunc(c.file.Entries, func(e *properties.Entry) bool {
		alone := properties.File{Entries: []*properties.Entry{{Key: e.Key, Value: e.Value}}}
		unreadable := alone.Bind(options) != nil
		if unreadable {
			c.caution(c.file.Where(e), e.Key+" has no effect: its value cannot be read, so the default applies")
		}
		return unreadable
	})
}

// noEffect notes a key that RocketMQ needs and this product does not.
func (c *conf) noEffect(key, why string) {
	c.known = append(c.known, key)
	if v, ok := c.file.Get(key); ok {
		c.notes = append(c.notes, fmt.Sprintf("%s=%s has no effect: %s", key, v, why))
	}
}

// byDefault gives a key a value unless the file does.
func (c *conf) byDefault(key, value string) {
	if !c.file.Has(key) {
		c.file.Set(key, value)
	}
}

// directory makes the value of a key an absolute path; "" stays.
func (c *conf) directory(key, value string) string {
	if value == "" {
		return ""
	}
	path, err := absolute(value)
	c.problem(err)
	if e := c.file.Entry(key); e != nil && strings.Contains(strings.ReplaceAll(e.Raw, `\\`, ""), `\`) && e.Raw != e.Value {
		c.notes = append(c.notes, fmt.Sprintf("%s: %s is %q, because a backslash starts an escape, as in Java", c.file.Where(e), key, path))
	}
	return path
}

// report logs the warnings about the file.
func (c *conf) report(log *slog.Logger) {
	for _, text := range slices.Concat(c.file.Warnings, c.notes) {
		log.Warn(text)
	}
}

// longLease is a write lease worth a warning: six times the default.
const longLease = time.Minute

// lease warns of a lease that makes failovers slow, and of one that would be refused if it
// were not off.
func (c *conf) lease(d time.Duration, off bool) {
	switch {
	case off && (d <= 0 || d > time.Hour):
		c.notes = append(c.notes, fmt.Sprintf("writeLeaseMillis=%d has no effect while writeLease=off, and is no lease otherwise: remove it", d.Milliseconds()))
	case d > longLease && !off:
		c.notes = append(c.notes, fmt.Sprintf("writeLeaseMillis=%d: a master that dies is replaced only after its lease, up to %v later; the default is 10000", d.Milliseconds(), d))
	}
}

func (c *conf) problem(err error) {
	if err != nil {
		c.problems = append(c.problems, err)
	}
}

func (c *conf) problemf(format string, args ...any) {
	c.problem(fmt.Errorf(c.file.Name+": "+format, args...))
}

// finish accounts for the keys that nothing took and returns all problems.
func (c *conf) finish(allowUnknown bool) error {
	c.problem(rocketmq.Refuse(c.kind, c.file))
	for _, r := range rocketmq.Refusals {
		if r.Kind == "" || r.Kind == c.kind {
			c.known = append(c.known, r.Key)
		}
	}
	java := c.java()
	if c.embeds != "" {
		java = slices.Concat(java, rocketmq.Keys(c.embeds), optionKeys(c.embeds))
	}
	var ignored []string
	others := map[string][]string{} // another kind of daemon → its keys
	for _, e := range c.file.Unused() {
		if slices.Contains(c.defaults, e.Key) {
			continue
		}
		if caution := rocketmq.Caution(e.Key, e.Value); caution != "" {
			c.caution(c.file.Where(e), caution)
		}
		if slices.Contains(java, e.Key) {
			ignored = append(ignored, e.Key)
			continue
		}
		switch kind := c.kindOf(e.Key); {
		case allowUnknown:
			c.caution(c.file.Where(e), e.Key+" is unknown and has no effect")
		case kind != "":
			others[kind] = append(others[kind], e.Key)
		default:
			c.problem(fmt.Errorf("%s: unknown key %s%s; correct it, remove it, or start with --allow-unknown", c.file.Where(e), e.Key, c.near(e.Key, java)))
		}
	}
	for _, kind := range rocketmq.Kinds {
		if list := others[kind]; len(list) > 0 {
			c.problemf("a %s has no use for what configures a %s: %s; run lockstep %s with this file, or remove them", c.kind, kind, strings.Join(list, ", "), kind)
		}
	}
	if len(ignored) > 0 {
		slices.Sort(ignored)
		c.notes = append(c.notes, "RocketMQ's keys without effect here: "+strings.Join(ignored, ", "))
	}
	return errors.Join(c.problems...)
}

// java lists the keys that RocketMQ takes, or passes over, in such a file.
func (c *conf) java() []string {
	if !slices.Contains(rocketmq.Kinds, c.kind) {
		return nil
	}
	return append(rocketmq.Keys(c.kind), rocketmq.Former()...)
}

// kindOf is the other kind of daemon that a key configures, "" when there is none.
func (c *conf) kindOf(key string) string {
	for _, kind := range rocketmq.Kinds {
		if kind != c.kind && (slices.Contains(rocketmq.Keys(kind), key) || slices.Contains(optionKeys(kind), key)) {
			return kind
		}
	}
	return ""
}

// near suggests the known key that was most likely meant.
func (c *conf) near(key string, java []string) string {
	switch best := rocketmq.Near(key, append(slices.Clone(c.known), java...)); best {
	case "":
		return ""
	case "transactionTimeOut", "transactionCheckInterval": // a much-copied file gives these in seconds
		return " (did you mean " + best + "? It is in milliseconds)"
	default:
		return " (did you mean " + best + "?)"
	}
}

// effective is the configuration in force as lines that can be read back; of a
// key that several parts have, the first counts.
func effective(lines []string, options ...any) []string {
	for _, o := range options {
		lines = append(lines, properties.Format(o)...)
	}
	seen := map[string]bool{}
	return slices.DeleteFunc(lines, func(line string) bool {
		key, _, _ := strings.Cut(line, "=")
		again := seen[key]
		seen[key] = true
		return again
	})
}

// absolute makes a path of the configuration independent of the working directory.
func absolute(path string) (string, error) { return rocketmq.Absolute(path) }
