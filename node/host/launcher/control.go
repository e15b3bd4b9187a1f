package launcher

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// Verb is what a request asks of the supervisor.
type Verb string

// The verbs.
const (
	Kill    Verb = "kill"
	Restart Verb = "restart"
)

const (
	// controlFile holds the control port's address and secret. Only its owner can read it.
	controlFile    = "up.control"
	controlTimeout = 30 * time.Second
	maxControlText = 64 << 10
)

type controlAddress struct{ Addr, Secret string }

// Control takes requests for a running cluster, on a loopback port.
type Control struct {
	path    string
	server  *http.Server
	pending chan request
}

type request struct {
	verb   Verb
	nodes  []string
	answer chan answer
}

type answer struct {
	text string
	err  error
}

// Listen opens the control port of a directory that the caller has locked.
func Listen(dir string) (*Control, error) {
	ln, err := net.Listen("tcp", join(Host, 0))
	if err != nil {
		return nil, fmt.Errorf("open the control port: %w", err)
	}
	c, address := &Control{path: filepath.Join(dir, controlFile), pending: make(chan request)}, controlAddress{ln.Addr().String(), rand.Text()}
	text, err := json.Marshal(address)
	if err = errors.Join(err, os.WriteFile(c.path, text, 0o600)); err != nil {
		return nil, errors.Join(err, ln.Close())
	}
	c.server = &http.Server{ReadTimeout: controlTimeout, MaxHeaderBytes: maxControlText, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte(address.Secret)) != 1 {
			http.Error(w, "this port belongs to another cluster", http.StatusForbidden)
			return
		}
		c.handle(w, r)
	})}
	go func() { _ = c.server.Serve(ln) }() // it ends with Close
	return c, nil
}

func (c *Control) handle(w http.ResponseWriter, r *http.Request) {
	q := request{Verb(strings.TrimPrefix(r.URL.Path, "/")), r.URL.Query()["node"], make(chan answer, 1)}
	select {
	case c.pending <- q:
	case <-r.Context().Done():
		return
	}
	if a := <-q.answer; a.err != nil {
		http.Error(w, a.err.Error(), http.StatusBadRequest)
	} else {
		_, _ = io.WriteString(w, a.text) // the asker may have left
	}
}

// Close closes the port and removes its file.
func (c *Control) Close() error { return errors.Join(c.server.Close(), os.Remove(c.path)) }

func (c *Control) requests() <-chan request {
	if c == nil {
		return nil
	}
	return c.pending
}

// Ask sends a request to the supervisor of a directory, and returns what it did.
func Ask(ctx context.Context, dir string, verb Verb, nodes []string) (string, error) {
	absent := func(err error) (string, error) {
		return "", fmt.Errorf("no lockstep up answers for %s: start it, or give its --data directory (%w)", dir, err)
	}
	var address controlAddress
	text, err := os.ReadFile(filepath.Join(dir, controlFile))
	if err == nil {
		err = json.Unmarshal(text, &address)
	}
	if err != nil {
		return absent(err)
	}
	ctx, cancel := context.WithTimeout(ctx, controlTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+address.Addr+"/"+string(verb)+"?"+url.Values{"node": nodes}.Encode(), nil)
	if err != nil {
		return absent(err)
	}
	r.Header.Set("Authorization", address.Secret)
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return absent(errors.Unwrap(err))
	}
	defer func() { _ = response.Body.Close() }() // it was only read
	if text, err = io.ReadAll(io.LimitReader(response.Body, maxControlText)); err == nil && response.StatusCode != http.StatusOK {
		return "", errors.New(strings.TrimSpace(string(text)))
	}
	return string(text), err
}

// serve answers a request. It does nothing unless all its nodes are known.
func (s *supervisor) serve(r request) {
	chosen, err := s.choose(r)
	var text strings.Builder
	for _, c := range chosen {
		switch {
		case r.verb == Kill && c.ended:
			fmt.Fprintf(&text, "%s is down already\n", c.Title())
		case r.verb == Kill:
			_ = c.process.Kill() // fails only if it has just ended
			fmt.Fprintf(&text, "killed %s, pid %d\n", c.Title(), c.PID())
		case c.ended:
			err = errors.Join(err, s.revive(c))
			fmt.Fprintf(&text, "started %s, pid %d\n", c.Title(), c.PID())
		default:
			if !c.again { // a second signal would cut its hand-over short
				c.signal(syscall.SIGTERM)
			}
			c.again = true
			fmt.Fprintf(&text, "stopping %s; it then starts again\n", c.Title())
		}
	}
	if len(chosen) == 0 {
		text.WriteString("no node is down\n")
	}
	r.answer <- answer{text.String(), err}
}

// choose returns a request's nodes. A restart that names none means all that are down.
func (s *supervisor) choose(r request) (chosen []*Child, err error) {
	if r.verb != Kill && r.verb != Restart {
		return nil, fmt.Errorf("this version of lockstep up cannot %q", r.verb)
	}
	if r.verb == Restart && len(r.nodes) == 0 {
		return slices.DeleteFunc(slices.Clone(s.children), func(c *Child) bool { return !c.ended }), nil
	}
	var titles []string
	for _, c := range s.children {
		titles = append(titles, c.Title())
	}
	for _, name := range r.nodes {
		i := slices.IndexFunc(s.children, func(c *Child) bool {
			named := name == c.Title() || name == c.Name || "controller-"+name == c.Name || name == join(Host, c.Port)
			if named {
				return true
			}
			// A group's name stands for its master.
			inGroup := name == c.Group && name != ""
			return inGroup && !c.ended && Probe(context.Background(), c.Admin, "/writable") == ""
		})
		if i < 0 {
			return nil, fmt.Errorf("%q is neither a node nor a group with a writable master; the nodes are %s", name, strings.Join(titles, ", "))
		}
		if !slices.Contains(chosen, s.children[i]) {
			chosen = append(chosen, s.children[i])
		}
	}
	return chosen, nil
}
