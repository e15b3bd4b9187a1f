package main

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"
)

func TestBreakFindsAPrintedStep(t *testing.T) {
	const run = "testdata/lossy.yaml:1 "
	trace, _ := executeWords(replayCommand(), run+"--events --from 0s")
	line := regexp.MustCompile(`(?m)^ *([\d.]+s) +(a\d) +Serving`).FindStringSubmatch(trace)
	if line == nil {
		t.Fatalf("no broker serves in\n%s", trace)
	}
	hash := regexp.MustCompile(`hash \w+`)
	out, err := executeWords(replayCommand(), run+"--break "+line[2]+"@"+line[1])
	if !errors.Is(err, errFailed) { // the drill's own verdict
		t.Fatalf("--break %s@%s: %v", line[2], line[1], err)
	}
	if got, want := hash.FindString(out), hash.FindString(trace); got != want {
		t.Errorf("the run has the %s, and had the %s", got, want)
	}
	for flags, want := range map[string]string{
		"--break a1@0.000001s":   "its nearest is at",
		"--break z9@3s":          "has no node",
		"--break a1":             "write a node and a time",
		"--break a1@3s --events": "none of the others",
	} {
		if _, err := executeWords(replayCommand(), run+flags); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", flags, err)
		}
	}
}

func FuzzParseBreak(f *testing.F) {
	for _, text := range []string{"a1@25.200134s", "x-pop@6.877", "c1@3", "a1@", "@1s", "a1@-1s"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		b, err := parseBreak(text)
		if err != nil {
			return
		}
		if b.Precision < time.Nanosecond || b.At%b.Precision != 0 {
			t.Errorf("%q gives %v, to %v", text, b.At, b.Precision)
		}
		again, err := parseBreak(fmt.Sprintf("%s@%d.%09d", b.Node, b.At/time.Second, b.At%time.Second))
		if err != nil || again.At != b.At {
			t.Errorf("%q is not read again: %v", text, err)
		}
	})
}
