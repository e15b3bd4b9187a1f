package chaos

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// End sends a signal to the named daemon, if it runs, and waits until it has exited.
// After any signal but SIGKILL, an exit code other than 0 is an error.
func (c *Cluster) End(name string, s syscall.Signal) error {
	d, err := c.named(name)
	if err != nil {
		return err
	}
	select {
	case <-d.proc.Done():
		return nil
	default:
	}
	if err := c.signal(d, s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	if s == syscall.SIGKILL {
		<-d.proc.Done()
		return nil
	}
	return c.wait(d)
}

// Restart stops the named daemon and starts it from bin, which replaces Options.Bin.
func (c *Cluster) Restart(name, bin string) error {
	d, err := c.named(name)
	if err != nil {
		return err
	}
	if err := c.End(name, syscall.SIGTERM); err != nil {
		return err
	}
	c.o.Bin = bin
	return c.start(d)
}

// Replace kills the named daemon and starts it with an empty disk.
func (c *Cluster) Replace(name string) error {
	d, err := c.named(name)
	if err != nil {
		return err
	}
	if err := errors.Join(c.End(name, syscall.SIGKILL), os.RemoveAll(d.dir)); err != nil {
		return err
	}
	return c.start(d)
}

func (c *Cluster) named(name string) (*daemon, error) {
	for _, d := range c.daemons {
		if d.name == name {
			return d, nil
		}
	}
	return nil, fmt.Errorf("no daemon is called %q", name)
}

// Kill ends every daemon with SIGKILL.
func (c *Cluster) Kill() (err error) {
	for _, d := range c.daemons {
		err = errors.Join(err, c.End(d.name, syscall.SIGKILL))
	}
	return err
}
