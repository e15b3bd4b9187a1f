package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// project is the containers of one file, on one bridge.
type project struct {
	file        file
	image, work string
	defaults    imageConfig
	containers  map[string]*container
}

// imageConfig is what an image runs if a service does not say.
type imageConfig struct{ Entrypoint, Cmd []string }

const makeBridge = `mount -t tmpfs tmpfs /run
ip link add bridge0 type bridge
ip link set bridge0 up`

// joinBridge takes the name of a new network namespace, and its address.
const joinBridge = `ip netns add "$1"
ip link add "$1" type veth peer name eth0 netns "$1"
ip link set "$1" master bridge0 up
ip -n "$1" address add "$2/24" dev eth0
ip -n "$1" link set eth0 up
ip -n "$1" link set lo up`

func newProject(image, work string, f file) (*project, error) {
	p := &project{file: f, image: image, work: work, containers: map[string]*container{}}
	config, err := output("buildah", "inspect", "--type", "image", "--format", "{{printf \"%s\" .Config}}", image)
	if err != nil {
		return nil, err
	}
	var description struct{ Config imageConfig }
	if err := json.Unmarshal([]byte(config), &description); err != nil {
		return nil, err
	}
	p.defaults = description.Config
	if _, err := output("sh", "-ec", makeBridge); err != nil {
		return nil, err
	}
	hosts := "127.0.0.1 localhost\n"
	for i, name := range slices.Sorted(maps.Keys(f.Services)) {
		c := newContainer(name, f.Services[name], work)
		c.network = fmt.Sprint("host", i)
		address := fmt.Sprint("10.99.0.", i+2)
		if _, err := output("sh", "-ec", joinBridge, "-", c.network, address); err != nil {
			return nil, err
		}
		hosts += address + " " + name + "\n"
		p.containers[name] = c
	}
	for _, c := range p.containers {
		if err := p.create(c, hosts); err != nil {
			return nil, fmt.Errorf("%s: %w", c.name, err)
		}
	}
	return p, nil
}

// create makes a container's file system, with its configs and volumes.
func (p *project) create(c *container, hosts string) error {
	if _, err := output("buildah", "from", "--pull-never", "--name", c.name, p.image); err != nil {
		return err
	}
	root, err := output("buildah", "mount", c.name)
	if err != nil {
		return err
	}
	for _, volume := range c.Volumes {
		name, target, _ := strings.Cut(volume, ":")
		dir := filepath.Join(p.work, "volume-"+name)
		if err := createVolume(dir, root+target); err != nil {
			return err
		}
		c.mounts = append(c.mounts, dir+":"+target)
	}
	files := map[string]string{"/etc/hosts": hosts}
	for _, config := range c.Configs {
		files[config.Target] = p.file.Configs[config.Source].Content
	}
	for target, content := range files {
		path := root + target
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o644)); err != nil {
			return err
		}
	}
	return nil
}

// createVolume gives a new volume the owner and the contents of the image's folder, as Docker does.
func createVolume(dir, inImage string) error {
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	if _, err := os.Stat(inImage); errors.Is(err, fs.ErrNotExist) {
		return os.Mkdir(dir, 0o755)
	}
	_, err := output("cp", "-a", inImage, dir)
	return err
}

// commandOf applies Compose's rule: a service's own entry point also discards the image's command.
func (p *project) commandOf(s service) []string {
	switch {
	case s.Entrypoint != nil:
		return slices.Concat(s.Entrypoint, s.Command)
	case s.Command != nil:
		return slices.Concat(p.defaults.Entrypoint, s.Command)
	}
	return slices.Concat(p.defaults.Entrypoint, p.defaults.Cmd)
}
