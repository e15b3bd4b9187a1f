package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
)

// samples hold one value for each whole run.
type samples map[systemName]map[row]series

type series []float64

func loadSamples(file string) (samples, error) {
	s := samples{}
	text, err := os.ReadFile(file)
	if file == "" || errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &s)
	}
	if err != nil || s == nil {
		return nil, errors.Join(fmt.Errorf("--samples %s is no file that this command wrote", file), err)
	}
	return s, nil
}

func (s samples) save(file string) error {
	if file == "" {
		return nil
	}
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o600)
}

func (s samples) add(name systemName, values map[row]float64) {
	if s[name] == nil {
		s[name] = map[row]series{}
	}
	for r, v := range values {
		s[name][r] = append(s[name][r], v)
	}
}

func (v series) median() float64 {
	sorted := slices.Sorted(slices.Values(v))
	return (sorted[(len(v)-1)/2] + sorted[len(v)/2]) / 2
}

// spread is the largest distance of a run from the median, in per cent of it.
func (v series) spread() float64 {
	m := v.median()
	return 100 * max(slices.Max(v)-m, m-slices.Min(v)) / m
}
