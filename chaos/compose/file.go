package main

import (
	"os"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v3"
)

// file is the part of the Compose format that decides how processes start.
type file struct {
	Include  []string
	Services map[string]service
	Configs  map[string]struct{ Content string }
}

type service struct {
	Entrypoint, Command words
	User                string
	WorkingDir          string `yaml:"working_dir"`
	Environment         []string
	Volumes             []string // NAME:PATH
	Configs             []struct{ Source, Target string }
	DependsOn           dependencies `yaml:"depends_on"`
	Healthcheck         struct{ Test words }
}

func (f *file) read(path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	f.Include = nil
	if err := yaml.Unmarshal([]byte(strings.ReplaceAll(string(text), "$$", "$")), f); err != nil {
		return err
	}
	for _, other := range f.Include {
		if err := f.read(filepath.Join(filepath.Dir(path), other)); err != nil {
			return err
		}
	}
	return nil
}

// words is a command line: a list, or one string without quotes.
type words []string

// UnmarshalYAML reads both forms.
func (w *words) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		*w = strings.Fields(n.Value)
		return nil
	}
	return n.Decode((*[]string)(w))
}

// condition is what a service waits for in another. The empty one is that the other has started.
type condition string

const (
	isHealthy    condition = "service_healthy"
	hasCompleted condition = "service_completed_successfully"
)

type dependency struct{ Condition condition }

// dependencies is a map by service, or a list of services.
type dependencies map[string]dependency

// UnmarshalYAML reads both forms.
func (d *dependencies) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind != yaml.SequenceNode {
		return n.Decode((*map[string]dependency)(d))
	}
	*d = dependencies{}
	for _, name := range n.Content {
		(*d)[name.Value] = dependency{}
	}
	return nil
}
