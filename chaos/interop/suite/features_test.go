package main

import "testing"

func TestResultsMustMatchExactlyOnce(t *testing.T) {
	for out, ok := range map[string]bool{"= b\nlog\n= a\n": true, "= a\nb\n": false, "= a\n= b\n= b\n": false, "": false} {
		if err := compareResults(out, "a\nb\n"); (err == nil) != ok {
			t.Errorf("%q: %v", out, err)
		}
	}
}

func TestScriptPatterns(t *testing.T) {
	m := mqadmin{variables: map[string]string{}}
	for out, ok := range map[string]bool{"id   7": true, "id": false, "id 7 gone": false, "id 7\n\tat Main": false} {
		if err := m.match(out, "id (?P<id>\\d)\n! gone\n"); (err == nil) != ok {
			t.Errorf("%q: %v", out, err)
		}
	}
	if got := m.expand("-i {id}"); got != "-i 7" {
		t.Error(got)
	}
}
