// Command compose runs a Compose file with buildah, where there is no container engine. Every service
// runs one given image, in a network namespace of its own. The run passes if the service "check" exits
// with 0, every health check succeeds, and no other service fails.
//
// .ci/image starts it as root, in new network, mount and process namespaces. Its exit ends the services.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	checkService = "check"
	patience     = 4 * time.Minute
	probePause   = time.Second
)

func main() {
	if len(os.Args) != 4 || os.Getpid() != 1 {
		log.Fatal("usage: unshare -npf --mount-proc compose IMAGE FILE WORKDIR")
	}
	if err := run(os.Args[1], os.Args[2], os.Args[3]); err != nil {
		log.Fatalf("FAIL %s: %v", os.Args[2], err)
	}
	fmt.Println("PASS", os.Args[2])
}

func run(image, path, work string) error {
	var f file
	if err := f.read(path); err != nil {
		return err
	}
	if _, ok := f.Services[checkService]; !ok {
		return errors.New("the file has no service named " + checkService)
	}
	p, err := newProject(image, work, f)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)

	var healthy sync.WaitGroup
	for name, c := range p.containers {
		go func() {
			if err := c.live(ctx, p); err != nil {
				fail(fmt.Errorf("%s: %w", name, err))
			}
		}()
		healthy.Go(func() { c.probe(ctx) })
	}
	healthy.Wait()
	if err := await(ctx, p.containers[checkService].completed); err != nil {
		for _, name := range slices.Sorted(maps.Keys(p.containers)) {
			p.containers[name].printLog()
		}
		return err
	}
	return nil
}

// await returns an error if the run has failed or timed out, even if the event has happened too.
func await(ctx context.Context, event <-chan struct{}) error {
	select {
	case <-event:
	case <-ctx.Done():
	}
	return context.Cause(ctx)
}

// output runs a program of the host to its end.
func output(name string, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.Command(name, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, &stderr)
	}
	return strings.TrimSpace(string(out)), nil
}
