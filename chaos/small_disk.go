package chaos

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
)

// ErrNeedsRoot says that this machine does not let the user mount a size-limited disk.
var ErrNeedsRoot = errors.New("a size-limited disk needs Linux with unshare(1), and root or unprivileged user namespaces")

// smallDisk is a tmpfs in the mount namespace of a child process. It needs no unmount: the
// child ends with its standard input, even if this process is killed.
type smallDisk struct {
	path    string
	release func()
}

func mountSmallDisk(dir string, bytes int64) (*smallDisk, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	args := []string{"--mount", "sh", "-c", `mount -t tmpfs -o size="$1" lockstep "$0" && cd "$0" && echo && exec cat`, dir, fmt.Sprint(bytes)}
	if os.Geteuid() != 0 {
		args = append([]string{"--map-root-user"}, args...)
	}
	var stderr strings.Builder
	cmd := exec.Command("unshare", args...)
	cmd.Stderr = &stderr
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr); err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNeedsRoot, err)
	}
	d := &smallDisk{path: fmt.Sprintf("/proc/%d/cwd", cmd.Process.Pid), release: func() { _, _ = in.Close(), cmd.Wait() }}
	if _, err := bufio.NewReader(out).ReadByte(); err != nil {
		d.release()
		return nil, fmt.Errorf("%w: %s", ErrNeedsRoot, strings.TrimSpace(stderr.String()))
	}
	return d, nil
}

func (d *smallDisk) ballast() string { return filepath.Join(d.path, "ballast") }

// fill takes all free space.
func (d *smallDisk) fill() error {
	f, err := os.Create(d.ballast())
	if err != nil {
		return err
	}
	for block := make([]byte, 1<<20); err == nil; {
		_, err = f.Write(block)
	}
	if errors.Is(err, syscall.ENOSPC) {
		err = nil
	}
	return errors.Join(err, f.Close())
}

// useSmallDisks gives each broker a disk that holds two segments and four minutes of the load.
func (c *Cluster) useSmallDisks() (err error) {
	const recordBytes, seconds, otherFiles = 600, 240, 64 << 20
	size := 2*c.o.Segment + int64(c.o.Rate)*recordBytes*seconds + otherFiles
	for _, d := range c.of("broker") {
		if d.disk, err = mountSmallDisk(d.dir+".disk", size); err != nil {
			return err
		}
		if err := os.Symlink(d.disk.path, d.dir); err != nil {
			return err
		}
	}
	return nil
}
