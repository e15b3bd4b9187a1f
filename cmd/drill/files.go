package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"lockstep/scenarios"
)

const maxReportBytes = 64 << 20

// probeFile finds out before a long run that a flag's file can be written. It changes nothing.
func probeFile(flag, path string) error {
	if path == "" {
		return nil
	}
	_, absent := os.Lstat(path)
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o666)
	if err != nil {
		return fmt.Errorf("--%s: %w", flag, err)
	}
	if absent != nil {
		return errors.Join(f.Close(), os.Remove(path))
	}
	return f.Close()
}

// readReports calls see with each report in a file that --json wrote.
func readReports(path string, see func(*scenarios.Report)) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	lines := bufio.NewScanner(f)
	lines.Buffer(nil, maxReportBytes)
	for n := 1; lines.Scan(); n++ {
		line := bytes.Trim(lines.Bytes(), "\ufeff \t\r")
		if len(line) == 0 {
			continue
		}
		r := new(scenarios.Report)
		if err := json.Unmarshal(line, r); err != nil || r.Drill == "" || r.Verdict == "" {
			return fmt.Errorf("%s: line %d is not a whole report: the file was cut, or --json did not write it", path, n)
		}
		see(r)
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}
