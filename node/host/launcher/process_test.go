package launcher

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestRestartAppendsToTheLog(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	for code, script := range []string{"echo first", "echo second >&2; exit 1"} {
		p, err := Start(exec.Command("sh", "-c", script), Attrs{Log: log})
		if err != nil {
			t.Fatal(err)
		}
		if p.ExitCode() != code || (p.Wait() == nil) != (code == 0) {
			t.Errorf("%s: code %d, error %v", script, p.ExitCode(), p.Wait())
		}
	}
	if text, err := os.ReadFile(log); err != nil || string(text) != "first\nsecond\n" || LastLine(log) != "second" {
		t.Errorf("log %q, last line %q, error %v", text, LastLine(log), err)
	}
}

func TestKillReapsTheProcess(t *testing.T) {
	p, err := Start(exec.Command("sh", "-c", "kill -STOP $$"), Attrs{})
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := p.Kill(); !errors.Is(err, os.ErrProcessDone) || p.ExitCode() != -1 {
		t.Errorf("second kill: %v, code %d", err, p.ExitCode())
	}
}

func TestStartReportsAMissingProgram(t *testing.T) {
	if _, err := Start(exec.Command(filepath.Join(t.TempDir(), "missing")), Attrs{}); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("error %v", err)
	}
}
